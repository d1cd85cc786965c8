// The console tells "none" from "hidden". The server speaks HTTPS; its service `web` is healthy, and `payments` is down.
import assert from "node:assert/strict";
import { test } from "node:test";
import { addresses, assertLegible, page, show } from "./driver.mjs";

const url = `https://${addresses[0]}/ui`;

/**
 * @param {string} name
 * @param {Record<string, RegExp>} views
 */
async function assertTokenSees(name, views) {
  await page.goto(url);
  await page.evaluate(() => sessionStorage.clear());
  await page.reload();
  await page.getByLabel("Token").fill(`${name}-0123456789abcdef`);
  await page.keyboard.press("Enter");

  for (const [view, expected] of Object.entries(views)) {
    assert.match(await show(`${url}#${view}`), expected, view);
    assert.doesNotMatch(await page.title(), /No problems/);
    await assertLegible(`${name}-${view}`);
  }
}

test("a token that may read everything sees the problem, and what does not exist", () =>
  assertTokenSees("root", {
    overview: /^1 service is down/,
    "hosts?path=other": /This host does not exist/,
    "services?path=other": /This service does not exist/,
    "keys?path=web/": /This folder does not exist/,
    keys: /No keys yet/,
  }));

test("an operator's token is told that it cannot see the checks", () =>
  assertTokenSees("operator", {
    overview: /^Health is unknown\s+You may not read the checks\..*hidden\s+Failing hosts\s+hidden\s+Healthy services/s,
    hosts: /The hosts are hidden/,
    "hosts?path=host": /You may not read a host of this name/,
    services: /The services are hidden/,
    "services?path=payments": /The instances are hidden/,
    keys: /The keys are hidden/,
    "keys?path=web/a": /You may not read a key of this name/,
    locks: /There are no locks that you may read\. Others may be hidden/,
    sessions: /Others may be hidden/,
    "overview?search=payments": /There are no results that you may read/,
  }));

test("a service's token is told that it sees only a part", () =>
  assertTokenSees("web", {
    overview:
      /^Health is unknown\s+You may not read all checks, or the members\..*1 of 1\s+Healthy services \(visible\)/s,
    members: /The members are hidden/,
    services: /1 visible.*web.*Others may be hidden/s,
    "hosts?path=host": /web.*These are the instances that you may read/s,
    "keys?path=web/": /This folder does not exist/,
    "keys?path=web/a": /This key does not exist/,
    "keys?path=other/": /The keys are hidden/,
    sessions: /The sessions are hidden/,
    znodes: /may not read ZooKeeper's nodes/,
  }));
