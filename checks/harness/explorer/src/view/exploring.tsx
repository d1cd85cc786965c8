// Connects an exploration to the page: it follows the traces that the server returns, and requests other paths.

import { effect, signal } from "@preact/signals";
import {
  arrive,
  branchFrom,
  deadEnd,
  type Exploration,
  isSame,
  neighbour,
  type Path,
  pathThrough,
  pathTo,
  tabs,
  tokensOf,
} from "../core/exploration.ts";
import type { Alternative, Trace } from "../core/trace.ts";
import { count } from "../core/words.ts";
import { checkName } from "./api.ts";
import { Muted } from "./muted.tsx";
import { go, live, say, select, trace, view } from "./store.ts";

export const exploration = signal<Exploration | null>(null);

effect(() => {
  const { page, id } = view.value;
  const t = trace.value;
  // The previous trace stays on screen until the server has answered.
  if (page === "model" && t?.id === id) exploration.value = arrive(exploration.peek(), id, pathTo(t));
  else if (page !== "model" && page !== "trace") exploration.value = null;
});

/** Opens a path of the model that is explored. */
export const openPath = (tokens: string[]): void => go({ path: tokens, step: undefined as never });

/** Opens a path of the model of `t`. If that is a stored run, an exploration begins. */
export function explore(t: Trace, path: Path): void {
  if (!live.value) exploration.value = branchFrom(exploration.value, checkName(t.check), pathTo(t));
  const id = live.value ? view.value.id : checkName(t.check);
  go({ page: "model", id, path: tokensOf(path), step: undefined as never });
}

/** Takes an action in a state of `t`. */
export function take(t: Trace, state: number, action: Alternative): void {
  const reason = deadEnd(action);
  if (reason !== undefined) say(reason);
  else if (action.taken) select(state + 1, "jump");
  else explore(t, pathThrough(t, state, action));
}

/** Goes to the previous or the next branch. */
export function switchBranch(offset: 1 | -1): void {
  const now = exploration.value;
  if (live.value && now !== null && tabs(now).length > 1) openPath(tokensOf(neighbour(now, offset)));
  else say("No other branch yet: take an alternative first.");
}

/** The tabs of the branches, above the diagram. */
export function BranchStrip() {
  const now = exploration.value;
  if (!live.value || now === null || now.branches.length === 0) return null;

  return (
    <nav class="branches" aria-label="branches">
      {tabs(now).map((path, index) => (
        <button
          type="button"
          key={tokensOf(path).join(".")}
          class="tab"
          aria-pressed={isSame(path, now.shown)}
          onClick={() => openPath(tokensOf(path))}
        >
          {index === 0 ? "main" : `branch ${index}`} <Muted>· {count(path.actions.length, "step")}</Muted>
        </button>
      ))}
    </nav>
  );
}
