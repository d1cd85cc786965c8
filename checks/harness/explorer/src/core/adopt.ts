// Derives lanes for another tool's trace, which has no actors. Each key of one variable becomes a lane.

import { picks, type Span, type Trace } from "./itf.ts";
import { canonical, children, shape, show, type Value } from "./value.ts";

/** A map with more keys than this is treated as data, not as actors. */
const MAX_LANES = 200;

function entries(v: Value): Map<string, Value> | null {
  // TLC writes a function as a record if its keys are strings, and as a sequence if they are 1..n.
  if (!["record", "map", "list", "tuple"].includes(shape(v).is)) return null;
  const all = children(v);
  const named = new Map(all);
  return named.size === all.length ? named : null;
}

/**
 * The state variables whose keys can serve as diagram lanes: functions that have at least two
 * keys, no two that look the same, and the same keys in every state.
 */
export function laneVars(trace: Trace): string[] {
  return trace.vars.filter((name) => {
    const first = entries(trace.states.get(0)[name]);
    if (first === null || first.size < 2 || first.size > MAX_LANES) return false;
    const keys = [...first.keys()].sort().join();
    for (let i = 1; i < trace.length; i++)
      if ([...(entries(trace.states.get(i)[name])?.keys() ?? [])].sort().join() !== keys) return false;
    return true;
  });
}

/** The variable that has an entry for each process: `pc`, or else the first whose keys include every `self` of an action. */
export function processVar(trace: Trace): string {
  const candidates = laneVars(trace).sort();
  if (candidates.includes("pc")) return "pc";
  const selves = trace.steps.flatMap((_, i) => picked(trace, i).get("self") ?? []);
  return (
    candidates.find(
      (name) => selves.length > 0 && selves.every((own) => entries(trace.states.get(0)[name])?.has(own)),
    ) ?? ""
  );
}

/**
 * Adds a diagram lane for each key of a variable, and shows the key's values as bars. A step is placed on the
 * lane of its `self`, or else on the only lane whose value it changes, or else on the only one among its arguments.
 */
export function adopt(trace: Trace, name: string): Trace {
  const at = (i: number): Map<string, Value> => entries(trace.states.get(i)[name]) ?? new Map<string, Value>();
  const ids = [...at(0).keys()];
  const spans: Span[] = [];
  const open = new Map<string, Span & { key: string }>();
  const steps = trace.steps.map((step, i) => {
    const now = at(i);
    const changed = ids.filter((id) => {
      const key = canonical(now.get(id));
      const last = open.get(id);
      if (last?.key === key) return false;
      if (last) last.to = i;
      const span = { actor: id, label: show(now.get(id), 40), from: i, key };
      open.set(id, span);
      spans.push(span);
      return true;
    });
    const picks = picked(trace, i);
    const named = [[picks.get("self")], changed, [...picks.values()]].map((some) =>
      ids.filter((id) => some.includes(id)),
    );
    const actor = i === 0 ? undefined : named.find((lanes) => lanes.length === 1)?.[0];
    return actor === undefined ? step : { ...step, actor };
  });
  return {
    ...trace,
    actors: ids.map((id) => ({ id, name: /^-?\d+$/.test(id) ? `process ${id}` : id, role: name })),
    steps,
    spans,
  };
}

/** The values that step `i`'s action chose nondeterministically (`mbt::nondetPicks`), as text. */
function picked(trace: Trace, i: number): Map<string, string> {
  return new Map(picks(trace, i).map(([name, value]) => [name, show(value, 60)]));
}
