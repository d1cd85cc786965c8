// Tests of the sentence beside a step.

import assert from "node:assert/strict";
import { test } from "node:test";
import { caption } from "../../src/core/captions.ts";
import { isEnd } from "../../src/core/culprits.ts";
import type { Trace } from "../../src/core/itf.ts";
import { verdictStep, violates } from "../../src/core/words.ts";
import { load, names } from "./fixtures.ts";

const row = (trace: Trace, i: number): string =>
  caption(trace, i, trace.vars)
    .map(({ text }) => text)
    .join("");

/** A violation whose property has this kind and this sentence. */
function violation(kind: string, text: string): Trace {
  const trace = load("paxos-agreement");
  const properties = trace.properties.map((p) => (p.name === trace.check.property ? { ...p, kind, text } : p));
  return { ...trace, properties };
}

test("the violating row has the sentence of a property of any kind", () => {
  for (const kind of ["always", "always step", "at end", "leads to"]) {
    const trace = violation(kind, "no two values are chosen");
    const text = row(trace, verdictStep(trace));

    assert.ok(text.includes(`violates “no two values are chosen” (${trace.check.property})`), `${kind}: ${text}`);
    assert.equal(text.includes("nothing more can happen"), isEnd(trace), `${kind}: ${text}`);
  }
});

test("only the first of several violated properties has its sentence, and a long one is cut", () => {
  const textOf = (id: string): string | undefined => ({ "A-1": "one two three" })[id];
  const words = (...ids: string[]): string => violates(ids, textOf, 8).slice(2);

  assert.equal(words("A-1", "B-2"), "violates “one two…” (A-1), B-2");
  assert.equal(words("B-2", "A-1", "C-3", "D-4"), "violates B-2, 3 more");
  assert.equal(words("unique"), "violates “unique”");
});

test("a message that arrives again is called a duplicate", () => {
  const repeated = names.map(load).flatMap((trace) => {
    const messages = trace.messages.filter(({ recv }) => recv.length > 1);
    return messages.map(({ recv }) => ({ trace, recv }));
  });
  assert.ok(repeated.length > 0);

  for (const { trace, recv } of repeated) {
    const [first = 0, second = 0] = recv;
    assert.doesNotMatch(row(trace, first), /a duplicate of/);
    assert.ok(row(trace, second).includes(`a duplicate of the message of step ${first}`));
  }
});
