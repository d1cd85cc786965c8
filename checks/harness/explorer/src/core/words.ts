// Text for verdicts and steps. The page, the slider and the Markdown export share it, so that they agree.

import type { Check, Message, Property, Step, Trace } from "./itf.ts";

/** A verdict as the page shows it: a word, a glyph and a colour. */
export interface Verdict {
  word: string;
  glyph: "cross" | "star" | "tick" | "ring" | "dash";
  tone: "violated" | "example" | "ok" | "muted";
}

/** The verdict of a check in words. */
export function verdict(word: string): Verdict {
  switch (word.toLowerCase()) {
    case "violated":
    case "violation":
    case "panicked":
      return { word: word.toLowerCase() === "panicked" ? "PANICKED" : "VIOLATED", glyph: "cross", tone: "violated" };
    case "reached":
    case "example":
    case "witness":
      return { word: "REACHED", glyph: "star", tone: "example" };
    case "complete":
    case "holds":
      return { word: "HOLDS", glyph: "tick", tone: "ok" };
    case "bounded":
    case "sampled":
      return { word: word.toUpperCase(), glyph: "dash", tone: "muted" };
    case "unreached":
      return { word: "NEVER REACHED", glyph: "ring", tone: "violated" };
    case "vacuous":
      return { word: "VACUOUS", glyph: "ring", tone: "violated" };
    default:
      return { word: word === "" ? "TRACE" : word.toUpperCase(), glyph: "dash", tone: "muted" };
  }
}

/** The groups in the list of runs. The server assigns them in `listed.rs`. */
export type Group = "failure" | "refutation" | "planted" | "demonstration" | "witness" | "foreign";

/** The group under which a check's run is listed. */
export function groupOf(c: Check): Group {
  const broken = c.verdict === "violated" || c.verdict === "panicked";
  if (c.unmet !== undefined || (broken && c.expect !== "violated")) return "failure";
  if (c.kind === "demonstration") return "demonstration";
  if (broken) return c.planted === undefined ? "refutation" : "planted";
  return c.verdict === "reached" ? "witness" : "foreign";
}

/**
 * The verdict to display for a run of this group. An expected violation is shown as CAUGHT (a planted defect)
 * or REFUTED (a false claim).
 */
export function outcome(word: string, group: string): Verdict {
  if (group === "refutation") return { word: "REFUTED", glyph: "cross", tone: "muted" };
  if (group === "finding") return { word: "FOUND", glyph: "cross", tone: "example" };
  if (group === "planted") return { word: "CAUGHT", glyph: "tick", tone: "ok" };
  return verdict(word);
}

/** How a run was found. Only a breadth-first search finds a shortest run, and not for a loop. */
export function origin(trace: Trace): string {
  const c = trace.check;
  if (c.kind === "timed") return `a timed run${c.seed === undefined ? "" : ` (seed ${c.seed})`}`;
  const steps = count(trace.length - 1, "step");
  const random = c.seed !== undefined || ["random runs", "proptest", "lockstep"].includes(c.engine);
  const shortened =
    c.minimised !== undefined && c.minimised.from >= trace.length ? `, shortened from ${c.minimised.from}` : "";
  if (random) return `a random run of ${steps}${shortened}${c.seed === undefined ? "" : ` (seed ${c.seed})`}`;
  return `a ${c.exhaustive === true && trace.loop === undefined && c.minimised === undefined ? "shortest " : ""}run of ${steps}${shortened}`;
}

/** A clause as a sentence. A first word that may be an identifier keeps its case. */
export const sentence = (text: string): string =>
  `${text.replace(/^[a-z](?=[a-z'-]+[ ,:])|^a(?= )/, (c) => c.toUpperCase())}${/[.!?]$/.test(text) ? "" : "."}`;

/** The claim's explanation of why the property fails at the verdict step; empty if it gives none. */
export function because(trace: Trace): string {
  const own = trace.properties.find((p) => p.name === trace.check.property);
  return own?.why[verdictStep(trace)] ?? "";
}

/** The checked property, in words. */
export const claimWords = (trace: Trace): string => trace.check.text || trace.check.property || trace.title;

/** An actor's display name, or its id if the trace gives no name. */
export function actorName(trace: Trace, id: string | undefined): string {
  if (id === undefined) return "the system";
  return trace.actors.find((a) => a.id === id)?.name ?? id;
}

/** An action's label, prefixed with the actor's name if the label omits it. */
export function offerWords(t: Trace, a: { label: string; actor?: string | undefined }): string {
  const name = a.actor === undefined ? "" : actorName(t, a.actor);
  return name === "" || a.label.toLowerCase().startsWith(name.toLowerCase()) ? a.label : `${name}: ${a.label}`;
}

const byId = new WeakMap<Trace, Map<string, Message>>();

/** The message with an id. */
export function message(trace: Trace, id: string | undefined): Message | undefined {
  if (id === undefined) return undefined;
  let known = byId.get(trace);
  if (!known) byId.set(trace, (known = new Map(trace.messages.map((m) => [m.id, m]))));
  return known.get(id);
}

/** One step as a clause: the actor, the action, and the sender of any received message. */
export function stepWords(trace: Trace, i: number): string {
  const step = trace.steps[i];
  if (step === undefined) return "";
  if (i === 0)
    return trace.check.engine === "quorate induction" && trace.length > 1
      ? "assumed state: it satisfies the invariant, but may be unreachable"
      : "initial state";
  const got = message(trace, step.recv);
  if (got) return received(trace, step, got);
  const words = withFault(step);
  if (step.actor === undefined) return words;
  const name = actorName(trace, step.actor);
  const isNamed = words.toLowerCase().startsWith(name.toLowerCase()) && !/^\w/.test(words.slice(name.length));
  return isNamed ? words : `${name}: ${words}`;
}

/** A step's label, with what its fault adds to that. */
function withFault({ label, fault }: Step): string {
  if (fault === "crash and restart" && label.includes("crashes")) return `${label}; it restarts`;
  const isSaid =
    fault === undefined ||
    label.toLowerCase().includes(fault.toLowerCase()) ||
    /^(from now on|no longer|the network loses)\b/.test(label);
  return isSaid ? label : `${label} (${fault})`;
}

/** Cuts a text to `length` characters, with an ellipsis if anything is missing. */
export function cut(text: string, length: number): string {
  const start = [...text.slice(0, 2 * length + 1)];
  return start.length > length ? `${start.slice(0, length - 1).join("")}…` : text;
}

/** A label for a list or a diagram. Each clause is cut by itself, so that a long request leaves room for its reply. */
export const brief = (label: string): string =>
  cut(
    label
      .split("; ")
      .map((clause) => cut(clause, 130))
      .join("; "),
    320,
  );

// Describes a receive step. The model's own label is kept unless it only names the message or the action. The
// sender is added if the label omits it.
function received(trace: Trace, step: Step, got: Message): string {
  const me = actorName(trace, step.actor ?? got.dst);
  const from = actorName(trace, got.src);
  if (step.label.startsWith("receives "))
    return `${me} ${step.label}${step.label.includes(from) ? "" : ` (from ${from})`}`;
  if (!step.label.toLowerCase().startsWith(`${me.toLowerCase()} `)) {
    const addsNothing = /^\w*$/.test(step.label) || step.label === got.label;
    if (!addsNothing && step.label.includes(got.label)) return `${me}: ${step.label} (from ${from})`;
    return `${me} receives ${got.label} from ${from}${addsNothing ? "" : `: ${step.label}`}`;
  }
  if (step.label.includes(from) && from !== me) return step.label;
  return `${step.label} (from ${from})`;
}

/** The model's actions that step `i` of a refinement maps to; `undefined` if it stutters. */
export function modelAction(trace: Trace, i: number): string | undefined {
  const action = trace.steps[i]?.refines ?? trace.expected[i]?.action;
  return i === 0 || action === "stutter" ? undefined : action;
}

/** Splits a text such as `Promise: replica 1 promises; Accept: replica 1 votes` into its actions. */
export const splitActions = (text: string): string[] => text.split(/; (?=[A-Z]\w*(?:[:;]| \(|$))/);

/** The same actions without their sentences: `Promise, Accept`. */
export const actionKinds = (text: string): string =>
  splitActions(text)
    .map((action) => action.split(": ")[0])
    .join(", ");

/** The earliest violation of any other property before the checked property fails. It often marks the root cause. */
export function firstSign(trace: Trace): { property: Property; at: number; again: number[] } | undefined {
  const signs = trace.properties
    .filter((p) => p.kind !== "sometimes" && p.name !== trace.check.property)
    .map((property) => ({ property, at: property.values.indexOf("F"), again: again(property, verdictStep(trace)) }));
  const before = signs.filter((sign) => sign.at >= 0 && sign.at < verdictStep(trace)).sort((a, b) => a.at - b.at);
  return trace.check.verdict === "violated" ? before[0] : undefined;
}

/**
 * The steps before `end` that violate a step property again, after its first violation. Empty for a state
 * invariant, whose later failures add no information.
 */
const again = (p: Property, end: number): number[] =>
  p.kind === "always step"
    ? [...p.values.slice(0, end)].flatMap((value, i) => (value === "F" ? [i] : [])).slice(1)
    : [];

/** A property's display name: its sentence, or else its id. */
export const propertyName = (p: { name: string; text: string }): string => p.text || p.name;

/** Says that properties are violated: the first one in at most `length` characters of its sentence, the others by id. */
export function violates(ids: readonly string[], textOf: (id: string) => string | undefined, length: number): string {
  const [first = "", ...others] = ids;
  const text = textOf(first) || first;
  const words = text === first && !/^[a-z]+$/.test(first) ? first : `“${cut(text, length)}”`;
  const rest = others.length > 2 ? [`${others.length} more`] : others;
  return `✗\u00a0violates ${[text === first ? words : `${words} (${first})`, ...rest].join(", ")}`;
}

/** The sentence of a trace's property. */
export const propertyText = (trace: Trace, id: string): string | undefined =>
  trace.properties.find((p) => p.name === id)?.text;

/** The properties whose value changes at state `i`, each with a word for its new value. */
export function flipsAt(trace: Trace, i: number): { id: string; name: string; to: string }[] {
  if (i === 0)
    return trace.properties
      .filter((p) => p.values[0] === "F" && p.kind !== "sometimes")
      .map((p) => ({ id: p.name, name: propertyName(p), to: "fails" }));
  return trace.properties
    .filter(
      (p) =>
        p.values[i] !== p.values[i - 1] &&
        p.values[i] !== undefined &&
        p.values[i] !== "?" &&
        p.values[i - 1] !== "?" &&
        p.values[i] !== ".",
    )
    .map((p) => ({ id: p.name, name: propertyName(p), to: flipWord(p.kind, p.values[i]) }));
}

function flipWord(kind: string, value: string | undefined): string {
  if (value === "F") return kind === "sometimes" ? "no longer true" : "violated";
  if (value === "T") return kind === "sometimes" ? "reached" : "holds";
  return truth(value);
}

/** The steps at which some property changes its value. Changes to "not evaluated" do not count. */
export function flips(trace: Trace): number[] {
  const out = new Set<number>();
  for (const p of trace.properties) {
    for (let i = 1; i < trace.length; i++) {
      const [was, is] = [p.values[i - 1], p.values[i]];
      if (was !== is && is !== undefined && is !== "?" && was !== "?") out.add(i);
    }
  }
  if (trace.check.at !== undefined) out.add(trace.check.at);
  return [...out].sort((a, b) => a - b);
}

/** The slider's accessible text: the step number, the event, and the properties that changed. */
export function moment(trace: Trace, i: number): string {
  const changes = flipsAt(trace, i).map((f) => `${f.name} ${f.to}`);
  return [`step ${i} of ${trace.length - 1}`, stepWords(trace, i), ...changes].filter((x) => x !== "").join(", ");
}

/**
 * The step that decides the verdict. It is the step that the trace file names, or else the first that
 * violates (or reaches) the property, or else the last step.
 */
export function verdictStep(trace: Trace): number {
  if (trace.check.verdict === "panicked") return trace.length - 1;
  if (trace.check.at !== undefined) return Math.min(trace.check.at, trace.length - 1);
  const own = trace.properties.find((p) => p.name === trace.check.property);
  const first = own?.values.indexOf(own.kind === "sometimes" ? "T" : "F") ?? -1;
  return first >= 0 ? first : trace.length - 1;
}

/** Identifies the check in one line: kind, protocol, model, scope, seed and planted defect. */
export function checkWords(trace: Trace): string {
  const c = trace.check;
  const parts = [c.kind, c.protocol, c.model === c.protocol ? "" : c.model, c.scope === "" ? "" : `scope ${c.scope}`];
  if (c.seed !== undefined) parts.push(`seed ${c.seed}`);
  if (c.planted !== undefined) parts.push(`planted defect ${c.planted}`);
  return parts.filter((p) => p !== "").join(" · ");
}

/** `1 step`, `2 steps`. */
export const count = (n: number, one: string, many = `${one}s`): string =>
  `${n.toLocaleString("en")} ${n === 1 ? one : many}`;

/** A command line as it can be pasted into a shell. */
export const shell = (words: readonly string[]): string =>
  words.map((w) => (/^[\w@%+=:,./-]+$/.test(w) ? w : `'${w.replace(/'/g, "'\\''")}'`)).join(" ");

/** The time of a step of a timed run, to the millisecond. */
export function clockTime(trace: Trace, i: number): string | undefined {
  const ns = trace.check.kind === "timed" ? trace.steps[i]?.time : undefined;
  return ns === undefined ? undefined : `${(ns / 1e9).toFixed(3)}\u00a0s`;
}

/** Formats nanoseconds with a suitable unit. */
export function duration(ns: number): string {
  if (ns < 1_000) return `${ns} ns`;
  if (ns < 1_000_000) return `${round(ns / 1e3)} µs`;
  if (ns < 1_000_000_000) return `${round(ns / 1e6)} ms`;
  return `${round(ns / 1e9)} s`;
}

const round = (x: number): string => (x >= 100 ? x.toFixed(0) : x.toFixed(1).replace(/\.0$/, ""));

/** The value a property has at a state, in words. */
export function truth(c: string | undefined): "holds" | "fails" | "does not apply" | "not evaluated" {
  return c === "T" ? "holds" : c === "F" ? "fails" : c === "." ? "does not apply" : "not evaluated";
}
