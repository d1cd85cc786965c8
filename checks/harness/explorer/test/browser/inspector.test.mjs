// Tests what the inspector shows first, and what a page offers with and without its model.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { fixture, launch, NO_CHECKS, open, pageFile, serious, serve, skip } from "./lib.mjs";

const browser = skip ? undefined : await launch();
after(() => browser?.close());

const COMMAND = "QUORATE_EXPLORE=1 cargo test <agreement>";
const NEED_MODEL = /continue live|shorten|nearest passing|estimate risk|find necessary/;

async function on(url, act, width = 1366) {
  const { page, seen, close } = await open(browser, url, { width, height: 768 });
  try {
    await page.waitForSelector("#h-changed");
    await act(page);
    assert.deepEqual(seen.errors, []);
  } finally {
    await close();
  }
}

const unfold = (page) => page.getByRole("button", { name: /Instead of step/ }).click();

/** Whether the middle of an element is on the screen, and not scrolled out of its panel. */
const isInSight = (element) => {
  const { x, y, width, height } = element.getBoundingClientRect();
  return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
};

test("the model's refusal comes first, and panels that say nothing take no room", { skip }, async () => {
  const file = fixture("paxos-refinement");
  for (const step of file.harness.steps.slice(1)) step.necessary = true;
  file.harness.evidence = [];
  file.harness.alternatives = file.states.map(() => [{ token: "beef", label: "the network heals" }]);

  await on(pageFile("necessary", file), async (page) => {
    assert.match(await page.locator(".moment + *").innerText(), /^No step of the model matches/);
    assert.equal(await page.locator("#h-why").isVisible(), false);
    assert.ok((await page.locator(".context").boundingBox()).height < 60);

    await unfold(page);
    await page.keyboard.press("ArrowLeft");
    await page.locator("#h-why").waitFor();
    await page.getByText("the network heals").waitFor();
  });
});

test("an effect uses the inspector's width, and opens at its own line", { skip }, async () => {
  const file = fixture("lock-mutex");
  const place = "impl/core/src/paxos/proposer.rs:137";
  file.harness.steps[1].effects = [{ method: "send", text: "word ".repeat(40), place }];
  file.harness.excerpts = { [place]: { first: 97, lines: Array(46).fill("step();") } };

  const look = async (page) => {
    assert.ok((await page.locator(".arguments").boundingBox()).width > 300);
    await page.locator(".arguments").click();
    await page.waitForFunction(isInSight, await page.locator(".excerpt mark").elementHandle());
  };
  await on(`${pageFile("long-effect", file)}#s=1`, look, 1920);
});

test("Esc closes the menu, and only the next Esc leaves the run", { skip }, async () => {
  const server = await serve();
  const press = async (page) => {
    await page.getByRole("button", { name: /menu/ }).click();
    await page.keyboard.press("Escape");
    await page.getByRole("menu").waitFor({ state: "detached" });
    assert.match(page.url(), /#\/t\/lock-mutex/);

    await page.keyboard.press("Escape");
    await page.waitForURL(/#\/runs/);
  };
  await on(`${server.url}#/t/lock-mutex`, press).finally(server.close);
});

test("the legend explains a ballot", { skip }, async () => {
  const file = fixture("lock-mutex");
  file.harness.dotted = ["round", "node", "incarnation"];
  file.harness.steps[1].label = "sends ballot 2.0.1 to 10.0.0.1 after 1.5 s";

  await on(pageFile("dotted", file), async (page) => {
    assert.equal(await page.locator(".legend li").last().innerText(), "ballot 2.0.1 = round 2, node 0, incarnation 1");
  });
});

test("the acting node's changes and the other possible steps are both in the window", { skip }, async () => {
  const world = gunzipSync(
    readFileSync(new URL("../../fixtures/calm-restarted.itf.json.gz", import.meta.url)),
  ).toString();
  for (const width of [1366, 800]) {
    const look = async (page) => {
      assert.match(await page.locator(".diff .place").first().innerText(), /^registry 0/);
      assert.match(await page.locator(".message-changes").innerText(), /no longer in flight check 0 → registry 0/);

      await unfold(page);
      for (const selector of [".diff .leaf", ".reasons p", ".offers li"]) {
        const { y, height } = await page.locator(selector).first().boundingBox();
        assert.ok(y + height <= 768, `${selector} at ${width} px`);
      }
    };
    await on(`${pageFile("world", world)}#s=9`, look, width);
  }
});

test("the model's action stands beside each step, and its state beside the code's", { skip }, async () => {
  const file = fixture("paxos-refinement");
  const { steps, check } = file.harness;

  await on(pageFile("refinement", file), async (page) => {
    const captions = await page.locator(".model-action").allTextContents();
    for (const [i, { refines }] of steps.entries()) {
      if (i === check.at) assert.match(captions[i], /^no matching step/);
      else if (i === 0 || refines === "stutter") assert.equal(captions[i], "");
      else assert.ok(captions[i].startsWith(refines), `${refines} in ${captions[i]}`);
    }

    const code = await page.locator(".sides .diff").boundingBox();
    const model = await page.locator(".expected.wrong").boundingBox();
    assert.ok(code.x + code.width <= model.x && model.y <= code.y);
  });
});

test("a violation of refines links to the model's action and to the mapping", { skip }, async () => {
  const file = fixture("paxos-refinement");
  file.harness.sources = [
    { title: "the model's action Accept", place: "step.rs:1" },
    { title: "the mapping", place: "mapping.rs:2" },
  ];
  const server = await serve({ traces: { file }, source: { file: "mapping.rs", line: 2, text: "\nfn actions()" } });

  const follow = async (page) => {
    assert.deepEqual(await page.locator(".links a[title]").allInnerTexts(), [
      "the model's action Accept",
      "the mapping",
    ]);
    const request = page.waitForRequest("**/api/t/file/source/1");
    await page.getByRole("link", { name: "the mapping" }).click();
    await request;
    assert.equal(await page.locator(".source mark").textContent(), "fn actions()");
  };
  await on(`${server.url}#/t/file`, follow).finally(server.close);
});

test("without its model, a page has no button that needs it, and names the command", { skip }, async () => {
  const file = fixture("paxos-agreement");
  const named = { ...file, harness: { ...file.harness, live_command: COMMAND } };
  const unnamed = { ...file, harness: { ...file.harness, check: { ...file.harness.check, replay: [] } } };
  const server = await serve({ overview: { ...NO_CHECKS, explorable: [] }, traces: { named, unnamed } });
  const cases = [
    [`${server.url}#/t/named`, COMMAND],
    [pageFile("named", named), COMMAND],
    [`${server.url}#/t/unnamed`, "QUORATE_EXPLORE"],
  ];

  try {
    for (const [url, command] of cases) {
      await on(url, async (page) => {
        await unfold(page);
        assert.ok((await page.locator(".live-command").innerText()).includes(command));
        await page.getByRole("button", { name: /menu/ }).click();
        assert.equal(await page.locator("button.offer").count(), 0);
        assert.deepEqual(
          (await page.locator("button").allInnerTexts()).filter(
            (text) => NEED_MODEL.test(text) || text.includes("Rust test"),
          ),
          [],
        );

        await page.keyboard.press("x");
        await page.locator(".toast", { hasText: "needs the model" }).waitFor();
      });
    }
  } finally {
    await server.close();
  }
});

test("with its model, a click takes another step from the middle of a run", { skip }, async () => {
  const file = fixture("paxos-agreement");
  const server = await serve({ traces: { file }, model: (_url, _request, json) => json(file) });
  const other = { token: "beef", label: "the network heals" };
  file.harness.alternatives[4].push(other);

  const takeOther = async (page) => {
    await page.getByRole("button", { name: "continue live from step 5" }).waitFor();
    await unfold(page);
    assert.equal(await page.locator(".live-command").count(), 0);

    await page.locator("button.offer", { hasText: other.label }).first().click();
    const tokens = [...file.harness.steps.slice(0, 5), other].map(({ token }) => token);
    await page.waitForURL((url) => url.hash.endsWith(tokens.join(".")));
  };
  await on(`${server.url}#/t/file?s=5`, takeOther).finally(server.close);
});

test("Quint's prefix is shown once, and TLC's source lines are shown", { skip }, async () => {
  const states = [1, 2].map((n) => ({ "commit_3::commit::votes": n, "commit_3::commit::round": -n }));
  await on(pageFile("quint", { states }), async (page) => {
    assert.deepEqual(await page.locator("thead th").allInnerTexts(), ["step", "votes", "round"]);
    assert.equal((await page.locator("main").innerText()).split("commit_3::commit::").length, 2);
  });

  const [first, second] = [
    [1, { n: 0 }],
    [2, { n: 1 }],
  ];
  const action = [[first, { name: "Raise", location: { beginLine: 9, module: "Gate" } }, second]];
  await on(pageFile("tlc", { counterexample: { state: [first, second], action } }), async (page) => {
    assert.match(await page.locator("tbody tr").last().innerText(), /Raise Gate\.tla:9/);
  });
});

test("a label keeps its data; the diagram cuts a long one visibly, and the inspector has all of it", {
  skip,
}, async () => {
  const file = fixture("paxos-agreement");
  const lose = 'Lose(Vote { term: 1, granted: false, note: "Milk (2 L)" })';
  const long = `Put { text: "${"word ".repeat(80)}" }; replies Ok(7)`;
  file.harness.steps[1].label = long;
  file.harness.steps[2].label = lose;

  await on(`${pageFile("labels", file)}#s=1`, async (page) => {
    const captions = await page.locator(".caption").allTextContents();
    assert.match(captions[1], /Put \{ text: "word .*…; replies Ok\(7\)/);
    assert.ok(captions[2].includes(lose), captions[2]);
    assert.ok((await page.locator(".moment").textContent()).includes(long));
  });
});

test("a panic is a step with its logs and its source, which all stay text", { skip }, async () => {
  const file = fixture("lock-mutex");
  const markup = "<img src=x>";
  const logs = [{ level: "WARN", text: markup, place: "__proto__" }];
  Object.assign(file.harness.check, { verdict: "panicked", panic: "no holder", at: undefined });
  file.harness.panic = { place: "src/lib.rs:8", label: `gets ${markup}`, actor: file.harness.actors[0].id, logs };
  file.harness.excerpts = { "src/lib.rs:8": { first: 7, lines: [markup, "holder.unwrap()"] } };

  await on(pageFile("panic", file), async (page) => {
    assert.match(await page.locator("header").innerText(), /PANICKED\s+no holder\s+at src\/lib.rs:8/);
    assert.match(await page.locator(".caption").last().textContent(), /gets <img src=x>.*panics.*WARN <img src=x>/);
    assert.equal(await page.locator(".excerpt mark").innerText(), "holder.unwrap()");
    assert.equal(await page.locator("img").count(), 0);
    await serious(page);
  });
});

test("an effect opens its source and its callers, and a saved file warns of that source", { skip }, async () => {
  const file = fixture("lock-mutex");
  const callers = [
    { function: "grant", place: "src/lib.rs:8" },
    { function: "release", place: "src/lib.rs:3" },
    { function: "<img src=x>" },
  ];
  file.harness.steps[1].effects = [{ method: "send", text: "to 1: Grant", place: "src/lib.rs:8", callers }];
  file.harness.excerpts = {
    "src/lib.rs:3": { first: 3, lines: ["self.grant(effects);"] },
    "src/lib.rs:8": { first: 7, lines: ["fn grant() {", "effects.send(next, Grant);"] },
  };

  await on(`${pageFile("effects", file)}#s=1`, async (page) => {
    await page.getByText("send to 1: Grant src/lib.rs:8").click();
    await page.getByText("within release").click();
    const marked = await page.locator(".excerpt mark").allInnerTexts();
    assert.deepEqual(marked, ["effects.send(next, Grant);", "self.grant(effects);"]);
    assert.match(await page.locator(".callers").innerText(), /^within release.*within <img src=x>/s);
    await serious(page);

    for (const name of ["save page for offline use", "save trace (ITF)"]) {
      await page.reload();
      await page.locator("[aria-haspopup=menu]").click();
      await page.getByRole("menuitem", { name }).click();
      await page.getByText("The saved file contains source code").waitFor();
    }
  });
});

test("the main branch is the trace that was open last", { skip }, async () => {
  const server = await serve({ model: (_url, _request, json) => json(fixture("paxos-agreement")) });
  const branch = async (page) => {
    for (const name of ["paxos-agreement", "paxos-witness"]) {
      await page.goto(`${server.url}#/t/${name}?s=2`);
      await page.waitForSelector(".badge.good");
      await page.getByRole("button", { name: /continue live/ }).click();
      await page.getByRole("button", { name: `main · ${fixture(name).states.length - 1} steps` }).waitFor();
    }
  };
  await on(`${server.url}#/t/paxos-agreement`, branch).finally(server.close);
});

test("a test program advises its own command", { skip }, async () => {
  const server = await serve({ runs: [], overview: { ...NO_CHECKS, test_command: "cargo test --test quick" } });
  const { page, close } = await open(browser, `${server.url}#/runs`);
  const advice = await page.locator(".empty pre").innerText().finally(close).finally(server.close);
  assert.equal(advice, "cargo test --test quick");
});
