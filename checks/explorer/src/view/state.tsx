// Shows one state of a run: the changes made by its step, the changes since a baseline, or the whole state.

import { diff, flat } from "../core/diff.ts";
import type { Trace } from "../core/itf.ts";
import { clear, constantVars, go, hiddenVars, shownVars, view } from "./store.ts";
import { Difference, Whole } from "./tree.tsx";

/** The heading of the state panel. */
export function changedTitle(i: number): string {
  const v = view.value;
  if (v.diff === "full") return `State ${i}`;
  if (v.diff === "base") return `Changed since step ${v.base ?? 0}`;
  return i === 0 ? "Initial state" : `What changed at step ${i}`;
}

/** The tabs that select the panel's mode. */
export function Modes() {
  const now = view.value.diff;
  const button = (mode: "base" | "full" | undefined, text: string) => (
    <button class="tab" aria-pressed={now === mode} onClick={() => (mode === undefined ? clear("diff") : go({ diff: mode }, "scrub"))}>
      {text}
    </button>
  );
  return (
    <div class="tabs" role="group" aria-label="compare with">
      {button(undefined, "this step")}
      {button("base", view.value.base === undefined ? "since start" : `since ${view.value.base}`)}
      {button("full", "whole state")}
    </div>
  );
}

/** A switch for each variable. */
export function Variables({ t }: { t: Trace }) {
  const hidden = hiddenVars.value;
  const toggle = (name: string): void => go({ hide: hidden.includes(name) ? hidden.filter((other) => other !== name) : [...hidden, name] }, "scrub");
  return (
    <details class="variables">
      <summary>
        {shownVars.value.length} of {t.vars.length} variables shown{hidden.length > 0 && view.value.hide === undefined && "; the others are constant"}
      </summary>
      <div class="tabs">
        {t.vars.map((name) => (
          <button key={name} class="tab" aria-pressed={!hidden.includes(name)} title={constantVars.value.includes(name) ? "constant" : undefined} onClick={() => toggle(name)}>
            {name}
          </button>
        ))}
      </div>
    </details>
  );
}

function shownPart(t: Trace, i: number): Record<string, unknown> {
  const state = t.states.get(i);
  return Object.fromEntries(shownVars.value.filter((name) => name in state).map((name) => [name, state[name]]));
}

/** The changes, or the whole state. */
export function Changed({ t, i }: { t: Trace; i: number }) {
  const v = view.value;
  const from = v.diff === "base" ? (v.base ?? 0) : i - 1;
  const now = shownPart(t, i);
  if (v.diff === "full" || i === 0) {
    const changed = new Set(i === 0 ? [] : flat(diff(shownPart(t, i - 1), now)).map((c) => c.path));
    return (
      <ul class="tree whole" key={i}>
        <Whole value={now} changed={changed} />
      </ul>
    );
  }
  const change = diff(shownPart(t, Math.min(from, t.length - 1)), now);
  if (change === null && (t.foreign || hiddenVars.value.length > 0)) return <p class="muted">None of the shown variables changed.</p>;
  if (change === null) return <p class="muted">{v.diff === "base" ? `State ${i} is the same as state ${from}.` : "No state variable changed. The step may have sent or received messages."}</p>;
  return (
    <div class="diff" key={`${i}-${from}`}>
      <Difference change={change} />
    </div>
  );
}
