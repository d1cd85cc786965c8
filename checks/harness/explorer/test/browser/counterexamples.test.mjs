// Tests the ways to the counterexamples of the matrix, and from each one to its neighbours and its source.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { source, withMatrix } from "../../fixtures/overview.mjs";
import { illegibleText } from "./legibility.mjs";
import { fixture, launch, listed, open, serious, serve, skip } from "./lib.mjs";

const STEPS = "model/src/lock/recipe/step.rs:1";
const OF_CODE = "a client <b>repeats</b> its create";

function traceOf(name, says) {
  const [protocol, kind, model, scope] = name.split("/");
  const file = fixture("lock-mutex");
  Object.assign(file.harness.check, { protocol, kind, model, scope, says, expect: "violated", planted: scope });
  file.harness.step_files = [{ title: "the model's steps", place: STEPS }];
  return file;
}

const traces = {
  first: traceOf("lock/planted/recipe/L01", "a client skips the queue"),
  second: traceOf("lock/planted/recipe/L03", "a lost reply leaves an orphan"),
  code: traceOf("node/planted/locks/L03", OF_CODE),
};
// With this many runs, the list folds every model.
for (let number = 0; number < 30; number++) traces[`other${number}`] = traceOf(`lock/planted/tree/T${number}`, "other");

const [, planted] = withMatrix.checks;
const ofCode = {
  ...planted,
  name: "node/planted/locks/L03",
  protocol: "node",
  model: "locks",
  scope: "L03",
  says: OF_CODE,
  runs_code: true,
  properties: planted.properties.map((own) => ({
    ...own,
    result: { ...own.result, trace: "code.itf.json", steps: 12 },
  })),
};
const overview = {
  ...withMatrix,
  checks: [...withMatrix.checks, ofCode],
  matrix: withMatrix.matrix.map((cell) => (cell.stage === "refinement" ? { ...cell, selects: "node::locks" } : cell)),
};

const runs = Object.entries(traces).map(([id, file]) => ({ ...listed(id, file), says: file.harness.check.says }));
const browser = skip ? undefined : await launch();
const server = await serve({ overview, source, traces, runs });
after(async () => {
  await browser?.close();
  await server.close();
});

async function on(hash, act) {
  const { page, seen, close } = await open(browser, server.url + hash, { width: 1366, height: 768 });
  page.setDefaultTimeout(10_000);
  try {
    await act(page, seen);
    assert.deepEqual(seen.errors, []);
  } finally {
    await close();
  }
}

const link = (page, name) => page.getByRole("link", { name });

test("the home page offers a counterexample of the code beside that of the model", { skip }, async () => {
  await on("#/", async (page) => {
    await link(page, "A defect planted in recipe").waitFor();
    await link(page.locator(".start"), OF_CODE).click();
    await page.waitForURL(/#\/t\/code/);
  });
});

test("the list shows the matrix's counterexamples on its first screen, and obeys its filters", { skip }, async () => {
  await on("#/runs", async (page) => {
    const lines = page.locator(".counterexamples li > a:first-child");
    await lines.first().waitFor();
    assert.deepEqual(await lines.allInnerTexts(), [
      "A client <b>repeats</b> its create.",
      "A client skips the queue.",
      "A lost reply leaves an orphan.",
    ]);
    assert.ok((await lines.last().boundingBox()).y < 768);
    assert.deepEqual(await page.evaluate(illegibleText), []);
    await serious(page);

    await page.getByRole("button", { name: /^node/ }).click();
    assert.equal(await lines.count(), 1);
    await lines.click();
    await page.waitForURL(/#\/t\/code/);
  });
});

test("a run links to the next one of its model, and to their list", { skip }, async () => {
  await on("#/t/first", async (page) => {
    await page.getByText("run 1 of 2").waitFor();
    assert.equal(await link(page, "previous").count(), 0);

    await link(page, "next ›").click();
    await page.waitForURL(/#\/t\/second/);
    await page.getByText("run 2 of 2").waitFor();
    assert.equal(await link(page, "next ›").count(), 0);
    assert.equal(await link(page, "‹ previous").getAttribute("href"), "#/t/first");

    await link(page, "lock / recipe").click();
    await page.reload();
    await page.waitForSelector(".run");
    const listedRuns = await page.locator(".run a").evaluateAll((links) => links.map((own) => own.hash));
    assert.deepEqual(listedRuns, ["#/t/first", "#/t/second"]);
  });
});

test("a long group is unfolded when a run links to it", { skip }, async () => {
  await on("#/t/other3", async (page) => {
    await link(page, "lock / tree").click();
    await page.waitForSelector(".run");
    assert.equal(await page.locator(".run").count(), 30);
  });
});

test("a run links to the file of its steps, and to no code that it is not known to run", { skip }, async () => {
  await on("#/t/first", async (page, seen) => {
    await page.getByText("run 1 of 2").waitFor();

    await link(page, "the model's steps").click();
    await page.waitForSelector(".source mark");
    assert.ok(seen.requests.some((url) => decodeURIComponent(url).endsWith(`/api/t/first/source/${STEPS}`)));
  });

  await on("#/t/code", async (page) => {
    await link(page, "the model's steps").waitFor();
    assert.doesNotMatch(await page.locator(".links").innerText(), /code|defect/);
  });
});

test("the inspector lists the checked property among those that the step violates", { skip }, async () => {
  const { text, property } = traces.first.harness.check;
  await on("#/t/first", async (page) => {
    await page.locator(".flip", { hasText: `${text || property}: violated` }).waitFor();
  });
});
