// The page and `replay` give the same account of random traces of other tools. `QUORATE_SEED` repeats a run.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { adopt, processVar } from "../../src/core/adopt.ts";
import { readTrace } from "../../src/core/itf.ts";
import { lasso } from "../../src/core/lasso.ts";
import { changeLines, constants } from "../../src/core/variables.ts";
import { stepWords } from "../../src/core/words.ts";
import { Random } from "../core/random.ts";
import { randomFile } from "./files.ts";

const FILES = 100;

interface Reading {
  /** The title of each step, followed by its changes. */
  steps: string[][];
  forever: string | undefined;
  constants: number;
}

function inPage(text: string): Reading {
  const read = readTrace(text);
  const trace = processVar(read) === "" ? read : adopt(read, processVar(read));
  const steps = trace.steps
    .slice(1)
    .map((_, i) =>
      [stepWords(trace, i + 1), ...changeLines(trace, i + 1, [...trace.vars].sort(), Infinity)].map((line) =>
        line.trim(),
      ),
    );
  return {
    steps,
    forever: lasso(trace)
      ?.sentence.toLowerCase()
      .replace(/forever.*/, "forever"),
    constants: constants(trace).length,
  };
}

function inTerminal(program: string, path: string): Reading {
  const lines = spawnSync(program, ["replay", path], { encoding: "utf8" }).stdout.split("\n");
  const steps: string[][] = [];
  for (const line of lines.filter((line) => line.startsWith(" "))) {
    if (/^ {0,3}\d/.test(line)) steps.push([]);
    steps.at(-1)?.push(line.slice(6).trim());
  }
  const hidden = /not shown: (\d+)/.exec(lines.join("\n"))?.[1] ?? 0;
  return { steps: steps.slice(1), forever: lines.find((line) => line.endsWith("forever")), constants: Number(hidden) };
}

test("the page and the terminal read random files alike", (t) => {
  const program = process.env["QUORATE"] ?? assert.fail("set QUORATE to the path of the program `quorate`");
  const seed = Number(process.env["QUORATE_SEED"] ?? randomInt(2 ** 31));
  t.diagnostic(`QUORATE_SEED=${seed}`);
  const folder = mkdtempSync(join(tmpdir(), "readings-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const [random, path] = [new Random(seed), join(folder, "run.json")];
  for (let i = 0; i < FILES; i++) {
    const text = JSON.stringify(randomFile(random));
    writeFileSync(path, text);
    const [page, terminal] = [inPage(text), inTerminal(program, path)];
    assert.deepEqual(
      page,
      terminal,
      `QUORATE_SEED=${seed}: the page reads\n${JSON.stringify(page)}\nand the terminal\n${JSON.stringify(terminal)}\nin ${text}`,
    );
  }
});
