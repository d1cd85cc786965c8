// Tests how nemesis events become faults, and the geometry of the time axis.

import assert from "node:assert/strict";
import { test } from "node:test";
import { pairFaults } from "../../src/core/history.ts";
import { confine, formatTime, pack, ticks } from "../../src/core/timeline.ts";

/** The faults of events at the times 0, 1, 2 and so on, in a history that ends at 99. */
function faults(names: string): string[] {
  const events = names.split(" ").map((name, time) => ({ name, time, value: "" }));
  return pairFaults(events, 99).map(({ label, start, end }) => `${label} ${start}-${end}`);
}

test("a fault lasts until the event that ends it", () => {
  assert.deepEqual(faults("start start stop stop start start"), ["start 0-3", "start 4-99"]);
  assert.deepEqual(faults("start-partition pause stop-partition resume"), ["start-partition 0-2", "pause 1-3"]);
  assert.deepEqual(faults("start start kill kill start start"), ["start 0-1", "kill 2-5"]);
  assert.deepEqual(faults("bump bump bump bump"), ["bump 0-1", "bump 2-3"]);
});

test("ticks are round, and event numbers are whole", () => {
  assert.deepEqual(ticks({ start: 3, end: 61 }, 4, "time"), [20, 40, 60]);
  assert.deepEqual(ticks({ start: 0.9, end: 2.1 }, 8, "event"), [1, 2]);
  assert.equal(formatTime(5e8, "ns", 2e9), "0.5\u00a0s");
});

test("a window stays within the history", () => {
  assert.deepEqual(confine({ start: 8, end: 12 }, { start: 0, end: 10 }), { start: 6, end: 10 });
});

test("bars that overlap get rows of their own", () => {
  const bars = [0, 1, 2].map((start) => ({ start, end: start + 2 }));
  assert.deepEqual(pack(bars), [[bars[0], bars[2]], [bars[1]]]);
});
