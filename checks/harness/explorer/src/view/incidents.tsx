// The faults of a timed run, as spans over its whole duration.

import type { Incident, Trace } from "../core/itf.ts";
import { count } from "../core/words.ts";
import { Muted } from "./muted.tsx";
import { select, step } from "./store.ts";

const seconds = (ns: number): string => `${Number((ns / 1e9).toFixed(3))}\u00a0s`;

export function Incidents({ t }: { t: Trace }) {
  if (t.incidents.length === 0) return null;

  const end = Math.max(1, t.steps.at(-1)?.time ?? 0, ...t.incidents.map(({ from, to }) => to ?? from));
  const now = t.steps[step.value]?.time ?? end;
  const share = (ns: number): string => `${(100 * ns) / end}%`;

  const jump = (time: number): void => {
    const first = t.steps.findIndex((s, i) => i > 0 && !s.idle && (s.time ?? 0) >= time);
    select(first < 0 ? t.length - 1 : first, "jump");
  };

  const row = ({ label, from, to }: Incident, index: number) => (
    <button type="button" key={index} onClick={() => jump(from)}>
      <span>
        {label} <Muted>{to === undefined ? `from ${seconds(from)} on` : `${seconds(from)} to ${seconds(to)}`}</Muted>
      </span>
      <span class="track">
        <span class="lasting" style={{ left: share(from), width: share((to ?? end) - from) }} />
        <span class="now" style={{ left: share(now) }} />
      </span>
    </button>
  );

  return (
    <details class="incidents" open>
      <summary>
        <b>{count(t.incidents.length, "fault")}</b> in {seconds(end)} <Muted>(the line is the selected step)</Muted>
      </summary>
      <div>{t.incidents.toSorted((a, b) => a.from - b.from).map(row)}</div>
    </details>
  );
}
