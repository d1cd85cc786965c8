// Which variables of a trace are shown, and their changes as text.

import { diff, flat, isElement, size } from "./diff.ts";
import type { Trace } from "./itf.ts";
import { pathText } from "./places.ts";
import { modelPart } from "./search.ts";
import { same, show, splitPath } from "./value.ts";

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
export function changeLines(trace: Trace, i: number, vars: readonly string[] = trace.vars): string[] {
  const [before, after] = [trace.states.get(i - 1), trace.states.get(i)];
  return vars.flatMap((name) => flat(diff(before[name], after[name], name))).map(({ path, change }) => {
    const place = pathText(trace, splitPath(path).slice(0, isElement(change) ? -1 : undefined));
    const [was, is] = contrast(show(change.before, Infinity), show(change.after, Infinity));
    return `${place}: ${change.before === undefined ? `+ ${is}` : change.after === undefined ? `− ${was}` : `${was} → ${is}`}`;
  });
}

/** The most characters of a value in a line or a table cell. */
export const WIDTH = 60;

// Truncates two texts around their first difference.
function contrast(a: string, b: string): string[] {
  let shared = 0;
  while (shared < a.length && a[shared] === b[shared]) shared++;
  const from = shared < WIDTH - 10 ? 0 : shared - 10;
  return [a, b].map((text) => `${from > 0 ? "…" : ""}${text.slice(from, from + WIDTH)}${text.length > from + WIDTH ? "…" : ""}`);
}
