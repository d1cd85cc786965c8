// Converts TLC counterexamples, as written by `-dumpTrace json`, to ITF, for a page without a server. The server
// and `trace export` convert them with `tlc.rs`; both are tested on `fixtures/readings.json`.

import type { Json } from "./json.ts";

const isRecord = (v: unknown): v is Json => typeof v === "object" && v !== null && !Array.isArray(v);
/** A state with its 1-based number. TLC writes the states in any order. */
type Numbered = [number, Json];

/** How the description of a converted trace begins. */
export const TLC = "TLC counterexample";

/** The error message for a text that TLC printed to its console. */
export function consoleOutputError(text: string): string | undefined {
  if (!/^(TLC2 Version|@!@!@STARTMSG|State 1:)/m.test(text)) return undefined;
  return "This is TLC's console output. Run TLC with `-dumpTrace json FILE`, and open that file.";
}

/** Whether a value is a whole trace, in ITF or of TLC, and not a state. */
export function isTrace(v: unknown): boolean {
  if (!isRecord(v)) return false;
  const itf =
    Array.isArray(v["states"]) &&
    isRecord(v["states"][0]) &&
    Object.keys(v).every((key) => ["#meta", "params", "vars", "states", "loop", "harness"].includes(key));
  return itf || (isRecord(v["counterexample"]) && Array.isArray(v["counterexample"]["state"]));
}

/** Converts a TLC trace to ITF. Any other value is returned unchanged. */
export function fromTlc(json: unknown): unknown {
  // A bare list of states, as written by `JsonSerialize(file, Trace)`.
  if (Array.isArray(json) && json.length > 0 && json.every(isRecord))
    return { "#meta": { source: "TLC", status: "violation", description: TLC }, states: json };
  if (!isRecord(json)) return json;
  const run = isRecord(json["counterexample"]) ? json["counterexample"] : json;
  if (!Array.isArray(run["state"]) || !Array.isArray(run["action"])) return json;
  const states = new Map((run["state"] as Numbered[]).map(([n, state]) => [n, { ...state } as Json]));
  const last = Math.max(...states.keys());
  let loop: number | undefined;
  let source = "TLC";
  for (const [from, action, to] of run["action"] as [Numbered, Json, Numbered][]) {
    const at = isRecord(action["location"]) ? action["location"] : {};
    if (typeof at["module"] === "string" && at["module"] !== "") source = `${at["module"]}.tla`;
    const state = states.get(to[0]);
    if (state === undefined) continue;
    const taken = {
      "#meta": { source: `${source}:${at["beginLine"]}` },
      "mbt::actionTaken": action["name"],
      "mbt::nondetPicks": action["context"] ?? {},
    };
    if (to[0] > from[0]) Object.assign(state, taken);
    else loop = to[0] - 1;
    // The step that closes the loop gets an extra state, so that its action is shown. A self-loop needs none.
    if (to[0] < from[0]) states.set(last + 1, { ...state, ...taken });
  }
  const ordered = [...states].sort(([a], [b]) => a - b).map(([, state]) => state);
  return {
    "#meta": { source, status: "violation", description: source === "TLC" ? TLC : `${TLC} of ${source}` },
    ...(Array.isArray(json["vars"]) ? { vars: json["vars"] } : {}),
    ...(loop === undefined ? {} : { loop }),
    states: ordered,
  };
}
