// The bars below the lanes: an actor's spans (such as "leader"), and client operations from call to return.

import type { Trace } from "./itf.ts";

export interface Bar {
  kind: "span" | "op" | "op refused";
  actor: string;
  /** The bar's row below its lane. Bars that overlap in time are on different rows (tracks). */
  track: number;
  from: number;
  /** The step at which the bar ends; absent if it lasts to the end of the run. */
  to?: number;
  label: string;
  /** The operation's linearisation point: the step at which it took effect. */
  point?: number;
  /** The step at which the next bar on this track starts. This bar's label may extend up to that step. */
  next?: number;
}

export interface Bars {
  all: readonly Bar[];
  /** How many tracks each actor has. */
  tracks: ReadonlyMap<string, number>;
}

/** The highest track index. Operations that overlap on all tracks share this last one. */
const LAST_TRACK = 3;

const known = new WeakMap<Trace, Bars>();

/**
 * Lays out the bars of a run: role spans first, then client operations. Each gets the first track that is
 * free when it begins.
 */
export function barsOf(trace: Trace): Bars {
  let made = known.get(trace);
  if (!made) known.set(trace, (made = make(trace)));
  return made;
}

function make(trace: Trace): Bars {
  const all: Bar[] = trace.spans.map((span) => ({ ...span, kind: "span", track: 0 }));
  const ends = new Map<string, number[]>(trace.spans.map((span) => [span.actor, [Infinity]]));
  for (const op of trace.ops) {
    const busy = ends.get(op.actor) ?? [];
    ends.set(op.actor, busy);
    const free = busy.findIndex((end) => end <= op.call);
    const track = free >= 0 ? free : Math.min(busy.length, LAST_TRACK);
    busy[track] = op.ret ?? Infinity;
    all.push({
      kind: op.refused === true ? "op refused" : "op",
      actor: op.actor,
      track,
      from: op.call,
      ...(op.ret === undefined ? {} : { to: op.ret }),
      ...(op.point === undefined ? {} : { point: op.point }),
      label: op.result === undefined ? op.label : `${op.label} → ${op.result}`,
    });
  }
  const last = new Map<string, Bar>();
  for (const bar of [...all].sort((a, b) => a.from - b.from)) {
    const place = `${bar.actor} ${bar.track}`;
    const before = last.get(place);
    if (before) before.next = bar.from;
    last.set(place, bar);
  }
  return { all, tracks: new Map([...ends].map(([actor, busy]) => [actor, busy.length])) };
}
