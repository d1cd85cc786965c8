// Decodes the lassos of Apalache, as `apalache.rs` does. Both are tested on `fixtures/readings.json`.

import type { Json } from "./json.ts";
import { same } from "./value.ts";

const SAVED = "__saved_";
const isOwn = (name: unknown): boolean => !String(name).startsWith("__");

/** Replaces the auxiliary variables of a lasso by the key `loop`. Any other value is returned unchanged. */
export function decodeLasso(json: unknown): unknown {
  const trace = (json ?? {}) as Json;
  if (!Array.isArray(trace["states"]) || trace["harness"]) return json;

  const states = trace["states"].map((state) => (state ?? {}) as Json);
  const loop = states.findIndex((state) => state["__InLoop"] === true) - 1;
  const first = states[loop];
  const last = states.at(-1);
  if (first === undefined || last === undefined) return json;

  const saved = Object.keys(last).filter((name) => name.startsWith(SAVED));
  const isClosed = saved.map((name) => name.slice(SAVED.length)).every((name) => same(first[name], last[name]));
  if (!isClosed) return json;

  return {
    ...trace,
    loop,
    vars: Array.isArray(trace["vars"]) ? trace["vars"].filter(isOwn) : [],
    states: states.map((state) => Object.fromEntries(Object.entries(state).filter(([name]) => isOwn(name)))),
  };
}
