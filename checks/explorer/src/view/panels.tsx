// The panels for the selected step: what changed, why it happened, and what else could have happened.

import { cone, relation } from "../core/causal.ts";
import type { Trace } from "../core/itf.ts";
import { actorName, count, duration, flipsAt, message, stepWords, truth, verdictStep } from "../core/words.ts";
import { briefly, isGuessed } from "../core/places.ts";
import * as api from "./api.ts";
import { compareNearest } from "./compare.tsx";
import { Elsewhere } from "./elsewhere.tsx";
import { canReplay, hasModel, needsModel } from "./model.tsx";
import { hasBothSides } from "./refinement.tsx";
import { everyProperty } from "./scene.ts";
import { PropertyId } from "./source.tsx";
import { Changed, changedTitle, Modes, Variables } from "./state.tsx";
import { causes, clear, go, inspecting, live, say, second, select, step, trace, verdictCone, view } from "./store.ts";

/** The inspector. The actions to take have a part of their own, so that a long list of changes cannot push them out of view. */
export function Panels() {
  const t = trace.value;
  if (t === null || !inspecting.value) return null;

  const i = step.value;
  return (
    <aside class={`panels${hasBothSides(t) ? " two-sided" : ""}${live.value ? " live" : ""}`} aria-label="inspector">
      <div class="explanation" tabIndex={0}>
        <section aria-labelledby="h-changed">
          <div class="panel-head">
            <h2 id="h-changed">{changedTitle(i)}</h2>
            <Modes />
          </div>
          <Moment t={t} i={i} />
          <Changed t={t} i={i} />
          <Flips t={t} i={i} />
          <Variables t={t} />
        </section>
        <section aria-labelledby="h-why">
          <h2 id="h-why">Why</h2>
          <Why t={t} i={i} />
          <Properties t={t} i={i} />
        </section>
      </div>
      {(t.alternatives.length > 0 || hasModel.value) && <Elsewhere t={t} i={i} />}
    </aside>
  );
}

/** Every property with its whole sentence, and its value in state `i`. */
function Properties({ t, i }: { t: Trace; i: number }) {
  if (t.properties.length === 0) return null;
  const value = (kind: string, c: string | undefined): string => (kind === "sometimes" ? (c === "T" ? "reached" : "not reached") : truth(c));
  return (
    <details class="properties">
      <summary>{count(t.properties.length, "property", "properties")} in state {i}</summary>
      <button class="tab" aria-pressed={everyProperty.value} onClick={() => (everyProperty.value = !everyProperty.value)}>
        show all in the diagram
      </button>
      {t.properties.map((p) => (
        <p key={p.name}>
          <PropertyId check={api.checkName(t.check)} id={p.name} /> {p.text}: <span class={value(p.kind, p.values[i]) === "fails" ? "tone-violated" : "muted"}>{[value(p.kind, p.values[i]), p.why[i] ?? []].flat().join("; ")}</span>
        </p>
      ))}
    </details>
  );
}

function Moment({ t, i }: { t: Trace; i: number }) {
  const s = t.steps[i];
  if (!s || i === 0) return null;
  return (
    <p class="moment">
      {stepWords(t, i)}
      {s.time !== undefined && <span class="muted"> at {duration(s.time)}</span>}
      {s.src !== undefined && <span class="muted"> ({s.src})</span>}
    </p>
  );
}

/** The properties whose value step `i` changes. */
function Flips({ t, i }: { t: Trace; i: number }) {
  const flips = flipsAt(t, i).map((f) => (
    <p key={f.name} class={f.to === "violated" ? "flip tone-violated" : f.to === "reached" ? "flip tone-example" : "flip"}>
      {f.name}: <b>{f.to}</b>
    </p>
  ));
  return <>{flips}</>;
}

function Why({ t, i }: { t: Trace; i: number }) {
  const end = verdictStep(t);
  const known = t.steps.some((s) => s.necessary !== undefined);
  const needed = t.steps.flatMap((s, k) => (s.necessary === true ? [k] : []));
  return (
    <>
      {second.value !== null && <p class="answer">{relation(causes.value, second.value, i)}</p>}
      {known && i === end ? <Needed t={t} needed={needed} end={end} /> : <Causes t={t} i={i} end={end} />}
      <Filters t={t} known={known} needed={needed.length} />
    </>
  );
}

/**
 * For the step that decides the verdict: lists the steps that wrote the offending values, and the other steps
 * that the result needs.
 */
function Needed({ t, needed, end }: { t: Trace; needed: number[]; end: number }) {
  const written = new Map<number, string[]>();
  for (const e of t.evidence) if (e.since > 0) written.set(e.since, [...(written.get(e.since) ?? []), briefly(t, e)]);
  const others = needed.filter((k) => k !== end && !written.has(k)).reverse();
  const result = t.check.verdict === "reached" ? "reaches the goal" : "has this outcome";
  const whole = needed.length === end;
  return (
    <>
      {written.size > 0 && isGuessed(t) && <p class="muted">A guess, from the values that changed last:</p>}
      {written.size > 0 && (
        <ol class="causes" aria-label="steps that wrote the relevant values, latest first">
          {[...written].sort(([a], [b]) => b - a).map(([k, values]) => (
            <li key={k} class="wrote">
              <Step i={k} /> {stepWords(t, k)}: <span class="muted">{values.join(", ")}</span>
            </li>
          ))}
        </ol>
      )}
      {others.length > 0 && (
        <>
          <p>{written.size > 0 ? "Also necessary:" : "Necessary earlier steps:"}</p>
          <ol class="causes" aria-label="necessary steps, latest first">
            {others.slice(0, 12).map((k) => (
              <li key={k}>
                <Step i={k} /> {stepWords(t, k)}
              </li>
            ))}
            {others.length > 12 && <li class="muted">and {count(others.length - 12, "earlier step")}</li>}
          </ol>
        </>
      )}
      <p class="muted">{end === 0 ? "The initial state itself." : whole ? `No step can be left out: without any of the ${end}, the run no longer ${result}.` : `The run ${result} with these ${needed.length} of ${end} steps alone, and none of them can be left out.`}</p>
    </>
  );
}

/** For a step that does not decide the verdict: shows its direct causes, and whether the verdict needs this step. */
function Causes({ t, i, end }: { t: Trace; i: number; end: number }) {
  const got = message(t, t.steps[i]?.recv);
  const direct = (causes.value[i] ?? []).filter((k) => k > 0 && k !== got?.sent).reverse();
  const earlier = cone(causes.value, i).size - 1 - direct.length - (got && got.sent > 0 ? 1 : 0);
  const necessary = t.steps[i]?.necessary;
  if (i === 0) return <p class="muted">The run begins here.</p>;
  if (t.foreign) return <p class="muted">The trace names no causes. {direct[0] !== undefined && <>Previous step on this lane: <Step i={direct[0]} />.</>}</p>;
  return (
    <>
      {got && (
        <p>
          <b>{got.label}</b> from {actorName(t, got.src)}, sent at <Step i={got.sent} />.
        </p>
      )}
      {direct.length > 0 && (
        <ol class="causes" aria-label="direct causes">
          {direct.map((k) => (
            <li key={k}>
              After <Step i={k} /> {stepWords(t, k)}
            </li>
          ))}
        </ol>
      )}
      {earlier > 0 && <p class="muted">{count(earlier, "earlier step")} led to this step.</p>}
      {necessary !== undefined && i <= end && <p>{necessary ? `Step ${i} is one of the steps necessary for step ${end}.` : `Step ${end} also happens without step ${i}.`}</p>}
      {i > end && <p class="muted">The verdict was reached earlier, at step {end}.</p>}
    </>
  );
}

/** A link to a step. */
export function Step({ i }: { i: number }) {
  return (
    <button class="steplink" onClick={() => select(i, "jump")}>
      step {i}
    </button>
  );
}

// Runs an analysis on the server and opens the resulting trace. The browser's Back button returns to the
// original.
async function remade(t: Trace, what: api.Remake): Promise<void> {
  say("replaying …");
  try {
    const answer = await api.remake(t.id, what);
    say(what === "minimise" ? answer.sentence : "done");
    const made = [...(view.value.made ?? [t.id]), what];
    if (what === "risk") go({ id: answer.id, made });
    else if (what === "necessary") go({ id: answer.id, made, filter: "necessary" });
    else go({ id: answer.id, made, step: undefined as never });
  } catch (e) {
    say((e as Error).message);
  }
}

/** Asks the server which steps are necessary, and shows only those. */
export async function necessary(t: Trace): Promise<void> {
  if (canReplay.value) await remade(t, "necessary");
  else say(live.value ? "Only a stored run has necessary steps." : needsModel(t));
}

function Filters({ t, known, needed }: { t: Trace; known: boolean; needed: number }) {
  const f = view.value.filter;
  const toggle = (to: "cone" | "necessary" | "fold" | "all", text: string, title: string) => (
    <button class="tab" aria-pressed={f === to} title={title} onClick={() => (f === to ? clear("filter") : go({ filter: to }, "scrub"))}>
      {text}
    </button>
  );
  if (t.length < 2) return null;
  const inCone = verdictCone.value.size;
  const replays = canReplay.value && t.check.kind !== "timed";
  // These analyses are about the one step that fails, and a lasso has none.
  const analysed = replays && t.loop === undefined;
  return (
    <div class="tabs" role="group" aria-label="show only">
      {(f === "cone" || (inCone < t.length - 1 && !t.foreign && t.loop === undefined)) && toggle("cone", `only what led to step ${verdictStep(t)} (${inCone} of ${t.length - 1})`, "the causal past of that step, and all necessary steps (c)")}
      {known && (f === "necessary" || needed < t.length - 1) && toggle("necessary", `only necessary (${needed})`, "a minimal set of steps that reproduces the result (n)")}
      {!known && analysed && (
        <button class="tab" title="replay the run once without each step" onClick={() => void necessary(t)}>
          find necessary steps
        </button>
      )}
      {replays && t.check.exhaustive !== true && t.check.minimised === undefined && !(known && needed === t.length - 1) && (
        <button class="tab" title="drop the steps that the result does not need" onClick={() => void remade(t, "minimise")}>
          shorten
        </button>
      )}
      {t.check.verdict === "violated" && analysed && (
        <button class="tab" title="the most similar run in which the property is triggered and holds (x)" onClick={() => void compareNearest()}>
          nearest passing run
        </button>
      )}
      {t.risk.length === 0 && analysed && t.check.at !== undefined && (
        <button class="tab" title="for each state, the fraction of random continuations that have this outcome" onClick={() => void remade(t, "risk")}>
          estimate risk per state
        </button>
      )}
      {t.steps.some((s) => s.idle) && toggle("all", "show idle steps", "heartbeats, and other steps that only send messages")}
      {toggle("fold", "fold uneventful steps", "steps that change neither a property nor a pinned value (f)")}
    </div>
  );
}
