// Tests the pages of quorated and its proxy. `cargo test --workspace --test server ui::browser` starts the processes,
// and runs this file.
import assert from "node:assert/strict";
import { test } from "node:test";
import { addresses, assertLegible, content, follow, page, show, waitForText } from "./driver.mjs";

const [server, proxyAdmin, proxy, prefixed] = addresses;

/** In a narrower window, the proxy's table of instances scrolls within its card. */
const PROXY_WIDTH = 800;

const VIEWS = [
  "overview",
  "overview?search=billing",
  "members",
  "hosts",
  "hosts?path=db-1",
  "hosts?path=host",
  "services",
  "services?path=api",
  "locks",
  "keys",
  "keys?path=config/app-07/",
  "keys?path=config/app-07/key-07",
  "keys?search=key-07",
  "znodes",
  "znodes?path=/locks/billing",
  "sessions",
];

/** @param {string} view */
const open = (view) => show(`http://${server}/ui#${view}`);

test("the first screen says which service is down and why, and which member is unhealthy", async () => {
  await page.goto(`http://${server}/`);
  await waitForText("does not vote");

  const problems = page.locator(".problem");
  assert.match(await problems.first().innerText(), /^down\s+webhooks.*connection refused/s);

  const member = await problems.filter({ hasText: /Server 3.*does not vote/ }).boundingBox();
  assert.ok(member && member.y + member.height < 768);
});

test("a failing host without services is on the first screen, and leads to its checks and metadata", async () => {
  await open("overview");
  assert.match(await page.locator("h1").innerText(), /1 host has a failing check/);

  await follow("db-1");
  await waitForText("rack=r12");
  assert.match(await content.innerText(), /Disk\s+critical\s+98 % full/);
});

test("the page works below a prefix", async () => {
  for (const path of ["/consul/", "/consul/ui", "/consul/ui/"]) {
    await page.goto(`http://${prefixed}${path}`);
    await waitForText("webhooks");
    assert.equal(await page.locator("nav").evaluate((nav) => getComputedStyle(nav).display), "flex", path);
  }
});

test("the overview is not green while the server is not ready or the quota is reached", async () => {
  const none = { total: 0, rows: [], visibility: "full" };
  const healthy = {
    members: none,
    hosts: { ...none, failing: 0 },
    services: { ...none, down: 0, degraded: 0 },
  };
  const cases = {
    "No problems": {},
    "This server is not ready": { obstacle: "the server is not ready" },
    "The quota is reached": { quota_problem: "the quota of 200000 bytes is reached" },
  };
  const state = await (await fetch(`http://${server}/ui/state?view=overview`)).json();

  for (const [title, problem] of Object.entries(cases)) {
    await page.route(/ui\/state/, (route) => route.fulfill({ json: { ...state, ...healthy, ...problem } }));
    await page.goto("about:blank");
    await open("overview");
    assert.equal(await page.locator("h1").innerText(), title);
    await assertLegible(title);
    await page.unrouteAll();
  }
});

test("two clicks lead to a lock's holder and waiters", async () => {
  await open("overview");
  await page.getByRole("link", { name: "Locks", exact: true }).click();
  await page.waitForSelector("h1:text-is('Locks')");
  await content.locator("a", { hasText: "/locks/billing" }).click();
  await waitForText("waits");

  assert.match(
    await content.innerText(),
    /holds\s+billing-0\s+127\.[\d.]+:\d+\s+\d+ (s|min)\s+\d+.*waits\s+billing-1/s,
  );
});

test("keys expand, have pages, and keep their place across a reload", async () => {
  await open("keys");
  await page.getByLabel("Expand config/").click();
  await page.getByLabel("Expand app-01/").click();
  await waitForText("key-09");
  await assertLegible("expanded");

  await follow("app-07/");
  await follow("Next");
  await waitForText("key-99");
  await follow("Previous");
  await waitForText("key-00");

  await page.goBack();
  await page.reload();
  await follow("key-99");
  await waitForText("Modify index");
});

test("a search for a status finds the failing services", async () => {
  await open("overview");
  await page.getByLabel("Search").fill("critical");
  await waitForText("Results for");

  assert.match(await content.innerText(), /webhooks.*api/s);
  assert.doesNotMatch(await content.innerText(), /service-/);
});

for (const view of VIEWS) {
  test(`${view} is legible`, async () => {
    await open(view);
    await assertLegible(view);
  });
}

test("markup stays text", async () => {
  const views = {
    "overview?search=<i": ["service", "notes", "lock", "holder", "key", "value", "session"],
    "services?path=<i id=service>": ["instance", "tag", "meta", "notes"],
    "keys?path=<i id=key>": ["key", "value", "session"],
    "znodes?path=/<i id=lock>": ["lock", "holder"],
  };

  for (const [view, names] of Object.entries(views)) {
    await open(view);
    const text = await content.innerText();

    assert.deepEqual(
      names.filter((name) => text.includes(`<i id=${name}>`)),
      names,
    );
    assert.equal(await page.locator("i").count(), 0);
    await assertLegible(view);
  }
});

test("a refusal clears the page, and asks for a token", async () => {
  await open("locks");
  await page.route(/ui\/state/, (route) => {
    const hasToken = route.request().headers()["x-consul-token"] === "secret";
    return hasToken ? route.continue() : route.fulfill({ status: 403, body: "Permission denied" });
  });

  await page.getByLabel("Token").fill("secret");
  assert.equal(await content.innerText(), "");
  await assertLegible("token");

  await page.keyboard.press("Enter");
  await waitForText("billing-0");
  await page.unrouteAll();
});

test("the proxy's page puts a failing route first, and updates without reloading", async () => {
  await page.goto(`http://${proxyAdmin}/ui`);
  await waitForText("1 route is down");
  assert.equal(await page.locator("h2").first().innerText(), "Route /reports");

  const heading = await page.waitForSelector("h1");
  const healthyRoute = await page.waitForSelector(".card:last-child");
  const before = await healthyRoute.textContent();
  await fetch(`http://${proxy}/`);
  await page.waitForFunction(({ card, text }) => card.textContent !== text, { card: healthyRoute, text: before });

  assert.ok(await heading.evaluate((element) => element.isConnected));

  await fetch(`http://${proxy}/broken`);
  await waitForText("status 500 are all for /broken");
  await assertLegible("proxy", PROXY_WIDTH);
});

test("a page that cannot update says so", async () => {
  await page.goto(`http://${proxyAdmin}/ui`);
  await page.context().setOffline(true);

  await page.getByText(/The server does not answer.*Its data is from/).waitFor();
  await assertLegible("offline", PROXY_WIDTH);
});
