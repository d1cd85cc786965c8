// The console on an empty server and on one with 21,000 keys. The tests kill both.
import assert from "node:assert/strict";
import { test } from "node:test";
import { addresses, assertLegible, content, page, show, waitForText } from "./driver.mjs";

const [empty, emptyPid, large, largePid] = addresses;
const banner = page.getByRole("alert");
const searchBox = page.getByLabel("Search");

test("without tokens, what is absent does not exist", async () => {
  await fetch(`http://${empty}/v1/kv/gone`, { method: "PUT", body: "value" });
  await fetch(`http://${empty}/v1/kv/gone`, { method: "DELETE" });

  const views = {
    keys: /No keys yet/,
    "keys?path=gone": /This key does not exist/,
    "keys?search=gone": /Nothing matches/,
    "znodes?path=/gone/child": /This node does not exist/,
    locks: /No lock is held/,
    sessions: /No session is open/,
  };
  for (const [view, expected] of Object.entries(views)) {
    const text = await show(`http://${empty}/ui#${view}`);
    assert.match(text, expected);
    assert.doesNotMatch(text, /may read|hidden/);
  }
});

test("a node's path may end in a slash", async () => {
  assert.match(await show(`http://${large}/ui#znodes?path=/locks/`), /billing/);
});

test("a view that cannot be loaded does not show the last one", async () => {
  await show(`http://${empty}/ui#overview`);
  assert.match(await page.title(), /^No problems/);

  process.kill(Number(emptyPid), "SIGKILL");
  await banner.getByText(/The server does not answer.*Its data is from/).waitFor();
  assert.match(await page.title(), /^The server does not answer/);

  await page.getByRole("link", { name: "Services", exact: true }).click();
  await banner.getByText(/keeps trying\.$/).waitFor();
  assert.equal(await content.innerText(), "");
  assert.match(await page.title(), /^The server does not answer/);
});

test("a character that is typed just as a search starts is kept", async () => {
  await show(`http://${large}/ui#keys`);
  await searchBox.evaluate((/** @type {HTMLInputElement} */ box) => {
    const type = (/** @type {string} */ text) => {
      box.value += text;
      box.dispatchEvent(new Event("input"));
    };
    // The page's own timer has the same delay and is set first, so the second key follows its search at once.
    type("bulk/k499");
    setTimeout(() => type("9"), 200);
  });

  await waitForText("that contain “bulk/k4999”");
  assert.equal(await searchBox.inputValue(), "bulk/k4999");

  await page.goBack();
  await content.getByLabel("Expand bulk/").waitFor();
  assert.equal(await searchBox.inputValue(), "");
});

test("after a long scan only the scan stops", async () => {
  const search = `http://${large}/ui#overview?search=k9999`;
  assert.match(await show(search), /bulk\/k9999.*from a long scan/s);
  await assertLegible("long-scan");

  let resumed = 0;
  page.on("request", (request) => {
    resumed += Number(request.url().includes("resume="));
  });
  await fetch(`http://${large}/v1/catalog/register`, {
    method: "PUT",
    body: '{"Node": "k9999", "Address": "192.0.2.9"}',
  });
  await waitForText("192.0.2.9");
  assert.equal(resumed, 0);

  await page.route(/ui\/state/, (route) => route.fulfill({ status: 403, body: "ACL not found" }));
  await banner.getByText("ACL not found").waitFor();
  assert.equal(await content.innerText(), "");
  await page.unrouteAll();
  await waitForText("from a long scan");

  process.kill(Number(largePid), "SIGKILL");
  await banner.getByText("The server does not answer").waitFor();
  await assertLegible("long-scan-offline");
});
