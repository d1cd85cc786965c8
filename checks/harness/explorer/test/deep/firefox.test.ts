// The page without a server, in Debian's Firefox. Playwright needs a patched Firefox, so Puppeteer drives this one.

import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { launch, type Page } from "puppeteer-core";
import { board, fixture, pageFile, scratch } from "../browser/lib.mjs";
import { workspace } from "../served/program.ts";

const executablePath = process.env["FIREFOX"] ?? "/usr/bin/firefox-esr";
const skip = existsSync(executablePath) ? false : `no browser at ${executablePath}`;
assert.ok(!skip || process.env["QUORATE_REQUIRE_ALL"] !== "1", `${skip}, and QUORATE_REQUIRE_ALL=1`);

// The pages are files, so the browser needs no network.
const extraPrefsFirefox = { "network.dns.disabled": true, "network.proxy.type": 0 };
const browser = skip ? undefined : await launch({ browser: "firefox", executablePath, extraPrefsFirefox });
after(() => browser?.close());

async function on(url: string, width: number, act: (page: Page) => Promise<void>): Promise<void> {
  const page = await (browser ?? assert.fail()).newPage();
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  try {
    await page.setViewport({ width, height: 768 });
    await page.goto(url);
    await act(page);
    assert.deepEqual(errors, []);
  } finally {
    await page.close();
  }
}

const showsStep = (page: Page, step: number): Promise<unknown> => page.waitForSelector(`[aria-valuenow="${step}"]`);
const text = (page: Page, selector: string): Promise<string> => page.$eval(selector, (element) => element.textContent);

for (const width of [1366, 683]) {
  test(`the counterexamples of the manual open and step, ${width} pixels wide`, { skip }, async () => {
    for (const position of [1, 2, 3]) {
      await on(pathToFileURL(join(workspace, "docs/counterexamples.html")).href, width, async (page) => {
        await Promise.all([page.waitForNavigation(), page.click(`section:nth-of-type(${position}) a`)]);
        await page.waitForSelector(".caption");
        assert.match(await text(page, "h1"), /VIOLATED/);

        await page.keyboard.press("Home");
        await page.keyboard.press("ArrowDown");
        await showsStep(page, 1);
        assert.equal(await text(page, "#h-changed"), "What changed at step 1");
        assert.ok(await page.$eval(".stage", (stage) => stage.clientHeight >= 200));
        assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
      });
    }
  });
}

test("an exported page decompresses its trace, follows its link and searches", { skip }, async () => {
  await on(`${pageFile("firefox", fixture("paxos-agreement"), { gzip: true })}#s=3`, 1366, async (page) => {
    await showsStep(page, 3);
    await page.type("#search", "violates");
    await page.keyboard.press("Enter");
    await showsStep(page, 18);
  });
});

test("the empty page opens a file, and Back returns to its previous step", { skip }, async () => {
  const path = join(scratch, "firefox.itf.json");
  writeFileSync(path, JSON.stringify(fixture("paxos-agreement")));

  await on(pathToFileURL(board).href, 1366, async (page) => {
    await (await page.waitForSelector("input"))?.uploadFile(path);
    await showsStep(page, 18);
    await page.keyboard.press("Home");
    await showsStep(page, 0);
    await page.evaluate(() => history.back());
    await showsStep(page, 18);
  });
});
