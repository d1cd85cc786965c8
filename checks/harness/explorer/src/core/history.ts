// A recorded history, as `linear/recorded/timeline.rs` writes it into a trace.

import { arr, num, obj, str } from "./json.ts";
import type { Trace } from "./trace.ts";

export interface Interval {
  start: number;
  end: number;
}

export interface TimedOperation extends Interval {
  id: string;
  process: string;
  /** The call and its result, followed by the error that the client recorded, if any. */
  label: string;
  /** `ok`, `failed` or `unknown`. */
  outcome: string;
  /** Without a completion, `end` is the end of the history. */
  isCompleted: boolean;
  /** When the operation takes effect, in the order that was found. */
  point: number | undefined;
  lines: string[];
}

export interface Finding {
  /** `violated` or `unknown`. */
  verdict: string;
  summary: string;
  /** The object's state before the response of `last`; empty if it is not known. */
  state: string;
  last: TimedOperation;
  named: TimedOperation[];
}

export interface Key {
  /** Empty if the history has no keys. */
  name: string;
  /** The number of operations, including those that the trace leaves out. */
  total: number;
  operations: TimedOperation[];
  finding: Finding | undefined;
}

export interface NemesisEvent {
  name: string;
  value: string;
  time: number;
}

/** The nemesis events from the start of a fault to its end. */
export interface Fault extends Interval {
  label: string;
  events: NemesisEvent[];
}

export interface History extends Interval {
  /** `ns`, `time` for an unknown unit, or `event` if the file has only an order. */
  unit: string;
  /** The recorded time at 0; empty if that is 0. */
  origin: string;
  total: number;
  totalKeys: number;
  keys: Key[];
  /** Those of all keys, by start. */
  operations: TimedOperation[];
  faults: Fault[];
}

/** The words that start a fault, and those that end it. */
const ENDINGS = new Map([
  ["start", ["stop", "heal"]],
  ["kill", ["start", "restart"]],
  ["pause", ["resume"]],
  ["partition", ["heal"]],
]);

/** The history in a trace, if it has one. */
export function readHistory(trace: Trace): History | null {
  const json = obj(obj(trace.raw["harness"])["history"]);
  const keys = arr(json["keys"]).map(readKey);
  const operations = keys.flatMap((key) => key.operations).sort((a, b) => a.start - b.start);
  if (trace.foreign || operations.length === 0) return null;

  const events = arr(json["faults"]).map(readEvent);
  events.sort((a, b) => a.time - b.time);

  const whole = hull([...operations, ...events.map(({ time }) => ({ start: time, end: time }))]);
  for (const operation of operations) {
    if (!operation.isCompleted) operation.end = whole.end;
  }

  return {
    ...whole,
    unit: str(json["unit"]),
    origin: str(json["origin"]),
    total: num(json["total"]) ?? operations.length,
    totalKeys: num(json["total_keys"]) ?? 0,
    keys,
    operations,
    faults: pairFaults(events, whole.end),
  };
}

function readKey(value: unknown): Key {
  const json = obj(value);
  const operations = arr(json["operations"]).map(readOperation);
  return {
    name: str(json["name"]),
    total: num(json["total"]) ?? 0,
    operations,
    finding: readFinding(json["finding"], operations),
  };
}

function readFinding(value: unknown, operations: TimedOperation[]): Finding | undefined {
  const json = obj(value);
  const last = operations.find(({ id }) => id === str(json["last"]));
  if (last === undefined) return undefined;

  const ids = [last.id, ...arr(json["named"]).map(String)];
  const named = operations.filter(({ id }) => ids.includes(id));
  return { verdict: str(json["verdict"]), summary: str(json["summary"]), state: str(json["state"]), last, named };
}

function readOperation(value: unknown): TimedOperation {
  const json = obj(value);
  const start = num(json["start"]) ?? 0;
  const end = num(json["end"]);
  const error = str(json["error"]);
  return {
    id: str(json["id"]),
    process: str(json["process"]),
    label: str(json["label"]) + (error === "" ? "" : ` (${error})`),
    outcome: str(json["outcome"]),
    start,
    end: end ?? start,
    isCompleted: end !== undefined,
    point: num(json["point"]),
    lines: [...new Set(arr(json["lines"]).map(String))],
  };
}

function readEvent(value: unknown): NemesisEvent {
  const json = obj(value);
  return { name: str(json["name"]) || "nemesis", value: str(json["value"]), time: num(json["time"]) ?? 0 };
}

/** The names of the events that end the fault `name`: `stop-partition` or `stop` for `start-partition`. */
function endingsOf(name: string): string[] {
  const verb = name.split("-").find((word) => ENDINGS.has(word)) ?? "";
  return (ENDINGS.get(verb) ?? []).flatMap((ending) => [ending, name.replace(verb, ending)]);
}

/** Groups events into faults. A fault that nothing ends lasts until `end`. */
export function pairFaults(events: NemesisEvent[], end: number): Fault[] {
  const names = new Set(events.map((event) => event.name));
  const endings = new Set([...names].flatMap(endingsOf));
  const faults: Fault[] = [];
  const open = new Set<Fault>();
  let previous: { name: string; faults: Fault[] } | undefined;

  for (const event of events) {
    // Jepsen records each action twice: when it is invoked, and when it completes.
    const invoked = previous?.name === event.name ? previous.faults : undefined;
    const affected =
      invoked ?? [...open].filter(({ label }) => label === event.name || endingsOf(label).includes(event.name));

    if (affected.length === 0) {
      const fault = { label: event.name, start: event.time, end: event.time, events: [] };
      faults.push(fault);
      affected.push(fault);
      if (endingsOf(event.name).length > 0 && !endings.has(event.name)) open.add(fault);
    }

    for (const fault of affected) {
      fault.events.push(event);
      fault.end = event.time;
      if (fault.label !== event.name) open.delete(fault);
    }
    previous = invoked ? undefined : { name: event.name, faults: affected };
  }

  for (const fault of open) fault.end = end;
  return faults;
}

/** The least interval that contains all `intervals`. */
export function hull(intervals: Interval[]): Interval {
  let start = Infinity;
  let end = -Infinity;
  for (const interval of intervals) {
    start = Math.min(start, interval.start);
    end = Math.max(end, interval.end);
  }
  return { start, end };
}
