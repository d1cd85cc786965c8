// Measures the page's readability on the traces of a running explorer: `node measure.mjs
// http://127.0.0.1:7777/`. It opens every violation in a browser and counts misleading output, such as
// truncated labels. `--json` prints the counts as JSON.
import { clutter, launch, open } from "./test/browser/lib.mjs";

const base = process.argv
  .slice(2)
  .find((word) => word.startsWith("http"))
  ?.replace(/#.*$/, "");
if (base === undefined)
  throw new Error("give the address of a running explorer: node measure.mjs http://127.0.0.1:7777/");
const { runs } = await (await fetch(`${base}api/runs`)).json();
const wrong = runs.filter((r) => r.verdict === "violated");

/** A trace must show client operations if its model and its property match these patterns. */
const ofClients = /^(server|log|agreed|core)$/;
const aboutClients = /^PX-S(14|17|25)$/;

/** Scrolls through the open diagram, and counts its message lines, labels and operations. */
const seen = async (whole) => {
  const stage = document.querySelector(".stage");
  const [dots, ways, labels, ops] = [new Map(), new Map(), new Map(), new Set()];
  const middle = (el) => {
    const b = el.getBBox();
    return { x: b.x + b.width / 2, y: b.y + b.height / 2 };
  };
  for (let at = 0; at === 0 || at < stage.scrollWidth; at += stage.clientWidth / 2) {
    stage.scrollLeft = at;
    await new Promise((done) => requestAnimationFrame(() => setTimeout(done, 0)));
    for (const dot of stage.querySelectorAll(".event .dot")) {
      const { x, y } = middle(dot);
      dots.set(`${Math.round(x)} ${Math.round(y)}`, { x, y });
    }
    for (const way of stage.querySelectorAll(".message path.way:not(.twin)")) {
      const length = way.getTotalLength();
      ways.set(
        way.parentNode.dataset.message,
        Array.from({ length: Math.ceil(length / 1.5) + 1 }, (_, k) => way.getPointAtLength(Math.min(length, k * 1.5))),
      );
    }
    for (const text of stage.querySelectorAll(".label text"))
      labels.set(`${Math.round(middle(text).x)} ${text.textContent}`, text.textContent);
    stage.querySelectorAll(".bar.op").forEach((bar) => ops.add(bar.outerHTML));
  }
  const near = (a, b, d) => Math.hypot(a.x - b.x, a.y - b.y) < d;
  const through = [...ways.values()].filter((points) => {
    const foreign = [...dots.values()].filter((dot) => !near(dot, points[0], 12) && !near(dot, points.at(-1), 14));
    return points.some((p) => foreign.some((dot) => near(dot, p, 4)));
  });
  const cut = [...labels.values()].filter((t) => t.endsWith("…") && !whole.some((w) => w.includes(t)));
  return { ways: ways.size, through: through.length, labels: labels.size, cut: cut.length, ops: ops.size };
};

/** Scrolls through the open diagram, and collects the steps that are shown individually rather than folded. */
const shownSteps = async () => {
  const stage = document.querySelector(".stage");
  const all = new Set();
  for (let at = 0; at === 0 || at < stage.scrollWidth; at += stage.clientWidth / 2) {
    stage.scrollLeft = at;
    await new Promise((done) => requestAnimationFrame(() => setTimeout(done, 0)));
    document.querySelectorAll(".axis text").forEach((text) => all.add(text.textContent));
  }
  return [...all];
};

const sum = {
  violations: wrong.length,
  unexplained: 0,
  "hides a necessary step": 0,
  "nearest: none": 0,
  "nearest: not tested": 0,
  lines: 0,
  "lines through a foreign event": 0,
  "clipped or crossed texts": 0,
  labels: 0,
  "labels cut": 0,
  "about clients": 0,
  "without operations": 0,
};
const notes = [];
const browser = await launch();
const { page, close } = await open(browser, base, { width: 1400, height: 900 });
for (const [at, run] of wrong.entries()) {
  if (process.stderr.isTTY) process.stderr.write(`\r${at + 1} of ${wrong.length} `);
  const trace = await (await fetch(`${base}api/t/${run.id}`)).json();
  const steps = trace.harness.steps;
  if (!steps.some((s) => s.necessary !== undefined)) sum.unexplained++;
  if (run.at < 40) {
    await page.goto("about:blank");
    await page.goto(`${base}#/t/${run.id}?f=cone&v=h`);
    await page.waitForSelector(".stage .axis text");
    const hidden = await page.locator(".folded").count();
    const needed = steps.flatMap((s, i) => (s.necessary === true ? [i] : []));
    const columns = hidden === 0 ? [] : await page.evaluate(shownSteps);
    if (hidden > 0 && needed.some((i) => !columns.includes(String(i))))
      (sum["hides a necessary step"]++, notes.push(`${run.file}: hides a necessary step`));
    await page.goto("about:blank");
    await page.goto(`${base}#/t/${run.id}`);
    await page.waitForSelector(".stage .axis text");
    const crowded = await page.evaluate(clutter);
    sum["clipped or crossed texts"] += crowded.length;
    notes.push(...crowded.map((what) => `${run.file}: ${what}`));
    await page.keyboard.press("v");
    const now = await page.evaluate(
      seen,
      steps.map((s) => s.label ?? ""),
    );
    sum.lines += now.ways;
    sum["lines through a foreign event"] += now.through;
    sum.labels += now.labels;
    sum["labels cut"] += now.cut;
    if (now.through + now.cut > 0)
      notes.push(`${run.file}: ${now.through} lines through an event, ${now.cut} labels cut`);
    if (ofClients.test(run.model) && aboutClients.test(run.property)) {
      sum["about clients"]++;
      if (now.ops === 0) (sum["without operations"]++, notes.push(`${run.file}: no operations`));
    }
  }
  const answer = await fetch(`${base}api/t/${run.id}/nearest`, {
    method: "POST",
    headers: { "x-board": "1" },
    body: "{}",
  });
  if (!answer.ok) {
    sum["nearest: none"]++;
    notes.push(`${run.file}: no passing run: ${await answer.text()}`);
    continue;
  }
  const near = await (await fetch(`${base}api/t/${(await answer.json()).id}`)).json();
  const tokens = near.harness.steps.map((s) => s.token);
  const split = tokens.findIndex((token, i) => token !== steps[i]?.token);
  const values = near.harness.properties.find((p) => p.name === run.property)?.values ?? "";
  if (split < 0 || !values.slice(split).includes("T"))
    (sum["nearest: not tested"]++, notes.push(`${run.file}: the nearest passing run does not test ${run.property}`));
}
await close();
await browser.close();
if (process.argv.includes("--json")) console.log(JSON.stringify({ ...sum, notes }));
else {
  for (const [what, count] of Object.entries(sum)) console.log(`${String(count).padStart(6)}  ${what}`);
  for (const note of notes) console.log(`        ${note}`);
}
