// Tests the page of a recorded history, on a trace that `linearize` wrote.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { illegibleText } from "./legibility.mjs";
import { launch, open, pageFile, serious, skip } from "./lib.mjs";

const small = JSON.parse(readFileSync(new URL("../../fixtures/histories/partition.itf.json", import.meta.url)));

const browser = skip ? undefined : await launch();
after(() => browser?.close());

/** The small history, with 2,000 more operations by 40 processes, and 60 more failing keys. */
function large() {
  const trace = structuredClone(small);
  const { history } = trace.harness;
  const [first, , last] = history.keys;

  for (let index = 0; index < 2000; index++) {
    const start = 32e8 + index * 5e7;
    const label = `write :x "${"<b>long</b> ".repeat(index % 5)}" → ok`;
    first.operations.push({
      id: 100 + index,
      process: `process ${1000 + (index % 40)}`,
      label,
      outcome: "ok",
      start,
      end: start + 4e8,
    });
  }
  for (let index = 0; index < 60; index++) history.keys.push({ ...last, name: `"account/${index}"` });

  history.total = 50_000;
  return trace;
}

async function show(trace) {
  const opened = await open(browser, pageFile("history", trace), { width: 1366, height: 768 });
  await opened.page.locator(".timeline").waitFor();
  return opened;
}

const bar = (page, label) => page.locator(`.timeline-bar[title="${label}"]`);

test("operations and faults are bars at their recorded times", { skip }, async () => {
  const { page } = await show(small);
  const write = await bar(page, "write :x 2 → ok").boundingBox();

  // The write lasts from 1.7 s to 2.7 s.
  const seconds = ({ x, width }) => [x, x + width].map((edge) => (1.7 + (edge - write.x) / write.width).toFixed(1));
  assert.deepEqual(seconds(await bar(page, "start-partition").boundingBox()), ["1.2", "4.5"]);
  assert.deepEqual(seconds(await page.locator(".is-selected").boundingBox()), ["3.1", "4.0"]);
  assert.equal(seconds(await page.locator(".timeline-tick", { hasText: "3" }).boundingBox())[0], "3.0");

  assert.match(await page.locator(".history-details").innerText(), /3\.1\ss[^]*start-partition/);
  assert.match(await page.locator(".history-faults").innerText(), /:isolated/);
  await serious(page);
});

test("an operation's error stands on its bar and in its details", { skip }, async () => {
  const trace = structuredClone(small);
  const operation = trace.harness.history.keys[0].operations.find(({ label }) => label === "write :x 2 → ok");
  Object.assign(operation, { label: "write :x 2 → unknown", outcome: "unknown", error: ":net-timeout" });

  const { page } = await show(trace);
  assert.equal(await page.locator(".timeline-row code", { hasText: "write 2 → unknown (:net-timeout)" }).count(), 1);
  await bar(page, "write :x 2 → unknown (:net-timeout)").dispatchEvent("click");
  assert.match(await page.locator(".history-details").innerText(), /:net-timeout/);
});

test("each failing key is one click away, and the URL keeps the view", { skip }, async () => {
  const { page, seen } = await show(small);
  assert.deepEqual(await page.locator("nav button").allInnerTexts(), ["✗ key :x", "✗ key :z"]);

  await page.getByRole("button", { name: "key :z" }).click();
  assert.match(await page.locator(".reason").innerText(), /write :z 7 → failed.*read :z → 7/);
  assert.equal(await page.locator(".timeline-body .is-violated").count(), 2);

  const before = await bar(page, "read :z → 7").boundingBox();
  await page.keyboard.press("j");
  await page.keyboard.press("+");
  await page.waitForURL(/time=/);
  await page.reload();
  const zoomed = await page.locator(".is-selected").boundingBox();
  assert.equal((zoomed.width / before.width).toFixed(1), "2.0");

  await page.getByRole("button", { name: "steps" }).click();
  await page.getByRole("button", { name: "timeline" }).click();
  await page.locator(".timeline").waitFor();
  assert.deepEqual(seen.errors, []);
});

test("no text of a history is clipped or broken", { skip }, async () => {
  for (const trace of [small, large()]) {
    const { page, seen } = await show(trace);

    for (const width of [1366, 800]) {
      await page.setViewportSize({ width, height: 768 });

      for (const name of ["key :x", "zoom in", "whole run"]) {
        await page.getByRole("button", { name }).click();
        assert.deepEqual(await page.evaluate(illegibleText), [], `${width} px, after "${name}"`);
      }
    }
    assert.deepEqual(seen.errors, []);
  }
});
