import assert from "node:assert/strict";
import { test } from "node:test";
import { fromJson, SCHEMA } from "../../src/core/itf.ts";
import { parse, search } from "../../src/core/search.ts";
import { load } from "./fixtures.ts";

const trace = load("paxos-agreement");
const find = (q: string): number[] => search(trace, parse(q));

test("words match labels, actors and values", () => {
  assert.deepEqual(find("crash"), [10]);
  assert.deepEqual(find("actor:l1"), [8, 9]);
  assert.deepEqual(find("kind:Accept actor:a2"), [7, 18]);
  assert.deepEqual(find('"acceptor 2" restart'), [11]);
  assert.deepEqual(find("fails:agreement"), [18]);
});

test("values compare as numbers or as words", () => {
  assert.deepEqual(find("acceptors.a2.promised > 1"), [13, 14, 15, 16, 17, 18]);
  assert.deepEqual(find("acceptors.a2.promised=1"), [3, 4, 5, 6, 7, 8, 9]);
  assert.deepEqual(find("acceptors.a2.up = false"), [10]);
  assert.deepEqual(find("changed:learned"), [9]);
});

test("queries support the temporal operators before and without", () => {
  assert.deepEqual(find("crash before kind:Promise actor:a2"), [13]);
  assert.deepEqual(find("kind:Crash without kind:Restart after"), []);
  assert.deepEqual(find("kind:Vote without kind:Restart after"), [17, 18]);
  assert.deepEqual(find("(crash or restart) before actor:p2"), [12, 15, 16]);
  assert.deepEqual(find("not actor:a2 kind:Vote"), [6, 17]);
});

test("all text that a step shows is found, also if it looks like a comparison", () => {
  const steps = [
    {},
    { logs: [{ level: "WARN", text: 'elected term=7 name="a b" kind:vote' }] },
    { logs: [{ level: "INFO", text: "elected term=70" }] },
    { effects: [{ method: "persist", text: "Promise(3)" }], refines: "Grant(client 2)" },
  ];
  const states = [0, 0, 0, 1].map((round) => ({ node: { round, note: `${"x".repeat(80)} end${round}` } }));
  const logged = fromJson({ states, harness: { schema: SCHEMA, actors: [], steps } });
  const found = (query: string): number[] => search(logged, parse(query));

  for (const query of ["term=7", "warn term=7", 'name="a b"', "kind:vote"]) assert.deepEqual(found(query), [1], query);
  for (const query of ["persist", "Promise(3)", "grant", "round = 1", "end1"])
    assert.deepEqual(found(query), [3], query);
  assert.deepEqual(found("elected not term=7"), [2]);
});

test("malformed queries never throw", () => {
  for (const odd of [
    "",
    " ",
    "(",
    ")",
    "before",
    "x before",
    "not",
    "a <",
    "< 3",
    '"',
    "a:b:c",
    "or or",
    "((()",
    "= = =",
    "without after",
  ])
    assert.ok(Array.isArray(find(odd)), odd);
  assert.deepEqual(find(""), []);
});
