// The parts of a trace, as `itf.ts` reads them from a file.

import type { StateStore } from "./states.ts";
import type { Notation, Value } from "./value.ts";

export interface Actor {
  id: string;
  name: string;
  role: string;
  /** Path of this actor's part of the state, when there is one. */
  state?: string;
}

export type Fate = "delivered" | "in-flight" | "dropped" | "duplicated";

export interface Message {
  id: string;
  kind: string;
  label: string;
  src: string;
  dst: string;
  sent: number;
  /** The steps at which the message arrived: several if it was duplicated, none if it is in flight or lost. */
  recv: number[];
  fate: Fate;
  /** The step at which the message was lost, if known. */
  lost?: number;
}

/** A line that the checked code has logged. */
export interface LogLine {
  level: string;
  text: string;
  place?: string;
}

/** A send, a reply, a write or a timer that a machine has requested. */
export interface Effect {
  /** The method of `Effects` that the machine has called. */
  method: string;
  text: string;
  place?: string;
  /** The machine's functions that were running, innermost first. */
  callers: { name: string; place?: string }[];
}

/** The source around a place. */
export interface Excerpt {
  /** The number of the first line. */
  first: number;
  lines: string[];
}

/** A fault of a timed run, in nanoseconds. Without `to`, it lasts to the end. */
export interface Incident {
  label: string;
  from: number;
  to?: number;
}

export interface Step {
  token: string;
  kind: string;
  /** The whole description of the step. */
  label: string;
  logs: LogLine[];
  effects: Effect[];
  /** Under an oracle: the callers whose calls overlap this one in time. */
  overlaps?: string[];
  /** Whether the code panics in this step, which therefore leads to no state. */
  panics?: boolean;
  actor?: string;
  recv?: string;
  sends: string[];
  causes: number[];
  /** Nanoseconds since the start. */
  time?: number;
  /** In a timed run: the step has only sent messages, as for a heartbeat. */
  idle?: boolean;
  src?: string;
  fault?: string;
  necessary?: boolean;
  /** The serialised event, which the checker uses for replay. */
  event?: Value;
  /** In a refinement check: the specification actions that this step maps to, `stutter`, or why none matches. */
  refines?: string;
}

export interface Property {
  /** A short id such as `PX-S1`, or the property's name if it has no id. */
  name: string;
  /** The property in one sentence; may be empty. */
  text: string;
  kind: string;
  /** One character per state: T holds, F fails, ? not evaluated, . does not apply. */
  values: string;
  /** The claim's explanation of each failure, by state index. Failures without an explanation have no entry. */
  why: Record<number, string>;
}

/** A value that contributes to a violation, and the step that wrote it. */
export interface Evidence {
  path: string;
  /** Absent if the path has no value. */
  value?: string;
  /** Whether the value is an element of the set at the path. */
  element: boolean;
  since: number;
}

export interface Alternative {
  token: string;
  label: string;
  /** The id of the actor that would act. */
  actor?: string;
  taken: boolean;
  /** False when the action would change nothing. */
  effect: boolean;
  /** True if the action leads out of the bounds of the search. */
  outside: boolean;
  /** The names of the properties that fail in the successor state. */
  breaks: string[];
}

export interface Operation {
  id: string;
  actor: string;
  label: string;
  call: number;
  ret?: number;
  result?: string;
  /** Linearisation point, when the checker found one. */
  point?: number;
  refused?: boolean;
}

export interface Span {
  actor: string;
  label: string;
  from: number;
  to?: number;
}

export interface Expected {
  /** The state that the specification reaches by taking the mapped actions. */
  state?: Value;
  /** The abstraction of the code's state, if it differs from `state`. */
  found?: Value;
  mismatch: string[];
  action?: string;
}

export interface Check {
  kind: string;
  engine: string;
  protocol: string;
  model: string;
  scope: string;
  /** What the check is about, in one sentence. */
  says: string;
  property: string;
  /** The property in one sentence. */
  text: string;
  expect: string;
  /** Why the check fails, if this run is not the expected result. */
  unmet?: string;
  verdict: string;
  at?: number;
  seed?: string;
  replay: string[];
  minimised?: { from: number; method: string };
  exhaustive?: boolean;
  planted?: string;
  panic?: string;
  during?: string;
  signature?: string;
  fidelity?: string;
  config?: Record<string, unknown>;
}

export interface Trace {
  id: string;
  title: string;
  source: string;
  description: string;
  vars: string[];
  /** The module path that was removed from the name of every variable, such as `bank::`. */
  prefix: string;
  /** Number of states; step i leads to state i, step 0 is the initial state. */
  length: number;
  states: StateStore;
  loop?: number;
  foreign: boolean;
  notation: Notation;
  check: Check;
  actors: Actor[];
  messages: Message[];
  steps: Step[];
  properties: Property[];
  /** The enabled actions of each state. The action marked `taken` led to the next state. */
  alternatives: Alternative[][];
  ops: Operation[];
  spans: Span[];
  expected: (Expected | null)[];
  /** The values that cause the violation, in the order in which they were written. */
  evidence: Evidence[];
  annotations: { at: number; actor?: string; text: string }[];
  risk: number[];
  riskMethod?: string;
  notices: string[];
  fairness: string[];
  /** What each node waits for where the run stops, one sentence each. */
  waits: string[];
  /** The tokens of the alternatives in the loop that are faults; absent in older traces. */
  faults?: string[];
  /** The names of the parts of a dotted value, such as the ballot `2.1`. */
  dotted: string[];
  /** The code that a violation of `refines` is about: the model's action, and the mapping. */
  sources: { title: string; place: string }[];
  /** The files that define the steps of the model and of the code. */
  stepFiles: { title: string; place: string }[];
  /** By place, as in `src/lib.rs:12`. */
  excerpts: Map<string, Excerpt>;
  panicPlace?: string;
  /** Where the defect is planted in the code. */
  defectPlace?: string;
  incidents: Incident[];
  /** The shell command that opens this run in an explorer that has its model. */
  liveCommand?: string;
  /** The JSON as it was read, for downloads. */
  raw: Record<string, unknown>;
}
