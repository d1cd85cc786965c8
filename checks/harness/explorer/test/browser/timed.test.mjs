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

test("the rows of a long timed run show their logs", { skip }, async () => {
  const states = Array.from({ length: 500 }, (_, count) => ({ count }));
  const steps = states.map(({ count }) => ({ token: `t${count}`, label: "ticks", actor: "a", time: count * 1e9 }));
  steps[498].logs = [{ level: "WARN", text: "the lease is over" }];
  const harness = { schema: "protocol-trace/1", check: { kind: "timed" }, actors: [{ id: "a", name: "a" }], steps };

  const browser = await launch();
  try {
    const { page, close } = await open(
      browser,
      `${pageFile("long-timed", { vars: ["count"], states, harness })}#s=498`,
    );
    assert.match((await page.locator(".caption").allTextContents()).join("\n"), /WARN the lease is over/);
    await close();
  } finally {
    await browser.close();
  }
});
