// Tests the matrix of the home page, the pages of its cells, and the page of counterexamples in the checkout.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { source, withMatrix } from "../../fixtures/overview.mjs";
import { illegibleText } from "./legibility.mjs";
import { fixture, launch, open, serious, serve, skip } from "./lib.mjs";

const ofProgram = fixture("paxos-agreement");
ofProgram.harness.check.replay = ["target/debug/quorate", "replay", "traces/a b.itf.json"];

const browser = skip ? undefined : await launch();
const server = await serve({ overview: withMatrix, source, traces: { ofProgram } });
after(async () => {
  await browser?.close();
  await server.close();
});

async function on(url, act, width = 1366) {
  const { page, seen, close } = await open(browser, url, { width, height: 768 });
  try {
    await act(page, seen);
    assert.deepEqual(seen.errors, []);
  } finally {
    await close();
  }
}

const cell = (page, stage) => page.locator(".evidence tr", { hasText: `cargo test ${stage}` }).getByRole("link");
const words = async (locator) => (await locator.innerText()).replace(/\s+/g, " ").trim();

test("the matrix is on the first screen, and words each kind of result", { skip }, async () => {
  await on(server.url, async (page) => {
    assert.equal(await words(cell(page, "model")), "1 property complete 1 planted defect caught");
    assert.equal(await words(cell(page, "refinement")), "not run");
    assert.equal(await words(cell(page, "loom")), "1,472 interleavings within 2 to 3 preemptions");
    assert.equal(await words(cell(page, "benchmark")), "one lock: 123K hand-overs/s, p50 7.94 µs, p99 1.25 ms");

    assert.equal(await page.locator(".evidence .tone-ok").count(), 1, "only the complete search is green");
    assert.equal(
      await page.locator(".protocol", { hasText: "Locks and" }).locator("> .tally").count(),
      0,
      "a protocol with cells has no second count",
    );
    const { y, height } = await page.locator(".evidence").boundingBox();
    assert.ok(y + height < 768);
    assert.doesNotMatch(await page.locator("main").textContent(), /production code/i);
  });
});

test("the home page begins with a counterexample, and folds what has not run", { skip }, async () => {
  await on(server.url, async (page) => {
    assert.match(await words(page.locator(".start")), /^Start here: a counterexample of lock/);

    const absent = page.getByText("A model of another program");
    assert.equal(await absent.isVisible(), false);
    await page.getByText("2 not run here").click();
    assert.equal(await absent.isVisible(), true);

    await page.locator("main a:not(.problems a)").first().click();
    await page.waitForURL(/#\/t\/lock-mutex/);
  });
});

test("a cell opens its own checks, with their bounds, source and counterexamples", { skip }, async () => {
  await on(server.url, async (page) => {
    await cell(page, "model").click();
    await page.waitForURL(/#\/verified\/lock\?stage=model$/);
    await page.reload();
    assert.match(await words(page.locator(".subject-card")), /^recipe .* clients: 3 55,543 states/);

    await page.getByRole("link", { name: "LK-S1" }).click();
    await page.waitForSelector(".source mark");
    await page.goBack();
    await page.getByRole("link", { name: "a client skips the queue" }).click();
    await page.waitForURL(/#\/t\/lock-mutex/);
  });
});

test("the other cells open interleavings, a benchmark's source, or the command to run", { skip }, async () => {
  await on(server.url, async (page) => {
    await cell(page, "loom").click();
    const card = await words(page.locator(".subject-card"));
    assert.match(card, /preemptions: 3 449 interleavings/);
    assert.doesNotMatch(card, /random|sampled/);

    await page.goBack();
    await cell(page, "refinement").click();
    await page.getByText("This has not run here yet. Run cargo test refinement").waitFor();

    await page.goBack();
    await cell(page, "benchmark").click();
    await page.getByRole("link", { name: "benches/benches/lock/main.rs:2" }).click();
    await page.waitForSelector(".source mark");
  });
});

test("the row of code opens the file that it names", { skip }, async () => {
  await on(server.url, async (page, seen) => {
    await page.getByRole("link", { name: "impl/core/src/lock/client/recipe.rs" }).click();
    await page.waitForSelector(".source mark");
    assert.ok(seen.requests.some((url) => url.endsWith("/api/source/lock/code")));
  });
});

test("the matrix and its cells are legible and accessible in a narrow window", { skip }, async () => {
  for (const hash of ["#/", ...["model", "loom", "benchmark"].map((stage) => `#/verified/lock?stage=${stage}`)]) {
    const look = async (page) => {
      await page.waitForSelector(".evidence, .subject-card");
      assert.deepEqual(await page.evaluate(illegibleText), [], hash);
      await serious(page);
    };
    await on(server.url + hash, look, 800);
  }
});

test("a run whose model the program lacks names the program that wrote it, before any click", { skip }, async () => {
  const look = async (page) => {
    await page.route("**/api/overview", (route) => route.fulfill({ json: { ...withMatrix, explorable: [] } }));
    await page.reload();
    const command = await page.locator("header .live-command code").innerText();
    assert.equal(command, "target/debug/quorate explore 'traces/a b.itf.json'");
  };
  await on(`${server.url}#/t/ofProgram`, look, 800);
});

test("the page in the checkout opens a counterexample of each protocol without a server", { skip }, async () => {
  await on(new URL("../../../../../docs/counterexamples.html", import.meta.url).href, async (page, seen) => {
    const index = page.url();
    for (const [position, protocol] of ["lock", "balance", "paxos"].entries()) {
      await page.goto(index);
      await page.getByRole("link").nth(position).click();
      assert.ok((await page.locator(".crumbs").innerText()).startsWith(`${protocol} / `));
      assert.match(await page.locator("h1").innerText(), /VIOLATED/);

      await page.keyboard.press("Home");
      await page.waitForURL(/#s=0$/);
      await page.reload();
      await page.waitForSelector("[aria-valuenow='0']");
    }
    assert.ok(seen.requests.every((url) => /^(file|data|blob):/.test(url)));
  });
});
