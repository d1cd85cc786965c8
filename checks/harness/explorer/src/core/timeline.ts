// The geometry of a time axis: windows, ticks and rows of bars.

import type { Interval } from "./history.ts";

const UNITS: [string, number][] = [
  ["s", 1e9],
  ["ms", 1e6],
  ["µs", 1e3],
];

export const duration = ({ start, end }: Interval): number => end - start;
export const middle = ({ start, end }: Interval): number => (start + end) / 2;
export const overlap = (a: Interval, b: Interval): boolean => a.start <= b.end && b.start <= a.end;
export const around = (centre: number, length: number): Interval => ({
  start: centre - length / 2,
  end: centre + length / 2,
});

/** An interval with a margin on both sides. It is never empty. */
export const padded = (interval: Interval, share: number): Interval =>
  around(middle(interval), (duration(interval) || 1) * (1 + 2 * share));

/** Moves `wanted` into `bounds`, and limits how far it zooms. */
export function confine(wanted: Interval, bounds: Interval): Interval {
  const length = Math.min(Math.max(duration(wanted), duration(bounds) / 1e9), duration(bounds));
  const start = Math.max(bounds.start, Math.min(wanted.start, bounds.end - length));
  return { start, end: start + length };
}

/** At most about `most` round times within `visible`. */
export function ticks(visible: Interval, most: number, unit: string): number[] {
  const least = Math.max(duration(visible) / most, unit === "time" ? 0 : 1);
  const power = 10 ** Math.floor(Math.log10(least));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);

  const first = Math.ceil(visible.start / step);
  const length = Math.floor(visible.end / step) - first + 1;
  return Array.from({ length }, (_, index) => (first + index) * step);
}

/** A time as text, in the unit that suits `magnitude`. */
export function formatTime(time: number, unit: string, magnitude = time): string {
  const digits = (value: number): string => String(Number(value.toPrecision(12)));
  if (unit !== "ns") return digits(time);

  const [name, size] = UNITS.find(([, size]) => magnitude >= size) ?? ["ns", 1];
  return `${digits(time / size)}\u00a0${name}`;
}

/** Distributes `bars`, which are sorted by start, over as few rows as keep them apart. */
export function pack<Bar extends Interval>(bars: Bar[]): Bar[][] {
  const rows: Bar[][] = [];
  for (const bar of bars) {
    const free = rows.find((row) => (row.at(-1)?.end ?? -Infinity) <= bar.start);
    if (free) free.push(bar);
    else rows.push([bar]);
  }
  return rows;
}
