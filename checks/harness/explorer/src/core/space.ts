// The first states of a model as a tree of shortest runs: its layout, and the moves within it.

import type { Alternative } from "./trace.ts";

/** The first states of a model, in breadth-first order. */
export interface Graph {
  model: string;
  says: string;
  nodes: { level: number; parent: number | null; token: string; breaks: string[]; end: boolean }[];
  edges: { from: number; to: number; kind: string }[];
  /** The step of each edge. */
  steps: Partial<Alternative>[];
  levels: number[];
  /** True if the graph is truncated: more states exist. */
  cut: boolean;
  kinds: string[];
  claims: { id: string; text: string; kind: string }[];
}

export interface Transition {
  from: SpaceState;
  to: SpaceState;
  label: string;
  actor: string | undefined;
  breaks: string[];
}

export interface SpaceState {
  index: number;
  depth: number;
  /** The vertical position. Each leaf has a row of its own, and a parent is centred on its descendants. */
  row: number;
  token: string;
  isTerminal: boolean;
  /** The properties that fail in this state, or in a step that leads to it. */
  breaks: string[];
  /** The previous state of a shortest run. The step from it is the first of `incoming`. */
  parent: SpaceState | undefined;
  children: SpaceState[];
  incoming: Transition[];
  outgoing: Transition[];
}

export interface Space {
  states: SpaceState[];
  /** The states of each depth, from top to bottom. */
  columns: SpaceState[][];
  rows: number;
}

export function buildSpace(graph: Graph): Space {
  const states: SpaceState[] = [];
  const columns: SpaceState[][] = [];

  for (const [index, { level, token, end, breaks, parent: parentIndex }] of graph.nodes.entries()) {
    const parent = states[parentIndex ?? -1];
    const state = {
      index,
      depth: level,
      row: 0,
      token,
      isTerminal: end,
      breaks,
      parent,
      children: [],
      incoming: [],
      outgoing: [],
    };
    states.push(state);
    parent?.children.push(state);
    (columns[level] ??= []).push(state);
  }

  for (const [index, edge] of graph.edges.entries()) {
    const from = states[edge.from] as SpaceState;
    const to = states[edge.to] as SpaceState;
    const { label, actor, breaks = [] } = graph.steps[index] ?? {};

    const transition = { from, to, label: label || edge.kind, actor, breaks };
    from.outgoing.push(transition);
    to.incoming.push(transition);
    to.breaks = [...new Set([...to.breaks, ...breaks])];
  }
  return { states, columns, rows: assignRows(columns[0] ?? [], 0) };
}

// Returns the first row below these subtrees.
function assignRows(siblings: SpaceState[], firstRow: number): number {
  let top = firstRow;
  for (const state of siblings) {
    const bottom = Math.max(top + 1, assignRows(state.children, top));
    state.row = (top + bottom) / 2;
    top = bottom;
  }
  return top;
}

/** A shortest run to a state, from its initial state on. */
export function runTo(state: SpaceState): SpaceState[] {
  const run = [state];
  for (let earlier = state.parent; earlier !== undefined; earlier = earlier.parent) run.unshift(earlier);
  return run;
}

/** The state that a key selects. Up and down stay within one depth. */
export function stateForKey(space: Space, state: SpaceState, key: string): SpaceState | undefined {
  const column = space.columns[state.depth] ?? [];
  const violating = space.states.filter((other) => other.breaks.length > 0);

  const targets: Record<string, SpaceState | undefined> = {
    ArrowLeft: state.parent ?? state,
    ArrowRight: state.children[0] ?? state.outgoing.find(({ to }) => to !== state)?.to ?? state,
    ArrowUp: column[column.indexOf(state) - 1] ?? state,
    ArrowDown: column[column.indexOf(state) + 1] ?? state,
    Home: space.states[0],
    e: violating.find((other) => other.index > state.index) ?? violating[0],
  };
  return targets[key];
}
