// The lines of code that a counterexample leads to.

import type { Step, Trace } from "./trace.ts";
import { verdictStep } from "./words.ts";

/** A line of Rust that a step has run. Timers are often set in a helper, which tells the least. */
function placeOf({ src, effects, logs }: Step): string | undefined {
  const isTimer = (method: string): number => Number(method.endsWith("_timer") || method === "waits");
  const lines = [...effects.toSorted((one, other) => isTimer(one.method) - isTimer(other.method)), ...logs];
  return [src, ...lines.map((line) => line.place)].find((place) => /\.rs:\d+$/.test(place ?? ""));
}

/** The code that the failing step has run, and the planted defect, as far as the trace knows them. */
export function failingCode(trace: Trace): Trace["sources"] {
  const at = verdictStep(trace);
  const fails = ["violated", "panicked"].includes(trace.check.verdict) && trace.loop === undefined;
  const step = fails ? trace.steps[at] : undefined;

  const all = [
    { title: `the code of step ${at}`, place: step && (trace.panicPlace ?? placeOf(step)) },
    { title: "the planted defect", place: trace.defectPlace },
  ];
  return all.flatMap(({ title, place }) => (place === undefined ? [] : [{ title, place }]));
}
