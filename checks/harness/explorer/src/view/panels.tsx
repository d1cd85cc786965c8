// The panels for the selected step: what changed, why it happened, and what else could have happened.

import { relation } from "../core/causal.ts";
import type { Trace } from "../core/itf.ts";
import { actorName, brief, count, duration, flipsAt, message, stepWords, truth, verdictStep } from "../core/words.ts";
import { briefly, isGuessed } from "../core/places.ts";
import * as api from "./api.ts";
import { Effects } from "./effects.tsx";
import { Logs } from "./logs.tsx";
import { Elsewhere } from "./elsewhere.tsx";
import { canReplay, hasModel, needsCommand, needsModel } from "./model.tsx";
import { Aside, Muted } from "./muted.tsx";
import { hasBothSides, Refusal } from "./refinement.tsx";
import { everyProperty } from "./scene.ts";
import { PropertyId } from "./source.tsx";
import { Changed, changedTitle, isUnfinished, Modes, Variables } from "./state.tsx";
import { causes, clear, go, inspecting, live, say, second, select, step, trace, verdictCone, view } from "./store.ts";

/** The inspector. The causes and the other actions have parts of their own, so that a long list of changes cannot push them out of view. */
export function Panels() {
  const t = trace.value;
  if (t === null || !inspecting.value) return null;

  const i = step.value;
  return (
    <aside class={`panels${hasBothSides(t) ? " two-sided" : ""}${live.value ? " live" : ""}`} aria-label="inspector">
      <div class="explanation" tabIndex={0}>
        <section aria-labelledby="h-changed">
          <Moment t={t} i={i} />
          <Refusal t={t} i={i} />
          <Logs t={t} i={i} />
          <Effects t={t} i={i} />
          <div class="panel-head">
            <h2 id="h-changed">
              {t.steps[i]?.panics
                ? "The state before the panic"
                : isUnfinished(t, i)
                  ? t.check.kind === "timed"
                    ? "The state at the deadline"
                    : "The model's state, which refuses this step"
                  : changedTitle(i)}
            </h2>
            {!isUnfinished(t, i) && <Modes />}
          </div>
          <Changed t={t} i={i} />
          <Flips t={t} i={i} />
          {(t.foreign || view.value.diff === "full" || view.value.hide !== undefined) && <Variables t={t} />}
          {(t.properties.length > 1 || view.value.diff === "full") && <Properties t={t} i={i} />}
        </section>
      </div>
      <div class="context">
        <section class="reasons" aria-labelledby="h-why" tabIndex={0}>
          <h2 id="h-why">Why</h2>
          <Why t={t} i={i} />
        </section>
        {(t.alternatives.length > 0 || hasModel.value || needsCommand(t)) && <Elsewhere t={t} i={i} />}
      </div>
    </aside>
  );
}

/** Every property with its whole sentence, and its value in state `i`. */
function Properties({ t, i }: { t: Trace; i: number }) {
  if (t.properties.length === 0) return null;
  const value = (kind: string, c: string | undefined): string =>
    kind === "sometimes" ? (c === "T" ? "reached" : "not reached") : truth(c);
  return (
    <details class="properties">
      <summary>
        {count(t.properties.length, "property", "properties")} in state {i}
      </summary>
      <button
        class="tab"
        aria-pressed={everyProperty.value}
        onClick={() => (everyProperty.value = !everyProperty.value)}
      >
        show all in the diagram
      </button>
      {t.properties.map((p) => (
        <p key={p.name}>
          <PropertyId check={api.checkName(t.check)} id={p.name} /> {p.text}:{" "}
          <span class={value(p.kind, p.values[i]) === "fails" ? "tone-violated" : "muted"}>
            {[value(p.kind, p.values[i]), p.why[i] ?? []].flat().join("; ")}
          </span>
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
      {s.time !== undefined && <Muted> at {duration(s.time)}</Muted>}
      {s.src !== undefined && !t.excerpts.has(s.src) && <Muted> ({s.src})</Muted>}
    </p>
  );
}

/** The properties whose value step `i` changes. */
function Flips({ t, i }: { t: Trace; i: number }) {
  const flips = flipsAt(t, i).map((f) => (
    <p
      key={f.name}
      class={f.to === "violated" ? "flip tone-violated" : f.to === "reached" ? "flip tone-example" : "flip"}
    >
      {f.name}: <b>{f.to}</b>
      {f.id !== f.name && <span class="id">{f.id}</span>}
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
  // A simulation chooses only its deviations. All other steps follow from those.
  const deviations = needed.filter((k) => t.steps[k]?.kind === "deviation");
  if (deviations.length > 0)
    return (
      <p>
        The run deviates from one without delays and faults only at{" "}
        {deviations.map((k, n) => [n > 0 && ", ", <Step key={k} i={k} />])}.
      </p>
    );

  const written = new Map<number, string[]>();
  for (const e of t.evidence) if (e.since > 0) written.set(e.since, [...(written.get(e.since) ?? []), briefly(t, e)]);
  return (
    <>
      {written.size > 0 && !isGuessed(t) && (
        <ol class="causes" aria-label="steps that wrote the relevant values, latest first">
          {[...written]
            .sort(([a], [b]) => b - a)
            .map(([k, values]) => (
              <li key={k} class="wrote">
                <Step i={k} />: {values.join(", ")}
              </li>
            ))}
        </ol>
      )}
      {needed.length !== end && (
        <p>Only these steps are necessary: {needed.map((k, n) => [n > 0 && ", ", <Step key={k} i={k} />])}.</p>
      )}
    </>
  );
}

/** For a step that does not decide the verdict: shows its direct causes, and whether the verdict needs this step. */
function Causes({ t, i, end }: { t: Trace; i: number; end: number }) {
  const got = message(t, t.steps[i]?.recv);
  const direct = (causes.value[i] ?? [])
    .filter((k) => k > 0 && k !== got?.sent && t.steps[k]?.kind !== "omitted")
    .reverse();
  const necessary = t.steps[i]?.necessary;
  if (i === 0) return <Aside>The run begins here.</Aside>;
  if (t.check.engine === "quorate oracle" && i === end)
    return <p>No allowed order of the steps gets further than this one.</p>;
  if (t.foreign)
    return (
      <Aside>
        The trace names no causes.{" "}
        {direct[0] !== undefined && (
          <>
            Previous step on this lane: <Step i={direct[0]} />.
          </>
        )}
      </Aside>
    );
  return (
    <>
      {got && (
        <p>
          {actorName(t, got.src)} sent the message at <Step i={got.sent} />.
        </p>
      )}
      {direct.length > 0 && (
        <ol class="causes" aria-label="direct causes">
          {direct.map((k) => (
            <li key={k}>
              After <Step i={k} /> {brief(stepWords(t, k))}
            </li>
          ))}
        </ol>
      )}
      {!got && direct.length === 0 && <Aside>No message or earlier step of the same actor leads to this one.</Aside>}
      {necessary !== undefined && i <= end && (
        <p>
          {necessary
            ? `Step ${i} is one of the steps necessary for step ${end}.`
            : `Step ${end} also happens without step ${i}.`}
        </p>
      )}
      {i > end && <Aside>The verdict was reached earlier, at step {end}.</Aside>}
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
export async function remade(t: Trace, what: api.Remake): Promise<void> {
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
  const toggle = (to: "cone" | "necessary" | "all", text: string, title: string) => (
    <button
      class="tab"
      aria-pressed={f === to}
      title={title}
      onClick={() => (f === to ? clear("filter") : go({ filter: to }, "scrub"))}
    >
      {text}
    </button>
  );
  if (t.length < 2) return null;
  const inCone = verdictCone.value.size;
  return (
    <div class="tabs" role="group" aria-label="show only">
      {(f === "cone" || (inCone > 1 && inCone < t.length - 1 && !t.foreign && t.loop === undefined)) &&
        toggle(
          "cone",
          `only what led to step ${verdictStep(t)} (${inCone} of ${t.length - 1})`,
          "the causal past of that step, and all necessary steps (c)",
        )}
      {known &&
        (f === "necessary" || needed < t.length - 1) &&
        toggle("necessary", `only necessary (${needed})`, "a minimal set of steps that reproduces the result (n)")}
      {t.steps.some((s) => s.idle) &&
        toggle("all", "show idle steps", "heartbeats, and other steps that only send messages")}
    </div>
  );
}
