// Runs one folder of tests under Node's own runner. A second argument selects files by a part of their name.
//
//   core       the pure part of the page
//   browser    the page, with fixtures and a mock server
//   terminal   compares the page with the program that `QUORATE` names
//   served     the page as that program serves it, with the traces in `QUORATE_TRACES`
//   deep       Firefox, and the commands that fill the matrix
//
// An uncaught failure in any file makes the exit code non-zero, and so does an empty set of tests.
import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";

const [suite = "core", only = ""] = process.argv.slice(2);
const folder = join(import.meta.dirname, suite);
const names = readdirSync(folder).filter((name) => /\.test\.(ts|mjs)$/.test(name) && name.includes(only));
if (names.length === 0) throw new Error(`no ${suite} tests found`);

const files = names.map((name) => join(folder, name));
const run = spawnSync(process.execPath, ["--test", "--test-reporter=spec", "--test-concurrency=1", ...files], {
  stdio: "inherit",
});
process.exit(run.status ?? 1);
