// What the page of a history shows. All of it follows from the trace and the URL.

import { computed } from "@preact/signals";
import { hull, readHistory, type Interval, type Key, type TimedOperation } from "../core/history.ts";
import { around, confine, duration, middle, overlap, padded } from "../core/timeline.ts";
import { go, trace, view } from "./store.ts";

/** A history of at most this many operations opens whole. */
const OPENING_OPERATIONS = 30;

export const recorded = computed(() => trace.value && readHistory(trace.value));

/** The keys that are refuted, then those that are undecided. */
export const failingKeys = computed(() => {
  const keys = recorded.value?.keys ?? [];
  return ["violated", "unknown"].flatMap((verdict) => keys.filter((key) => key.finding?.verdict === verdict));
});

/** The chosen key; `undefined` stands for all keys. */
export const shownKey = computed(() => {
  const name = view.value.key;
  return name === undefined ? failingKeys.value[0] : recorded.value?.keys.find((key) => key.name === name);
});

export const operations = computed(() => (shownKey.value ?? recorded.value)?.operations ?? []);
export const selected = computed(
  () => operations.value.find(({ id }) => id === view.value.op) ?? shownKey.value?.finding?.last,
);
export const bounds = computed(() => padded(recorded.value ?? { start: 0, end: 1 }, 0.03));

/** The operations whose responses contradict each other. */
export const contradictory = computed(() => {
  const findings = failingKeys.value.map((key) => key.finding);
  return new Set(findings.flatMap((finding) => (finding?.verdict === "violated" ? finding.named : [])));
});

/** The part of the time axis that is on screen. */
export const visible = computed(() => {
  const [start = NaN, end = NaN] = (view.value.time ?? "").split("~").map(Number);
  if (start < end) return confine({ start, end }, bounds.value);
  if ((recorded.value?.total ?? 0) <= OPENING_OPERATIONS || operations.value.length === 0) return bounds.value;

  const opening = shownKey.value?.finding?.named ?? operations.value.slice(0, OPENING_OPERATIONS);
  return confine(padded(hull(opening), 0.15), bounds.value);
});

export function showTime(wanted: Interval): void {
  const { start, end } = confine(wanted, bounds.value);
  go({ time: `${start}~${end}` }, "scrub");
}

export function showKey(name: Key["name"]): void {
  go({ key: name, op: undefined, time: undefined });
}

export function centreOn(time: number): void {
  showTime(around(time, duration(visible.value)));
}

/** Moves by a share of the visible time. */
export function pan(share: number): void {
  centreOn(middle(visible.value) + share * duration(visible.value));
}

/** Magnifies by `factor`. The time `anchor` stays where it is. */
export function magnify(factor: number, anchor = defaultAnchor()): void {
  const { start, end } = visible.value;
  showTime({ start: anchor - (anchor - start) / factor, end: anchor + (end - anchor) / factor });
}

function defaultAnchor(): number {
  const time = middle(selected.value ?? visible.value);
  return overlap(around(time, 0), visible.value) ? time : middle(visible.value);
}

/** Selects an operation, and brings it on screen. */
export function selectOperation(operation: TimedOperation): void {
  go({ op: operation.id }, "scrub");
  if (!overlap(operation, visible.value)) centreOn(operation.start);
}

/** Selects the next or the previous operation. */
export function selectNeighbour(offset: 1 | -1): void {
  const index = selected.value ? operations.value.indexOf(selected.value) + offset : 0;
  const neighbour = operations.value[index];
  if (neighbour) selectOperation(neighbour);
}
