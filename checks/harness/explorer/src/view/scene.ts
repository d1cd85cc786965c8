// The geometry of the diagram: its rows, their heights, and its orientation.

import { computed, signal } from "@preact/signals";
import { barsOf } from "../core/bars.ts";
import { breakLines, caption, foldCaption, logCaptions, modelCaption, type Phrase } from "../core/captions.ts";
import type { Column } from "../core/fold.ts";
import { labelOf, LINES } from "../core/labels.ts";
import { layout, type Layout, type Room } from "../core/layout.ts";
import type { Property, Trace } from "../core/itf.ts";
import { at, same, show } from "../core/value.ts";
import { changeSize } from "../core/variables.ts";
import { visible } from "../core/visible.ts";
import {
  columns,
  kept,
  MEASURED,
  pins,
  room,
  searching,
  shownActors,
  shownVars,
  step,
  timeScale,
  trace,
  vertical,
  zoom,
  zoomWanted,
} from "./store.ts";

export interface Row {
  kind: "property" | "quiet" | "pin" | "specification" | "changes" | "risk" | "hits";
  name: string;
  title: string;
  start: number;
  size: number;
  property?: Property;
  path?: string;
}

export interface Scene {
  plan: Layout;
  rows: Row[];
  /** The diagram's size perpendicular to the step axis, including the rows below the lanes. */
  across: number;
  /** The space reserved for the step axis, before the first lane. */
  axis: number;
  /** The baseline of the step numbers. */
  numbers: number;
  vertical: boolean;
  /** The space for the names of lanes and rows: above a vertical diagram, or left of a horizontal one. */
  names: number;
  /** In a horizontal diagram: the height of each of the two tiers of labels; 0 if there are no labels. */
  tier: number;
  /** In a vertical diagram: the captions of the steps. */
  captions?: TextColumn;
  /** Beside those, in a refinement: the model's actions. */
  model?: TextColumn | undefined;
}

/** Where a column of text begins, and its lines for each step. */
export interface TextColumn {
  start: number;
  lines: (column: Column) => Phrase[][];
}

/** The height of a bar with the gap below it. */
export const TRACK = 15;

/** The line heights of captions and of labels. */
export const CAPTION_LINE = 17;
export const LABEL_LINE = 12;

/** Whether the collapsed property rows are expanded. */
export const everyProperty = signal(false);

/** The geometry of the displayed trace: its lanes, and the rows below them. */
export const scene = computed<Scene | null>(() => {
  const t = trace.value;
  if (t === null || t.actors.length + t.properties.length === 0) return null;
  return vertical.value ? upright(t) : sideways(t);
});

const width = computed(() => room.value.width);
const isShown = (actor: string): boolean => shownActors.value?.includes(actor) ?? true;

const pen = document.createElement("canvas").getContext("2d");
const measured = new Map<string, number>();

/** The width of a text in the page's font, in pixels. */
export function textWidth(text: string, size: number, bold: boolean): number {
  const font = `${bold ? 600 : 400} ${size}px`;
  let known = measured.get(font + text);
  if (known === undefined) {
    if (pen) pen.font = `${font} ${getComputedStyle(document.body).fontFamily}`;
    measured.set(font + text, (known = pen?.measureText(visible(text)).width ?? text.length * size));
  }
  return known;
}

/** The width that a name needs above a vertical diagram, if it wraps at spaces. In less, it is rotated. */
export const nameWidth = (name: string): number =>
  Math.max(textWidth(name, 11.5, true) / 2, ...name.split(" ").map((word) => textWidth(word, 11.5, true))) + 4;

// Time runs downwards. Text has a column of its own, so no arrow can cross it.
function upright(t: Trace): Scene {
  const axis = 56;
  const actors = t.actors.filter((a) => isShown(a.id));
  const needed = Math.max(0, ...actors.map((a) => nameWidth(a.name))) + 6;
  const share = (part: number): number =>
    ((width.value - rowsOf(t, 0, true).end) * part - axis) / Math.max(1, actors.length);
  // The captions of a refinement also name the model's actions, and need more of the width.
  const hasModel = t.steps.some((s) => s.refines !== undefined);
  const lanesPart = hasModel ? 0.3 : 0.5;
  const lane =
    needed <= share(width.value < 700 ? 0.45 : 0.62)
      ? Math.max(needed, Math.min(116, share(lanesPart)))
      : Math.max(22, share(0.42));
  const { rows, end } = rowsOf(t, axis + lane * actors.length, true);
  const start = end + 14;
  const across = Math.max(width.value, start + (hasModel ? 340 : 190));
  const vars = shownVars.value;
  const divide = hasModel ? Math.round(start + (across - start) * 0.62) : across;
  const wrap = (phrases: Phrase[], room: number): Phrase[][] =>
    breakLines(phrases, room - 18, (p) => textWidth(p.text, 13, ["actor", "fails", "goal"].includes(p.style)));
  const lines = ({ from, to }: Column): Phrase[][] => {
    const paragraphs =
      to > from
        ? [foldCaption(t, { from, to })]
        : [caption(t, from, vars), ...logCaptions(t, from).map((line) => [line])];
    return paragraphs.flatMap((phrases) => wrap(phrases, divide - start));
  };
  const model = hasModel
    ? {
        start: divide,
        lines: ({ from, to }: Column) => (to > from ? [] : wrap(modelCaption(t, from), across - divide)),
      }
    : undefined;
  // Measuring every caption of a long run would be slow, so only the steps that log get more than one line there.
  const isMeasured = ({ from }: Column): boolean => columns.value.length <= MEASURED || !!t.steps[from]?.logs.length;
  const fitted = !timeScale.value && (zoomWanted.value ?? Infinity) > CAPTION_LINE && columns.value.some(isMeasured);
  const height = (column: Column): number =>
    isMeasured(column) ? Math.max(lines(column).length, model?.lines(column).length ?? 0) : 1;
  const sizes = fitted ? columns.value.map((column) => zoom.value + CAPTION_LINE * (height(column) - 1)) : undefined;
  const plan = layout(
    t,
    columns.value,
    zoom.value,
    isShown,
    timeScale.value,
    () => ({ above: lane / 2, below: lane / 2 }),
    sizes,
  );
  const rotated = [...plan.lanes, ...rows].filter(({ name, size }) => nameWidth(name) > size);
  const names = Math.min(
    200,
    Math.max(
      plan.lanes.length + rows.length === 0 && !hasModel ? 0 : 38,
      ...rotated.map(({ name }) => textWidth(name, 11.5, true) + 28),
    ),
  );
  return { plan, rows, across, axis, numbers: 0, vertical: true, names, tier: 0, captions: { start, lines }, model };
}

// Time runs to the right. The labels are in a band above the lanes, where there are no arrows.
function sideways(t: Trace): Scene {
  const plan = layout(t, columns.value, zoom.value, isShown, timeScale.value, rooms(t));
  const top = band(t, zoom.value);
  const { rows, end } = rowsOf(t, top.axis + plan.across + 6, false);
  const names = Math.min(
    260,
    Math.max(110, ...[...plan.lanes, ...rows].map(({ name }) => textWidth(name, 13, true) + 60)),
  );
  return { plan, rows, across: end + 6, vertical: false, names, ...top };
}

/** The space above horizontal lanes: for a loop's bracket, the step numbers and the labels. */
export function band(t: Trace, column: number): Pick<Scene, "numbers" | "tier" | "axis"> {
  const numbers = t.loop === undefined ? 15 : 33;
  const lines = t.length > MEASURED ? LINES : Math.max(...t.steps.map((_, i) => labelOf(t, i, column).length));
  const tier = column < 30 ? 0 : lines * LABEL_LINE + 6;
  return { numbers, tier, axis: numbers + 8 + 2 * tier };
}

/** The space that each horizontal lane needs, with its bars below it. */
export const rooms =
  (t: Trace) =>
  (actor: string): Room => ({ above: 20, below: Math.max(20, 16 + TRACK * (barsOf(t).tracks.get(actor) ?? 0)) });

// The rows after the lanes. A vertical diagram has only those that the user asked for: its captions name what fails.
function rowsOf(t: Trace, start: number, turned: boolean): { rows: Row[]; end: number } {
  const rows: Row[] = [];
  let end = start;
  const add = (row: Omit<Row, "start">): void => {
    rows.push({ ...row, start: end });
    end += row.size;
  };
  const all = everyProperty.value;
  const rank = (p: Property): number =>
    p.name === t.check.property ? 0 : p.values.includes("F") && p.kind !== "sometimes" ? 1 : 2;
  const chosen = t.properties.filter((p) => all || (!turned && rank(p) < 2)).sort((a, b) => rank(a) - rank(b));
  for (const p of chosen) add({ kind: "property", name: p.name, title: p.text || p.name, size: 24, property: p });
  if (!turned && t.properties.some((p) => rank(p) === 2))
    add({ kind: "quiet", name: "", title: `${t.properties.length - chosen.length} more`, size: 22 });
  if (!turned && t.steps.some((s) => s.refines !== undefined))
    add({
      kind: "specification",
      name: "specification",
      title: "the specification's actions that each step maps to",
      size: 24,
    });
  for (const path of pins.value)
    add({
      kind: "pin",
      name: path,
      title: path,
      size: turned ? Math.min(220, Math.max(90, nameWidth(path) + 24)) : 26,
      path,
    });
  if (!turned) add({ kind: "changes", name: "changes", title: "how much of the state each step changed", size: 26 });
  if (t.risk.length > 0)
    add({
      kind: "risk",
      name: "risk",
      title: t.riskMethod ?? "chance that a random continuation fails",
      size: turned ? 40 : 22,
    });
  if (searching.value)
    add({ kind: "hits", name: "found", title: "steps that match the search", size: turned ? 46 : 20 });
  return { rows, end };
}

/** Where the column of step `i` begins (-1) or ends (1) on the step axis. */
export const edge = (s: Scene, i: number, side: -1 | 1): number =>
  s.plan.place(i) + side * Math.max(2, s.plan.size(i) / 2);

/** Splits a range of steps into intervals in which the value at a pinned path is constant. */
export function pinRuns(
  t: Trace,
  path: string,
  from: number,
  to: number,
): { from: number; to: number; text: string }[] {
  const out: { from: number; to: number; text: string }[] = [];
  let last: unknown;
  for (let i = from; i <= to; i++) {
    const value = at(t.states.get(i), path);
    const run = out[out.length - 1];
    if (run && same(last, value)) run.to = i;
    else out.push({ from: i, to: i, text: value === undefined ? "absent" : show(value, 40) });
    last = value;
  }
  return out;
}

/** The largest state change in a range of steps, used to scale the bars. */
export function largestChange(t: Trace, from: number, to: number): number {
  let most = 1;
  for (let i = Math.max(1, from); i <= to; i++) most = Math.max(most, changeSize(t, i));
  return most;
}

/** Whether a step is dimmed by the filter. */
export const dimmed = (i: number): boolean => {
  const keep = kept.value;
  return keep !== null && i !== step.value && !keep.has(i);
};

/** The intervals of steps in which an actor is down, derived from its fault events. */
export function outages(t: Trace, actor: string): { from: number; to: number }[] {
  const known = outageCache.get(t) ?? new Map<string, { from: number; to: number }[]>();
  outageCache.set(t, known);
  const done = known.get(actor);
  if (done) return done;
  const out: { from: number; to: number }[] = [];
  t.steps.forEach((s, i) => {
    if (s.actor !== actor || s.fault === undefined) return;
    const open = out[out.length - 1];
    const back = /restart|recover|resume|up/i.test(s.fault);
    if (!back && /crash|stop|kill|pause|down/i.test(s.fault)) {
      if (!open || open.to < t.length) out.push({ from: i, to: t.length });
    } else if (back && open && open.to === t.length) open.to = i;
  });
  known.set(actor, out);
  return out;
}
const outageCache = new WeakMap<Trace, Map<string, { from: number; to: number }[]>>();

/** Maps a message kind to one of four colours. The mapping is the same in every trace. */
export function family(kind: string): number {
  let h = 7;
  for (const c of kind) h = (h * 31 + (c.codePointAt(0) as number)) >>> 0;
  return h % 4;
}
