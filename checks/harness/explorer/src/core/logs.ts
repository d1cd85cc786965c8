// Groups the repeated lines of a step's log, so that they do not push the others out of sight.

import type { LogLine } from "./trace.ts";

export interface RepeatedLine extends LogLine {
  times: number;
}

/** Only neighbours are grouped, which keeps the order of events. */
export function groupRepeats(lines: readonly LogLine[]): RepeatedLine[] {
  const groups: RepeatedLine[] = [];
  for (const line of lines) {
    const last = groups.at(-1);
    if (last?.text === line.text && last.level === line.level && last.place === line.place) last.times++;
    else groups.push({ ...line, times: 1 });
  }
  return groups;
}

/** What follows the text of a line that was repeated. */
export const repeats = ({ times }: RepeatedLine): string => (times > 1 ? ` (${times} times)` : "");

const severity = (line: LogLine): number => ["WARN", "ERROR"].indexOf(line.level);

/** So many of the most severe lines, in their order. Among equals, the earlier one wins. */
export function mostSevere(lines: readonly RepeatedLine[], limit: number): RepeatedLine[] {
  const chosen = lines.toSorted((one, other) => severity(other) - severity(one)).slice(0, limit);
  return lines.filter((line) => chosen.includes(line));
}
