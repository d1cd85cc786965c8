// The step labels above the horizontal diagram: their text, their line breaks, and the column width that they need.

import type { Step, Trace } from "./itf.ts";
import { actorName, message } from "./words.ts";

/** The average width of a label character in pixels, with some margin. */
export const GLYPH = 6.1;

/** The gap between two labels, in pixels. */
const GAP = 14;

/** The maximum number of lines in a label. */
export const LINES = 3;

/** A short label for a step. It omits the actor, which the lane shows, and "receives", which the arrow shows. */
export function stepShort(trace: Trace, step: Step): string {
  // What the step achieves follows a semicolon, and is left to the inspector.
  const [label = ""] = step.label.split("; ");
  const own = withoutActor(label, actorName(trace, step.actor));
  const got = message(trace, step.recv);
  if (got === undefined) return own;
  if (own === label) return got.label;
  const said = own.replace(/^receives /, "");
  return said.startsWith(`${got.label} and `) ? `${got.label}, ${said.slice(got.label.length + 5)}` : said;
}

// Strips the actor's name from the start of a label. Any role name with the actor's number is stripped too,
// because `replica 1` and `acceptor 1` may be the same actor.
function withoutActor(label: string, name: string): string {
  const number = /\d+$/.exec(name)?.[0];
  const start = label.toLowerCase().startsWith(name.toLowerCase())
    ? name.length
    : number === undefined
      ? 0
      : (new RegExp(`^[a-z]+ ${number}(?=:? )`, "i").exec(label)?.[0].length ?? 0);
  const rest = label.slice(start);
  return start > 0 && /^:? \S/.test(rest) ? rest.replace(/^:? /, "") : label;
}

/** The number of columns that a label spans. Labels alternate between two tiers. */
const SPAN = 2;

/** Words longer than this may break after a parenthesis or an underscore. */
const LONG = 16;

// Splits a text into unbreakable pieces, each with its trailing space.
const pieces = (text: string): string[] =>
  text.split(/(?<= )/).flatMap((word) => (word.trimEnd().length > LONG ? word.split(/(?<=[_(])/) : [word]));

// Greedily fills lines of at most `room` characters. A longer piece gets a line of its own.
function greedy(all: readonly string[], room: number): string[] {
  const out: string[] = [];
  for (const piece of all) {
    const last = out[out.length - 1];
    if (last !== undefined && (last + piece).trimEnd().length <= room) out[out.length - 1] = last + piece;
    else out.push(piece);
  }
  return out.map((line) => line.trimEnd());
}

/** The smallest line width, in characters, at which `text` fits on `lines` lines. */
export function lineFor(text: string, lines: number): number {
  const all = pieces(text);
  let room = Math.max(...all.map((piece) => piece.trimEnd().length), Math.ceil(text.length / lines) - 1);
  while (greedy(all, room).length > lines) room++;
  return room;
}

/**
 * Wraps a label into as few balanced lines of at most `room` characters as possible. It is truncated only if
 * `LINES` lines are not enough.
 */
export function wrap(text: string, room: number): string[] {
  for (let lines = 1; lines <= LINES; lines++) {
    const width = lineFor(text, lines);
    if (width <= room) return greedy(pieces(text), width);
  }
  if (room < 3) return [];
  const cut = (line: string): string => (line.length <= room ? line : `${line.slice(0, Math.floor(room) - 1)}…`);
  const all = greedy(pieces(text), Math.floor(room));
  const end = all.slice(LINES - 1).join(" ");
  return [...all.slice(0, LINES - 1), ...(end === "" ? [] : [end])].map(cut);
}

/** Wraps the label of step `i` into lines, for columns that are `width` pixels wide. */
export function labelOf(trace: Trace, i: number, width: number): string[] {
  const step = trace.steps[i];
  return step === undefined ? [] : wrap(stepShort(trace, step), (SPAN * width - GAP) / GLYPH);
}

const letters = (text: string): string => text.replaceAll(" ", "");

/** Whether a step's label is truncated in columns of this width. */
export const isCut = (trace: Trace, i: number, width: number): boolean => {
  const step = trace.steps[i];
  return step === undefined || letters(labelOf(trace, i, width).join("")) !== letters(stepShort(trace, step));
};

/** The column width, in pixels, at which every label of the run fits on `lines` lines. */
export function widthForLabels(trace: Trace, lines = LINES): number {
  const widths = trace.steps.map((step, i) =>
    i === 0 ? 0 : Math.ceil((lineFor(stepShort(trace, step), lines) * GLYPH + GAP) / SPAN),
  );
  return Math.max(...widths);
}
