// The alternatives panel: the other enabled actions, and the properties that each would violate. With a live
// model, the user can take one.

import { signal } from "@preact/signals";
import { deadEnd, pathTo } from "../core/exploration.ts";
import type { Alternative, Trace } from "../core/itf.ts";
import { brief, offerWords, propertyText, violates } from "../core/words.ts";
import { Ahead } from "./ahead.tsx";
import * as api from "./api.ts";
import { embedded } from "./embedded.ts";
import { explore, take } from "./exploring.tsx";
import { hasModel, LiveCommand, needsCommand } from "./model.tsx";
import { Aside, Muted } from "./muted.tsx";
import { live, step } from "./store.ts";

/**
 * The enabled actions to show at step `i`. For a live model or the initial state they are those of state `i`.
 * Otherwise they are the alternatives to step `i`, from state `i - 1`.
 */
export function offers(t: Trace, i: number): { at: number; list: Alternative[] } {
  const at = live.value || i === 0 ? i : i - 1;
  return { at, list: t.alternatives[at] ?? [] };
}

/**
 * Sorts actions for their digit shortcuts: first those that violate a property, then the action taken, then
 * those that change the state.
 */
export function ordered(list: Alternative[]): Alternative[] {
  const rank = (a: Alternative): number => (a.breaks.length > 0 ? 0 : a.taken ? 1 : a.effect ? 2 : 3);
  return list
    .map((a, k) => ({ a, k }))
    .sort((x, y) => rank(x.a) - rank(y.a) || x.k - y.k)
    .map(({ a }) => a);
}

/** Whether the user has opened the alternatives of a stored run. They then stay open from step to step. */
const isUnfolded = signal(false);

/** The alternatives panel. */
export function Elsewhere({ t, i }: { t: Trace; i: number }) {
  const isOpen = live.value || isUnfolded.value;

  return (
    <section class="elsewhere" aria-labelledby="h-else" tabIndex={0}>
      <div class="panel-head">
        <h2 id="h-else">
          {live.value ? (
            "What can happen next"
          ) : (
            <button class="steplink" aria-expanded={isOpen} onClick={() => (isUnfolded.value = !isOpen)}>
              {isOpen ? "▾" : "▸"} {i > 0 ? `Instead of step ${i}` : "The possible first steps"}
            </button>
          )}
        </h2>
        <Continue t={t} />
      </div>
      {isOpen && <Offers t={t} i={i} />}
      {isOpen && (embedded || !api.served) && needsCommand(t) && (
        <p class="live-command muted">
          <LiveCommand t={t} />
        </p>
      )}
      {live.value && <Ahead t={t} />}
    </section>
  );
}

function Offers({ t, i }: { t: Trace; i: number }) {
  const { at, list } = offers(t, i);
  if (list.length === 0) {
    const end = live.value && i === t.length - 1;
    return (
      <Aside>
        {end
          ? "No action is enabled in this state."
          : t.alternatives.length === 0
            ? "This trace does not record alternative actions."
            : "No alternatives were recorded for this state."}
      </Aside>
    );
  }
  const all = ordered(list);
  // The inspector already shows the step that a stored run takes.
  const sorted = all.filter((a) => (a.taken ? live.value || i === 0 : a.effect));
  const idle = all.filter((a) => !a.effect && !a.taken);
  return (
    <>
      {sorted.length === 0 && <Aside>No other step changes the state.</Aside>}
      <ol class="offers">
        {families(t, sorted).map((family) =>
          family.of.length === 1 ? (
            <Offer
              key={family.of[0]?.a.token}
              a={family.of[0]?.a as Alternative}
              n={family.of[0]?.n as number}
              at={at}
              t={t}
            />
          ) : (
            <li key={family.name} class="family">
              <details>
                <summary>
                  {family.name} <Muted>{family.of.length} variants</Muted>
                </summary>
                <ol class="offers">
                  {family.of.map(({ a, n }) => (
                    <Offer key={`${a.token}${n}`} a={a} n={n} at={at} t={t} />
                  ))}
                </ol>
              </details>
            </li>
          ),
        )}
      </ol>
      {idle.length > 0 && (
        <details>
          <summary class="muted">{idle.length} with no effect</summary>
          <ol class="offers">
            {idle.slice(0, 60).map((a, n) => (
              <Offer key={`${a.token}${n}`} a={a} n={99} at={at} t={t} />
            ))}
          </ol>
        </details>
      )}
    </>
  );
}

/**
 * Up to this many actions are listed individually. Longer lists are sorted by actor, and similar actions are
 * grouped.
 */
const FEW = 12;

interface Family {
  name: string;
  of: { a: Alternative; n: number }[];
}

function families(t: Trace, sorted: Alternative[]): Family[] {
  const all = sorted.map((a, n) => ({ a, n }));
  if (sorted.length <= FEW) return all.map((one) => ({ name: one.a.token, of: [one] }));
  const out = new Map<string, Family>();
  for (const one of all) {
    // Violating actions and the action taken are never grouped.
    const name = one.a.breaks.length > 0 || one.a.taken ? `${one.a.token}${one.n}` : variant(t, offerWords(t, one.a));
    const known = out.get(name);
    if (known) known.of.push(one);
    else out.set(name, { name, of: [one] });
  }
  const who = (f: Family): number =>
    f.of[0]?.a.taken && !live.value
      ? t.actors.length
      : f.of[0]?.a.breaks.length || f.of[0]?.a.taken
        ? -1
        : t.actors.findIndex((actor) => f.name.startsWith(actor.name));
  return [...out.values()]
    .map((f, k) => ({ f, k }))
    .sort((x, y) => who(x.f) - who(y.f) || x.k - y.k)
    .map(({ f }) => f);
}

// The group name of an action: the actor's name and the words before the part that varies. For example,
// `replica 1 crashes after 2 outputs` and `replica 1 crashes after 3 outputs` form one group.
function variant(t: Trace, label: string): string {
  const actor = t.actors.find((a) => label.startsWith(`${a.name}:`) || label.startsWith(`${a.name} `));
  const rest = actor === undefined ? label : label.slice(actor.name.length);
  return `${actor?.name ?? ""}${rest.split(/[,;(]| after | with | \d/)[0] ?? ""}`.trim();
}

function Offer({ a, n, at, t }: { a: Alternative; n: number; at: number; t: Trace }) {
  const words = (
    <>
      {live.value && n < 9 && <kbd>{n + 1}</kbd>} {brief(offerWords(t, a))} <Effect t={t} a={a} />
    </>
  );
  return (
    <li class={a.taken ? "taken" : a.breaks.length > 0 ? "breaks" : a.effect ? "" : "idle"}>
      {hasModel.value && deadEnd(a) === undefined ? (
        <button class="offer" title={a.label} onClick={() => take(t, at, a)}>
          {words}
        </button>
      ) : (
        <span class="offer" title={a.label}>
          {words}
        </span>
      )}
    </li>
  );
}

function Effect({ t, a }: { t: Trace; a: Alternative }) {
  if (a.breaks.includes("no-panic")) return <span class="tone-violated">✗ panics</span>;
  if (a.breaks.length > 0)
    return (
      <span class="tone-violated">
        {violates(a.breaks, (id) => propertyText(t, id), 40)}
        {a.taken ? " (taken)" : ""}
      </span>
    );
  if (a.taken) return <b class="muted">taken</b>;
  if (a.outside) return <Muted>leaves the bounds</Muted>;
  return a.effect ? null : <Muted>no effect</Muted>;
}

function Continue({ t }: { t: Trace }) {
  if (!hasModel.value || t.steps[step.value]?.panics || (live.value && t.length === 1)) return null;

  // Distinct keys make these two elements. Otherwise the second would inherit the focus, and Enter would undo a step.
  return live.value ? (
    <button key="undo" class="tab" onClick={() => explore(t, pathTo(t, t.length - 2))}>
      undo a step
    </button>
  ) : (
    <button key="continue" class="tab" onClick={() => explore(t, pathTo(t, step.value))}>
      continue live from step {step.value}
    </button>
  );
}
