// The locks and semaphores of kazoo, Curator and Consul's command line, as the console shows them.
import assert from "node:assert/strict";
import { test } from "node:test";
import { addresses, assertLegible, content, show } from "./driver.mjs";

/** @param {string} view */
const open = (view) => show(`http://${addresses[0]}/ui#${view}`);

test("the list has each lock, and no part of a semaphore", async () => {
  await open("locks");
  const names = await content.locator("tbody a").allInnerTexts();
  assert.deepEqual(names, ["job/.lock", "/curator/mutex", "/curator/shared", "/kazoo/private"]);
  await assertLegible("stock-locks");

  for (const path of ["/kazoo/pool-__lock__", "/curator/pool/locks"]) {
    assert.doesNotMatch(await open(`znodes?path=${path}`), /holds/);
  }
});

test("a lock behind an access list has a restricted row, which is not counted", async () => {
  const list = await open("locks");
  assert.match(list, /3 visible.*\/kazoo\/private\s+ZooKeeper\s+restricted.*Others may be hidden/s);
  assert.doesNotMatch(list, /private-holder/);

  assert.match(await open("overview"), /3\s+Held locks \(visible\).*Others may be hidden/s);
  assert.match(await open("znodes?path=/kazoo/private/other"), /access list hides whether this node exists/);
});

test("Curator's locks have their holders and waiters", async () => {
  assert.match(await open("znodes?path=/curator/mutex"), /holds.*waits/s);
  assert.match(await open("znodes?path=/curator/shared"), /holds\s+shared\s+first.*waits\s+second/s);
});
