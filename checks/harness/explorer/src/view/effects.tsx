// The effects of a step, each with the source that makes it and the functions that lead there.

import type { Effect, Trace } from "../core/trace.ts";
import { Entry } from "./logs.tsx";
import { Muted } from "./muted.tsx";

/** A longer list starts closed, because it would push the changes of the state out of the window. */
const MAX_OPEN = 8;

export function Effects({ t, i }: { t: Trace; i: number }) {
  const effects = t.steps[i]?.effects ?? [];
  if (effects.length === 0) return null;

  return (
    <details class="logs" key={i} open={effects.length <= MAX_OPEN}>
      <summary>effects: {effects.length}</summary>
      <ul aria-label="effects">
        {effects.map((effect, index) => (
          <Entry key={index} t={t} place={effect.place} below={<Callers t={t} effect={effect} />}>
            <b class="muted">{effect.method}</b> <span class="arguments">{effect.text}</span>
          </Entry>
        ))}
      </ul>
    </details>
  );
}

function Callers({ t, effect }: { t: Trace; effect: Effect }) {
  // The effect's own excerpt already shows the function that has its line.
  const others = effect.callers.filter(({ place }) => place === undefined || place !== effect.place);
  // Without debug information, the `handle` of each wrapper would read the same.
  const callers = [...new Map(others.map((caller) => [`${caller.name} ${caller.place}`, caller])).values()];

  return (
    <ul class="callers">
      {callers.map(({ name, place }, index) => (
        <Entry key={index} t={t} place={place}>
          <Muted>within</Muted> {name}
        </Entry>
      ))}
    </ul>
  );
}
