// Tests how the page shows a run that violates a liveness claim.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fixture, launch, names, open, pageFile, skip } from "./lib.mjs";

test("a loop is drawn with its fairness, and a deadlock says what each node waits for", { skip }, async () => {
  const loop = fixture(names.find((name) => name.includes("starved")));
  const stop = {
    ...loop,
    loop: loop.states.length - 1,
    harness: { ...loop.harness, waits: ["acceptor 3 is down", "proposer 1 waits for <b>"] },
  };
  const cases = [
    [loop, "repeats forever", /Steps 6 to 9 repeat forever.*Assumed: weak fairness of the retry timer/],
    [stop, "stops here", /stays in state 9 forever[^]*Acceptor 3 is down\. Proposer 1 waits for <b>\./],
  ];
  const browser = await launch();
  try {
    for (const [file, mark, sentence] of cases) {
      const { page, close } = await open(browser, pageFile("lasso", file), {});
      assert.match(await page.locator(".sentence").first().textContent(), sentence);
      assert.match(
        await page.locator(".caption").last().textContent(),
        file === loop ? /again from step 6, forever/ : /stays here forever/,
      );
      await page.keyboard.press("v");
      assert.equal(await page.locator(".loop text").textContent(), mark);
      await close();
    }
  } finally {
    await browser.close();
  }
});
