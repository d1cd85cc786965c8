// Tests how the page shows a timed run.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fixture, launch, open, pageFile, skip } from "./lib.mjs";

test("a timed run shows the time of each step, and folds idle steps until they are asked for", { skip }, async () => {
  const file = fixture("paxos-agreement");
  file.harness.check.kind = "timed";
  file.harness.steps.forEach((step, i) => Object.assign(step, { time: i * 1_250_000_000, idle: i >= 2 && i <= 6 }));
  file.harness.incidents = [{ label: "acceptor 1 is down", from: 10e9, to: 12e9 }];

  const browser = await launch();
  try {
    const { page, close } = await open(browser, pageFile("timed", file), {});
    const captions = async () => (await page.locator(".caption").allTextContents()).join("\n");
    assert.match(await captions(), /1\.250\ss.*\n5 steps folded.*\n8\.750\ss/);

    await page.getByRole("button", { name: "show idle steps" }).click();
    await page.locator(".folded").waitFor({ state: "detached" });
    assert.match(await captions(), /2\.500\ss/);

    await page.getByRole("button", { name: /acceptor 1 is down 10\ss to 12\ss/ }).click();
    await page.waitForSelector("[aria-valuenow='8']");
    await close();
  } finally {
    await browser.close();
  }
});
