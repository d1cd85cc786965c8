import assert from "node:assert/strict";
import { test } from "node:test";
import { ofItf } from "@informalsystems/quint/dist/src/itf.js";
import { fromJson, readTrace, type Step } from "../../src/core/itf.ts";
import { NotATrace } from "../../src/core/references.ts";
import { markdown, mermaid, rustTest } from "../../src/core/export.ts";
import { canonical } from "../../src/core/value.ts";
import { stepShort } from "../../src/core/labels.ts";
import { firstSign, flips, moment, verdictStep } from "../../src/core/words.ts";
import { long } from "../../fixtures/others.mjs";
import { load, names, text } from "./fixtures.ts";

test("firstSign finds another property that was violated before the verdict step", () => {
  const t = load("paxos-refinement");
  assert.equal(firstSign(t), undefined, "PX-S19 is first violated at the verdict step");
  const early = { ...t, properties: t.properties.map((p) => (p.name === "PX-S19" ? { ...p, values: "TTTFFF" } : p)) };
  assert.deepEqual([firstSign(early)?.property.name, firstSign(early)?.at], ["PX-S19", 3]);
  assert.equal(
    firstSign(load("paxos-agreement")),
    undefined,
    "a sometimes property that is not yet reached is not a violation",
  );
});

test("every fixture parses, and its steps, properties and messages are consistent with its states", () => {
  for (const name of names) {
    const t = load(name);
    assert.equal(t.steps.length, t.length, name);
    for (const p of t.properties) assert.equal(p.values.length, t.length, `${name}: ${p.name}`);
    for (const m of t.messages) {
      assert.ok(
        m.recv.every((r) => r > m.sent && r < t.length),
        `${name}: ${m.id}`,
      );
      assert.ok(t.steps[m.sent]?.sends.includes(m.id), `${name}: ${m.id} is not sent at ${m.sent}`);
      for (const r of m.recv) assert.equal(t.steps[r]?.recv, m.id, name);
    }
    const ids = new Set(t.actors.map((a) => a.id));
    for (const s of t.steps) assert.ok(s.actor === undefined || ids.has(s.actor), name);
    assert.ok(verdictStep(t) < t.length);
    if (t.loop !== undefined) {
      const [a, b] = [t.states.get(t.loop), t.states.get(t.length - 1)];
      for (const v of t.vars) assert.equal(canonical(a[v]), canonical(b[v]), `${name}: the loop closes at ${v}`);
    }
  }
});

test("Quint's reader opens every fixture", () => {
  for (const name of names) {
    const read = ofItf(JSON.parse(text(name)));
    assert.equal(read.length, load(name).length, name);
  }
});

test("a file without the harness key opens as plain ITF, and an unknown schema adds a notice", () => {
  assert.ok(load("foreign-bank").foreign);
  assert.deepEqual(load("foreign-bank").notices, []);
  const future = load("future-schema");
  assert.ok(future.foreign);
  assert.match(future.notices[0] ?? "", /protocol-trace\/9/);
});

test("input that is not a trace throws NotATrace", () => {
  assert.throws(() => readTrace("nonsense"), NotATrace);
  assert.throws(() => readTrace("{}"), /no list of states/);
  assert.throws(() => readTrace('{"states":[]}'), NotATrace);
  assert.throws(() => readTrace("null"), NotATrace);
});

test("malformed parts of the harness key are tolerated", () => {
  const t = fromJson({
    states: [{ x: 1 }, { x: 2 }],
    harness: {
      schema: "protocol-trace/1",
      actors: [1, null],
      messages: "no",
      steps: [null, { sends: 3 }],
      properties: [{}],
      check: 7,
      expected: [null, 4],
    },
  });
  assert.equal(t.length, 2);
  assert.equal(t.steps[1]?.label, "step");
});

test("states rebuilt from keyframes equal the original states", () => {
  const steps = 1200;
  const t = fromJson(long(steps, 9));
  assert.equal(t.length, steps + 1);
  const total = (i: number): number => {
    const nodes = t.states.get(i)["nodes"] as { "#map": [string, { count: { "#bigint": string } }][] };
    return nodes["#map"].reduce((n, [, s]) => n + Number(s.count["#bigint"]), 0);
  };
  for (const i of [0, 1, 499, 500, 501, 777, steps, 3, 1100]) assert.equal(total(i), i);
});

test("the slider text names the step, the event and the changed properties", () => {
  const t = load("paxos-agreement");
  assert.equal(moment(t, 18), "step 18 of 18, acceptor 2 receives Accept 2 y from proposer 2, agreement violated");
  assert.deepEqual(flips(t), [9, 18]);
});

test("Markdown names verdict, step and every step; the diagram names every actor", () => {
  for (const name of names) {
    const t = load(name);
    const md = markdown(t);
    if (t.check.verdict !== "")
      assert.match(
        md,
        new RegExp(`^\\*\\*(VIOLATED|REFUTED|CAUGHT|REACHED): .*at step ${verdictStep(t)} of ${t.length - 1}`),
        name,
      );
    assert.equal(md.split("\n").filter((l) => /^\| \d+ \|/.test(l)).length, t.length - 1, name);
    for (const a of t.actors)
      assert.ok(
        mermaid(t).some((l) => l.includes(`as ${a.name}`)),
        name,
      );
    assert.equal(rustTest(t), undefined, "there is no Rust test unless the file embeds one");
  }
});

test("labels keep their Debug text", () => {
  const label = "replica 1 receives Prepare { ballot: Ballot { round: 1, node: NodeId(0), incar…";
  const t = fromJson({
    states: [{ x: 1 }, { x: 2 }],
    harness: {
      schema: "protocol-trace/1",
      actors: [{ id: "r1", name: "replica 1" }],
      steps: [{}, { actor: "r1", label }],
      alternatives: [[{ label: "Accept { a: 1 }" }], []],
    },
  });
  assert.equal(t.steps[1]?.label, label);
  assert.equal(stepShort(t, t.steps[1] as Step), label.replace("replica 1 ", ""));
  assert.equal(t.alternatives[0]?.[0]?.label, "Accept { a: 1 }");
});

test("a step's key `abstract` is read as `refines`, which takes precedence", () => {
  const steps = [{}, { abstract: "Phase1a(1)" }, { abstract: "ignored", refines: "stutter" }];
  const t = fromJson({ states: [{ x: 0 }, { x: 1 }, { x: 2 }], harness: { schema: "protocol-trace/1", steps } });
  assert.deepEqual(
    t.steps.map((step) => step.refines),
    [undefined, "Phase1a(1)", "stutter"],
  );
});

test("the key `harness.wording` of older traces causes no notice", () => {
  const file = JSON.parse(text("paxos-agreement"));
  const t = fromJson({ ...file, harness: { ...file.harness, wording: 2 } });
  assert.deepEqual(t.notices, []);
  assert.deepEqual(t.steps, load("paxos-agreement").steps);
});
