// Finds the steps and actors responsible for a violation, so that they can be highlighted. The last step
// alone is seldom the cause.

import type { Trace } from "./itf.ts";
import { ownerOf } from "./places.ts";
import { splitPath } from "./value.ts";
import { because, firstSign, verdictStep } from "./words.ts";

export interface Culprits {
  /** The steps before the violation that wrote the offending values, or that violated another property first. */
  steps: ReadonlySet<number>;
  /** The ids of the actors that took one of `steps`, or whose state holds an offending value. */
  actors: ReadonlySet<string>;
  /**
   * True if the run is stuck in a terminal state in which `actors` are still waiting. The last step is then
   * not at fault.
   */
  waiting: boolean;
}

const known = new WeakMap<Trace, Culprits>();

/** The culprits of a violation; empty for any other run. */
export function culprits(trace: Trace): Culprits {
  let found = known.get(trace);
  if (!found) known.set(trace, (found = find(trace)));
  return found;
}

function find(trace: Trace): Culprits {
  const none = { steps: new Set<number>(), actors: new Set<string>(), waiting: false };
  if (!["violated", "panicked"].includes(trace.check.verdict) || trace.loop !== undefined || trace.foreign) return none;
  const end = verdictStep(trace);
  const actorOf = (i: number): string[] => [trace.steps[i]?.actor ?? []].flat();
  const owners = trace.evidence.flatMap((e) => ownerOf(trace, splitPath(e.path))?.actor.id ?? []);
  // In a terminal state, the claim's evidence shows which actors are waiting. If the claim gives no
  // explanation, the checker has only guessed the evidence, so no actor is marked.
  if (isEnd(trace)) return { ...none, actors: new Set(because(trace) === "" ? [] : owners), waiting: true };
  const sign = firstSign(trace);
  const signs = sign === undefined ? [] : [sign.at, ...sign.again];
  const written = trace.evidence.map((e) => e.since).filter((i) => i > 0 && i < end);
  const actors = [
    ...owners,
    ...trace.evidence.flatMap((e) => (ownerOf(trace, splitPath(e.path)) ? [] : actorOf(e.since))),
    ...signs.flatMap(actorOf),
  ];
  // The receiver of a bad message is often the victim, so an actor is not blamed for a final receive step.
  // The exception is a step that the specification forbids.
  const last = trace.steps[end]?.recv === undefined || trace.check.property === "refines" ? actorOf(end) : [];
  return { steps: new Set([...written, ...signs]), actors: new Set(actors.length > 0 ? actors : last), waiting: false };
}

/**
 * Whether the checked property is about terminal states. Such a property fails because no step is possible,
 * not because of the last step.
 */
export const isEnd = (trace: Trace): boolean =>
  trace.properties.some((p) => p.name === trace.check.property && p.kind === "at end");
