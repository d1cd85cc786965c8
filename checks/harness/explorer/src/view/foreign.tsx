// The table view for a trace from another tool. Such a trace has no actors or messages, so the view shows
// every state and the changes between states.

import type { Trace } from "../core/itf.ts";
import { at, same, show } from "../core/value.ts";
import { changeLines, WIDTH } from "../core/variables.ts";
import { laneVars } from "../core/adopt.ts";
import { Muted } from "./muted.tsx";
import { Changed, changedTitle, Modes, Variables } from "./state.tsx";
import { asLanes, clear, go, hits, kept, pins, select, shownVars, step, view } from "./store.ts";

/** The maximum number of rows shown around the selected one. */
const ROWS = 81;

/** The states as a table, with a column for each variable and each pinned value. */
export function Foreign({ t }: { t: Trace }) {
  const i = step.value;
  const keep = kept.value;
  const all = Array.from({ length: t.length }, (_, k) => k).filter((k) => keep === null || k === i || keep.has(k));
  const from = Math.max(0, Math.min(all.indexOf(i) - ROWS / 2, all.length - ROWS));
  const found = new Set(hits.value);
  const lanes = laneVars(t);
  const columns = [...shownVars.value.map((name) => JSON.stringify(name)), ...pins.value];
  const named = t.steps.some((s, k) => k > 0 && s.label !== "step");
  return (
    <div class="foreign">
      <Variables t={t} />
      <div class="tabs">
        {lanes.length > 0 && "Lanes by"}
        {lanes.map((name) => (
          <button key={name} class="tab" onClick={() => asLanes(name)}>
            {name}
          </button>
        ))}
        <button
          class="tab"
          aria-pressed={view.value.filter === "fold"}
          title="steps that change neither a property nor a pinned value (f)"
          onClick={() => (view.value.filter === "fold" ? clear("filter") : go({ filter: "fold" }, "scrub"))}
        >
          fold uneventful steps
        </button>
      </div>
      <div class="scroll" tabIndex={0} role="group" aria-label="states">
        <table>
          <thead>
            <tr>
              <th>step</th>
              {named && <th>action</th>}
              {columns.map((path, k) => (
                <th key={path}>{shownVars.value[k] ?? path}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {all.slice(Math.ceil(from), Math.ceil(from) + ROWS).map((k) => (
              <Row key={k} t={t} k={k} columns={columns} named={named} found={found.has(k)} />
            ))}
          </tbody>
        </table>
      </div>
      <section>
        <h2 id="h-changed">{changedTitle(i)}</h2>
        <Modes />
        <Changed t={t} i={i} />
      </section>
    </div>
  );
}

function Row({
  t,
  k,
  columns,
  named,
  found,
}: {
  t: Trace;
  k: number;
  columns: string[];
  named: boolean;
  found: boolean;
}) {
  const now = k === step.value;
  const state = t.states.get(k);
  const before = k === 0 ? state : t.states.get(k - 1);
  // CSS classes that mark the extent of the loop in the margin.
  const turn = t.loop === undefined || k < t.loop ? "" : k === t.length - 1 ? " repeats last" : " repeats";
  return (
    <tr class={`${now ? "now" : ""}${found ? " found" : ""}${turn}`} aria-current={now ? "step" : undefined}>
      <th scope="row">
        <button class="steplink" onClick={() => select(k, "jump")}>
          {k}
        </button>
        {k === t.loop && " ↺"}
      </th>
      {named && (
        <td>
          {t.steps[k]?.label} <Muted>{t.steps[k]?.src}</Muted>
        </td>
      )}
      {columns.map((path, column) => {
        const value = at(state, path);
        const name = shownVars.value[column];
        // Truncation could hide the difference, so a long value shows only its changes.
        const changes =
          k > 0 && name !== undefined && show(value, WIDTH + 1).length > WIDTH ? changeLines(t, k, [name]) : [];
        return (
          <td
            key={path}
            class={same(at(before, path), value) ? "" : "differs"}
            title={value === undefined ? "" : show(value, 4000)}
            onClick={() => select(k, "jump")}
          >
            {changes.length > 0
              ? changes.slice(0, 4).map((line) => <div key={line}>{line}</div>)
              : value === undefined
                ? ""
                : show(value, WIDTH)}
            {changes.length > 4 && `and ${changes.length - 4} more`}
          </td>
        );
      })}
    </tr>
  );
}
