// Tests of the diagram: labels are complete, bars do not overlap, and the right culprits are marked.

import assert from "node:assert/strict";
import { test } from "node:test";
import { barsOf } from "../../src/core/bars.ts";
import { culprits } from "../../src/core/culprits.ts";
import { fromJson, type Step, type Trace } from "../../src/core/itf.ts";
import { isCut, lineFor, LINES, stepShort, widthForLabels, wrap } from "../../src/core/labels.ts";
import { placeWords, reading } from "../../src/core/places.ts";
import { stepWords } from "../../src/core/words.ts";
import { load, names } from "./fixtures.ts";
import { Random } from "./random.ts";

test("wrapping keeps every word of a label, on as few lines as the width allows", () => {
  for (let seed = 1; seed <= 500; seed++) {
    const r = new Random(seed);
    const text = Array.from({ length: 1 + r.below(9) }, () => "abcdefghijk_lmno(pqrs".slice(0, 1 + r.below(21))).join(
      " ",
    );
    const room = 3 + r.below(60);
    const lines = wrap(text, room);
    assert.ok(lines.length <= LINES && lines.every((line) => line.length <= room), `seed ${seed}`);
    const needed = [1, 2, 3].find((n) => lineFor(text, n) <= room);
    if (needed === undefined) assert.match(lines.join(""), /…/, `seed ${seed}: a truncated label has an ellipsis`);
    else
      assert.deepEqual(
        [lines.length <= needed, lines.join("").replaceAll(" ", "")],
        [true, text.replaceAll(" ", "")],
        `seed ${seed}`,
      );
  }
});

test("no label is truncated at the width that widthForLabels returns", () => {
  for (const name of names) {
    const t = load(name);
    for (const lines of [1, 2, 3]) {
      const width = widthForLabels(t, lines);
      for (let i = 1; i < t.length; i++)
        assert.ok(t.steps[i]?.actor === undefined || !isCut(t, i, width), `${name}: step ${i} on ${lines} lines`);
    }
  }
});

const run = (harness: object, count = 4): Trace =>
  fromJson({
    states: Array.from({ length: count }, (_, i) => ({ x: i })),
    harness: { schema: "protocol-trace/1", ...harness },
  });
const actors = [
  { id: "l0", name: "learner 0", role: "learner" },
  { id: "l1", name: "learner 1", role: "learner" },
  { id: "a0", name: "acceptor 0", role: "acceptor" },
];

test("a short label omits the actor's name and the word receives", () => {
  const messages = [{ id: "m0", kind: "Agree", label: "Agree 1", src: "a0", dst: "l0", sent: 0, recv: 1 }];
  const t = run({
    actors,
    messages,
    steps: [
      {},
      { actor: "l0", recv: "m0", label: "learner 0 receives Agree 1 and has learned 1" },
      { actor: "a0", label: "replica 0 takes a snapshot" },
      { actor: "l1", recv: "m0", label: "Deliver" },
    ],
  });
  assert.deepEqual(
    t.steps.slice(1).map((step) => stepShort(t, step as Step)),
    ["Agree 1, has learned 1", "takes a snapshot", "Agree 1"],
  );
});

test("a step that receives a message keeps what its label adds", () => {
  const messages = [{ id: "m0", kind: "Agree", label: "Agree 1", src: "a0", dst: "l0", sent: 0, recv: 1 }];
  const words = (label: string): string =>
    stepWords(run({ actors, messages, steps: [{}, { actor: "l0", recv: "m0", label }, {}, {}] }), 1);
  assert.equal(words("learns value 1"), "learner 0 receives Agree 1 from acceptor 0: learns value 1");
  assert.equal(words("receives Agree 1; has learned 1"), "learner 0 receives Agree 1; has learned 1 (from acceptor 0)");
  assert.equal(words("Deliver"), "learner 0 receives Agree 1 from acceptor 0");
});

const check = { verdict: "violated", property: "P", at: 3 };
const steps = [{}, { actor: "l0" }, { actor: "a0" }, { actor: "l1" }];
const marked = (t: Trace): unknown => [[...culprits(t).steps], [...culprits(t).actors], culprits(t).waiting];

test("both disagreeing learners are culprits, not only the one that acts last", () => {
  const evidence = [
    { path: "learners.0.learned", value: "1", since: 1 },
    { path: "learners.1.learned", value: "2", since: 3 },
  ];
  const t = run({ actors, check, steps, evidence, properties: [{ name: "P", values: "TTTF" }] });
  assert.deepEqual(marked(t), [[1], ["l0", "l1"], false]);
  assert.equal(reading(t, t.evidence[0] as never), "learner 0 › learned is 1");
  assert.equal(placeWords(t, ["learners", "0", "learned"], ["learners", "0"]), "learned");
});

test("the step that first violates another property is a culprit", () => {
  const t = run({
    actors,
    check,
    steps,
    properties: [
      { name: "P", values: "TTTF" },
      { name: "Q", values: "TTFT" },
    ],
  });
  assert.deepEqual(marked(t), [[2], ["a0"], false]);
});

test("no actor is blamed for a terminal state, or for receiving a bad message", () => {
  const end = { name: "P", kind: "at end", values: "...F", why: { 3: "learner 1 waits" } };
  const evidence = [{ path: "learners.1.learned", since: 0 }];
  assert.deepEqual(marked(run({ actors, check, steps, evidence, properties: [end] })), [[], ["l1"], true]);
  assert.deepEqual(
    marked(run({ actors, check, steps, evidence, properties: [{ ...end, why: {} }] })),
    [[], [], true],
    "found by comparison",
  );
  const messages = [{ id: "m0", src: "a0", dst: "l1", sent: 2, recv: 3 }];
  const received = [...steps.slice(0, 3), { actor: "l1", recv: "m0" }];
  assert.deepEqual(
    marked(run({ actors, check, messages, steps: received, properties: [{ name: "P", values: "TTTF" }] })),
    [[], [], false],
  );
});

test("bars that overlap are on different tracks, and a label ends where the next one begins", () => {
  const ops = [
    { id: "1", actor: "l0", label: "a", call: 1, ret: 3 },
    { id: "2", actor: "l0", label: "b", call: 2 },
    { id: "3", actor: "l0", label: "c", call: 3, ret: 3, result: "7" },
  ];
  const t = run({ actors, steps, ops, spans: [{ actor: "l0", label: "leads", from: 0, to: 2 }] });
  const { all, tracks } = barsOf(t);
  assert.deepEqual(
    all.map((bar) => [bar.label, bar.track, bar.next]),
    [
      ["leads", 0, undefined],
      ["a", 1, 3],
      ["b", 2, undefined],
      ["c → 7", 1, undefined],
    ],
  );
  assert.deepEqual([tracks.get("l0"), tracks.get("l1")], [3, undefined]);
});
