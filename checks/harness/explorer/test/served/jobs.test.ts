// The jobs of a user of the explorer, with the real server and the traces of real checks.

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import type { Locator, Page } from "playwright-core";
import { board, launch, scratch, serious } from "../browser/lib.mjs";
import { chooseInMenu, explorer, onPage, required, showsStep, words } from "./program.ts";

const server = await explorer();
const browser = await launch();
after(() => browser.close());

const PAXOS = "paxos-core-planted-p01-duel-refines.itf.json";
const LOCK = "node-locks-planted-lock-skipped-listing-LK-S1.itf.json";
const WITHOUT_SERVER = pathToFileURL(board).href;

const stored = (file: string): string => join(required("QUORATE_TRACES"), file);
const on = (hash: string, act: (page: Page) => Promise<void>): Promise<void> => onPage(browser, server + hash, act);
const button = (page: Page, name: string | RegExp): Locator => page.getByRole("button", { name, exact: true });
const openFile = (page: Page, path: string): Promise<void> => page.setInputFiles("input[type=file]", path);

async function search(page: Page): Promise<string> {
  const [response] = await Promise.all([page.waitForResponse(/\/search$/), button(page, "search").click()]);
  await response.finished();
  await page.locator(".ahead .answer", { hasText: /found a run|no violation in any|\)\.\s*$/ }).waitFor();
  return words(page, ".ahead .answer");
}

test("a search from the first state finds the same violation after a step", async () => {
  await on("#/runs?q=choose+B03", async (page) => {
    await page.getByRole("button", { name: /to step through/ }).click();
    await page.getByRole("button", { name: /^explore .*B03/ }).click();
    const first = await search(page);
    assert.match(first, /^From state 0: found a run of 3 steps/);

    await page.locator("button.offer").last().click();
    await showsStep(page, 1, 1);
    await button(page, "first step").click();
    assert.equal(await search(page), first);

    await button(page, "go there").click();
    await showsStep(page, 3, 3);
    assert.deepEqual(await page.locator(".branches button").allInnerTexts(), ["main · 1 step", "branch 1 · 3 steps"]);
  });
});

test("the result of a search is not shown on a branch that lacks its state", async () => {
  await on("#/m/naive-n1/", async (page) => {
    await page.locator("button.offer").first().click();
    await showsStep(page, 1, 1);
    assert.match(await search(page), /^From state 1: found a run of 6 steps.*That is 5 steps further/);

    await button(page, "first step").click();
    await page.locator("button.offer").last().click();
    await page.waitForSelector(".branches");
    assert.equal(await page.locator(".ahead .answer").count(), 0);
  });
});

test("a double click takes one step or two, and the next action follows them", async () => {
  await on("#/m/naive-n1/", async (page) => {
    // Both clicks come before the answer.
    await page
      .locator("button.offer")
      .first()
      .evaluate((offer: HTMLElement) => {
        offer.click();
        offer.click();
      });
    await showsStep(page, 1, 1);
    await page.locator("button.offer").first().click();
    await showsStep(page, 2, 2);
    assert.equal(await page.locator(".notices").count(), 0);
  });
});

test("an exploration that violates a property is saved as a counterexample", async () => {
  await on("#/m/naive-n1/", async (page) => {
    await search(page);
    await button(page, "go there").click();
    const property = await words(page, ".culprit b");

    const saved: string[] = [];
    for (const item of ["save page", "save trace"]) {
      const [download] = await Promise.all([page.waitForEvent("download"), chooseInMenu(page, item)]);
      const path = join(scratch, download.suggestedFilename());
      await download.saveAs(path);
      saved.push(path);
    }
    const [html = "", trace = ""] = saved;

    await page.goto(`${server}#/runs`);
    await openFile(page, trace);
    await page.getByText("✓ replayed").waitFor();
    assert.match(await words(page, "header"), new RegExp(`VIOLATED .*${property}`));

    await page.goto(pathToFileURL(html).href);
    assert.match(await words(page, "header"), new RegExp(`VIOLATED .*${property}`));
  });
});

test("the model's pane names the client that takes the step", async () => {
  await on(`#/t/${LOCK}`, async (page) => {
    for (const [step, client, phase] of [
      [7, 3, "Waiting"],
      [9, 2, "Done"],
      [11, 3, "Holding"],
    ] as const) {
      await page.goto(`${server}#/t/${LOCK}?s=${step}`);
      await showsStep(page, step);
      assert.match(await words(page, ".moment"), new RegExp(`client ${client}`));

      const pane = await words(page, ".expected");
      assert.match(pane, new RegExp(`the attempt of client ${client}\\b((?!client).)*${phase}`));
      if (step < 11) assert.deepEqual(new Set(pane.match(/client \d/g)), new Set([`client ${client}`]));
    }
  });
});

test("a damaged file is refused with the terminal's message, with and without a server", async () => {
  const whole = JSON.parse(readFileSync(stored(PAXOS), "utf8"));
  const damaged = [
    { ...whole, states: whole.states.slice(0, 4) },
    { ...whole, states: whole.states.with(2, null) },
    { ...whole, harness: { ...whole.harness, check: { ...whole.harness.check, at: 99 } } },
    { ...whole, loop: 99 },
    { states: ["Alabama"] },
  ];

  for (const url of [`${server}#/runs`, WITHOUT_SERVER]) {
    await onPage(browser, url, async (page) => {
      for (const [index, file] of damaged.entries()) {
        const path = join(scratch, `damaged-${index}.json`);
        writeFileSync(path, JSON.stringify(file));
        await openFile(page, path);

        const notice = await page.locator(".notices p", { hasText: `damaged-${index}` }).innerText();
        const { stdout, stderr } = spawnSync(required("QUORATE"), ["replay", path], { encoding: "utf8" });
        assert.ok((stdout + stderr).includes(notice), `${notice}\n${stdout}${stderr}`);
        assert.equal(await page.locator("[role=slider]").count(), 0);
      }
    });
  }
});

test("a copy without source does not hide the source of the original", async () => {
  const copy = join(scratch, "no-source.itf.json");
  const env = { ...process.env, QUORATE_NO_SOURCE: "1" };
  execFileSync(required("QUORATE"), ["trace", "export", stored(PAXOS), "-o", copy], { env });

  await on("#/runs", async (page) => {
    await openFile(page, copy);
    await page.getByText("✓ replayed").waitFor();
    assert.equal(await page.locator(".excerpt").count(), 0);
    assert.equal(await page.getByRole("link", { name: "the code of step" }).count(), 0);

    await page.getByRole("link", { name: "all runs" }).click();
    await page
      .getByRole("link", { name: /^Proposer ignores the values/ })
      .first()
      .click();
    await page.getByRole("link", { name: "the code of step 8" }).waitFor();
    assert.ok((await page.locator(".excerpt").count()) > 0);
  });
});

test("the filter of a protocol has the runs of its cells in the matrix", async () => {
  await on("#/runs", async (page) => {
    await page.getByRole("group", { name: "protocol" }).getByRole("button", { name: /^lock/ }).click();
    await page.getByRole("group", { name: "subject" }).getByRole("button", { name: /^code/ }).click();
    await page
      .locator(".counterexamples")
      .getByRole("link", { name: /takes the lock without listing/ })
      .waitFor();
    await page.getByRole("button", { name: /^locks code/ }).waitFor();
    assert.equal(await page.getByRole("button", { name: /^(core|picks) / }).count(), 0);
  });
});

test("a search finds the text that a step or a run shows", async () => {
  await on(`#/t/${PAXOS}`, async (page) => {
    await showsStep(page, 8);
    for (const query of ["PX-S10", "violates", '"no matching step"']) {
      await page.getByRole("searchbox").fill(query);
      assert.equal(await words(page, ".found"), "1 of 1", query);
    }

    const captions = await page
      .locator(".caption, .model-action")
      .evaluateAll((all) =>
        all.map((caption) => [...caption.querySelectorAll("text")].map((line) => line.textContent).join(" ")),
      );
    for (const word of new Set(captions.join(" ").match(/\p{L}{4,}(?![\p{L}…])/gu))) {
      await page.getByRole("searchbox").fill(`"${word}"`);
      assert.notEqual(await words(page, ".found"), "no match", word);
    }

    await page.goto(`${server}#/runs?q=PX-S10+core+caught`);
    assert.match(await page.locator(`.run a[title="${PAXOS}"]`).innerText(), /PX-S10/);
  });
});

test("a step names the property of the header, and lists each effect that happens once", async () => {
  await on(`#/t/${PAXOS}`, async (page) => {
    assert.equal(await words(page, "header .id"), "refines");
    const violation = (await page.locator(".caption .as-fails").allTextContents()).join("");
    assert.match(violation, /violates.*\(refines\)$/);

    await page.goto(`${server}#/t/${LOCK}`);
    await showsStep(page, 11);
    const effects = page.getByRole("list", { name: "effects" }).locator("> li");
    assert.equal(await effects.count(), 1);
    await effects.locator("summary").first().click();
    const text = await effects.innerText();
    assert.match(text, /^publish Holds/);
    assert.equal(text.match(/within handle\b/g)?.length, 1, text);
  });
});

test("without a server, Back returns to the previous step of a file", async () => {
  await onPage(browser, WITHOUT_SERVER, async (page) => {
    await openFile(page, stored(PAXOS));
    await showsStep(page, 8);
    await page.keyboard.press("Home");
    await showsStep(page, 0);
    await page.goBack();
    await showsStep(page, 8);

    await page.goBack();
    await page.getByRole("heading", { name: "Open a trace" }).waitFor();
    await page.goForward();
    await showsStep(page, 8);
    await page.reload();
    assert.match(await words(page, "[role=alert]"), /Open the file again/);
  });
});

test("a key acts where the focus is", async () => {
  await on(`#/t/${PAXOS}`, async (page) => {
    const focused = (): Promise<string | undefined> =>
      page.evaluate(() => document.activeElement?.className || document.activeElement?.textContent);

    await page.getByRole("list", { name: "effects" }).locator("summary", { hasText: "barrier" }).click();
    const excerpt = page.locator(".excerpt:visible");
    await excerpt.focus();
    await excerpt.evaluate((element) => element.scrollTo(0, element.scrollHeight));
    const bottom = await excerpt.evaluate((element) => element.scrollTop);
    await page.keyboard.press("ArrowUp");
    await page.waitForFunction((from) => (document.activeElement?.scrollTop ?? from) < from, bottom);
    assert.equal(await focused(), "excerpt");

    await page.getByRole("button", { name: "menu" }).click();
    const items = await page.getByRole("menuitem").allInnerTexts();
    for (const [key, index] of [
      ["ArrowUp", -1],
      ["ArrowDown", 0],
      ["ArrowDown", 1],
      ["End", -1],
    ] as const) {
      await page.keyboard.press(key);
      assert.equal(await focused(), items.at(index), key);
    }
    await page.keyboard.press("Escape");
    await showsStep(page, 8);

    await page.keyboard.press("ArrowUp");
    await button(page, "continue live from step 7").click();
    await showsStep(page, 7, 7);
    await page.keyboard.press("Enter");
    await showsStep(page, 8, 8);
  });
});

/** The height of the part of an element that no scrolling ancestor cuts off. */
function unclippedHeight(element: Element): number {
  let { top, bottom } = element.getBoundingClientRect();
  for (let outer = element.parentElement; outer && outer !== document.body; outer = outer.parentElement) {
    if (getComputedStyle(outer).overflowY === "visible") continue;
    top = Math.max(top, outer.getBoundingClientRect().top);
    bottom = Math.min(bottom, outer.getBoundingClientRect().bottom);
  }
  return bottom - top;
}

for (const size of [
  { width: 683, height: 768 },
  { width: 390, height: 800 },
]) {
  test(`the diagram and the inspector can both be read at ${size.width}×${size.height}`, async () => {
    const look = async (page: Page): Promise<void> => {
      await button(page, "previous step").click();
      await page.getByRole("button", { name: /Instead of step/ }).click();

      assert.ok((await page.locator(".stage").evaluate(unclippedHeight)) >= 240);
      for (const part of [".explanation > section", ".elsewhere .offers"]) {
        const element = page.locator(part).first();
        assert.equal(await element.evaluate(unclippedHeight), (await element.boundingBox())?.height, part);
      }
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), size.width);
      await serious(page);
    };
    for (const file of [PAXOS, LOCK]) await onPage(browser, `${server}#/t/${file}`, look, size);
  });
}
