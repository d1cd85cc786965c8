// Tests the order in which a step's changes are shown, and what a lasso says never happens.

import assert from "node:assert/strict";
import { test } from "node:test";
import { modelCaption } from "../../src/core/captions.ts";
import { flat } from "../../src/core/diff.ts";
import { effects } from "../../src/core/effects.ts";
import { fromJson, SCHEMA, type Trace } from "../../src/core/itf.ts";
import { postponed } from "../../src/core/lasso.ts";
import { show } from "../../src/core/value.ts";

const actors = [0, 1].map((n) => ({ id: `r${n}`, name: `replica ${n}`, role: "replica" }));
const idle = { armed: [], disk: 0, memory: { slot: 0 } };
const busy = { armed: ["Retry"], disk: 1, memory: { slot: 1 } };

/** A run of one step by replica 1. */
function world(before: object, after: object): Trace {
  const states = [before, after].map((state) => ({ ghost: 0, left: 0, network: [], nodes: [idle, idle], ...state }));
  return fromJson({ states, harness: { schema: SCHEMA, actors, steps: [{}, { actor: "r1" }] } });
}

const envelope = (tag: string) => ({ from: 0, to: 1, message: { tag, value: 7 } });

test("the acting node's memory comes first, and the checker's variables are apart", () => {
  const t = world({}, { ghost: 1, left: 1, nodes: [{ ...idle, disk: 2 }, busy] });
  const { state, bookkeeping } = effects(t, 0, 1, t.vars);

  assert.deepEqual(
    flat(state).map(({ path }) => path),
    ["nodes.1.memory.slot", "nodes.1.disk", "nodes.1.armed.0", "nodes.0.disk"],
  );
  assert.deepEqual(
    flat(bookkeeping).map(({ path }) => path),
    ["ghost", "left"],
  );
});

test("messages are compared whatever their positions, and each copy counts", () => {
  for (const wrap of [(messages: object[]) => messages, (messages: object[]) => ({ messages })]) {
    const network = (...tags: string[]) => ({ network: wrap(tags.map(envelope)) });
    const t = world(network("Accepted", "Ping", "Prepare"), network("Commit", "Prepare", "Ping", "Ping"));
    const { messages, bookkeeping } = effects(t, 0, 1, t.vars);

    assert.deepEqual(
      messages.map(({ isSent, message }) => `${isSent ? "+" : "-"}${show(message)}`),
      ["-Accepted(7)", "+Commit(7)", "+Ping(7)"],
    );
    assert.equal(messages[0]?.route, "replica 0 → replica 1");
    assert.equal(bookkeeping, null);
  }
});

test("a caption has the model's sentence, or the kinds of its actions if they are long", () => {
  const beside = (refines: string): string | undefined => {
    const t = fromJson({ states: [{}, {}], harness: { schema: SCHEMA, steps: [{}, { label: "a step", refines }] } });
    return modelCaption(t, 1)[0]?.text;
  };

  assert.equal(beside("stutter"), undefined);
  assert.equal(beside("Join: wants the lock"), "Join: wants the lock");
  assert.equal(
    beside("Submit: a client submits command 1; Tick; Propose: ballot 1 proposes it in slot 0; holders [1]"),
    "Submit, Tick, Propose…",
  );
});

test("a lasso does not say that a fault never happens", () => {
  const faults = [
    "Request from client to leader is lost",
    "the network loses Ping",
    "replica 0 crashes",
    "replica 1 receives a copy of Ping",
    "connection 0 of client 0 breaks",
  ];
  const enabled = [...faults, "replica 0 receives Ping", "replica 1: Retry timer fires"].map((label) => ({
    label,
    token: label,
  }));
  const never = (more: object): string[] =>
    postponed(fromJson({ states: [{ n: 0 }], loop: 0, harness: { schema: SCHEMA, ...more } })).map(
      ({ label }) => label,
    );
  assert.deepEqual(never({ alternatives: [enabled] }), ["replica 1: Retry timer fires", "replica 0 receives Ping"]);

  const marked = [
    { label: "lightning strikes", token: "a" },
    { label: "the log drops its prefix", token: "b" },
  ];
  assert.deepEqual(never({ alternatives: [marked], faults: ["a"] }), ["the log drops its prefix"]);
});
