// Runs the real tests and a real benchmark, and opens what they have stored in the page that a test program serves.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { linkSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { after, test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { launch, serious } from "../browser/lib.mjs";
import { onPage, serving, showsStep, words, workspace } from "../served/program.ts";

// A program stores its results beside its build folder. In one of its own, it leaves the user's results as they are.
const target = mkdtempSync(join(workspace, "target/explorer-results-"));
after(() => rmSync(target, { recursive: true }));
mkdirSync(join(target, "debug"));
for (const lock of [".cargo-lock", ".cargo-build-lock"]) writeFileSync(join(target, "debug", lock), "");

/** Builds the programs with this name, which several packages may have. Returns their paths in that folder. */
function programs(kind: "--test" | "--bench", name: string): string[] {
  const args = ["test", "--workspace", "--locked", "--no-run", "--message-format=json", kind, name];
  const output = execFileSync("cargo", args, { cwd: workspace, encoding: "utf8", maxBuffer: 1 << 28 });
  const messages = output
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));

  const built = messages.filter((message) => message.executable && message.target.name === name);
  return built.map(({ executable }) => {
    const path = join(target, "debug", basename(executable));
    linkSync(executable, path);
    return path;
  });
}

const run = (path: string, ...args: string[]): unknown => execFileSync(path, args, { cwd: workspace, stdio: "pipe" });

const [quick = ""] = programs("--test", "quick");
run(quick, "proptest::balance");
for (const loom of programs("--test", "loom")) run(loom, "refine::balance");
const briefly = ["--warm-up-time", "0.1", "--measurement-time", "0.2", "--noplot", "--discard-baseline"];
for (const bench of programs("--bench", "balance")) run(bench, "--bench", "balance/shipped/", ...briefly);

const address = await serving(quick, ["picks::planted::B03"], { QUORATE_EXPLORE: "1" });
const browser = await launch();
after(() => browser.close());

test("QUORATE_EXPLORE=1 opens the counterexample of a test, with its model", async () => {
  await onPage(browser, address, async (page) => {
    await page.getByText("✓ replayed").waitFor();
    assert.match(await words(page, "h1"), /^VIOLATED .*previous snapshot/);

    await page.getByRole("button", { name: "Instead of step 3" }).click();
    await page.getByRole("button", { name: /in the newest snapshot/ }).click();
    await page.getByText("EXPLORING").waitFor();
    await page.waitForSelector(".branches button:nth-child(2)");
    await showsStep(page, 3, 3);
    assert.equal(await page.locator("header .culprit").count(), 0);
  });
});

const cell = (page: Page, command: string): Locator =>
  page.locator(".evidence td", { hasText: command }).getByRole("link");

test("the matrix has the results of proptest, loom and the benchmark, and each opens its source", async () => {
  const cells = {
    "proptest::balance": /\d+ propert(y|ies) sampled/,
    "refine::balance": /[\d,]+ interleavings within .*preemption/,
    "--bench balance": /\/s, p50\s[\d.]+\s[nµm]s, p99\s/,
  };

  await onPage(browser, new URL("/", address).href, async (page) => {
    assert.match(await cell(page, "--bench paxos").innerText(), /not run/);
    await serious(page);

    for (const [command, result] of Object.entries(cells)) {
      assert.match(await cell(page, command).innerText(), result);
      await cell(page, command).click();
      await page.locator(".subject-card a[href^='#/source/']:visible").first().click();
      assert.notEqual(await words(page, ".source mark"), "", command);
      await page.getByRole("link", { name: "What is verified" }).click();
    }
  });
});
