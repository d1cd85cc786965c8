// Tests the overview, the inspector, lassos and the state space, and that the text of every view is legible.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { graph, overview, source } from "../../fixtures/overview.mjs";
import { illegibleText } from "./legibility.mjs";
import { fixture, launch, names, open, serious, serve, skip } from "./lib.mjs";

const WIDTHS = [1366, 800];
const HEIGHT = 768;

/** The lasso that `quorate check --scope calm-restarted` finds in `probing`. */
const calm = JSON.parse(
  gunzipSync(readFileSync(new URL("../../fixtures/calm-restarted.itf.json.gz", import.meta.url))),
);

const caught = [{ verdict: "caught", properties: ["PX-S1"], scope: "duel", steps: 18 }];
const defects = {
  title: "Known defects",
  says: "",
  layers: ["core"],
  defects: [{ id: "P09", what: "quorums do not intersect", found: { core: caught } }],
};

let browser;
let server;

before(async () => {
  if (skip) return;
  const model = (url, _, json) => json(url.pathname.endsWith("/graph") ? graph() : fixture("paxos-agreement"));
  browser = await launch();
  server = await serve({ overview, source, defects, model, traces: { calm, empty: {} } });
});

after(async () => {
  await browser?.close();
  await server?.close();
});

async function on(hash, act, width = WIDTHS[0]) {
  const { page, seen, close } = await open(browser, server.url + hash, { width, height: HEIGHT });
  try {
    await act(page);
    assert.deepEqual(seen.errors, []);
  } finally {
    await close();
  }
}

const card = (page, name) => page.locator(".subject-card", { has: page.getByRole("heading", { name, exact: true }) });

test("one click shows what is verified about locks, within which bounds, and which defects it catches", {
  skip,
}, async () => {
  await on("#/", async (page) => {
    await page.locator(".protocol header", { hasText: "Locks and coordination" }).getByRole("link").click();

    const recipe = await card(page, "recipe").innerText();
    assert.match(recipe, /The lock recipe/);
    assert.match(recipe, /expiry-3\s+One session may expire\.\s+clients: 3\s+55,543 states\s+state space/);
    assert.match(recipe, /LK-S1\s+mutual exclusion.*\s+complete in expiry-3\s+a client skips the queue/);
    assert.match(await card(page, "node locks").textContent(), /as recorded \(1\)the last client takes the lock/);

    await page.locator(".start a").click();
    await page.waitForURL(/#\/t\/lock-mutex/);
  });
});

test("only a complete search is green, and a failure comes first", { skip }, async () => {
  await on("#/verified/lock", async (page) => {
    const statuses = {
      "node locks": "not run",
      absent: "not run",
      cut: "cut short",
      sampled: "sampled",
      vacuous: "failed",
    };
    for (const [name, status] of Object.entries(statuses)) {
      assert.match(await card(page, name).locator(".tally").innerText(), new RegExp(status));
      assert.equal(await card(page, name).locator(".tone-ok").count(), 0, name);
    }

    assert.match(await card(page, "recipe").innerText(), /never decrease\s+not run/);
    assert.match(
      await page.locator("main section").first().innerText(),
      /1 unexpected result[^]*its trigger never fired/,
    );
  });
});

test("the home page does not wait for the list of traces", { skip }, async () => {
  await on("#/", async (page) => {
    await page.route("**/api/runs", () => {});
    await page.reload();
    assert.equal(await page.locator(".start a").getAttribute("href"), "#/t/lock-mutex.itf.json");
  });
});

test("the inspector and the selected step of a long run are both in the window", { skip }, async () => {
  for (const width of WIDTHS) {
    const inspect = async (page) => {
      if (width === 800) await page.getByRole("button", { name: "inspect step 33" }).click();
      const inspector = await page.locator(".panels").boundingBox();
      const stage = await page.locator(".stage").boundingBox();

      assert.ok(inspector.height > 200 && inspector.y + inspector.height <= HEIGHT + 1, JSON.stringify(inspector));
      assert.equal(inspector.x >= stage.x + stage.width, width === 1366, "it is beside the diagram in a wide window");
      await page.waitForFunction(
        (bottom) => document.querySelector(".column.selected").getBoundingClientRect().bottom <= bottom,
        stage.y + stage.height,
      );
    };
    await on("#/t/calm", inspect, width);
  }
});

test("a lasso names the timer that never fires, has a legend, and links to its property's line", { skip }, async () => {
  await on("#/t/calm", async (page) => {
    assert.equal(
      await page.locator(".postponed dd").textContent(),
      "check 0: Check(Calm) timer fires, although it is enabled after step 30, step 33.",
    );
    assert.match(await page.locator(".caption").last().textContent(), /Check\(Calm\) timer never fires/);

    const legend = await page.locator(".legend li").allTextContents();
    assert.deepEqual(
      ["lost", "repeats forever", "restart"].map((entry) => legend.includes(entry)),
      [true, true, false],
    );

    await page.getByRole("link", { name: "property.rs:2" }).click();
    assert.match(await page.locator(".source mark").textContent(), /claims\.always/);
  });
});

test("the bars of states by depth are proportional, on a stated scale", { skip }, async () => {
  await on("#/space/naive-n1", async (page) => {
    assert.match(await page.locator(".histogram thead").innerText(), /linear scale, 0 to 1,215/);

    const widths = await page
      .locator(".barline")
      .evaluateAll((bars) => bars.map((bar) => bar.getBoundingClientRect().width));
    assert.ok(Math.abs(widths[5] / widths[6] - 464 / 1062) < 0.01, String(widths));
  });
});

test("the state space has keys, neighbours, and labels that appear with the zoom", { skip }, async () => {
  await on("#/space/naive-n1", async (page) => {
    const selects = (state) => page.getByRole("heading", { name: `State ${state} at` }).waitFor();
    await selects(0);
    for (const [key, state] of [
      ["ArrowRight", 1],
      ["ArrowDown", 2],
      ["ArrowLeft", 0],
      ["e", 5],
    ]) {
      await page.keyboard.press(key);
      await selects(state);
    }

    assert.match(
      await page.locator(".steps-from").innerText(),
      /1\s+an acceptor votes for 5\s+2\s+an acceptor votes again ✗ PX-S4/,
    );
    assert.match(await page.locator(".space-tables").innerText(), /fails in 1 state/);

    const position = await page.locator("circle.space-run").boundingBox();
    await page.locator(".steps-to button").first().click();
    await selects(21);
    await page.mouse.click(position.x + position.width / 2, position.y + position.height / 2);
    await selects(5);

    await page.keyboard.press("Enter");
    await page.waitForURL(/#\/m\/naive-n1\/t0\.t1\.t5$/);

    await page.goto(`${server.url}#/space/naive-n1?s=2000`);
    await selects(2000);
    const label = page.locator(".space-labels text", { hasText: "2000" });
    assert.equal(await label.count(), 0);
    await page.getByRole("button", { name: "full size" }).click();
    await label.waitFor();
  });
});

test("the detector finds clipped text and broken words, and accepts text that scrolls", { skip }, async () => {
  const { page, close } = await open(browser, "about:blank");
  await page.setContent(`
    <p style="width: 1ch; overflow-wrap: anywhere">depth</p>
    <p style="width: 3ch; overflow: hidden; text-overflow: ellipsis">shortened</p>
    <p style="height: 5px; overflow: hidden">low</p>
    <p style="margin-left: 100vw">outside</p>
    <p style="width: 3ch; overflow: auto">scrolled two-words</p>
    <details style="width: 1ch; overflow-wrap: anywhere"><summary></summary>closed</details>`);

  assert.deepEqual(await page.evaluate(illegibleText), [
    "broken: depth",
    "clipped: shortened",
    "clipped: low",
    "clipped: outside",
  ]);
  await close();
});

/** Each view, with an element that appears once it has loaded. */
const PAGES = [
  ["#/", ".start"],
  ["#/verified/lock", ".claims"],
  ["#/source/recipe/LK-S1", ".source"],
  ["#/space/naive-n1?s=5", ".tree"],
];
const VIEWS = [
  ...PAGES,
  ["#/runs", ".run"],
  ["#/defects", ".defects"],
  ["#/m/single-decree/init", ".ahead"],
  ["#/x/paxos-agreement/paxos-witness", ".aligned"],
  ["#/t/lock-mutex?v=h&d=full", ".panels"],
  ["#/t/calm", ".links a"],
  ...names.map((name) => [`#/t/${name}?s=3`, "#h-changed"]),
];

test("no view has text that is clipped or broken within a word, at either size in either theme", { skip }, async () => {
  await on("#/", async (page) => {
    for (const [hash, ready] of VIEWS) {
      // The error page clears the previous view.
      await page.goto(`${server.url}#/t/empty`);
      await page.waitForSelector("[role=alert]");

      await page.goto(server.url + hash);
      await page.waitForSelector(ready);
      await page.evaluate(() => {
        for (const details of document.querySelectorAll("details")) details.open = true;
      });

      for (const width of WIDTHS) {
        await page.setViewportSize({ width, height: HEIGHT });
        for (const colorScheme of ["light", "dark"]) {
          await page.emulateMedia({ colorScheme });
          // The diagram adapts to its new size in the next frame.
          await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
          assert.deepEqual(await page.evaluate(illegibleText), [], `${hash} at ${width}, ${colorScheme}`);
        }
      }
    }
  });
});

test("the overview, a source file and the state space have no serious accessibility violation", { skip }, async () => {
  for (const [hash, ready] of PAGES) {
    await on(hash, async (page) => {
      await page.waitForSelector(ready);
      await serious(page);
    });
  }
});
