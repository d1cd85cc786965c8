// Compares two runs: their common prefix, the steps after they diverge, and the differences in state.

import { computed, signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { align, type Pair } from "../core/align.ts";
import { diff } from "../core/diff.ts";
import type { Trace } from "../core/itf.ts";
import { modelPart } from "../core/variables.ts";
import { claimWords, count, stepWords, verdict, type Verdict } from "../core/words.ts";
import * as api from "./api.ts";
import { hasModel, needsModel } from "./model.tsx";
import { VerdictMark } from "./glyph.tsx";
import { Aside, Muted } from "./muted.tsx";
import { go, live, other, say, toast, trace, view } from "./store.ts";
import { Still } from "./still.tsx";
import { Difference } from "./tree.tsx";

const both = computed(() => (trace.value === null || other.value === null ? null : align(trace.value, other.value)));
const chosen = signal<number | null>(null);

/** Finds the passing run that is most similar to the displayed run, and shows the two side by side. */
export async function compareNearest(): Promise<void> {
  const t = trace.value;
  if (t === null || live.value) return;
  if (hasModel.value === false || t.id === "") return say(needsModel(t));
  say("looking for the nearest passing run …");
  try {
    const found = await api.remake(t.id, "nearest");
    toast.value = "";
    go({ page: "compare", id: t.id, other: found.id, step: undefined as never });
  } catch (e) {
    say((e as Error).message);
  }
}

/** The comparison page. */
export function ComparePage() {
  const a = trace.value;
  const b = other.value;
  const plan = both.value;
  useEffect(() => {
    document.title = "Quorate: compare";
    chosen.value = null;
  }, [a, b]);
  if (a === null || b === null || plan === null) return null;
  const first = plan.pairs.findIndex((p) => p.is !== "same");
  const moved = plan.pairs.filter((p) => p.is === "reordered").length;
  const at = chosen.value ?? (first < 0 ? plan.pairs.length - 1 : first);
  return (
    <main class="compare">
      <div class="headline">
        <button class="back" onClick={() => go({ page: "trace", id: view.value.id })}>
          ‹ back to the run
        </button>
        <h1>Two runs, side by side</h1>
      </div>
      <Runs a={a} b={b} split={plan.prefix} />
      <p>
        {plan.prefix < 0
          ? "They differ from the start."
          : first < 0
            ? "They are the same."
            : `Shared: steps 0 to ${plan.prefix}. First difference: step ${plan.prefix + 1}.`}{" "}
        {moved > 0 && <Muted>{count(moved, "step")} in both runs, in a different order.</Muted>}
      </p>
      <div class="stills">
        <Still t={a} shared={plan.prefix} own={steps(plan.pairs, "a")} letter="A" />
        <Still t={b} shared={plan.prefix} own={steps(plan.pairs, "b")} letter="B" />
      </div>
      <div class="scroll" tabIndex={0} role="group" aria-label="aligned steps">
        <table class="aligned">
          <thead>
            <tr>
              <th>A</th>
              <th>step of A</th>
              <th>B</th>
              <th>step of B</th>
            </tr>
          </thead>
          <tbody>
            {folded(plan.pairs).map((row) =>
              typeof row === "number" ? (
                <tr key={`f${row}`} class="shared">
                  <td colSpan={4}>{`⋯ ${row} identical steps`}</td>
                </tr>
              ) : (
                <PairRow key={row.k} p={row.p} a={a} b={b} now={row.k === at} pick={() => (chosen.value = row.k)} />
              ),
            )}
          </tbody>
        </table>
      </div>
      <StateDifference a={a} b={b} p={plan.pairs[at]} pairs={plan.pairs} at={at} />
    </main>
  );
}

// The steps of one run that the other run does not take, or takes at a different position.
function steps(pairs: Pair[], of: "a" | "b"): number[] {
  return pairs.flatMap((p) => {
    const i = (p as { a?: number; b?: number })[of];
    return p.is === "same" || i === undefined ? [] : [i];
  });
}

function Runs({ a, b, split }: { a: Trace; b: Trace; split: number }) {
  const one = (name: string, t: Trace) => (
    <p class="which">
      <b class="letter">{name}</b>{" "}
      <VerdictMark verdict={t.check.verdict === "open" ? since(t, a, split) : verdict(t.check.verdict)} small />{" "}
      {t.check.verdict === "open" ? claimWords(a) : claimWords(t)} <Muted>{count(t.length - 1, "step")}</Muted>{" "}
      <button class="steplink" onClick={() => go({ page: "trace", id: t.id })}>
        open
      </button>
    </p>
  );
  return (
    <>
      {one("A", a)}
      {one("B", b)}
    </>
  );
}

// Evaluates the property that trace `asked` checks on the steps of `t` after `split`. If these steps never
// trigger the property, the verdict is "not tested".
function since(t: Trace, asked: Trace, split: number): Verdict {
  const values = t.properties.find((p) => p.name === asked.check.property)?.values.slice(split + 1) ?? "";
  if (asked.check.verdict === "reached") return values.includes("T") ? verdict("reached") : verdict("unreached");
  return values.includes("F")
    ? verdict("violated")
    : values.includes("T")
      ? verdict("holds")
      : { word: "NOT TESTED", glyph: "ring", tone: "muted" };
}

// Folds a long common prefix into one row, except for its last three steps.
function folded(pairs: Pair[]): (number | { p: Pair; k: number })[] {
  const same = pairs.findIndex((p) => p.is !== "same");
  const shared = same < 0 ? pairs.length : same;
  const hide = shared > 5 ? shared - 3 : 0;
  const rows = pairs.map((p, k) => ({ p, k })).slice(hide);
  return hide > 0 ? [hide, ...rows] : rows;
}

function PairRow({ p, a, b, now, pick }: { p: Pair; a: Trace; b: Trace; now: boolean; pick: () => void }) {
  const i = "a" in p ? p.a : undefined;
  const j = "b" in p ? p.b : undefined;
  return (
    <tr class={`${p.is}${now ? " now" : ""}`} onClick={pick} aria-current={now ? "step" : undefined}>
      <td>
        <button class="steplink" onClick={pick}>
          {i ?? "–"}
        </button>
      </td>
      <td>{i === undefined ? "" : stepWords(a, i)}</td>
      <td>{j ?? "·"}</td>
      <td>
        {p.is === "reordered"
          ? "the same, reordered"
          : j === undefined
            ? ""
            : p.is === "same"
              ? "the same"
              : stepWords(b, j)}
      </td>
    </tr>
  );
}

function StateDifference({
  a,
  b,
  p,
  pairs,
  at,
}: {
  a: Trace;
  b: Trace;
  p: Pair | undefined;
  pairs: Pair[];
  at: number;
}) {
  if (p === undefined) return null;
  const last = (key: "a" | "b"): number => {
    for (let k = at; k >= 0; k--) {
      const pair = pairs[k] as Record<string, unknown> | undefined;
      if (pair && typeof pair[key] === "number") return pair[key];
    }
    return 0;
  };
  const [i, j] = [last("a"), last("b")];
  const change = diff(modelPart(a, i), modelPart(b, j));
  return (
    <section>
      <h2>
        State A {i} against state B {j}
      </h2>
      {change !== null && <Aside>Struck through: only in A. Bold: only in B.</Aside>}
      {change === null ? <Aside>The same state.</Aside> : <Difference key={`${i}-${j}`} change={change} />}
    </section>
  );
}
