// Tests that unusual text stays readable: control characters, and a log that repeats itself.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { fixture, launch, open, pageFile, skip } from "./lib.mjs";

const browser = skip ? undefined : await launch();
after(() => browser?.close());

async function on(name, file, act) {
  const { page, seen, close } = await open(browser, pageFile(name, file), { width: 1366, height: 768 });
  try {
    await page.waitForSelector("#h-changed");
    await act(page);
    assert.deepEqual(seen.errors, []);
  } finally {
    await close();
  }
}

async function saved(page, name) {
  await page.getByRole("button", { name: /menu/ }).click();
  const download = page.waitForEvent("download", { timeout: 10_000 });
  await page.getByRole("menuitem", { name }).click();
  return readFileSync(await (await download).path());
}

test("control characters are visible, the saved images are valid, and the saved trace keeps them", {
  skip,
}, async () => {
  const odd = "\u001b[2J\u202e\ud800";
  const file = fixture("lock-mutex");
  const { steps, messages, actors, check } = file.harness;
  for (const labelled of [...steps, ...messages]) labelled.label = odd + labelled.label;
  steps.at(-1).logs = [{ level: "INFO", text: odd }];
  actors[0].name += odd;
  check.text += odd;

  await on("odd", file, async (page) => {
    const escaped = String.raw`\u{1b}[2J\u{202e}\u{d800}`;
    for (const selector of ["header", ".caption", ".logs"])
      assert.ok((await page.locator(selector).last().textContent()).includes(escaped), selector);
    const shown = (await page.title()) + (await page.locator("#app").innerHTML());
    assert.ok(!shown.includes("\u001b") && !shown.includes("\u202e"));

    const svg = String(await saved(page, /SVG/));
    const parse = (text) =>
      new DOMParser().parseFromString(text, "image/svg+xml").querySelector("parsererror")?.textContent;
    // The explorer's own security policy would object to the image's styles.
    const blank = await page.context().newPage();
    assert.equal(await blank.evaluate(parse, svg), undefined);
    assert.ok(svg.includes(escaped));

    assert.equal((await saved(page, /PNG/)).toString("latin1", 1, 4), "PNG");
    assert.equal(JSON.parse(await saved(page, /ITF/)).harness.check.text, check.text);
  });
});

test("repeated log lines are grouped, an error stays in sight, and levels differ in colour", { skip }, async () => {
  const file = fixture("lock-mutex");
  const retry = { level: "INFO", text: "retrying" };
  file.harness.steps.at(-1).logs = [
    ...Array(50).fill(retry),
    { level: "ERROR", text: "gave up" },
    retry,
    { level: "WARN", text: "slow" },
    { level: "DEBUG", text: "done" },
  ];

  await on("repeats", file, async (page) => {
    const lines = await page.locator(".logs li").allTextContents();
    assert.deepEqual(
      lines.map((line) => line.trim()),
      ["INFO retrying (50 times)", "ERROR gave up", "INFO retrying", "WARN slow", "DEBUG done"],
    );
    assert.ok((await page.locator(".logs li").nth(1).boundingBox()).y < 768);
    assert.match(await page.locator(".caption").last().textContent(), /ERROR gave up/);

    const colours = (levels) => levels.map((level) => getComputedStyle(level).color);
    assert.equal(new Set(await page.locator(".logs li > b:first-child").evaluateAll(colours)).size, 4);
  });
});
