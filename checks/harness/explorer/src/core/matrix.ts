// The contents of a cell of the matrix: its checks or its measurements, and their figures in words.

import {
  type Cell,
  type CheckRecord,
  hasRun,
  isInterleaved,
  type Measurement,
  type Overview,
  resultsOf,
} from "./overview.ts";
import { count } from "./words.ts";

/** `Cell::selects` in the harness follows the same rule. */
const isSelected = (cell: Cell, name: string): boolean =>
  cell.selects?.split("|").some((filter) => name.includes(filter)) ?? false;

/** The Rust file that a cell without checks names. `Cell::file` in the harness follows the same rule. */
export function fileOf(cell: Cell): string | undefined {
  const code = cell.text.split("`")[1];
  return cell.selects === null && code?.endsWith(".rs") ? code : undefined;
}

/** The name of a check, which its runs have too. */
export type CheckName = Pick<CheckRecord, "protocol" | "model" | "kind" | "scope">;

const hasCheck = (cell: Cell, { protocol, model, kind, scope }: CheckName): boolean =>
  isSelected(cell, [protocol, model, kind, scope].join("::"));

export const checksOf = (overview: Overview, cell: Cell): CheckRecord[] =>
  overview.checks.filter((check) => hasCheck(cell, check));

export const cellOf = (overview: Overview, check: CheckName): Cell | undefined =>
  overview.matrix?.find((cell) => hasCheck(cell, check));

/** The checks that a cell counts. Its command runs the quick tier, so a larger check counts only once it has run. */
export const countedChecks = (overview: Overview, cell: Cell): CheckRecord[] =>
  checksOf(overview, cell).filter((check) => check.tier === "quick" || hasRun(check));

/** The measurements of a cell, the one with the lowest latency first. */
export const measurementsOf = (overview: Overview, cell: Cell): Measurement[] =>
  (overview.measurements ?? []).filter(({ name }) => isSelected(cell, name)).sort((a, b) => a.p50_ns - b.p50_ns);

/** The number of interleavings that have passed, with their bounds on preemptions. */
export function interleavings(checks: CheckRecord[]): string {
  const runsOf = (check: CheckRecord): number => resultsOf(check)[0]?.runs ?? 0;
  const passed = checks.filter((check) => isInterleaved(check) && runsOf(check) > 0);
  const total = passed.reduce((sum, check) => sum + runsOf(check), 0);

  const bounds = passed.map((check) => Number(check.bounds["preemptions"]));
  const least = Math.min(...bounds);
  const most = Math.max(...bounds);
  return `${count(total, "interleaving")} within ${least < most ? `${least} to ` : ""}${count(most, "preemption")}`;
}

const rounded = (value: number, notation: "compact" | "standard"): string =>
  value.toLocaleString("en", { notation, maximumSignificantDigits: 3 });

function duration(ns: number): string {
  const [unit, size] = ns < 1e3 ? ["ns", 1] : ns < 1e6 ? ["µs", 1e3] : ["ms", 1e6];
  return `${rounded(ns / size, "standard")}\u00a0${unit}`;
}

/** The throughput and the latency of a measurement. */
export const figures = ({ per_second, unit, p50_ns, p99_ns }: Measurement): string =>
  `${rounded(per_second, "compact")} ${unit}/s, p50\u00a0${duration(p50_ns)}, p99\u00a0${duration(p99_ns)}`;

/** The last part of a measurement's name, such as `one command`. */
export const workload = ({ name }: Measurement): string => name.slice(name.lastIndexOf("/") + 1);
