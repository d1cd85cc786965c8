// Takes the screenshots for the documentation: `node shots.mjs [URL OF A RUNNING EXPLORER]`. It uses the
// server's traces where available, and fixtures otherwise. `tickets` is the trace of the README's program.
import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { board, fixture, launch, open, pageFile } from "./test/browser/lib.mjs";

const out = join(dirname(fileURLToPath(import.meta.url)), "docs");
const base = process.argv[2]?.replace(/#.*$/, "");
const runs = base === undefined ? [] : (await (await fetch(`${base}api/runs`)).json()).runs;
const find = (test) => runs.find(test)?.id;
const ofTrace = (id, more = "") => (id === undefined ? undefined : `${base}#/t/${id}${more}`);
const ofFixture = (name, more = "") => `${pageFile(name, fixture(name))}#${more}`;

const article = find((r) => r.model === "naive-n1" && r.property === "PX-S1");
const agreement = find((r) => r.model === "single-decree" && r.property === "PX-S1" && r.group === "planted");
const mismatch =
  find((r) => r.file.includes("p01-duel")) ?? find((r) => r.property === "refines" && r.verdict === "violated");
const shots = [
  ["tickets", ofTrace(find((r) => r.protocol === "test" && r.property === "unique")), 520],
  ["runs", base === undefined ? undefined : `${base}#/runs`],
  ["verified", base && `${base}#/verified/lock`, 900],
  ["space", base && `${base}#/space/naive-n1?s=6`],
  ["article", ofTrace(article), 720],
  ["agreement", ofTrace(agreement) ?? ofFixture("paxos-agreement"), 860],
  [
    "refinement",
    ofTrace(mismatch, `?s=${runs.find((r) => r.id === mismatch)?.at}`) ?? ofFixture("paxos-refinement"),
    900,
  ],
];

mkdirSync(out, { recursive: true });
const browser = await launch();
for (const [name, url, height = 800] of shots) {
  if (url === undefined) {
    console.log(`${name}: skipped, the server has no matching trace`);
    continue;
  }
  const { page, seen, close } = await open(browser, "about:blank", { width: 1366, height });
  // The server may have been compiled with an earlier build of the page.
  if (base !== undefined) await page.route(base, (route) => route.fulfill({ path: board }));
  await page.goto(url);
  await page.waitForSelector("[role=slider], .filters, .neighbours .tree, .claims");
  await page.getByText("replaying …").waitFor({ state: "detached" });
  await page.waitForTimeout(900);
  await page.screenshot({ path: join(out, `${name}.png`) });
  if (seen.errors.length > 0) throw new Error(`${name}: ${seen.errors.join("; ")}`);
  console.log(`${name}: ${page.url().replace(/^.*#/, "#")}`);
  await close();
}
await browser.close();
