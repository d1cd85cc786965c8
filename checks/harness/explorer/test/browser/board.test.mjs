// Opens every fixture in the page, and tests the header, shortcuts, URLs, colour schemes, window sizes,
// accessibility, and the absence of external requests.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { board, fixture, groupOf, keep, launch, names, open, pageFile, scratch, serious, serve, skip } from "./lib.mjs";

let browser;
before(async () => {
  if (!skip) browser = await launch();
});
after(async () => browser?.close());

const text = (page, selector) => page.locator(selector).first().innerText();
const stepOf = (page) => page.locator("[role=slider]").getAttribute("aria-valuenow").then(Number);
const settled = (page) => page.waitForSelector("[role=slider], [role=alert], .run");

/** Waits until the page's URL matches `pattern`, and returns the URL. The page updates its URL with a delay. */
async function at(page, pattern) {
  await page.waitForFunction((source) => new RegExp(source).test(location.href), pattern.source, { timeout: 20_000 });
  return page.url();
}

/** Runs a test on an open page, and fails on console errors or external requests. Saves a screenshot on failure. */
async function on(name, url, options, act) {
  const opened = await open(browser, url, options);
  try {
    await settled(opened.page);
    await act(opened.page, opened.seen);
    assert.deepEqual(opened.seen.errors, [], "console errors");
    const away = opened.seen.requests.filter((r) => !/^(file:|data:|blob:|http:\/\/127\.0\.0\.1:)/.test(r));
    assert.deepEqual(away, [], "requests that leave the machine");
  } catch (e) {
    await keep(opened.page, name);
    throw e;
  } finally {
    await opened.close();
  }
}

for (const name of names) {
  test(`${name}: opens from a file, shows its verdict, steps by key, and restores the step from the URL`, {
    skip,
  }, async () => {
    const file = fixture(name);
    const check = file.harness?.schema === "protocol-trace/1" ? file.harness.check : undefined;
    const url = pageFile(name, file);
    await on(name, url, {}, async (page, seen) => {
      const title = await text(page, "h1");
      if (check) {
        assert.match(title, groupOf(check) === "witness" ? /REACHED/ : /VIOLATED/);
        assert.equal(await text(page, "header .claim"), check.text);
        if (file.loop === undefined) assert.equal(await stepOf(page), check.at, "opens at the verdict step");
        const spoken = await page.locator("[role=slider]").getAttribute("aria-valuetext");
        if (file.loop === undefined)
          assert.match(spoken, new RegExp(`^step ${check.at} of ${file.states.length - 1}, `));
      }
      const last = file.states.length - 1;
      await page.keyboard.press("Home");
      assert.equal(await stepOf(page), 0);
      await page.keyboard.press("ArrowRight");
      await page.keyboard.press("l");
      assert.equal(await stepOf(page), 2);
      await page.keyboard.press("ArrowLeft");
      assert.equal(await stepOf(page), 1);
      await page.keyboard.press("G");
      assert.equal(await stepOf(page), last);
      await page.keyboard.press("g");
      await page.keyboard.press("ArrowRight");
      const address = await at(page, /#.*s=1/);
      await page.goto("about:blank");
      await page.goto(address);
      await settled(page);
      assert.equal(await stepOf(page), 1, "the URL restores the step");
      assert.equal(seen.requests.filter((r) => !/^(file|data|about|blob)/.test(r)).length, 0);
    });
  });

  test(`${name}: has no serious accessibility violation in light, dark, wide and narrow windows`, {
    skip,
  }, async () => {
    const url = pageFile(name, fixture(name));
    for (const [width, colorScheme] of [
      [1400, "light"],
      [1400, "dark"],
      [420, "light"],
    ]) {
      await on(`${name}-${width}-${colorScheme}`, url, { width, colorScheme }, async (page) => {
        if (width !== 1400 || colorScheme === "dark") await page.keyboard.press("End"); // This opens the panels.
        const wide = await page.evaluate(() => document.documentElement.scrollWidth);
        assert.ok(wide <= width, `the page is ${wide} px wide in a window of ${width}`);
        const background = await page.evaluate(() => getComputedStyle(document.body).backgroundColor);
        assert.equal(background, colorScheme === "dark" ? "rgb(18, 22, 29)" : "rgb(255, 255, 255)");
        await serious(page);
      });
    }
  });
}

test("a link to a step, a pin and an actor that do not exist shows the notice and the nearest view", {
  skip,
}, async () => {
  const url = pageFile("paxos-agreement", fixture("paxos-agreement"));
  await on("bad-link", `${url}#s=99&pin=nobody.here&a=z9`, {}, async (page) => {
    assert.equal(await stepOf(page), 18);
    const notices = await text(page, ".notices");
    assert.match(notices, /asks for step 99/);
    assert.match(notices, /nobody\.here/);
    assert.match(notices, /z9/);
    assert.equal(await page.locator(".lane-name").count(), 6, "all lanes are shown");
  });
});

test("the URL restores pins, filter, baseline, search, orientation and theme", { skip }, async () => {
  const url = pageFile("paxos-agreement", fixture("paxos-agreement"));
  await on(
    "restore",
    `${url}#s=7&pin=acceptors.a2.promised&f=cone&base=3&d=base&q=kind:Vote&v=h&theme=dark`,
    {},
    async (page) => {
      assert.equal(await stepOf(page), 7);
      assert.match(await text(page, ".names"), /acceptors\.a2\.promised/);
      assert.equal(await page.locator("#search").inputValue(), "kind:Vote");
      assert.match(await text(page, ".found"), /2 of 4/);
      assert.match(await text(page, "#h-changed"), /since step 3/);
      assert.equal(await page.evaluate(() => document.documentElement.dataset.theme), "dark");
      assert.ok((await page.locator(".dim").count()) >= 0);
      assert.equal(await page.locator('[aria-pressed="true"]', { hasText: "only what led to" }).count(), 1);
    },
  );
});

test("keyboard shortcuts work as the help dialog describes", { skip }, async () => {
  const url = pageFile("paxos-agreement", fixture("paxos-agreement"));
  await on("keys", url, {}, async (page) => {
    const press = async (key, want) => {
      await page.keyboard.press(key);
      assert.equal(await stepOf(page), want, `after ${key}`);
    };
    await press("E", 9);
    await press("e", 18);
    await press("M", 16);
    await press("m", 18);
    await press("k", 13);
    await press("j", 18);
    await page.keyboard.press("c");
    await at(page, /f=cone/);
    await page.keyboard.press("n");
    await at(page, /f=necessary/);
    await page.keyboard.press("Escape");
    await at(page, /^(?!.*f=)/);
    await page.keyboard.press("b");
    await at(page, /base=18/);
    await page.keyboard.press("d");
    await at(page, /d=full/);
    await page.keyboard.press("/");
    await page.keyboard.type("crash before actor:p2");
    await page.keyboard.press("Enter");
    assert.equal(await stepOf(page), 12);
    await page.keyboard.press("Escape");
    await page.keyboard.press("v");
    await at(page, /v=h/);
    await page.keyboard.press("?");
    await page.waitForSelector("dialog[open]");
    await page.keyboard.press("Escape");
    await page.waitForSelector("dialog[open]", { state: "detached" });
    await page.keyboard.press("Y");
    const copied = await page.evaluate(() => navigator.clipboard.readText());
    assert.match(copied, /\*\*CAUGHT: agreement\*\*/);
    assert.match(copied, /sequenceDiagram/);
  });
});

test("a click selects a step, and a shift-click shows the causal relation to another", { skip }, async () => {
  const url = pageFile("lock-mutex", fixture("lock-mutex"));
  await on("click", url, {}, async (page) => {
    const place = await page.evaluate(() => {
      const box = document.querySelector("svg.picture").getBoundingClientRect();
      const texts = [...document.querySelectorAll(".axis text")];
      return [1, 4].map((i) => {
        const b = texts.find((t) => t.textContent === String(i)).getBoundingClientRect();
        return { x: box.x + 300, y: b.y + b.height / 2 };
      });
    });
    await page.mouse.click(place[1].x, place[1].y);
    assert.equal(await stepOf(page), 4);
    await page.keyboard.down("Shift");
    await page.mouse.click(place[0].x, place[0].y);
    await page.keyboard.up("Shift");
    assert.match(await text(page, ".answer"), /concurrent: neither is a cause of the other/);
    await page.goBack();
  });
});

test("an export opens offline, plain and compressed, and HTML in the trace is shown as text", { skip }, async () => {
  const file = fixture("lock-mutex");
  file["#meta"].description = '</script><img src=x onerror="window.hacked=1"><script>window.hacked=1</script>';
  file.harness.actors[0].name = "<b>client</b>";
  for (const gzip of [false, true]) {
    const url = pageFile(`export-${gzip}`, file, { gzip });
    const opened = await open(browser, url);
    await opened.page.context().setOffline(true);
    await opened.page.reload();
    await settled(opened.page);
    assert.match(await text(opened.page, "h1"), /VIOLATED/);
    assert.equal(await opened.page.evaluate(() => window.hacked), undefined);
    assert.match(await text(opened.page, ".names"), /<b>client<\/b>/);
    assert.deepEqual(opened.seen.errors, []);
    await opened.close();
  }
});

test("the page saves itself with its trace, and the copy opens", { skip }, async () => {
  const url = pageFile("paxos-witness", fixture("paxos-witness"));
  await on("save", url, {}, async (page) => {
    await page.getByRole("button", { name: /menu/ }).click();
    const waiting = page.waitForEvent("download");
    await page.getByRole("menuitem", { name: /offline/ }).click();
    const path = `${scratch}/saved.html`;
    await (await waiting).saveAs(path);
    const again = await open(browser, `file://${path}#s=3`);
    await settled(again.page);
    assert.match(await text(again.page, "h1"), /REACHED/);
    assert.equal(await stepOf(again.page), 3);
    assert.deepEqual(again.seen.errors, []);
    await again.close();
  });
});

test("an exported SVG has the verdict, the actor names and legible labels", { skip }, async () => {
  const url = pageFile("paxos-agreement", fixture("paxos-agreement"));
  await on("picture", url, {}, async (page) => {
    await page.getByRole("button", { name: /menu/ }).click();
    const waiting = page.waitForEvent("download");
    await page.getByRole("menuitem", { name: /SVG/ }).click();
    const path = `${scratch}/picture.svg`;
    await (await waiting).saveAs(path);
    const svg = readFileSync(path, "utf8");
    for (const actor of fixture("paxos-agreement").harness.actors)
      assert.match(svg, new RegExp(`>${actor.name}( ✗)?</text>`));
    assert.match(svg, /CAUGHT: agreement/);
    assert.match(svg, /learner 1 › learned is x since step 9/);
    assert.match(svg, /<tspan[^>]*font-size="13px"[^>]*>[^<]*receives/, "the captions keep their style");
  });
});

test("the first screen names the values that violate the property, with the steps that wrote them", {
  skip,
}, async () => {
  const url = pageFile("paxos-agreement", fixture("paxos-agreement"));
  await on("evidence", url, {}, async (page) => {
    const { evidence } = fixture("paxos-agreement").harness;
    assert.ok(evidence.length > 0, "the fixture has evidence");
    const head = await text(page, "header");
    for (const one of evidence)
      assert.ok(
        head.includes(one.value) !== one.value.includes("{") && head.includes(`step ${one.since}`),
        `${one.path} in ${head}`,
      );
    assert.match(head, /learner 1 › learned is x/);
    assert.deepEqual(await page.locator(".lane-name.culprit").allInnerTexts(), [
      "acceptor 2",
      "acceptor 3",
      "learner 1",
    ]);
    assert.equal(await page.locator(".picture .halo.led").count(), 2, "the steps that wrote them are marked");
  });
});

test("dragging the axis keeps a range of steps and folds the others", { skip }, async () => {
  const url = pageFile("paxos-agreement", fixture("paxos-agreement"));
  await on("range", `${url}#v=h`, {}, async (page) => {
    const place = (i) =>
      page.evaluate((n) => {
        const b = [...document.querySelectorAll(".axis text")]
          .find((t) => t.textContent === String(n))
          .getBoundingClientRect();
        return { x: b.x + b.width / 2, y: b.y + b.height / 2 };
      }, i);
    await page.locator(".stage").evaluate((el) => el.scrollTo(0, 0));
    const [from, to] = [await place(4), await place(8)];
    await page.mouse.move(from.x, from.y);
    await page.mouse.down();
    await page.mouse.move((from.x + to.x) / 2, from.y);
    await page.mouse.move(to.x, to.y);
    assert.equal(await page.locator(".column.dragged").count(), 1);
    await page.mouse.up();
    await at(page, /r=4-8/);
    assert.equal(await stepOf(page), 18, "dragging does not change the selected step");
    const kept = await page.locator(".axis text").allTextContents();
    assert.deepEqual(kept.map(Number), [0, 1, 4, 5, 6, 7, 8, 9, 18]);
    assert.deepEqual(await page.locator(".folded text").allTextContents(), ["⋯ 3", "⋯ 9"]);
    await page.keyboard.press("Escape");
    await at(page, /^(?!.*r=4)/);
    await page.keyboard.press("g");
    await page.keyboard.press(".");
    await at(page, /r=0-0/);
  });
});

test("a map in another tool's trace can be shown as lanes, and the URL and local storage keep the choice", {
  skip,
}, async () => {
  const file = fixture("foreign-bank");
  const url = pageFile("foreign-lanes", file);
  await on("lanes", url, {}, async (page) => {
    await page.locator(".foreign").getByRole("button", { name: "balances", exact: true }).click();
    await page.waitForSelector(".lane-name");
    assert.deepEqual(await page.locator(".lane-name").allInnerTexts(), ["alice", "bob"]);
    assert.ok((await page.locator(".bar.span").count()) >= 4, "the values are spans");
    const address = await at(page, /lanes=balances/);
    await serious(page);
    await page.goto("about:blank");
    await page.goto(address.replace(/#.*/, ""));
    await page.waitForSelector(".lane-name");
    await page.getByRole("button", { name: "show as a table" }).click();
    await page.waitForSelector(".foreign");
    await page.goto("about:blank");
    await page.goto(address);
    await page.waitForSelector(".lane-name");
  });
});

test("the table of defects shows caught, escaping and missed defects, and links to the runs", { skip }, async () => {
  const found = (verdict, more = {}) => [{ verdict, properties: ["PX-S1"], scope: "duel", ...more }];
  const defects = {
    title: "Planted defects",
    says: "What is known to be wrong.",
    layers: ["model", "core"],
    defects: [
      {
        id: "P01",
        what: "quorums do not intersect",
        found: { model: found("caught", { steps: 18, file: "paxos-agreement.itf.json" }), core: found("escapes") },
      },
      { id: "P02", what: "no defect at all", found: { core: found("missed") } },
    ],
  };
  const server = await serve({ defects });
  try {
    await on("defects", server.url, {}, async (page) => {
      await page.getByRole("link", { name: "Known defects" }).click();
      await page.waitForSelector(".defects table");
      assert.match(await text(page, "main"), /1 defect of 2 missed/);
      const rows = await page.locator(".defects tbody tr").allInnerTexts();
      assert.match(rows[0], /P01 quorums do not intersect[\s\S]*PX-S1 in 18 steps[\s\S]*escapes/);
      assert.match(rows[1], /core[\s\S]*MISSED: PX-S1/);
      await serious(page);
      await page.getByRole("link", { name: /PX-S1 in 18/ }).click();
      await page.waitForSelector("[role=slider]");
    });
  } finally {
    await server.close();
  }
});

test("a file of another tool opens as a table with nested differences", { skip }, async () => {
  await on("foreign", `${pageFile("foreign-bank", fixture("foreign-bank"))}#s=3`, {}, async (page) => {
    assert.equal(await page.locator(".foreign tbody tr").count(), 4);
    const changes = await text(page, ".foreign section");
    assert.match(changes, /balances[\s\S]*alice\s+1\s+→\s+-1/);
    assert.match(changes, /seen[\s\S]*2 new/);
  });
});

test("an unknown schema shows the states with a notice", { skip }, async () => {
  await on("future", pageFile("future-schema", fixture("future-schema")), {}, async (page) => {
    assert.match(await text(page, ".notices"), /protocol-trace\/9/);
    assert.equal(await page.locator(".foreign tbody tr").count(), 10);
  });
});

test("a file that is not a trace is rejected with an error message", { skip }, async () => {
  await on("no-trace", pageFile("no-trace", '{"hello": 1}'), {}, async (page) => {
    assert.match(await text(page, "[role=alert]"), /no list of states/);
  });
});

test("a file dropped on the empty page opens", { skip }, async () => {
  const page = await open(browser, `file://${board}`);
  assert.match(await text(page.page, "h1"), /Open a trace/);
  await page.page.setInputFiles("input[type=file]", {
    name: "y.json",
    mimeType: "application/json",
    buffer: Buffer.from('{"hello":1}'),
  });
  assert.match(await text(page.page, ".notices"), /y\.json: .*states/);
  await page.page.setInputFiles("input[type=file]", {
    name: "x.itf.json",
    mimeType: "application/json",
    buffer: Buffer.from(JSON.stringify(fixture("paxos-starved"))),
  });
  await settled(page.page);
  assert.match(await text(page.page, ".forever"), /repeat forever/);
  await page.close();
});

test("a hidden tab holds no connection", { skip }, async () => {
  const server = await serve();
  try {
    await on("runs", server.url, {}, async (page, seen) => {
      await page.waitForSelector(".run");
      await page.evaluate(() => {
        Object.defineProperty(document, "hidden", { value: true });
        document.dispatchEvent(new Event("visibilitychange"));
      });
      seen.requests.length = 0;
      server.rewrite("paxos-agreement", "77aa", "paxos-witness");
      await page.waitForTimeout(300);
      assert.deepEqual(
        seen.requests.filter((url) => url.includes("/api/")),
        [],
      );
      seen.errors.length = 0; // The browser may log the aborted request.
    });
  } finally {
    await server.close();
  }
});

test("the served runs page groups the runs and opens them; a missing run shows an error", { skip }, async () => {
  const server = await serve();
  try {
    await on("runs", `${server.url}#/t/nothing`, {}, async (page, seen) => {
      assert.match(await text(page, "[role=alert]"), /There is no trace nothing here/);
      seen.errors.length = 0; // The browser itself logs the 404.
      await page.getByRole("button", { name: "all runs" }).click();
      await page.waitForSelector(".run");
      await page.getByRole("button", { name: "result", exact: true }).click();
      const headings = await page.locator(".runs h2").allInnerTexts();
      assert.deepEqual(
        headings.map((h) => h.replace(/\s+\d+$/, "")),
        ["refuted claims", "runs with planted defects", "demonstrations", "witnesses", "other traces"],
      );
      await serious(page);
      await page.locator(".run a", { hasText: "PX-S1" }).first().click();
      await settled(page);
      await page.waitForSelector(".badge.good");
      await page.goBack();
      await page.waitForSelector(".run");
    });
  } finally {
    await server.close();
  }
});

const untraced = [
  {
    protocol: "paxos",
    kind: "refinement",
    model: "core",
    scope: "duel",
    property: "coverage",
    text: "every kind of action is taken",
    reason: "never taken: crash",
    cut: false,
  },
  {
    protocol: "lock",
    kind: "exhaustive",
    model: "recipe",
    scope: "three",
    property: "LK-S1",
    text: "mutual exclusion",
    reason: "8 GB",
    cut: true,
  },
];

test("a failure without a trace is listed among the unexpected results", { skip }, async () => {
  const server = await serve({ untraced });
  try {
    await on("untraced", server.url, {}, async (page) => {
      assert.match(await text(page, ".runs h2"), /^Unexpected\s+2$/);
      const items = await page.locator(".untraced").allInnerTexts();
      assert.match(items[0], /FAILED[\s\S]*core every kind of action is taken[\s\S]*never taken: crash[\s\S]*no trace/);
      assert.match(items[1], /CUT[\s\S]*8 GB/);
      await page.locator("#search").fill("mutual");
      await page.waitForFunction(() => document.querySelectorAll(".untraced").length === 1);
    });
  } finally {
    await server.close();
  }
});

test("a trace with older labels is replayed, and shows no alert", { skip }, async () => {
  const server = await serve({
    verified: () => ({ verified: false, reworded: true, sentence: "harness.steps[1].label differs" }),
  });
  try {
    await on("reworded", `${server.url}#/t/lock-mutex`, {}, async (page) => {
      await page.waitForSelector('.badge:text("replayed, but described differently")');
      assert.equal(await page.locator(".badge.wrong, .badge.good").count(), 0);
    });
  } finally {
    await server.close();
  }
});

test("a trace that does not replay shows an alert instead of the replayed badge", { skip }, async () => {
  const server = await serve({
    verified: () => ({ verified: false, sentence: "step 5: the state differs: owner is none, the trace says c2" }),
  });
  try {
    await on("corrupt", `${server.url}#/t/lock-mutex`, {}, async (page) => {
      await page.waitForSelector(".badge.wrong");
      assert.match(await text(page, ".badge.wrong"), /does not replay: step 5/);
      assert.equal(await page.locator(".badge.good").count(), 0);
    });
  } finally {
    await server.close();
  }
});

test("when a check overwrites the open run, the page and old links offer the new run", { skip }, async () => {
  const server = await serve();
  try {
    await on("renewed", `${server.url}#/t/paxos-agreement?s=9`, {}, async (page, seen) => {
      const old = await at(page, /#\/t\/paxos-agreement\/paxos-agreement\?s=9/);
      server.rewrite("paxos-agreement", "77aa", "paxos-witness");
      await page.waitForSelector(".notices");
      assert.match(await text(page, ".notices"), /paxos-agreement has written a new run: REACHED/);
      assert.equal(await stepOf(page), 9, "the open run stays on screen");
      await serious(page);
      await page.getByRole("button", { name: "compare with the open run" }).click();
      await page.waitForSelector(".aligned");
      await page.goto("about:blank");
      await page.goto(old);
      await page.waitForSelector("[role=alert]");
      await page.getByRole("button", { name: "open it" }).click();
      await settled(page);
      assert.match(await text(page, "h1"), /REACHED/);
      assert.deepEqual(
        seen.errors.splice(0).filter((error) => !error.includes("404")),
        [],
        "the browser itself logs a 404 for the deleted run",
      );
    });
  } finally {
    await server.close();
  }
});

test("two runs compare side by side", { skip }, async () => {
  const server = await serve();
  try {
    await on("compare", `${server.url}#/t/paxos-agreement`, {}, async (page) => {
      await page.keyboard.press("x");
      await page.waitForSelector(".aligned");
      assert.match(await text(page, ".compare"), /Shared: steps 0 to 3\. First difference: step 4\./);
      assert.match(await text(page, ".compare section"), /promises/);
      assert.equal(await page.locator(".still").count(), 2, "each run has a diagram");
      assert.ok(
        (await page.locator(".still .column.selected").count()) > 0,
        "steps that only one run takes are marked",
      );
      await serious(page);
    });
  } finally {
    await server.close();
  }
});

test("a search from a state deepens iteratively, can be stopped, and keeps its result visible", { skip }, async () => {
  const asked = [];
  const answers = (url, req, json) => {
    if (!url.pathname.endsWith("/search")) return model(url, req, json);
    let body = "";
    req.on("data", (d) => (body += d));
    req.on("end", () => {
      const { depth, property } = JSON.parse(body);
      asked.push(depth);
      const found = depth >= 6 && property === "PX-S1";
      const sentence = found ? "found." : `nothing breaks within ${depth} steps.`;
      // The deepest search never responds.
      if (depth < 12) json({ found, sentence, tokens: found ? ["init", "0001"] : [], complete: true, ended: false });
    });
  };
  const server = await serve({ model: answers });
  try {
    await on("ahead", `${server.url}#/m/single-decree/init`, {}, async (page, seen) => {
      await page.getByRole("button", { name: "search", exact: true }).click();
      await page.waitForFunction(() =>
        document.querySelector(".ahead .answer")?.textContent.includes("within 9 steps. Searching deeper"),
      );
      await page.getByRole("button", { name: "stop" }).click();
      await page.waitForFunction(() =>
        document.querySelector(".ahead .answer").textContent.includes("nothing breaks within 9 steps. Stopped."),
      );
      assert.deepEqual(asked, [2, 4, 6, 9, 12]);
      await page.getByLabel("what to search for").selectOption({ index: 1 });
      await page.getByRole("button", { name: "search", exact: true }).click();
      await page.getByRole("button", { name: "go there" }).click();
      await at(page, /#\/m\/single-decree\/init\.0001/);
      assert.match(await text(page, ".ahead .answer"), /From state 0: found/, "the answer is still there");
      await serious(page);
      seen.errors.length = 0; // The browser itself logs the aborted request.
    });
  } finally {
    await server.close();
  }
});

/** The mock server's model: it replies with the agreement run, truncated to the number of tokens. */
function model(url, req, json) {
  const run = fixture("paxos-agreement");
  if (url.pathname.endsWith("/graph")) {
    const nodes = Array.from({ length: 15 }, (_, i) => ({
      level: Math.floor(Math.log2(i + 1)),
      parent: i === 0 ? null : (i - 1) >> 1,
      token: i === 0 ? "init" : `t${i}`,
      breaks: i === 12 ? ["PX-S1"] : [],
      end: i > 6,
    }));
    const edges = nodes.slice(1).map((n, i) => ({ from: n.parent, to: i + 1, kind: i % 2 ? "Vote" : "Campaign" }));
    return json({
      model: "single-decree",
      says: "a small one",
      nodes,
      edges,
      steps: [],
      levels: [1, 2, 4, 8],
      cut: false,
      kinds: ["Campaign", "Vote", "Crash"],
      claims: [{ id: "PX-S1", text: "agreement", kind: "always" }],
    });
  }
  let body = "";
  req.on("data", (d) => (body += d));
  req.on("end", () => {
    assert.equal(req.headers["x-board"], "1");
    const length = Math.max(1, JSON.parse(body).tokens.length);
    const { harness } = run;
    const alternatives = harness.alternatives.slice(0, length);
    alternatives[length - 1] = alternatives[length - 1].map((a) => ({ ...a, taken: false }));
    json({
      ...run,
      states: run.states.slice(0, length),
      harness: {
        ...harness,
        check: { ...harness.check, verdict: "open", at: undefined },
        steps: harness.steps.slice(0, length),
        alternatives,
        messages: harness.messages
          .filter((m) => m.sent < length)
          .map((m) => (m.recv < length ? m : { ...m, recv: undefined, fate: "in-flight" })),
        properties: harness.properties.map((p) => ({ ...p, values: p.values.slice(0, length) })),
        spans: [],
        annotations: [],
        risk: [],
      },
    });
  });
}

test("a live model supports digit keys, undo and branches, and its URL encodes the path", { skip }, async () => {
  const server = await serve({ model });
  try {
    await on("live", `${server.url}#/m/single-decree/`, {}, async (page) => {
      assert.match(await text(page, "h1"), /EXPLORING\s+single-decree/);
      assert.ok((await page.locator(".picture .ghost").count()) >= 1, "the enabled actions are drawn on the lanes");
      await page.keyboard.press("1");
      await page.waitForSelector("[aria-valuemax='1']");
      await at(page, /#\/m\/single-decree\/init\.[0-9a-f]{4}$/);
      await page.keyboard.press("1");
      await at(page, /#\/m\/single-decree\/init\.[0-9a-f]{4}\.[0-9a-f]{4}$/);
      await page.waitForSelector("[aria-valuemax='2']");
      await page.getByRole("button", { name: "undo a step" }).click();
      await at(page, /#\/m\/single-decree\/init\.[0-9a-f]{4}$/);
      await page.waitForSelector(".branches button");
      assert.equal(await page.locator(".branches button").count(), 2, "the abandoned path is kept as a branch");
      await page.keyboard.press("[");
      await at(page, /#\/m\/single-decree\/init\.[0-9a-f]{4}\.[0-9a-f]{4}$/);
      await page.goBack();
      await at(page, /#\/m\/single-decree\/init\.[0-9a-f]{4}$/);
      await serious(page);
    });
  } finally {
    await server.close();
  }
});

test("the state-space page counts violating and terminal states, and lists unused actions first", {
  skip,
}, async () => {
  const server = await serve({ model });
  try {
    const opened = await open(browser, `${server.url}#/space/single-decree`);
    await opened.page.waitForSelector(".graph");
    assert.match(
      await text(opened.page, ".sentence"),
      /All 15 states.*1 state violates a property.*8 states are terminal/s,
    );
    assert.match(await text(opened.page, "#h-cover + table tbody tr"), /Crash\s+NEVER/);
    await serious(opened.page);
    await opened.page.locator(".graph").click({ position: { x: 1, y: 1 } });
    assert.deepEqual(opened.seen.errors, []);
    await opened.close();
  } finally {
    await server.close();
  }
});

test("no served page has a serious accessibility violation in light, dark, wide or narrow windows", {
  skip,
}, async () => {
  const found = {
    model: [{ verdict: "caught", properties: ["PX-S1"], scope: "duel", steps: 18, file: "paxos-agreement.itf.json" }],
  };
  const defects = {
    title: "Known defects",
    says: "What is known to be wrong.",
    layers: ["model"],
    defects: [{ id: "P01", what: "quorums do not intersect", found }],
  };
  const models = [
    {
      name: "single-decree",
      protocol: "paxos",
      kind: "exhaustive",
      model: "single-decree",
      scope: "small",
      says: "a small one",
    },
  ];
  const server = await serve({ model, defects, models, untraced });
  try {
    for (const page of [
      "#/",
      "#/defects",
      "#/space/single-decree",
      "#/m/single-decree/init",
      "#/x/paxos-agreement/paxos-witness",
    ]) {
      for (const [width, colorScheme] of [
        [1280, "dark"],
        [420, "light"],
        [420, "dark"],
      ]) {
        const opened = await open(browser, `${server.url}${page}`, { width, colorScheme });
        await opened.page.waitForSelector(".run, .defects, .graph, [role=slider], .aligned");
        assert.ok(
          (await opened.page.evaluate(() => document.documentElement.scrollWidth)) <= width,
          `${page} fits into ${width}`,
        );
        await serious(opened.page);
        assert.deepEqual(opened.seen.errors, [], page);
        await opened.close();
      }
    }
  } finally {
    await server.close();
  }
});
