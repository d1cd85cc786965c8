// Refuses a trace whose parts do not fit together. The rules and their messages are those of `trace/read.rs`.

import { arr, type Json, obj, str } from "./json.ts";

/** The error for a file that cannot be shown at all. */
export class NotATrace extends Error {}

function refuse(at: string, problem: string): never {
  throw new NotATrace(`${at}: ${problem}`);
}

/** Throws `NotATrace` unless every reference points to a state, a step or a message. */
export function checkReferences(top: Json, harness: Json): void {
  const count = countStates(arr(top["states"]), arr(harness["deltas"]));
  checkStep("loop", top["loop"], count);
  if (Object.keys(harness).length === 0) return;

  const checkList = (name: string, isOptional: boolean): void => {
    const { length } = arr(harness[name]);
    if (length > 0 || !isOptional) checkLength(`harness.${name}`, length, count);
  };
  const checkSteps = (name: string, keys: string[]): void => {
    for (const [index, item] of arr(harness[name]).entries())
      for (const key of keys) checkStep(`harness.${name}[${index}].${key}`, obj(item)[key], count);
  };

  checkStep("harness.check.at", obj(harness["check"])["at"], count);
  checkList("steps", false);
  checkList("alternatives", true);
  checkSteps("messages", ["sent", "recv"]);
  checkList("expected", true);
  checkSteps("ops", ["call", "ret"]);
  checkSteps("spans", ["from", "to"]);
  for (const property of arr(harness["properties"])) checkProperty(obj(property), count);
  checkMessages(harness);
}

function countStates(states: unknown[], deltas: unknown[]): number {
  const odd = states.findIndex((state) => obj(state) !== state);
  if (odd >= 0) refuse(`states[${odd}]`, "expected a JSON object");
  if (deltas.length === 0) return states.length;

  const keyframes = deltas.flatMap((delta, index) => (delta === null ? [index] : []));
  const missing = keyframes[states.length];
  if (missing !== undefined) refuse(`harness.deltas[${missing}]`, "its keyframe is missing from states");
  if (keyframes.length < states.length) refuse("states", "more keyframes than harness.deltas says");
  return deltas.length;
}

function checkStep(at: string, step: unknown, count: number): void {
  if (step === undefined || step === null) return;
  if (!Number.isInteger(step) || Number(step) < 0) refuse(at, `expected a step's number, got ${JSON.stringify(step)}`);
  if (Number(step) >= count)
    refuse(at, `step ${step} does not exist: the trace has ${count} ${count === 1 ? "state" : "states"}`);
}

function checkLength(at: string, length: number, count: number): void {
  if (length !== count)
    refuse(at, `expected ${count} ${count === 1 ? "entry" : "entries"}, one per state, got ${length}`);
}

function checkProperty(property: Json, count: number): void {
  const at = `harness.properties.${str(property["name"])}`;
  const values = [...str(property["values"])];
  checkLength(`${at}.values`, values.length, count);

  const odd = values.find((value) => !"TF?.".includes(value));
  if (odd !== undefined) refuse(`${at}.values`, `'${odd}' is not one of T, F, ? and .`);

  const holding = Object.keys(obj(property["why"])).find((state) => values[Number(state)] !== "F");
  if (holding !== undefined) refuse(`${at}.why`, `state ${holding} has a reason, but the property does not fail there`);
}

function checkMessages(harness: Json): void {
  const known = new Set(arr(harness["messages"]).map((message) => obj(message)["id"]));
  for (const [index, step] of arr(harness["steps"]).map(obj).entries()) {
    const named = [step["recv"] ?? [], arr(step["sends"]), arr(step["drops"])].flat();
    const unknown = named.find((id) => !known.has(id));
    if (unknown !== undefined) refuse(`harness.steps[${index}]`, `message ${unknown} does not exist`);
  }
}
