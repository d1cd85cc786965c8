// The rows of the list of runs: a run, a failure without a trace, or a model to step through.

import { count, outcome, sentence, type Verdict } from "../core/words.ts";
import type * as api from "./api.ts";
import { VerdictMark } from "./glyph.tsx";
import { Muted } from "./muted.tsx";
import { visit } from "./store.ts";

export const markOf = (r: api.ListedRun): Verdict =>
  r.problem === undefined ? outcome(r.verdict, r.group) : { word: "UNREADABLE", glyph: "ring", tone: "violated" };

/** The line below a run's property. */
export function remarkOf(r: api.ListedRun): string {
  const about =
    r.group === "planted" && r.says ? `Defect: ${r.says}` : r.reason || r.says || (r.model === "" ? r.description : "");
  const others = r.also_violates?.length ? `also violates ${r.also_violates.join(", ")}` : "";
  return [r.problem ?? about, others]
    .filter((text) => text !== "")
    .map(sentence)
    .join(" ");
}

/** One run. `named` adds its protocol and model, for a list whose heading does not have them. */
export function RunItem({ r, named }: { r: api.ListedRun; named: boolean }) {
  const readable = r.problem === undefined;
  const remark = remarkOf(r);
  return (
    <li class={`run ${r.verdict}`}>
      <VerdictMark verdict={markOf(r)} small />
      <a class="what" href={`#/t/${encodeURIComponent(r.id)}`} title={r.file} onClick={(e) => open(e, r.id)}>
        {named && r.model !== "" && (
          <b>
            {r.protocol} {r.model}{" "}
          </b>
        )}
        {r.text || r.property || r.file}
        {r.property !== "" && r.text !== "" && <span class="id">{r.property}</span>}
        {remark && <span class="muted says">{remark}</span>}
      </a>
      <span class="where muted">
        {[r.kind === "planted" ? "" : r.kind, r.scope].filter((x) => x !== "").join(" · ")}
      </span>
      <span class="place muted">
        {readable && count(r.steps, "step")}
        <Spark sizes={r.spark} at={r.at} />
      </span>
    </li>
  );
}

/** A failure without a trace: something was never reached, or the check hit a limit or failed to run. */
export function UntracedItem({ f }: { f: api.Untraced }) {
  return (
    <li class="run untraced">
      <VerdictMark
        verdict={
          f.cut ? { word: "CUT", glyph: "dash", tone: "example" } : { word: "FAILED", glyph: "ring", tone: "violated" }
        }
        small
      />
      <span class="what">
        {f.protocol !== "" && <Muted>{f.protocol} </Muted>}
        <b>{f.model}</b> {f.text || f.property}
        {f.text !== "" && <span class="id">{f.property}</span>}
        <span class="says">{f.reason}</span>
      </span>
      <span class="where muted">{[f.kind, f.scope].filter((x) => x !== "").join(" · ")}</span>
      <span class="place muted">no trace</span>
    </li>
  );
}

function open(e: MouseEvent, id: string): void {
  if (e.ctrlKey || e.metaKey || e.shiftKey) return;
  e.preventDefault();
  visit("trace", id);
}

function Spark({ sizes, at }: { sizes: number[]; at: number }) {
  const most = Math.max(1, ...sizes);
  const wide = 120 / Math.max(12, sizes.length);
  return (
    <svg class="spark" viewBox="0 0 120 18" aria-hidden="true">
      {sizes.map((n, i) => (
        <rect
          key={i}
          x={i * wide}
          y={18 - Math.max(1, (16 * n) / most)}
          width={Math.max(0.6, wide - 1)}
          height={Math.max(1, (16 * n) / most)}
          class={i === at ? "now" : ""}
        />
      ))}
    </svg>
  );
}

/** Models to step through. */
export function ModelList({ models }: { models: api.ListedModel[] }) {
  return (
    <ul class="models">
      {models.map((m) => (
        <li key={m.name}>
          <span>
            <Muted>{m.protocol}</Muted> <b>{m.model}</b>{" "}
            <Muted>{[m.kind === "exhaustive" ? "" : m.kind, m.scope].filter((x) => x !== "").join(" · ")}</Muted>{" "}
            {m.says}
          </span>
          <button aria-label={`explore ${m.name}`} onClick={() => visit("model", m.name)}>
            explore
          </button>
          <button aria-label={`state space of ${m.name}`} onClick={() => visit("space", m.name)}>
            state space
          </button>
        </li>
      ))}
    </ul>
  );
}
