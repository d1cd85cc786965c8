// Shows one state of a run: the changes made by its step, the changes since a baseline, or the whole state.

import { diff, flat, type Change } from "../core/diff.ts";
import { effects, type MessageChange } from "../core/effects.ts";
import type { Trace } from "../core/itf.ts";
import { modelPart } from "../core/variables.ts";
import { splitPath } from "../core/value.ts";
import { Aside, Muted } from "./muted.tsx";
import { hasBothSides, ModelSide } from "./refinement.tsx";
import { clear, constantVars, go, hiddenVars, shownVars, view } from "./store.ts";
import { Difference, Text, Whole } from "./tree.tsx";

/** The heading of the state panel. */
export function changedTitle(i: number): string {
  const v = view.value;
  if (v.diff === "full") return `State ${i}`;
  if (v.diff === "base") return `Changed since step ${v.base ?? 0}`;
  return i === 0 ? "Initial state" : `What changed at step ${i}`;
}

/** Whether step `i` leads to no new state: the code panics, a deadline passes, or the model refuses it. */
export const isUnfinished = (t: Trace, i: number): boolean =>
  t.steps[i]?.panics === true ||
  (t.check.kind === "timed" && t.steps[i]?.kind === "deadline") ||
  (t.check.engine === "quorate oracle" && i === t.check.at);

/** The tabs that select the panel's mode. */
export function Modes() {
  const now = view.value.diff;
  const button = (mode: "base" | "full" | undefined, text: string) => (
    <button
      class="tab"
      aria-pressed={now === mode}
      onClick={() => (mode === undefined ? clear("diff") : go({ diff: mode }, "scrub"))}
    >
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
  const toggle = (name: string): void =>
    go({ hide: hidden.includes(name) ? hidden.filter((other) => other !== name) : [...hidden, name] }, "scrub");
  return (
    <details class="variables">
      <summary>
        {shownVars.value.length} of {t.vars.length} variables shown
        {hidden.length > 0 && view.value.hide === undefined && "; the others are constant"}
      </summary>
      <div class="tabs">
        {t.vars.map((name) => (
          <button
            key={name}
            class="tab"
            aria-pressed={!hidden.includes(name)}
            title={constantVars.value.includes(name) ? "constant" : undefined}
            onClick={() => toggle(name)}
          >
            {name}
          </button>
        ))}
      </div>
    </details>
  );
}

/** The changes, or the whole state. In a refinement, the model's side stands beside the code's. */
export function Changed({ t, i }: { t: Trace; i: number }) {
  const { diff: mode, base = 0 } = view.value;
  const from = mode === "base" ? Math.min(base, t.length - 1) : i - 1;
  const own =
    mode === "full" || i === 0 || isUnfinished(t, i) ? (
      <WholeState t={t} i={i} />
    ) : (
      <Changes key={`${from}-${i}`} t={t} from={from} to={i} />
    );
  if (!hasBothSides(t))
    return (
      <>
        {own}
        {t.steps[i]?.refines !== undefined && <ModelSide t={t} i={i} />}
      </>
    );

  return (
    <div class="sides">
      <div>
        <h3>The code</h3>
        {own}
      </div>
      <ModelSide t={t} i={i} />
    </div>
  );
}

function WholeState({ t, i }: { t: Trace; i: number }) {
  // A world's nodes matter more than the checker's variables.
  const state = modelPart(
    t,
    i,
    shownVars.value.toSorted((a, b) => Number(b === "nodes") - Number(a === "nodes")),
  );
  const changes = i === 0 ? [] : flat(diff(modelPart(t, i - 1, shownVars.value), state));
  return (
    <ul class="tree whole" key={i}>
      <Whole value={state} changed={new Set(changes.map(({ path }) => path))} />
    </ul>
  );
}

function Changes({ t, from, to }: { t: Trace; from: number; to: number }) {
  const { state, messages, bookkeeping } = effects(t, from, to, shownVars.value);
  const isEvidence = ({ name }: Change): boolean =>
    t.evidence.some(({ path, since }) => since === to && splitPath(path)[0] === name);
  const unchanged =
    t.foreign || hiddenVars.value.length > 0
      ? "None of the shown variables changed."
      : bookkeeping !== null
        ? "No node changed."
        : messages.length > 0
          ? "Only the messages changed."
          : from === to - 1
            ? "No variable changed."
            : `State ${to} is the same as state ${from}.`;

  return (
    <div class="diff">
      {state === null ? <Aside>{unchanged}</Aside> : <Difference change={state} />}
      {messages.length > 0 && <Messages changes={messages} />}
      {bookkeeping !== null && (
        <details class="bookkeeping" open={bookkeeping.under.some(isEvidence)}>
          <summary>the checker's variables: {bookkeeping.under.map(({ name }) => name).join(", ")}</summary>
          <Difference change={bookkeeping} />
        </details>
      )}
    </div>
  );
}

function Messages({ changes }: { changes: MessageChange[] }) {
  return (
    <ul class="tree message-changes" aria-label="messages in flight">
      {changes.map(({ isSent, route, message }, k) => (
        <li key={k} class="leaf">
          <Muted>{isSent ? "sent" : "no longer in flight"}</Muted> {route}{" "}
          <span class="values">
            <Text value={message} limit={100} />
          </span>
        </li>
      ))}
    </ul>
  );
}
