// Infinite runs: the loop of a lasso, and the actors that are starved in it.

import type { Alternative, Trace } from "./itf.ts";
import { offerWords } from "./words.ts";

export interface Lasso {
  /** The index of the loop's first state, to which the trace's last state leads back. */
  from: number;
  to: number;
  /** Names of actors that never act inside the loop. */
  starved: string[];
  sentence: string;
}

/** The loop of a trace, or `null` for a trace that ends. */
export function lasso(trace: Trace): Lasso | null {
  if (trace.loop === undefined || trace.loop < 0 || trace.loop >= trace.length) return null;
  const acting = new Set<string>();
  for (let i = trace.loop + 1; i < trace.length; i++) {
    const actor = trace.steps[i]?.actor;
    if (actor !== undefined) acting.add(actor);
  }
  const starved = acting.size === 0 ? [] : trace.actors.filter((a) => !acting.has(a.id)).map((a) => a.name);
  const span = trace.length - 1 - trace.loop;
  const repeats =
    span === 0
      ? `The run ${trace.foreign ? "stutters" : "stays"} in state ${trace.loop} forever`
      : span === 1
        ? `Step ${trace.loop + 1} repeats forever`
        : `Steps ${trace.loop + 1} to ${trace.length - 1} repeat forever`;
  const out =
    starved.length === 0 ? "" : `; ${starved.join(", ")} ${starved.length === 1 ? "never acts" : "never act"} again`;
  return { from: trace.loop, to: trace.length - 1, starved, sentence: `${repeats}${out}.` };
}

/** An action that is enabled in a loop, and never taken. */
export interface Postponed {
  label: string;
  /** The states of the loop in which it is enabled. */
  states: number[];
}

/** How labels word a fault. Older traces do not mark the faults among their alternatives. */
const FAULT =
  /\b(crash(es)?|loses|is (lost|dropped|duplicated)|duplicates|drops|receives a copy|partitions|no longer receives|breaks$)\b/;

const isFault = (trace: Trace, { token, label }: Alternative): boolean =>
  trace.faults?.includes(token) ?? FAULT.test(label);

/** What never happens in the loop of a lasso although it could, timers first. Faults are left out: no run needs one. */
export function postponed(trace: Trace): Postponed[] {
  if (trace.loop === undefined) return [];

  // The last state repeats the one in which the loop begins.
  const first = Math.min(trace.loop + 1, trace.length - 1);
  const taken = trace.steps.slice(trace.loop + 1);
  const found = new Map<string, Postponed>();

  for (let state = first; state < trace.length; state++) {
    for (const action of trace.alternatives[state] ?? []) {
      const label = offerWords(trace, action);
      const happens = taken.some((step) => step.token === action.token || offerWords(trace, step) === label);
      if (happens || !action.effect || action.outside || isFault(trace, action)) continue;

      found.set(label, { label, states: [...new Set(found.get(label)?.states).add(state)] });
    }
  }

  const rank = ({ label }: Postponed): number => (label.includes("timer") ? 0 : 1);
  return [...found.values()].sort((one, other) => rank(one) - rank(other));
}

/** Whether a property of this kind is about whole runs, so that no search for one state can violate it. */
export const isLiveness = (kind: string): boolean =>
  ["eventually", "leads to", "always eventually", "eventually always", "temporal"].includes(kind);
