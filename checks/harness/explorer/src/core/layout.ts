// The layout of the diagram. `along` is the step axis and `across` is the lane axis; the view maps them to x
// and y.

import { columnOf, type Column } from "./fold.ts";
import type { Message, Trace } from "./itf.ts";

export interface Lane {
  id: string;
  name: string;
  role: string;
  /** The cross-axis position of the lane's line. `top` and `size` give the lane's extent. */
  across: number;
  top: number;
  size: number;
}

/** The space that a lane needs: above its line for labels, below it for bars. */
export interface Room {
  above: number;
  below: number;
}

export interface Drawn {
  message: Message;
  /** The line's start (`a1`, `c1`) and end (`a2`, `c2`). `a` is on the step axis, and `c` on the lane axis. */
  a1: number;
  c1: number;
  a2: number;
  c2: number;
  /** Waypoints that route the line around events on other lanes. */
  via: [number, number][];
  /** True for a message to self with both ends in the same column, so that no line is visible. */
  hidden: boolean;
}

export interface Layout {
  columns: readonly Column[];
  step: number;
  lanes: Lane[];
  /** The diagram's size on the step axis (`along`) and on the lane axis (`across`). */
  along: number;
  across: number;
  /** The position of step `i`'s centre on the step axis. */
  place(i: number): number;
  /** The size of step `i`'s column on the step axis. */
  size(i: number): number;
  /** The messages that are visible between two positions on the step axis. */
  messagesIn(from: number, to: number): Drawn[];
  /** The step nearest to a position along the axis. */
  stepAt(along: number): number;
}

/** The margins before the first column and after the last, so that their labels are not clipped. */
export const LEAD = 18;
export const TRAIL = 64;
const PADDING = 8;
/** The maximum number of messages drawn at once; more would be unreadable. */
export const MAX_MESSAGES = 400;

/**
 * Lays out a trace's visible actors, with columns of the given width. If `times` is set, columns are spaced
 * by their timestamps instead. `sizes` gives each column a width of its own.
 */
export function layout(
  trace: Trace,
  columns: readonly Column[],
  width: number,
  visible: (actor: string) => boolean,
  times: boolean,
  room: (actor: string) => Room = () => ({ above: 23, below: 23 }),
  sizes?: readonly number[],
): Layout {
  let top = 0;
  const lanes: Lane[] = trace.actors
    .filter((a) => visible(a.id))
    .map(({ id, name, role }) => {
      const { above, below } = room(id);
      top += above + below;
      return { id, name, role, across: top - below, top: top - above - below, size: above + below };
    });
  const across = new Map(lanes.map((l) => [l.id, l.across]));
  let edge = PADDING;
  const stops = sizes?.map((size) => (edge += size) - size / 2) ?? (times ? timeStops(trace, columns, width) : null);
  const place = (i: number): number => {
    const c = columnOf(columns, i);
    return stops ? (stops[c] ?? 0) : LEAD + (c + 0.5) * width;
  };
  const end = stops ? (stops[stops.length - 1] ?? 0) + width : LEAD + columns.length * width;
  const index = bucket(trace, columns);
  const busy = eventsByLane(trace, lanes, columns);
  return {
    columns,
    step: width,
    lanes,
    along: sizes ? edge + 2 * PADDING : end + TRAIL,
    across: top,
    place,
    size: (i) => sizes?.[columnOf(columns, i)] ?? width,
    stepAt: (along) =>
      (sizes && columns.find((c, k) => place(c.from) + (sizes[k] as number) / 2 > along)?.from) ??
      nearest(columns, stops, width, along),
    messagesIn: (from, to) => {
      const a = columnAt(columns, stops, width, from);
      const b = columnAt(columns, stops, width, to);
      const seen = new Set<Message>();
      for (let k = a >> BITS; k <= b >> BITS; k++) for (const m of index.get(k) ?? []) seen.add(m);
      const out: Drawn[] = [];
      for (const m of seen) {
        const straight = line(m, across, place, width, columns);
        const drawn =
          straight === null
            ? null
            : {
                ...straight,
                via: detours(straight, lanes, busy, place, columns, width, (x) => columnAt(columns, stops, width, x)),
              };
        if (drawn && drawn.a2 >= from && drawn.a1 <= to) out.push(drawn);
        if (out.length >= MAX_MESSAGES) break;
      }
      return out;
    },
  };
}

const BITS = 5;
// Messages are indexed in buckets of columns. A message that spans more buckets than this is drawn only near
// its two ends, because its middle would be a long flat line across the diagram.
const LONGEST = 24;

function bucket(trace: Trace, columns: readonly Column[]): Map<number, Message[]> {
  const out = new Map<number, Message[]>();
  const add = (k: number, m: Message): void => {
    const list = out.get(k);
    if (list) list.push(m);
    else out.set(k, [m]);
  };
  for (const m of trace.messages) {
    const first = columnOf(columns, m.sent) >> BITS;
    const last = columnOf(columns, Math.max(m.sent, ...m.recv, m.lost ?? 0)) >> BITS;
    if (last - first <= LONGEST) for (let k = first; k <= last; k++) add(k, m);
    else {
      add(first, m);
      add(last, m);
    }
  }
  return out;
}

/** Maps each lane's `across` position to the columns in which the lane has an event. Collapsed columns are excluded. */
function eventsByLane(trace: Trace, lanes: Lane[], columns: readonly Column[]): Map<number, Set<number>> {
  const across = new Map(lanes.map((l) => [l.id, l.across]));
  const out = new Map<number, Set<number>>(lanes.map((l) => [l.across, new Set()]));
  columns.forEach((c, k) => {
    const lane = across.get(trace.steps[c.from]?.actor ?? "");
    if (lane !== undefined && c.from === c.to && c.from > 0) out.get(lane)?.add(k);
  });
  return out;
}

/** The minimum distance between a message line and an unrelated event, in pixels. */
const CLEAR = 9;

// Routes a message around events: a line through an event's dot would look as if that actor had forwarded the
// message.
function detours(
  d: Omit<Drawn, "via">,
  lanes: Lane[],
  busy: Map<number, Set<number>>,
  place: (i: number) => number,
  columns: readonly Column[],
  width: number,
  columnOfPlace: (along: number) => number,
): [number, number][] {
  if (d.c1 === d.c2) {
    // A message to self bends around the events between its ends.
    const between = d.a2 - d.a1 > width * 1.5;
    return between
      ? [
          [d.a1 + 11, d.c1 + 22],
          [d.a2 - 11, d.c1 + 22],
        ]
      : [];
  }
  const out: [number, number][] = [];
  const down = d.c2 > d.c1;
  const crossed = lanes.filter((l) => (down ? l.across > d.c1 && l.across < d.c2 : l.across < d.c1 && l.across > d.c2));
  if (!down) crossed.reverse();
  let [a, c] = [d.a1, d.c1];
  for (const lane of crossed) {
    const x = a + ((d.a2 - a) * (lane.across - c)) / (d.c2 - c);
    const column = columnOfPlace(x);
    const near = [column - 1, column, column + 1]
      .filter((k) => busy.get(lane.across)?.has(k))
      .map((k) => place(columns[k]?.from ?? 0));
    // A line that crosses the lane at a flatter angle needs more distance from the event.
    const flat = Math.hypot(d.a2 - a, d.c2 - c) / Math.abs(d.c2 - c);
    const hit = near.find((p) => Math.abs(p - x) < CLEAR * flat);
    if (hit === undefined) continue;
    const room = Math.min(Math.max(14, CLEAR * flat), width / 2);
    // Pass the event on the side where the line already is, unless the line would then run backwards in time.
    const after = (x >= hit && hit + room < d.a2) || hit - room <= a;
    out.push([after ? hit + room : hit - room, lane.across]);
    [a, c] = out[out.length - 1] as [number, number];
  }
  return out;
}

function line(
  m: Message,
  across: Map<string, number>,
  place: (i: number) => number,
  width: number,
  columns: readonly Column[],
): Omit<Drawn, "via"> | null {
  const c1 = across.get(m.src);
  const c2 = across.get(m.dst);
  if (c1 === undefined || c2 === undefined) return null;
  const a1 = place(m.sent);
  const arrived = m.recv[0];
  if (arrived !== undefined) {
    return {
      message: m,
      a1,
      c1,
      a2: place(arrived),
      c2,
      hidden: columnOf(columns, arrived) === columnOf(columns, m.sent) && m.src === m.dst,
    };
  }
  // An undelivered message is drawn as a stub towards its receiver. A line to the edge would cross all later
  // events.
  if (m.fate === "in-flight")
    return { message: m, a1, c1, a2: a1 + Math.min(20, width / 2), c2: c1 + (c2 < c1 ? -STUB : STUB), hidden: false };
  const end = m.lost === undefined ? a1 + width * 0.8 : Math.max(place(m.lost), a1 + width * 0.5);
  return {
    message: m,
    a1,
    c1,
    a2: end,
    c2: c1 + aside(c1, (c2 - c1) * (m.src === m.dst ? 0 : 0.8), [...across.values()]),
    hidden: false,
  };
}

/** How far the stub of a message in flight leaves its lane, in pixels. */
const STUB = 20;

/** Adjusts the height of an undelivered message's stub, so that it does not end on a lane and look delivered. */
function aside(from: number, height: number, lanes: readonly number[]): number {
  const end = from + height;
  const met = lanes.find((lane) => lane !== from && Math.abs(lane - end) < RING);
  return met === undefined ? height : met - from - Math.sign(height) * RING;
}

/** The minimum distance between a lane and the ring that ends an undelivered message, in pixels. */
const RING = 11;

function timeStops(trace: Trace, columns: readonly Column[], width: number): number[] | null {
  const times = columns.map((c) => trace.steps[c.from]?.time);
  if (times.every((t) => t === undefined)) return null;
  const known: number[] = [];
  for (const t of times) known.push(Math.max(t ?? known[known.length - 1] ?? 0, known[known.length - 1] ?? 0));
  const span = (known[known.length - 1] ?? 0) - (known[0] ?? 0);
  const room = columns.length * width;
  const least = Math.min(6, width / 2);
  let last = -Infinity;
  return known.map(
    (t) =>
      (last = Math.max(LEAD + width / 2 + (span === 0 ? 0 : ((t - (known[0] as number)) / span) * room), last + least)),
  );
}

function columnAt(columns: readonly Column[], stops: number[] | null, width: number, along: number): number {
  if (!stops) return Math.max(0, Math.min(columns.length - 1, Math.floor((along - LEAD) / width)));
  let best = 0;
  for (let i = 0; i < stops.length; i++) if ((stops[i] as number) <= along) best = i;
  return best;
}

function nearest(columns: readonly Column[], stops: number[] | null, width: number, along: number): number {
  const c = columnAt(columns, stops, width, stops ? along + width / 2 : along);
  return columns[c]?.from ?? 0;
}
