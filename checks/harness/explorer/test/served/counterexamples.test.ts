// Opens every counterexample of the tour, and follows its links to the code.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { Page } from "playwright-core";
import type { ListedRun, Runs } from "../../src/view/api.ts";
import { launch } from "../browser/lib.mjs";
import { explorer, onPage, showsStep, words } from "./program.ts";

const server = await explorer();
const browser = await launch();
after(() => browser.close());

const { runs }: Runs = await (await fetch(`${server}api/runs`)).json();
const counterexamples = runs.filter((run) => run.verdict === "violated");

/**
 * For each defect in production code: its own line, and the line that the failing step runs. That is `null` if the
 * step makes no effect, or if the defect leaves out the call.
 */
const LINES: Record<string, [defect: RegExp, step: RegExp | null]> = {
  "core p01-duel": [/impl Defect for P01 /, /^impl\/core\/src\/paxos\/.*\beffects\b/],
  "core p05-crash": [/impl Defect for P05 /, /^impl\/core\/src\/paxos\/.*\beffects\b/],
  "core p05-crash-of-2-ballots": [/impl Defect for P05 /, null],
  "core p09-duel": [/impl Defect for P09 /, /^impl\/core\/src\/paxos\/.*\beffects\b/],
  "core p09-observer": [/impl Defect for P09Observer /, /^impl\/core\/src\/paxos\/.*\beffects\b/],
  "core p13-five": [/impl Defect for P13 /, /^impl\/core\/src\/paxos\/.*\beffects\b/],
  "data tree L15-touch": [/fn expire_in_any_case\(/, /^impl\/core\/.*fn perform_entry\(/],
  "data tree container-delete": [/fn reap_in_any_case\(/, /^impl\/core\/.*fn perform_entry\(/],
  "data tree multi-partial": [/fn one_by_one\(/, /^impl\/core\/.*fn perform_entry\(/],
  "picks B03": [/let is_replaced = .*B03/, /^impl\/core\/src\/balance\/snapshot.rs.*fn of\(/],
  "picks B11": [/Defect::B11\)\) => \{\}/, null],
  "picks B13": [/Defect::B13\)\) \|/, null],
  "picks C05": [/Defect::C05/, /^impl\/core\/src\/balance\/choose\/load.rs.*fn end\(/],
  "locks lock-skipped-listing": [/Defect::SkipsListing if/, /^impl\/core\/src\/lock\/client\/.*Holds/],
  "locks lock-repeated-create": [/fn repeat_create\(/, /^impl\/core\/src\/node\/.*\beffects\b/],
};

const nameOf = (run: ListedRun): string => `${run.model} ${run.scope}`;

async function show(page: Page, run: ListedRun): Promise<void> {
  await page.goto(`${server}#/t/${run.id}`);
  await page.waitForURL((url) => url.hash.includes(run.file.replace(".itf.json", "")));
  await page.locator(".scope", { hasText: run.scope }).or(page.locator(".crumbs")).first().waitFor();
  await page.locator(".badge", { hasText: /^✓ replayed$/ }).waitFor();
}

/** Follows a link of the header, and returns its place with the marked line. */
async function lineBehind(page: Page, title: string): Promise<string> {
  await page.getByRole("link", { name: title }).click();
  const line = await words(page, ".source mark");
  const place = await words(page, "h1 code");
  await page.goBack();
  await page.waitForSelector("[role=slider]");
  return `${place} ${line}`;
}

/** Fails if `text` has a name such as `client 2`, of a kind that has lanes, and no lane has that name. */
function assertNamesLanes(text: string, lanes: string[], where: string): void {
  for (const role of new Set(lanes.flatMap((name) => /^(.*) \d+$/.exec(name)?.[1] ?? []))) {
    // An index into a list of the model's, as in `clients › 0`, reads as a name too.
    for (const [, number] of text.matchAll(new RegExp(`\\b${role}(?: |s › )(\\d+)\\b`, "gi")))
      assert.ok(lanes.includes(`${role} ${number}`), `${where}: the diagram has no ${role} ${number}: ${text}`);
  }
}

test("every counterexample replays, and its title names the actors of its diagram", async () => {
  assert.deepEqual(new Set(counterexamples.map((run) => run.subject)), new Set(["model", "code"]));
  await onPage(browser, server, async (page) => {
    for (const run of counterexamples) {
      await show(page, run);
      const title = await words(page, "h1");
      assert.match(title, /^VIOLATED/, run.file);
      assertNamesLanes(title, await page.locator(".lane-name").allInnerTexts(), run.file);
      if (run.subject === "model") assert.doesNotMatch(await words(page, ".links"), /the code/, run.file);
    }
  });
});

const ofCode = counterexamples.filter((run) => run.subject === "code");

test("a counterexample of code links to its defect, and to a line that its failing step runs", async () => {
  assert.deepEqual(new Set(ofCode.map(nameOf)), new Set(Object.keys(LINES)));
  await onPage(browser, server, async (page) => {
    for (const run of ofCode) {
      const [defect, step] = LINES[nameOf(run)] ?? assert.fail();
      await show(page, run);
      assert.match(await lineBehind(page, "the planted defect"), defect);
      if (step === null) assert.doesNotMatch(await words(page, ".links"), /the code of step/, run.file);
      else assert.match(await lineBehind(page, `the code of step ${run.at}`), step);
    }
  });
});

test("at every step, the model's pane names the actors of the diagram", async () => {
  await onPage(browser, server, async (page) => {
    for (const run of ofCode) {
      await show(page, run);
      const lanes = await page.locator(".lane-name").allInnerTexts();
      for (let step = run.at; step >= 0; step--) {
        await showsStep(page, step);
        const pane = await page.locator(".expected").evaluate((element) => element.textContent);
        assertNamesLanes(pane, lanes, `${run.file}, step ${step}`);
        await page.keyboard.press("ArrowLeft");
      }
    }
  });
});
