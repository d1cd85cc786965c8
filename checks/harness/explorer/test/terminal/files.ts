// Random trace files, as Quint, Apalache and TLC write them.

import type { Random } from "../core/random.ts";

type State = Record<string, unknown>;
type Tool = "quint" | "apalache" | "tlc";
interface Step {
  state: State;
  action: string;
  picks: State;
}

const int = (n: number): unknown => ({ "#bigint": String(n) });

/** A value as TLC writes it, which has only atoms, sequences and records. */
function tlcValue(random: Random, depth: number): unknown {
  const kind = random.below(depth === 0 ? 3 : 6);
  if (kind < 3) return [random.below(12), random.pick(["a", "b", "e f"]), random.below(2) === 0][kind];
  if (kind === 3) return Array.from({ length: random.below(4) }, () => tlcValue(random, depth - 1));
  if (kind === 4) return { tag: random.pick(["Red", "None"]), value: tlcValue(random, depth - 1) };
  return Object.fromEntries(
    ["x", "y", "z.w"].filter(() => random.below(3) > 0).map((name) => [name, tlcValue(random, depth - 1)]),
  );
}

/** The same value in another spelling: sets and maps reversed, and integers unwrapped. */
function respelled(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(respelled);
  if (typeof value !== "object" || value === null) return value;
  if ("#bigint" in value) return Number(value["#bigint"]);
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [
      key,
      key === "#set" || key === "#map" ? (respelled(inner) as unknown[]).reverse() : respelled(inner),
    ]),
  );
}

function run(random: Random, tool: Tool): Step[] {
  const isNumbered = random.below(2) === 0;
  const processes: (number | string)[] = (isNumbered ? [1, 2, 3] : ["p", "q", "r"]).slice(0, 1 + random.below(3));
  const name = (process: number | string): unknown =>
    typeof process === "number" && tool !== "tlc" ? int(process) : process;
  const table = (places: string[]): unknown =>
    tool !== "tlc"
      ? { "#map": processes.map((process, i) => [name(process), places[i]]) }
      : isNumbered
        ? places
        : Object.fromEntries(processes.map((process, i) => [process, places[i]]));
  const value = (depth = 2): unknown => (tool === "tlc" ? tlcValue(random, depth) : random.value(depth));
  const variable = random.pick(["pc", "at"]);
  let places = processes.map(() => "idle");
  let data: State = { a: value(), b: value(), limit: value() };
  return Array.from({ length: 2 + random.below(6) }, () => {
    places = places.map((place) => (random.below(4) === 0 ? random.pick(["idle", "wait", "in"]) : place));
    const next = (old: unknown): unknown =>
      [old, old, respelled(old), value(), tool === "tlc" ? value() : random.altered(old)][random.below(5)];
    data = { ...data, a: next(data["a"]), b: next(data["b"]) };
    const chosen = ["self", "k", "v"].filter(() => random.below(2) === 0);
    const pick = (key: string): unknown => (key === "v" ? value(1) : name(random.pick(processes)));
    const wrap = (picked: unknown): unknown =>
      tool !== "quint"
        ? picked
        : random.below(3) === 0
          ? { tag: "None", value: { "#tup": [] } }
          : { tag: "Some", value: picked };
    const picks = Object.fromEntries(chosen.map((key) => [key, wrap(pick(key))]));
    return { state: { ...data, [variable]: table(places) }, action: random.pick(["Enter", "quit", "push"]), picks };
  });
}

/** A random trace file, which may end in a loop or in stuttering. */
export function randomFile(random: Random): unknown {
  const tool = random.pick<Tool>(["quint", "apalache", "tlc"]);
  const steps = run(random, tool);
  const loop = random.below(2) === 0 ? random.below(steps.length) : undefined;
  if (tool !== "tlc") {
    const states = steps.map(({ state, action, picks }) =>
      tool === "quint" ? { ...state, "mbt::actionTaken": action, "mbt::nondetPicks": picks } : state,
    );
    return { "#meta": { source: tool === "quint" ? "gate.qnt" : "Gate.tla" }, states, loop };
  }
  const numbered = (i: number): unknown => [i + 1, steps[i]?.state];
  const edge = (from: number, to: number): unknown => [
    numbered(from),
    { name: steps[to]?.action, location: { beginLine: 4, module: "Gate" }, context: steps[to]?.picks },
    numbered(to),
  ];
  const action = [
    ...steps.slice(1).map((_, i) => edge(i, i + 1)),
    ...(loop === undefined ? [] : [edge(steps.length - 1, loop)]),
  ];
  // TLC writes both lists in any order.
  return { counterexample: { state: steps.map((_, i) => numbered(i)).reverse(), action: action.reverse() } };
}
