// Starts a program that serves the explorer, and opens its pages.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after } from "node:test";
import type { Browser, Page } from "playwright-core";
import { keep, open } from "../browser/lib.mjs";

export const workspace = join(import.meta.dirname, "../../../../..");

export const required = (name: string): string => process.env[name] ?? assert.fail(`expected the variable ${name}`);

/** Runs a command until the tests of this file have ended. Returns the first address that it prints. */
export function serving(command: string, args: string[], env: Record<string, string> = {}): Promise<string> {
  // A group of its own lets the test end the program that cargo has started, too.
  const child = spawn(command, args, { cwd: workspace, env: { ...process.env, ...env }, detached: true });
  after(() => {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid);
  });

  return new Promise((resolve, reject) => {
    const output: string[] = [];
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on("line", (line) => {
        output.push(line);
        const address = /http:\/\/127\.0\.0\.1:\d+\/\S*/.exec(line);
        if (address !== null) resolve(address[0]);
      });
    }
    child.on("error", reject);
    child.on("close", () => reject(new Error(`${command} has ended without an address:\n${output.join("\n")}`)));
  });
}

/** Serves the traces of `QUORATE_TRACES` with the program `QUORATE`. */
export async function explorer(): Promise<string> {
  const address = await serving(required("QUORATE"), ["explore", "--port", "0", required("QUORATE_TRACES")]);
  return new URL("/", address).href;
}

/** Runs `act` on a page, which must log no error. A failure leaves a screenshot. */
export async function onPage(
  browser: Browser,
  url: string,
  act: (page: Page) => Promise<void>,
  size = { width: 1366, height: 768 },
): Promise<void> {
  const { page, seen, close } = await open(browser, url, size);
  try {
    await act(page);
    assert.deepEqual(seen.errors, []);
  } catch (error) {
    await keep(page, url.replace(/\W+/g, "-").slice(-80));
    throw error;
  } finally {
    await close();
  }
}

/** The visible text of the first match, on one line. */
export const words = async (page: Page, selector: string): Promise<string> =>
  (await page.locator(selector).first().innerText()).replace(/\s+/g, " ").trim();

/** Waits until the run has this many steps, and this one is selected. */
export async function showsStep(page: Page, step: number, steps?: number): Promise<void> {
  const length = steps === undefined ? "" : `[aria-valuemax="${steps}"]`;
  await page.waitForSelector(`[role=slider][aria-valuenow="${step}"]${length}`);
}

export async function chooseInMenu(page: Page, name: string): Promise<void> {
  await page.getByRole("button", { name: "menu" }).click();
  await page.getByRole("menuitem", { name }).click();
}
