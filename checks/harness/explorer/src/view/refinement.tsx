// The model's side of a step in a refinement check: its action, and what that changes in its state.

import { diff, flat } from "../core/diff.ts";
import { unexplained, type Trace } from "../core/itf.ts";
import { modelPart } from "../core/variables.ts";
import { at, show, type Value } from "../core/value.ts";
import { modelAction, sentence, splitActions } from "../core/words.ts";
import { Aside } from "./muted.tsx";
import { Difference, IsOfModel, Whole } from "./tree.tsx";

/** Whether a trace has the states of both the code and its model. */
export const hasBothSides = (t: Trace): boolean => t.expected.some((expected) => expected !== null);

export function ModelSide({ t, i }: { t: Trace; i: number }) {
  const state = t.expected[i]?.state;
  const before = t.expected[i - 1]?.state;
  const change = state === undefined || before === undefined ? null : diff(before, state);
  const isWrong = unexplained(t, i);
  const action = modelAction(t, i);
  if (isWrong && !t.expected[i]) return null;

  return (
    <div class={isWrong ? "expected wrong" : "expected"}>
      <h3>The model</h3>
      <IsOfModel value>
        {isWrong ? (
          <Mismatch t={t} i={i} />
        ) : action !== undefined ? (
          splitActions(action).map((text, k) => <Action key={k} text={text} />)
        ) : (
          i > 0 && <p>It takes no step.</p>
        )}
        {!isWrong && change !== null && <Difference change={change} />}
        {state !== undefined && (
          <details open={isWrong ? t.expected[i]?.found === undefined : change === null}>
            <summary>its whole state</summary>
            <ul class="tree whole" key={i}>
              <Whole value={state} changed={new Set(flat(change).map(({ path }) => path))} />
            </ul>
          </details>
        )}
      </IsOfModel>
    </div>
  );
}

function Action({ text }: { text: string }) {
  const [kind = ""] = text.split(": ");
  return (
    <p>
      <b>{kind}</b>
      {text.slice(kind.length)}
    </p>
  );
}

/** Why the model has no step like step `i`. The reason of `refines` says more than the step's own. */
export function Refusal({ t, i }: { t: Trace; i: number }) {
  if (!unexplained(t, i)) return null;

  const why = t.properties.find(({ name }) => name === "refines")?.why[i] ?? t.steps[i]?.refines;
  return (
    <p class="refusal">
      <b>No step of the model matches this one.</b> {why !== undefined && why !== "leads elsewhere" && sentence(why)}
    </p>
  );
}

function Mismatch({ t, i }: { t: Trace; i: number }) {
  const { state, found, mismatch = [] } = t.expected[i] ?? {};
  const change = found === undefined ? null : diff(state, found);
  const text = (value: Value, path: string): string => show(at(value, path), 60);

  return (
    <>
      {change !== null && (
        <>
          <Aside>The model's state is struck through, and the state that the code maps to is bold.</Aside>
          <Difference change={change} />
        </>
      )}
      {change === null &&
        mismatch.map((path) => (
          <p key={path}>
            <code>{path}</code> is <code>{text(state, path)}</code> in the model, and{" "}
            <b class="tone-violated">{text(modelPart(t, i), path)}</b> in the code.
          </p>
        ))}
    </>
  );
}
