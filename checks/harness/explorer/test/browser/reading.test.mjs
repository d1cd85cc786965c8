// Tests what a reader sees: the first screen of a run, the list of runs, and other tools' traces.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { clutter, fixture, launch, names, open, pageFile, serve, skip } from "./lib.mjs";

let browser;
before(async () => {
  if (!skip) browser = await launch();
});
after(async () => browser?.close());

async function on(url, act, options) {
  const { page, close } = await open(browser, url, options);
  try {
    await page.waitForSelector("[role=slider], .filters");
    await act(page, (selector) => page.locator(selector).allTextContents());
  } finally {
    await close();
  }
}

async function served(extra, act) {
  const server = await serve(extra);
  await on(server.url, act).finally(server.close);
}

test("no text is clipped or crossed, and every message starts at a mark", { skip }, async () => {
  for (const name of names.filter((one) => one.startsWith("paxos") || one.startsWith("lock"))) {
    const file = fixture(name);
    file.harness.check.text += ", however long the sentence is".repeat(8);
    file.harness.steps[1].label += ", and much more".repeat(8);
    if (file.harness.messages[0]) file.harness.messages[0].sent = 0;
    for (const [width, hash] of [
      [1400, ""],
      [800, ""],
      [1400, "#v=h"],
    ]) {
      await on(
        pageFile(name, file) + hash,
        async (page) => assert.deepEqual(await page.evaluate(clutter), [], `${name} at ${width}${hash}`),
        { width },
      );
    }
  }
});

test("a reason stands alone and links its steps; a guess is labelled and has no Debug text", { skip }, async () => {
  const file = fixture("paxos-agreement");
  const own = file.harness.properties.find((p) => p.name === file.harness.check.property);
  file.harness.evidence[0].value = "Vote {ballot: 1, val…";
  own.why = {};
  await on(pageFile("guess", file), async (_, texts) => {
    assert.match((await texts(".reason"))[0], /^A guess: .*may be unrelated/);
    assert.doesNotMatch((await texts("header"))[0], /[{…]/);
  });
  own.why = { 18: "slot 0 was decided as x at step 9 and as y at step 18" };
  Object.assign(file.harness.check, { seed: "7", minimised: { from: 90, method: "drop-one" }, exhaustive: true });
  await on(pageFile("reason", file), async (page, texts) => {
    assert.deepEqual(await texts("h1 .reason"), ["Slot 0 was decided as x at step 9 and as y at step 18."]);
    assert.match((await texts("header"))[0], /A random run of 18 steps, shortened from 90/);
    assert.doesNotMatch((await texts("header"))[0], /guess|shortest|known to be wrong/);
    await page.locator(".reason button").first().click();
    await page.waitForSelector("[aria-valuenow='9']");
    assert.deepEqual(await texts("#h-changed"), ["What changed at step 9"]);
  });
});

const runs = Array.from({ length: 400 }, (_, k) => {
  const [protocol, model, property] = [k < 380 ? "paxos" : "third", `m${Math.floor(k / 20)}`, `PX-S${20 - (k % 20)}`];
  return {
    id: `id${k}x`,
    file: `${protocol}-${model}-${property}.itf.json`,
    protocol,
    model,
    property,
    subject: k < 200 ? "model" : "code",
    group: k < 380 ? "planted" : "finding",
    kind: "random",
    scope: "",
    says: "",
    text: k === 7 ? "one value is chosen" : "a rule",
    description: "",
    verdict: "violated",
    at: 1,
    steps: 1,
    spark: [],
  };
});

test("a long list is folded, and can be filtered and grouped", { skip }, async () => {
  await served({ runs }, async (page, texts) => {
    const choose = (group, name) => page.getByRole("group", { name: group }).getByRole("button", { name }).click();
    assert.ok((await page.evaluate(() => document.documentElement.scrollHeight)) < 1200);
    await page.getByRole("button", { name: /^m3 / }).click();
    assert.equal((await texts(".run")).length, 20);
    await choose("subject", "code");
    assert.deepEqual(await texts("main h2"), ["paxos 180", "third 20"]);
    await choose("group by", "result");
    await choose("protocol", "third");
    await page.waitForURL(/protocol=third/);
    await page.reload();
    await page.waitForSelector(".run");
    assert.deepEqual(await texts("main h2"), ["findings in real code 20"]);
    assert.doesNotMatch((await texts("main"))[0], /shortest|known to be wrong/);
  });
});

test("the search takes words, ids and file names, and puts exact matches first", { skip }, async () => {
  await served({ runs }, async (page) => {
    for (const [query, first] of [
      ["paxos-m2-PX-S1", "m2-PX-S1"],
      ["target/traces/paxos-m2-PX-S1.itf.json", "m2-PX-S1"],
      ["PX-S1", "m0-PX-S1"],
      ["chosen paxos value", "m0-PX-S13"],
      ["id21x", "m1-PX-S19"],
    ]) {
      await page.locator("#search").fill(query);
      assert.equal(await page.locator(".run a").first().getAttribute("title"), `paxos-${first}.itf.json`, query);
    }
  });
});

test("a file opened in the page is replayed, or says that it is not", { skip }, async () => {
  for (const [opened, badge] of [
    ["lock-mutex", "✓ replayed"],
    [undefined, "not replayed here"],
  ]) {
    await served({ opened }, async (page) => {
      await page.setInputFiles("input[type=file]", {
        name: "x.json",
        mimeType: "application/json",
        buffer: Buffer.from(JSON.stringify(fixture("lock-mutex"))),
      });
      await page.locator(".badge", { hasText: badge }).waitFor();
    });
  }
});

test("constant variables are hidden, any can be, and a long value shows its difference", { skip }, async () => {
  const state = (n) => ({
    ...Object.fromEntries(Array.from({ length: 25 }, (_, k) => [`c${k}`, 0])),
    n,
    log: [...Array(40).fill(0), n],
    note: "x".repeat(90) + n,
  });
  await on(pageFile("wide", { states: [state(1), state(2)] }), async (page, texts) => {
    assert.deepEqual(await texts("thead th"), ["step", "n", "log", "note"]);
    assert.deepEqual(await texts(".differs"), ["2", "log.40: 1 → 2", "note: …xxxxxxxxxx1 → …xxxxxxxxxx2"]);
    await page.locator(".variables summary").click();
    for (const name of ["log", "c3"])
      await page.locator(".variables").getByRole("button", { name, exact: true }).click();
    await page.waitForURL(/hide=.*c2,c4.*log/);
    assert.deepEqual(await texts("thead th"), ["step", "n", "note", "c3"]);
  });
});

test("numbered processes get lanes, and many lanes scroll to the selected step", { skip }, async () => {
  const states = [[], [1], [1, 60]].map((inside) => ({
    pc: Array.from({ length: 60 }, (_, k) => (inside.includes(k + 1) ? "in" : "out")),
  }));
  await on(pageFile("lanes", states), async (page, texts) => {
    for (const n of [60, 1]) {
      await page.waitForFunction((lane) => {
        const [name, stage] = [document.querySelectorAll(".lane-name")[lane - 1], document.querySelector(".stage")].map(
          (el) => el.getBoundingClientRect(),
        );
        return name.top >= stage.top && name.bottom <= stage.bottom;
      }, n);
      assert.deepEqual(await texts(".diff .place"), [`pc[${n}]`]);
      await page.keyboard.press("ArrowLeft");
    }
  });
});
