import assert from "node:assert/strict";
import { test } from "node:test";
import { readTrace } from "../../src/core/itf.ts";
import { NotATrace } from "../../src/core/references.ts";
import { decode, parseJson } from "../../src/core/json.ts";
import { lasso } from "../../src/core/lasso.ts";
import { modelPart } from "../../src/core/variables.ts";
import { at, same, show } from "../../src/core/value.ts";
import { changeLines } from "../../src/core/variables.ts";
import { caption } from "../../src/core/captions.ts";
import { diff, flat } from "../../src/core/diff.ts";

const refusal = (text: string): string => {
  try {
    readTrace(text);
  } catch (e) {
    assert.ok(e instanceof NotATrace, String(e));
    return e.message;
  }
  return "";
};

test("integers too large for a JavaScript number keep their digits", () => {
  const [x, y] = ["9007199254740993", "-123456789012345678901234567890"];
  const t = readTrace(`{"states":[{"x":${x},"y":[${y}, 1.2345678901234567, 12e20],"z":"${x} \\" ${x}"}]}`);
  const state = t.states.get(0);
  assert.equal(show(state["x"]), x);
  assert.equal(show(state["y"]).split(",")[0], `[${y}`);
  assert.equal(state["z"], `${x} " ${x}`);
  assert.ok(same(1, { "#bigint": "1" }), "a plain integer equals its #bigint form");
});

test("nulls, byte order marks and UTF-16 are read; excessive nesting is rejected", () => {
  assert.equal(readTrace('\ufeff{"loop":null,"vars":null,"states":[{"x":null}]}').loop, undefined);
  const text = '{"states":[{"x":"é"}]}';
  const wide = (big: boolean): ArrayBuffer => {
    const out = new DataView(new ArrayBuffer(2 + text.length * 2));
    [0xfeff, ...[...text].map((c) => c.charCodeAt(0))].forEach((c, i) => out.setUint16(i * 2, c, !big));
    return out.buffer;
  };
  for (const bytes of [wide(true), wide(false), new TextEncoder().encode(text).buffer as ArrayBuffer])
    assert.equal(readTrace(decode(bytes)).states.get(0)["x"], "é");
  const nested = (levels: number): string => `{"states":[{"x":${"[".repeat(levels)}${"]".repeat(levels)}}]}`;
  const [a, b] = [readTrace(nested(900)), readTrace(nested(899))];
  assert.notEqual(diff(a.states.get(0), b.states.get(0)), null);
  for (const levels of [1_001, 5_000, 200_000]) assert.match(refusal(nested(levels)), /deeper than 1000 levels/);
});

test("a file with several traces or a truncated trace is rejected with the reason", () => {
  assert.match(refusal('{"states":[{"x":1}]}\n{"states":[{"x":"}"}]}'), /holds 2 traces/);
  assert.match(refusal('{"states":[{"x":1}'), /not JSON/);
});

test("undeclared variables are shown, and values are classified by their shape", () => {
  const t = readTrace('{"vars":["x"],"params":["N"],"states":[{"x":1,"N":3},{"x":2,"late":true}]}');
  assert.deepEqual(t.vars, ["x", "N", "late"]);
  assert.equal(show({ tag: "blue", value: 3 }), "{tag: blue, value: 3}");
  assert.equal(show({ tag: "Blue", value: 3 }), "Blue(3)");
  assert.ok(same({ "#map": [[{ "#set": [1, 2] }, 1]] }, { "#map": [[{ "#set": [2, 1] }, 1]] }), "sets are unordered");
});

test("a state whose variables are called tag and value is no variant", () => {
  const t = readTrace('{"states":[{"tag":"A","value":1},{"tag":"B","value":2}]}');
  assert.deepEqual(
    flat(diff(modelPart(t, 0), modelPart(t, 1))).map(({ path }) => path),
    ["tag", "value"],
  );
  assert.equal(at(t.states.get(1), "tag"), "B");
});

test("Apalache's files count from 1 without a source, unless their variables are Quint's", () => {
  const change = (name: string): string[] => {
    const states = [{ [name]: [1, 2] }, { [name]: [1, 3] }];
    return changeLines(
      readTrace(JSON.stringify({ "#meta": { description: "Created by Apalache on Mon Jan 05" }, states })),
      1,
    );
  };
  assert.deepEqual(change("q"), ["q[2]: 2 → 3"]);
  assert.deepEqual(change("gate::q"), ["q.1: 2 → 3"]);
});

test("the module path that all variables share is left out of their names", () => {
  const read = (...names: string[]) =>
    readTrace(JSON.stringify({ states: [Object.fromEntries(names.map((name) => [name, name]))] }));
  const t = read("commit_3::commit::a", "commit_3::commit::net::b", "mbt::actionTaken");
  assert.deepEqual([t.prefix, t.vars], ["commit_3::commit::", ["a", "net::b"]]);
  assert.equal(t.states.get(0)["a"], "commit_3::commit::a");
  assert.match(JSON.stringify(t.raw), /"commit_3::commit::a":/, "a download has the original names");

  assert.deepEqual(read("one::x", "other::x").vars, ["one::x", "other::x"]);
  assert.deepEqual(read("one::x", "x").vars, ["one::x", "x"]);
});

const tlc = (state: unknown, action: unknown): string =>
  JSON.stringify({ counterexample: { action, state }, vars: ["x"] });

test("TLC's counterexamples open with their actions, in order, with their loop", () => {
  const s = (n: number): unknown => [n, { x: n - 1 }];
  const a = (name: string, context = {}): unknown => ({ name, location: { beginLine: 9, module: "M" }, context });
  const t = readTrace(
    tlc(
      [s(3), s(1), s(2)],
      [
        [s(1), a("Inc", { p: 1 }), s(2)],
        [s(2), a("Inc", { p: 2 }), s(3)],
        [s(3), a("Back"), s(2)],
      ],
    ),
  );
  assert.deepEqual([t.length, t.loop, t.source, t.check.verdict], [4, 1, "M.tla", "violated"]);
  assert.deepEqual(
    t.steps.map((step) => step.label),
    ["initial state", "Inc p 1", "Inc p 2", "Back"],
  );
  assert.equal(t.steps[1]?.src, "M.tla:9");
  assert.equal(
    caption(t, 1, t.vars)
      .map(({ text }) => text)
      .join(""),
    "Inc p 1 · x: 0 → 1 · M.tla:9",
  );
  assert.match(lasso(t)?.sentence ?? "", /Steps 2 to 3 repeat forever/);
  assert.equal(readTrace('[{"x":0},{"x":1}]').length, 2, "the states alone, as JsonSerialize writes them");
  assert.deepEqual(parseJson("[1]"), [1]);
});
