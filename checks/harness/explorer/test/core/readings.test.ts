// The page reads other tools' files as `replay` does: the harness is tested on the same cases.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { adopt, processVar } from "../../src/core/adopt.ts";
import { markdown } from "../../src/core/export.ts";
import { readTrace } from "../../src/core/itf.ts";
import { lasso } from "../../src/core/lasso.ts";
import { changeLines } from "../../src/core/variables.ts";
import { stepWords } from "../../src/core/words.ts";

const cases = JSON.parse(readFileSync("fixtures/readings.json", "utf8")) as {
  name: string;
  file: unknown;
  steps: string[][];
  lanes: string[];
  forever: string | null;
}[];

for (const { name, file, steps, lanes, forever } of cases) {
  test(name, () => {
    const read = readTrace(JSON.stringify(file));
    const t = processVar(read) === "" ? read : adopt(read, processVar(read));
    assert.deepEqual(t.steps.map((_, i) => [stepWords(t, i), ...changeLines(t, i)]).slice(1), steps);
    assert.deepEqual(
      t.actors.map((a) => a.name),
      lanes,
    );
    assert.equal(lasso(t)?.sentence.toLowerCase().slice(0, -1) ?? null, forever);
    const text = markdown(t).replaceAll("\\", "").toLowerCase();
    for (const line of [...steps, forever ?? []].flat())
      assert.ok(text.includes(line.toLowerCase()), `${line} in ${text}`);
  });
}

test("a list of traces is rejected with their number", () => {
  assert.throws(() => readTrace('[{"states":[{"n":1}]},{"states":[{"n":2}]}]'), /a list of 2 traces/);
});

test("markup and control characters stay text in Markdown", () => {
  const text = markdown(
    readTrace(JSON.stringify({ states: [{ "<u>": 0 }, { "<u>": "`a|b`", "mbt::actionTaken": "*go* &\u0007" }] })),
  );
  assert.ok(text.includes("| 1 | \\*go\\* \\&\\\\u{7} | \\<u\\>: 0 → \\`a\\|b\\` |"), text);
});

test("TLC's console output is rejected with the flag that writes JSON", () => {
  assert.throws(
    () => readTrace("Error: Invariant Safe is violated.\nState 1: <Initial predicate>\nx = 0"),
    /-dumpTrace json/,
  );
});
