// Describes state paths with actor names: `learners.1.learned` becomes `learner 1 › learned`.

import type { Actor, Evidence, Trace } from "./itf.ts";
import { splitPath } from "./value.ts";
import { because } from "./words.ts";

/** Finds the actor that owns a path in the state. Returns the actor, and the path relative to its own state. */
export function ownerOf(trace: Trace, names: readonly string[]): { actor: Actor; rest: string[] } | undefined {
  const [first = "", second = ""] = names;
  const declared = trace.actors.find((a) => a.state !== undefined && `${names.join(".")}.`.startsWith(`${a.state}.`));
  if (declared?.state !== undefined) return { actor: declared, rest: names.slice(splitPath(declared.state).length) };
  const named = first === "computers" ? trace.actors.find((a) => a.name === second) : undefined;
  if (named !== undefined) return { actor: named, rest: names.slice(2) };
  if (!/^\d+$/.test(second)) return undefined;
  // Otherwise the path may index a list that has one element for each node, or for each actor of one role.
  const actor =
    first === "nodes"
      ? trace.actors[Number(second)]
      : trace.actors.find(
          (a) => [`${a.role}s`, `${initials(a.role)}s`].includes(first) && a.name === `${a.role} ${second}`,
        );
  return actor === undefined ? undefined : { actor, rest: names.slice(2) };
}

/** Whether the evidence is only the checker's guess, because the property gives no reason. */
export const isGuessed = (trace: Trace): boolean => because(trace) === "" && trace.evidence.length > 0;

/** The values that the checker suspects, each with the step since which it has held. */
export const suspects = (trace: Trace): string[] =>
  trace.evidence.map((e) => `${briefly(trace, e)} ${e.since === 0 ? "from the start" : `since step ${e.since}`}`);

/** Why a run violates its property: the claim's explanation, or else the checker's guess. */
export function reasons(trace: Trace): string {
  return isGuessed(trace) ? `A guess: ${suspects(trace).join(", ")}` : because(trace);
}

/** Like `reading`, but a structured or truncated value is left to the state panel. */
export const briefly = (trace: Trace, e: Evidence): string =>
  /[{…]|.{40}/.test(e.value ?? "") ? `${placeWords(trace, splitPath(e.path))} is set` : reading(trace, e);

/** A path in the notation of the trace's language: `pc.1` in Rust and Quint, `pc[2]` in TLA+. */
export const pathText = (trace: Trace, names: readonly string[], from = 0): string =>
  names
    .map((name, k) =>
      k === 0 ? name : trace.notation === "itf" || /^[a-z]\w*$/i.test(name) ? `.${name}` : `[${name}]`,
    )
    .slice(from)
    .join("");

const initials = (role: string): string =>
  role
    .split(" ")
    .map((word) => word[0])
    .join("");

/** A path for display: `learner 1 › learned`. The prefix `under` is omitted. */
export function placeWords(trace: Trace, names: readonly string[], under: readonly string[] = []): string {
  if (trace.notation !== "itf") return pathText(trace, names, under.length);
  const owner = ownerOf(trace, names);
  const isNew = owner !== undefined && names.length - owner.rest.length > under.length;
  return (isNew ? [owner.actor.name, ...owner.rest] : names.slice(under.length)).join(" › ");
}

/** One piece of evidence in words: `learner 1 › learned is 2`. */
export const reading = (trace: Trace, e: Evidence): string =>
  `${placeWords(trace, splitPath(e.path))} ${e.element ? "has" : "is"} ${e.value ?? "absent"}`;
