// The browser that the console's tests share. Their arguments are the browser's path, and then the servers' addresses.
// If QUORATE_SCREENSHOTS names a folder, every view is saved there in both themes.
import assert from "node:assert/strict";
import { after } from "node:test";
import { chromium } from "playwright-core";
import { illegibleText } from "../browser/legibility.mjs";

export const [executablePath = "", ...addresses] = process.argv.slice(2);
const screenshots = process.env.QUORATE_SCREENSHOTS;

const browser = await chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic"] });
export const page = await browser.newPage({ viewport: { width: 1366, height: 768 }, ignoreHTTPSErrors: true });
export const content = page.locator("#content");
page.setDefaultTimeout(60_000);
after(() => browser.close());

/** @param {string} url */
export async function show(url) {
  await page.goto(url);
  // The event `hashchange` comes after the navigation.
  await page.evaluate(() => new Promise((done) => setTimeout(done)));
  await page.waitForSelector("#content:not([aria-busy]) h1");
  return content.innerText();
}

/** @param {string | RegExp} text */
export const waitForText = (text) => content.getByText(text).first().waitFor();

/** @param {string} name */
export const follow = (name) => content.getByRole("link", { name, exact: true }).first().click();

/** @param {string} name */
export async function assertLegible(name, narrowest = 683) {
  for (const width of [narrowest, 1366]) {
    await page.setViewportSize({ width, height: 768 });
    if (screenshots) await saveScreenshots(`${name.replace(/\W+/g, "-")}-${width}`);

    const cards = page.locator(".card");
    const scrolls = await cards.evaluateAll((all) => all.some((card) => card.scrollWidth > card.clientWidth));
    assert.equal(scrolls, false, `${name} scrolls sideways at ${width} px`);
    assert.deepEqual(await page.evaluate(illegibleText), [], `${name} at ${width} px`);
    assert.ok((await page.evaluate(() => document.body.scrollHeight)) < 4000, `${name} is too long`);
  }
}

/** @param {string} name */
async function saveScreenshots(name) {
  for (const colorScheme of /** @type {const} */ (["dark", "light"])) {
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: `${screenshots}/${name}-${colorScheme}.png` });
  }
}
