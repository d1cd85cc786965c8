// Which variables of a trace are shown, and their changes as text.

import { diff, size, type Change } from "./diff.ts";
import type { Trace } from "./itf.ts";
import { pathText } from "./places.ts";
import { asRecord, same, shape, show, type Value } from "./value.ts";

/** The variables `vars` of a state, without ITF metadata. */
export function modelPart(trace: Trace, i: number, vars: readonly string[] = trace.vars): Record<string, unknown> {
  const state = trace.states.get(i);
  return asRecord(Object.fromEntries(vars.filter((v) => v in state).map((v) => [v, state[v]])));
}

/** The variables that have the same value in every state; none if that is true of all. */
export function constants(trace: Trace): string[] {
  const first = trace.states.get(0);
  const found = trace.vars.filter((name) => trace.steps.every((_, i) => same(first[name], trace.states.get(i)[name])));
  return found.length === trace.vars.length ? [] : found;
}

const sizes = new WeakMap<Trace, Int32Array>();
/** The number of values that a step changed (cached). */
export function changeSize(t: Trace, i: number): number {
  let known = sizes.get(t);
  if (!known) sizes.set(t, (known = new Int32Array(t.length).fill(-1)));
  if (i === 0) return 0;
  if ((known[i] as number) < 0) known[i] = size(diff(modelPart(t, i - 1), modelPart(t, i)));
  return known[i] as number;
}

/** What step `i` changes in these variables, in the words of `replay`: `pc[2]: idle → cs`. */
export function changeLines(trace: Trace, i: number, vars: readonly string[] = trace.vars, width = WIDTH): string[] {
  const [before, after] = [trace.states.get(i - 1), trace.states.get(i)];
  const lines = (change: Change, names: string[]): string[] => {
    if (change.kind === "inside")
      return change.under.flatMap((inner) => lines(inner, isSet(change.before) ? names : [...names, inner.name]));
    const [was, is] = contrast(...payloads(change.before, change.after), width);
    return [
      `${pathText(trace, names)}: ${change.before === undefined ? `+ ${is}` : change.after === undefined ? `− ${was}` : `${was} → ${is}`}`,
    ];
  };
  return vars
    .flatMap((name) => diff(before[name], after[name], name, trace.foreign) ?? [])
    .flatMap((change) => lines(change, [change.name]));
}

function isSet(v: Value): boolean {
  const s = shape(v);
  return s.is === "variant" ? isSet(s.value) : s.is === "set";
}

/** The most characters of a value in a line or a table cell. */
export const WIDTH = 60;

// Two values as text, without the tags that they share.
function payloads(a: Value, b: Value): [string, string] {
  const [x, y] = [shape(a), shape(b)];
  return x.is === "variant" && y.is === "variant" && x.tag === y.tag
    ? payloads(x.value, y.value)
    : [show(a, Infinity), show(b, Infinity)];
}

// Truncates two texts around their first difference.
function contrast(a: string, b: string, width: number): string[] {
  let shared = 0;
  while (shared < a.length && a[shared] === b[shared]) shared++;
  const from = shared < width - 10 ? 0 : shared - 10;
  return [a, b].map(
    (text) => `${from > 0 ? "…" : ""}${text.slice(from, from + width)}${text.length > from + width ? "…" : ""}`,
  );
}
