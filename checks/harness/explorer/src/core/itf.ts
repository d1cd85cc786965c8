// Reads a trace file: plain ITF, or ITF with the extra `harness` key, which records actors, messages and
// property values.

import { decodeLasso } from "./apalache.ts";
import { arr, type Json, num, obj, parseJson, str } from "./json.ts";
import { checkReferences, NotATrace } from "./references.ts";
import { buildStates } from "./states.ts";
import { consoleOutputError, fromTlc, isTrace, TLC } from "./tlc.ts";
import type {
  Actor,
  Alternative,
  Check,
  Evidence,
  Expected,
  Fate,
  LogLine,
  Effect,
  Message,
  Operation,
  Property,
  Span,
  Step,
  Trace,
} from "./trace.ts";
import { asRecord, same, setNotation, show, type Notation, type Value } from "./value.ts";

export type * from "./trace.ts";

const opt = <K extends string, T>(key: K, v: T | undefined | null): Partial<Record<K, T>> =>
  v === undefined || v === null ? {} : ({ [key]: v } as Record<K, T>);
const optStr = <K extends string>(key: K, v: unknown): Partial<Record<K, string>> =>
  opt(key, typeof v === "string" || typeof v === "number" ? String(v) : undefined);

/** The newest schema version of a trace's `harness` key that the explorer can read. */
export const SCHEMA = "protocol-trace/1";

/** Reads the text of a trace file. Throws `NotATrace` with a message for the user if it is not a trace. */
export function readTrace(text: string, id = ""): Trace {
  let json: unknown;
  try {
    json = parseJson(text);
  } catch (e) {
    throw new NotATrace(consoleOutputError(text) ?? (e as Error).message);
  }
  if (Array.isArray(json) && json.length > 0 && json.every(isTrace)) {
    if (json.length > 1)
      throw new NotATrace(`This file is a list of ${json.length} traces; save each in its own file.`);
    json = json[0];
  }
  const trace = fromJson(decodeLasso(fromTlc(json)), id);
  checkReferences(trace.raw, trace.foreign ? {} : obj(trace.raw["harness"]));
  return trace;
}

/** Reads a trace from its parsed JSON. */
export function fromJson(json: unknown, id = ""): Trace {
  const top = obj(json);
  if (!Array.isArray(top["states"]) || top["states"].length === 0)
    throw new NotATrace("This JSON has no list of states, so it is not an ITF trace.");
  const meta = obj(top["#meta"]);
  const known = schemaKnown(top["harness"]);
  const harness = known.ok ? obj(top["harness"]) : {};
  const foreign = Object.keys(harness).length === 0;
  const stored = top["states"].map(obj);
  const names = variables(top, stored, foreign);
  const notation = notationOf(meta, names);
  if (notation !== "itf") setNotation(stored, notation);

  const prefix = foreign ? sharedPrefix(names) : "";
  const shorten = (name: string): string => (name.startsWith(prefix) ? name.slice(prefix.length) : name);
  const renamed =
    prefix === ""
      ? stored
      : stored.map((state) => Object.fromEntries(Object.entries(state).map(([name, value]) => [shorten(name), value])));
  const states = buildStates(renamed.map(asRecord), harness);
  const check = readCheck(obj(harness["check"]), meta);
  const trace: Trace = {
    id,
    title: check.text || check.property || str(meta["description"]) || str(meta["source"]) || "trace",
    source: str(meta["source"]),
    description: str(meta["description"]),
    vars: names.map(shorten),
    prefix,
    length: states.length,
    states,
    ...opt("loop", num(top["loop"])),
    foreign,
    notation,
    check,
    actors: arr(harness["actors"]).map(readActor),
    messages: arr(harness["messages"]).map(readMessage),
    steps: [],
    properties: arr(harness["properties"]).map(readProperty),
    alternatives: arr(harness["alternatives"]).map((list) => arr(list).map(readAlternative)),
    ops: arr(harness["ops"]).map(readOperation),
    spans: arr(harness["spans"]).map(readSpan),
    expected: arr(harness["expected"]).map((e) => (e === null || e === undefined ? null : readExpected(obj(e)))),
    evidence: arr(harness["evidence"]).map(readEvidence),
    annotations: arr(harness["annotations"]).map((a) => ({
      at: num(obj(a)["at"]) ?? 0,
      ...optStr("actor", obj(a)["actor"]),
      text: str(obj(a)["text"]),
    })),
    risk: arr(harness["risk"]).map((r) => num(r) ?? 0),
    ...optStr("riskMethod", harness["risk_method"]),
    notices: [...known.notices, ...arr(harness["notices"]).map((n) => str(n))],
    fairness: arr(harness["fairness"]).map((n) => str(n)),
    dotted: arr(harness["dotted"]).map((n) => str(n)),
    waits: arr(harness["waits"]).map((n) => str(n)),
    ...opt("faults", Array.isArray(harness["faults"]) ? harness["faults"].map(String) : undefined),
    sources: titledPlaces(harness["sources"]),
    stepFiles: titledPlaces(harness["step_files"]),
    ...optStr("defectPlace", harness["defect"]),
    ...optStr("liveCommand", harness["live_command"]),
    excerpts: new Map(
      Object.entries(obj(harness["excerpts"])).map(([place, e]) => [
        place,
        { first: num(obj(e)["first"]) ?? 1, lines: arr(obj(e)["lines"]).map((line) => str(line)) },
      ]),
    ),
    ...optStr("panicPlace", obj(harness["panic"])["place"]),
    incidents: arr(harness["incidents"])
      .map(obj)
      .map((i) => ({ label: str(i["label"]), from: num(i["from"]) ?? 0, ...opt("to", num(i["to"])) })),
    raw: top,
  };
  trace.steps = readSteps(trace, arr(harness["steps"]));
  addPanic(trace, obj(harness["panic"]));
  return trace;
}

/** Appends the step that panics. The file has no state for it, so it repeats the last one. */
function addPanic(trace: Trace, panic: Json): void {
  const label = str(panic["label"], trace.check.during);
  if (trace.check.panic === undefined || label === "") return;

  const wanted = obj(panic["message"]);
  const copies = trace.messages.filter(
    (m) => m.label === wanted["label"] && m.src === wanted["src"] && m.dst === panic["actor"],
  );
  const received = copies.find((m) => m.fate === "in-flight") ?? copies.findLast((m) => m.recv.length > 0);
  received?.recv.push(trace.length);
  if (received?.fate === "in-flight") received.fate = "delivered";

  const offer = trace.alternatives[trace.length - 1]?.find((a) => a.label === label);
  if (offer !== undefined) offer.taken = true;

  trace.length = trace.steps.push({
    token: "",
    kind: "panic",
    label,
    logs: arr(panic["logs"]).map(readLogLine),
    effects: arr(panic["effects"]).map(readEffect),
    panics: true,
    ...optStr("actor", panic["actor"]),
    ...opt("recv", received?.id),
    ...opt("time", num(panic["time"])),
    sends: [],
    causes: [],
  });
}

function readLogLine(v: unknown): LogLine {
  const line = obj(v);
  return { level: str(line["level"]), text: str(line["text"]), ...optStr("place", line["place"]) };
}

function readEffect(v: unknown): Effect {
  const effect = obj(v);
  const callers = arr(effect["callers"]).map(obj);
  return {
    method: str(effect["method"]),
    text: str(effect["text"]),
    ...optStr("place", effect["place"]),
    callers: callers.map((caller) => ({ name: str(caller["function"]), ...optStr("place", caller["place"]) })),
  };
}

/** Earlier releases cut a long label. The action has the rest, if it begins alike. */
const whole = (label: string, action: string): string =>
  label.endsWith("…") && action.startsWith(label.slice(0, -1)) ? action : label;

/**
 * The variables that the file declares, followed by any undeclared ones: other tools may add constants, or
 * variables that appear in later states.
 */
function variables(top: Json, states: Json[], isForeign: boolean): string[] {
  const all = new Set([...arr(top["vars"]), ...arr(top["params"])].map((v) => str(v)));
  if (isForeign || all.size === 0) for (const state of states) for (const name in state) all.add(name);
  all.delete("#meta");
  return [...all].filter((name) => !name.startsWith("mbt::"));
}

// Apalache's files name no source. When it checks a Quint specification, the variables may have Quint's module paths.
function notationOf(meta: Json, names: string[]): Notation {
  const description = str(meta["description"]);
  const source = str(meta["source"]);
  if (description.startsWith(TLC)) return "tlc";

  const isOfApalache =
    source === "" && description.startsWith("Created by Apalache") && !names.some((name) => name.includes("::"));
  return isOfApalache || source.endsWith(".tla") ? "tla" : "itf";
}

/** The longest module path with which all names begin. */
function sharedPrefix(names: string[]): string {
  let prefix = "";
  for (const module of (names[0] ?? "").split("::").slice(0, -1)) {
    if (!names.every((name) => name.startsWith(`${prefix}${module}::`))) break;
    prefix += `${module}::`;
  }
  return prefix;
}

function schemaKnown(harness: unknown): { ok: boolean; notices: string[] } {
  if (harness === undefined) return { ok: false, notices: [] };
  const schema = str(obj(harness)["schema"]);
  if (schema.split("/")[0] === "protocol-trace" && schema.split("/")[1]?.split(".")[0] === "1")
    return { ok: true, notices: [] };
  return {
    ok: false,
    notices: [`This trace has schema "${schema}", but this page supports "${SCHEMA}". Only its states are shown.`],
  };
}

function readCheck(c: Json, meta: Json): Check {
  const status = str(meta["status"]);
  const minimised = obj(c["minimised"]);
  return {
    kind: str(c["kind"]),
    engine: str(c["engine"]),
    protocol: str(c["protocol"]),
    model: str(c["model"]),
    scope: str(c["scope"]),
    says: str(c["says"]),
    property: str(c["property"]),
    text: str(c["text"]),
    expect: str(c["expect"]),
    ...optStr("unmet", c["unmet"]),
    verdict: str(c["verdict"], status === "violation" ? "violated" : status),
    ...opt("at", num(c["at"])),
    ...optStr("seed", c["seed"]),
    replay: arr(c["replay"]).map((r) => str(r)),
    ...(num(minimised["from"]) === undefined
      ? {}
      : { minimised: { from: num(minimised["from"]) as number, method: str(minimised["method"]) } }),
    ...opt("exhaustive", typeof c["exhaustive"] === "boolean" ? c["exhaustive"] : undefined),
    ...optStr("planted", c["planted"]),
    ...optStr("panic", c["panic"]),
    ...optStr("during", c["during"]),
    ...optStr("signature", c["signature"]),
    ...optStr("fidelity", c["fidelity"]),
    ...opt("config", typeof c["config"] === "object" ? (c["config"] as Json) : undefined),
  };
}

function readActor(v: unknown): Actor {
  const a = obj(v);
  return { id: str(a["id"]), name: str(a["name"], str(a["id"])), role: str(a["role"]), ...optStr("state", a["state"]) };
}

function readMessage(v: unknown): Message {
  const m = obj(v);
  const at = num(m["recv"]);
  const fate = str(m["fate"], at !== undefined ? "delivered" : "in-flight") as Fate;
  const arrives = at !== undefined && fate !== "dropped" && fate !== "in-flight";
  return {
    id: str(m["id"]),
    kind: str(m["kind"]),
    label: str(m["label"], str(m["kind"])),
    src: str(m["src"]),
    dst: str(m["dst"]),
    sent: num(m["sent"]) ?? 0,
    recv: arrives ? [at] : [],
    fate,
    ...opt("lost", fate === "dropped" ? at : undefined),
  };
}

function readProperty(v: unknown): Property {
  const p = obj(v);
  const why = Object.entries(obj(p["why"])).map(([at, text]) => [Number(at), str(text)]);
  return {
    name: str(p["name"]),
    text: str(p["text"]),
    kind: str(p["kind"], "always"),
    values: str(p["values"]),
    why: Object.fromEntries(why) as Record<number, string>,
  };
}

function readEvidence(v: unknown): Evidence {
  const e = obj(v);
  return {
    path: str(e["path"]),
    ...optStr("value", e["value"]),
    element: e["is_element"] === true,
    since: num(e["since"]) ?? 0,
  };
}

function readAlternative(v: unknown): Alternative {
  const a = obj(v);
  return {
    token: str(a["token"]),
    label: str(a["label"]),
    ...optStr("actor", a["actor"]),
    taken: a["taken"] === true,
    effect: a["effect"] !== false,
    outside: a["outside"] === true,
    breaks: arr(a["breaks"]).map((f) => str(f)),
  };
}

function readOperation(v: unknown): Operation {
  const o = obj(v);
  return {
    id: str(o["id"]),
    actor: str(o["actor"]),
    label: str(o["label"]),
    call: num(o["call"]) ?? 0,
    ...opt("ret", num(o["ret"])),
    ...optStr("result", o["result"]),
    ...opt("point", num(o["point"])),
    ...opt("refused", typeof o["refused"] === "boolean" ? o["refused"] : undefined),
  };
}

function readSpan(v: unknown): Span {
  const s = obj(v);
  return { actor: str(s["actor"]), label: str(s["label"]), from: num(s["from"]) ?? 0, ...opt("to", num(s["to"])) };
}

function readExpected(e: Json): Expected {
  return {
    ...(e["state"] === undefined ? {} : { state: e["state"] }),
    ...(e["found"] === undefined ? {} : { found: e["found"] }),
    mismatch: arr(e["mismatch"]).map((m) => str(m)),
    ...optStr("action", e["action"]),
  };
}

function readSteps(trace: Trace, steps: unknown[]): Step[] {
  const received = new Map(trace.messages.map((m) => [m.id, m]));
  const out: Step[] = [];
  for (let i = 0; i < trace.length; i++) {
    const s = obj(steps[i]);
    const action = str(s["kind"], i === 0 ? "init" : str(takenAction(trace, i), "step"));
    const message = typeof s["recv"] === "string" ? received.get(s["recv"]) : undefined;
    if (message && !message.recv.includes(i)) message.recv.push(i);
    out.push({
      token: str(s["token"]),
      kind: action,
      label:
        whole(str(s["label"]), str(s["action"])) ||
        (message
          ? `${message.label}`
          : i === 0
            ? "initial state"
            : describePicks(trace, i, action) + (stutters(trace, i) ? " (stuttering)" : "")),
      ...opt("overlaps", arr(s["overlaps"]).length > 0 ? arr(s["overlaps"]).map(String) : undefined),
      logs: arr(s["logs"]).map(readLogLine),
      effects: arr(s["effects"]).map(readEffect),
      ...optStr("actor", s["actor"]),
      ...optStr("recv", s["recv"]),
      sends: arr(s["sends"]).map((x) => str(x)),
      causes: arr(s["causes"])
        .map((c) => num(c) ?? -1)
        .filter((c) => c >= 0),
      ...opt("time", num(s["time"])),
      ...opt("idle", s["idle"] === true ? true : undefined),
      ...optStr("src", s["src"] ?? obj(trace.states.get(i)["#meta"])["source"]),
      ...optStr("fault", s["fault"]),
      ...opt("necessary", typeof s["necessary"] === "boolean" ? s["necessary"] : undefined),
      ...(s["event"] === undefined ? {} : { event: s["event"] }),
      ...optStr("refines", s["refines"] ?? s["abstract"]), // Some stored traces call this key `abstract`.
    });
  }
  return out;
}

const stutters = (trace: Trace, i: number): boolean =>
  trace.foreign && trace.vars.every((name) => same(trace.states.get(i - 1)[name], trace.states.get(i)[name]));

function takenAction(trace: Trace, i: number): Value {
  const state = trace.states.get(i);
  return state["mbt::actionTaken"] ?? state["action_taken"] ?? state["action"];
}

/** The arguments of the action that led to state `i`, by name. Quint also lists those of other actions, as `None`. */
export function picks(trace: Trace, i: number): [string, Value][] {
  return Object.entries(obj(trace.states.get(i)["mbt::nondetPicks"]))
    .filter(([, v]) => obj(v)["tag"] !== "None")
    .sort(([a], [b]) => (a < b ? -1 : 1));
}

function describePicks(trace: Trace, i: number, action: string): string {
  const given = picks(trace, i);
  return given.length === 0 ? action : `${action} ${given.map(([k, v]) => `${k} ${show(v, 200)}`).join(", ")}`;
}

/** Whether step `i` of a refinement check matches no step of the specification. */
export function unexplained(t: Trace, i: number): boolean {
  if (t.steps[i]?.refines === undefined) return false;
  return (
    (t.expected[i]?.mismatch.length ?? 0) > 0 || t.properties.some((p) => p.name === "refines" && p.values[i] === "F")
  );
}

function titledPlaces(list: unknown): Trace["sources"] {
  return arr(list).map((item) => ({ title: str(obj(item)["title"]), place: str(obj(item)["place"]) }));
}
