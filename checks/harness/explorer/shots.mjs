// Takes the screenshots of the README and the manual. It first runs the checks and the README's program that they show.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath, pathToFileURL } from "node:url";
import { launch, open } from "./test/browser/lib.mjs";

const here = dirname(fileURLToPath(import.meta.url));
const root = join(here, "../../..");
const TESTS = ["test", "--workspace", "--test", "quick", "--test", "loom"];

/** Builds and runs the checks, and returns what cargo has built for them. */
function runChecks() {
  rmSync(join(root, "target/quorate/traces"), { recursive: true, force: true });
  rmSync(join(root, "target/quorate/traces.results"), { recursive: true, force: true });
  execFileSync("cargo", [...TESTS, "--quiet"], { cwd: root, stdio: "inherit" });

  const json = execFileSync("cargo", [...TESTS, "--no-run", "--message-format=json"], {
    cwd: root,
    maxBuffer: 1 << 26,
  });
  const messages = String(json).trim().split("\n");
  return messages.map((line) => JSON.parse(line)).filter(({ reason }) => reason === "compiler-artifact");
}

/** Runs the README's program in a project of its own, and returns the URL of the page that it writes. */
function runReadme(artifacts) {
  const project = join(root, "target/readme");
  const [, program] = /```rust.*\n([\s\S]*?)```/.exec(readFileSync(join(root, "README.md"), "utf8"));
  rmSync(project, { recursive: true, force: true });
  // The harness finds a project's source by its `Cargo.lock`, and its build folder by `.cargo-lock`.
  for (const [file, text] of Object.entries({ "src/main.rs": program, "Cargo.lock": "", "debug/.cargo-lock": "" })) {
    mkdirSync(dirname(join(project, file)), { recursive: true });
    writeFileSync(join(project, file), text);
  }

  // Cargo would compile the harness a second time.
  const [harness] = artifacts.find(({ target }) => target.name === "quorate" && target.kind[0] === "lib").filenames;
  const folders = new Set(artifacts.flatMap(({ filenames }) => filenames.map((file) => dirname(file))));
  const libraries = ["--extern", `quorate=${harness}`, ...[...folders].map((folder) => `-Ldependency=${folder}`)];
  execFileSync("rustc", ["--edition=2024", "src/main.rs", "-o", "debug/tickets", ...libraries], { cwd: project });
  spawnSync(join(project, "debug/tickets"), { cwd: project, env: {} });

  const traces = join(project, "quorate/traces");
  const page = readdirSync(traces).find((file) => file.endsWith(".html"));
  return pathToFileURL(join(traces, page)).href;
}

async function addressOf(server) {
  for await (const line of createInterface(server.stderr)) {
    const address = /http:\/\/[\d.:]+\//.exec(line);
    if (address) return address[0];
  }
  throw new Error("the explorer has not started");
}

async function shoot(browser, name, url, height) {
  const { page, seen, close } = await open(browser, url, { width: 1366, height });
  await page.waitForSelector("[role=slider], .filters, .neighbours .tree, .claims, .evidence");
  await page.getByText("replaying …").waitFor({ state: "detached" });
  await page.waitForTimeout(900);
  // The list of runs names its folder, whose absolute path differs between machines.
  for (const folder of await page.getByText(root).all())
    await folder.evaluate(
      (element, prefix) => element.replaceChildren(element.textContent.slice(prefix)),
      root.length + 1,
    );
  await page.screenshot({ path: join(here, "docs", `${name}.png`) });
  if (seen.errors.length > 0) throw new Error(`${name}: ${seen.errors.join("; ")}`);
  console.log(`docs/${name}.png`);
  await close();
}

const artifacts = runChecks();
const tickets = runReadme(artifacts);
const quick = artifacts.find(({ target, executable }) => target.name === "quick" && executable).executable;

const browser = await launch();
const server = spawn(quick, { cwd: root, env: { ...process.env, QUORATE_EXPLORE: "1" } });
try {
  const base = await addressOf(server);
  const { runs } = await (await fetch(`${base}api/runs`)).json();
  const trace = (test) => `${base}#/t/${runs.find(test).id}`;

  for (const [name, url, height] of [
    ["tickets", tickets, 560],
    ["matrix", `${base}#/`, 626],
    ["runs", `${base}#/runs`, 800],
    ["verified", `${base}#/verified/lock`, 900],
    ["space", `${base}#/space/naive-n1?s=6`, 800],
    ["article", trace((run) => run.model === "naive-n1" && run.property === "PX-S1"), 720],
    ["agreement", trace((run) => run.model === "single-decree" && run.property === "PX-S1"), 860],
    ["refinement", trace((run) => run.scope === "p01-duel" && run.property === "refines"), 900],
  ]) {
    await shoot(browser, name, url, height);
  }
} finally {
  server.kill();
  await browser.close();
}
