// Shared by the browser tests: the page with an embedded trace, a browser with background networking
// disabled, and a mock server.
import { chromium } from "playwright-core";
import assert from "node:assert/strict";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import { fixtures } from "../../fixtures/generate.mjs";

export const here = dirname(fileURLToPath(import.meta.url));
export const board = join(here, "../../../assets/board.html");
export const names = Object.keys(fixtures);
export const scratch = mkdtempSync(join(tmpdir(), "board-"));
/** Folder for screenshots of failures. */
export const failures = join(here, "../../test-failures");
const executablePath = process.env.CHROMIUM ?? "/usr/bin/chromium";

/** Whether a browser is installed. Without one the tests are skipped, unless `QUORATE_REQUIRE_ALL=1`. */
export const hasBrowser = existsSync(executablePath);
if (!hasBrowser && process.env.QUORATE_REQUIRE_ALL === "1")
  throw new Error(`no browser at ${executablePath}, and QUORATE_REQUIRE_ALL=1`);
export const skip = hasBrowser ? false : `no browser at ${executablePath}`;

export const launch = () =>
  chromium.launch({
    executablePath,
    headless: true,
    args: [
      "--headless",
      "--no-sandbox",
      "--disable-gpu",
      "--disable-quic",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
    ],
  });

/** The HTML of the page with an embedded trace, as `trace export` writes it. */
export function exported(trace, { gzip = false } = {}) {
  const text = typeof trace === "string" ? trace : JSON.stringify(trace);
  const html = readFileSync(board, "utf8").replace("connect-src 'self'", "connect-src 'none'");
  const body = gzip ? gzipSync(text).toString("base64") : text.replace(/</g, "\\u003c");
  return html.replace(
    '<script type="application/json" id="trace"></script>',
    () => `<script type="application/json" id="trace"${gzip ? ' data-encoding="gzip+base64"' : ""}>${body}</script>`,
  );
}

/** Writes a page with an embedded trace, and returns its `file:` URL. */
export function pageFile(name, trace, options) {
  const path = join(scratch, `${name}.html`);
  writeFileSync(path, exported(trace, options));
  return pathToFileURL(path).href;
}

export const fixture = (name) => fixtures[name]();

/** Opens a page that records every error and every request. */
export async function open(browser, url, { width = 1400, height = 900, colorScheme = "light" } = {}) {
  const context = await browser.newContext({ viewport: { width, height }, colorScheme });
  await context.grantPermissions(["clipboard-read", "clipboard-write"]).catch(() => {});
  const page = await context.newPage();
  const seen = { errors: [], requests: [] };
  page.on("console", (m) => m.type() === "error" && seen.errors.push(m.text()));
  page.on("pageerror", (e) => seen.errors.push(String(e)));
  page.on("request", (r) => seen.requests.push(r.url()));
  await page.goto(url);
  return { page, seen, close: () => context.close() };
}

const explorable = names
  .flatMap((name) => fixture(name).harness?.check ?? [])
  .map(({ protocol, kind, model, scope }) => [protocol, kind, model, scope].join("/"));

/** The overview of a server that has the models of all fixtures, and no results. */
export const NO_CHECKS = {
  program: "quorate",
  omitted: [],
  protocols: [],
  summaries: [],
  checks: [],
  explorable,
  mutants: [],
};

/** A mock explorer server that serves the fixtures, for features that need a server. */
export async function serve(extra = {}) {
  const verified = extra.verified ?? (() => ({ verified: true, sentence: "replayed" }));
  let runs = extra.runs ?? names.map((id) => listed(id, fixture(id)));
  const ids = new Map(names.map((id) => [id, id]));
  let version = 1;
  const server = createServer((req, res) => {
    const url = new URL(req.url, "http://localhost");
    const json = (v) => res.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(v));
    if (url.pathname === "/") return res.writeHead(200, { "content-type": "text/html" }).end(readFileSync(board));
    if (url.pathname === "/api/runs")
      return json({
        folder: "target/quorate/traces",
        version,
        runs,
        untraced: extra.untraced ?? [],
        models: extra.models ?? [],
        defects: extra.defects !== undefined,
      });
    if (url.pathname === "/api/overview") return json(extra.overview ?? NO_CHECKS);
    if (url.pathname === "/api/defects" && extra.defects) return json(extra.defects);
    if (url.pathname === "/api/open" && extra.opened) return json({ id: extra.opened });
    if (url.pathname === "/api/events") {
      const answer = (left) =>
        version !== Number(url.searchParams.get("after")) || left === 0
          ? json({ version })
          : setTimeout(answer, 50, left - 1);
      return answer(400);
    }
    const [, , kind, id, what] = url.pathname.split("/");
    if (kind === "t" && what === "source") return json(extra.source);
    if (kind === "t" && what === "nearest") return json({ id: "paxos-witness" });
    if (kind === "t" && ids.has(id)) return json(fixture(ids.get(id)));
    if (kind === "t" && extra.traces?.[id]) return json(extra.traces[id]);
    if (kind === "source" && extra.source) return json(extra.source);
    if (kind === "verify" && (fixtures[id] || extra.traces?.[id])) return json(verified(id));
    if (kind === "m" && extra.model) return extra.model(url, req, json);
    return res.writeHead(404).end(`There is no trace ${id ?? url.pathname} here.`);
  });
  await new Promise((done) => server.listen(0, "127.0.0.1", done));
  return {
    url: `http://127.0.0.1:${server.address().port}/`,
    /**
     * Simulates a check that overwrites run `id`. The run's file then holds the fixture `what`, and its id is
     * `next`.
     */
    rewrite: (id, next, what) => {
      ids.delete(id);
      ids.set(next, what);
      runs = runs.map((run) => (run.id === id ? { ...listed(next, fixture(what)), file: run.file } : run));
      version++;
    },
    close: () => {
      server.closeAllConnections();
      return new Promise((done) => server.close(done));
    },
  };
}

// Groups runs as the server does in `listed.rs`.
export function groupOf(c) {
  const broken = c.verdict === "violated";
  if (c.unmet !== undefined || (broken && c.expect !== "violated")) return "failure";
  if (c.kind === "demonstration") return "demonstration";
  if (broken) return c.planted === undefined ? "refutation" : "planted";
  return c.verdict === "reached" ? "witness" : "foreign";
}

/** The entry of a trace in the list of runs. */
export function listed(id, t) {
  const c = t.harness?.check ?? {};
  return {
    id,
    file: `${id}.itf.json`,
    protocol: c.protocol ?? "",
    kind: c.kind ?? "",
    model: c.model ?? "",
    scope: c.scope ?? "",
    property: c.property ?? "",
    text: c.text ?? "",
    verdict: c.verdict ?? "",
    expect: c.expect ?? "",
    description: t["#meta"].description,
    at: c.at ?? t.states.length - 1,
    steps: t.states.length - 1,
    group: groupOf(c),
    signature: id,
    spark: t.states.map((_, i) => (i * 7) % 5),
  };
}

/** Runs in the page. Lists clipped text, text that touches an arrow, a ring or other text, and messages without a sender. */
export function clutter() {
  const all = (selector) => [...document.querySelectorAll(selector)].filter((el) => !el.closest(".legend"));
  const meets = (a, b) =>
    a.x < b.x + b.width && b.x < a.x + a.width && a.y + 2 < b.y + b.height && b.y + 2 < a.y + a.height;
  const found = all("h1, .reason, .name span")
    .filter((el) => el.scrollWidth > el.clientWidth + 1 || el.scrollHeight > el.clientHeight + 2)
    .map((el) => `clipped: ${el.textContent}`);
  const texts = all(".caption text, .model-action text, .label text");
  const boxes = [...texts, ...all(".message, .halo, .dot")].map((el) => el.getBBox());
  const view = document.querySelector("svg.picture").viewBox.baseVal;
  if (texts.length === 0) found.push("no step has a text");
  texts.forEach((text, k) => {
    if (boxes.some((box, other) => other !== k && meets(box, boxes[k]))) found.push(`crossed: ${text.textContent}`);
    if (text.closest(".caption, .model-action") && boxes[k].x + boxes[k].width > view.width)
      found.push(`clipped: ${text.textContent}`);
  });
  const marks = all(".dot, .origin").map((el) => el.getBBox());
  for (const way of all(".message .way")) {
    const { x, y } = way.getPointAtLength(0);
    const start = { x, y, width: 0, height: 0 };
    if (meets(start, view) && !marks.some((mark) => meets(start, mark)))
      found.push(`starts nowhere: ${way.parentNode.textContent}`);
  }
  return found;
}

/** Saves a screenshot of a page on which a test failed. */
export async function keep(page, name) {
  mkdirSync(failures, { recursive: true });
  await page.screenshot({ path: join(failures, `${name}.png`) }).catch(() => {});
}

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/** Fails on a serious or critical finding of axe-core. */
export async function serious(page) {
  await page.evaluate(axe);
  const found = await page.evaluate(async () =>
    (await globalThis.axe.run(document, { resultTypes: ["violations"] })).violations
      .filter((v) => v.impact === "serious" || v.impact === "critical")
      .map(
        (v) =>
          `${v.id}: ${v.nodes
            .map((n) => `${n.target.join(" ")} ${n.any.map((a) => a.message).join(" ")}`)
            .slice(0, 3)
            .join(" | ")}`,
      ),
  );
  assert.deepEqual(found, [], "serious findings of axe-core");
}
