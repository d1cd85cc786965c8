// The state of an interactive exploration: the path that is shown, and the branches that the user has left.
//
// Every path is read from a trace that the server has returned. A URL only requests a path: it may omit the initial
// state, end in steps that no longer exist, or be ahead of the trace on screen.

import type { Alternative, Trace } from "./trace.ts";

/** A run of a model, by the tokens of its initial state and of its actions. State `n` follows `n` actions. */
export interface Path {
  readonly initial: string;
  readonly actions: readonly string[];
}

export interface Exploration {
  readonly model: string;
  readonly shown: Path;
  /** The paths that the user has left, oldest first. */
  readonly branches: readonly Path[];
}

/** Beyond this many branches, the oldest but the first is forgotten. */
const MAX_BRANCHES = 12;

/** The path to a state of `trace`; by default to its last one. */
export function pathTo(trace: Trace, state = trace.length - 1): Path {
  const steps = trace.steps.slice(0, Math.max(0, state) + 1).filter((step) => !step.panics);
  const [initial = "", ...actions] = steps.map((step) => step.token);
  return { initial, actions };
}

/** The path that takes `action` in a state of `trace`. */
export function pathThrough(trace: Trace, state: number, action: Alternative): Path {
  const { initial, actions } = pathTo(trace, state);
  return { initial, actions: [...actions, action.token] };
}

/** The form of a path in URLs and requests. */
export const tokensOf = ({ initial, actions }: Path): string[] => [initial, ...actions];

export const startsWith = (path: Path, prefix: Path): boolean =>
  path.initial === prefix.initial && prefix.actions.every((token, index) => path.actions[index] === token);

export const isSame = (one: Path, other: Path): boolean => startsWith(one, other) && startsWith(other, one);

/** Why an action leads to no state that could be shown, if it does not. */
export function deadEnd({ breaks, outside, effect, taken }: Alternative): string | undefined {
  if (breaks.includes("no-panic")) return "This step panics, so it leads to no state.";
  if (outside) return "This step leaves the bounds of the model.";
  return effect || taken || breaks.length > 0 ? undefined : "This step has no effect.";
}

/** Begins at a stored run, which becomes the main branch. The branches of another run are forgotten. */
export function branchFrom(earlier: Exploration | null, model: string, run: Path): Exploration {
  const main = earlier?.model === model ? earlier.branches[0] : undefined;
  return { model, shown: run, branches: earlier && main && isSame(main, run) ? tabs(earlier) : [run] };
}

/** Shows `path`. The path before it becomes a branch, unless the user can still reach its end otherwise. */
export function arrive(earlier: Exploration | null, model: string, path: Path): Exploration {
  if (earlier?.model !== model) return { model, shown: path, branches: [] };

  const { shown, branches } = earlier;
  const isContained = (other: Path): boolean => startsWith(other, shown);
  const isTab = branches.some((branch) => isSame(branch, path));
  // A switch between tabs removes none of them.
  const isLeft = isTab || !(isContained(path) || branches.some(isContained));

  const all = isLeft ? tabs(earlier) : branches;
  return { model, shown: path, branches: all.length > MAX_BRANCHES ? all.toSpliced(1, 1) : all };
}

/** The paths that the user can switch between. One of them is shown. */
export const tabs = ({ shown, branches }: Exploration): readonly Path[] =>
  branches.some((branch) => isSame(branch, shown)) ? branches : [...branches, shown];

/** The tab before or after the one that is shown. */
export function neighbour(exploration: Exploration, offset: 1 | -1): Path {
  const all = tabs(exploration);
  const index = all.findIndex((path) => isSame(path, exploration.shown));
  return all.at((index + offset) % all.length) ?? exploration.shown;
}
