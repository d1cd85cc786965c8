// Sorts what a step changed for a reader: the acting node first, then the messages, then the checker's own variables.

import { diff, type Change } from "./diff.ts";
import type { Trace } from "./itf.ts";
import { ownerOf } from "./places.ts";
import { modelPart } from "./variables.ts";
import { canonical, shape, show, type Value } from "./value.ts";

/** A message that has entered or left the network. */
export interface MessageChange {
  isSent: boolean;
  /** `replica 0 → replica 1`; empty if the message is not in an envelope. */
  route: string;
  message: Value;
}

export interface Effects {
  /** The variables of the code, or of the model if there is no code. */
  state: Change | null;
  messages: MessageChange[];
  /** The variables that a world keeps beside its nodes. */
  bookkeeping: Change | null;
}

/** The variables that hold messages in flight. A set is serialised as a list, whose positions mean nothing. */
const NETWORKS = ["network", "connections", "messages", "msgs", "in_flight"];

/** The parts of a world's node, in the order in which they are shown. */
const NODE_PARTS = ["memory", "disk", "unsynced", "armed"];

/** The changes to `vars` from state `from` to state `to`. */
export function effects(trace: Trace, from: number, to: number, vars: readonly string[]): Effects {
  const before = takeMessages(trace, from, vars);
  const after = takeMessages(trace, to, vars);
  const whole = diff(before.state, after.state);

  const isWorld = !trace.foreign && trace.vars.includes("nodes") && trace.vars.includes("ghost");
  const isBookkeeping = ({ name }: Change): boolean => isWorld && name !== "nodes";
  const part = (under: Change[] = []): Change | null =>
    whole === null || under.length === 0 ? null : { ...whole, under };
  const state = part(whole?.under.filter((change) => !isBookkeeping(change)));

  return {
    state: state && actorFirst(trace, trace.steps[to]?.actor, state, []),
    messages: [
      ...missing(before.messages, after.messages).map((message) => describe(trace, message, false)),
      ...missing(after.messages, before.messages).map((message) => describe(trace, message, true)),
    ],
    bookkeeping: part(whole?.under.filter(isBookkeeping)),
  };
}

function envelope(value: Value): Record<string, Value> | undefined {
  const form = shape(value);
  // A state that is read from `Debug` text keeps the names of its types.
  if (form.is === "variant" && form.tag === "Envelope") return envelope(form.value);
  const fields = form.is === "record" ? Object.fromEntries(form.fields) : {};
  return ["from", "to", "message"].every((name) => name in fields) ? fields : undefined;
}

/** Splits a state into its messages and the rest. */
function takeMessages(trace: Trace, i: number, vars: readonly string[]): { state: Value; messages: Value[] } {
  const state = modelPart(trace, i, vars);
  const messages: Value[] = [];

  const take = (value: Value, isMessageList = false): Value => {
    if (Array.isArray(value)) {
      if (!isMessageList && !value.every(envelope)) return value.map((inner) => take(inner));
      messages.push(...value);
      return [];
    }
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, take(inner)]));
  };

  for (const name of trace.foreign ? [] : NETWORKS.filter((name) => name in state)) {
    state[name] = take(state[name], name !== "connections");
  }
  return { state, messages };
}

/** The elements of `some` that `others` lacks. Each copy counts. */
function missing(some: Value[], others: Value[]): Value[] {
  const copies = new Map<string, number>();
  for (const key of others.map(canonical)) copies.set(key, (copies.get(key) ?? 0) + 1);

  return some.filter((value) => {
    const left = copies.get(canonical(value)) ?? 0;
    copies.set(canonical(value), left - 1);
    return left <= 0;
  });
}

function describe(trace: Trace, value: Value, isSent: boolean): MessageChange {
  const fields = envelope(value);
  if (fields === undefined || Object.keys(fields).length > 3) return { isSent, route: "", message: value };

  const name = (node: Value): string =>
    (trace.vars.includes("nodes") ? ownerOf(trace, ["nodes", show(node)])?.actor.name : undefined) ?? show(node);
  return { isSent, route: `${name(fields["from"])} → ${name(fields["to"])}`, message: fields["message"] };
}

/** Moves the changes of `actor` to the front, and within a node its memory. */
function actorFirst(trace: Trace, actor: string | undefined, change: Change, names: string[]): Change {
  const owner = ownerOf(trace, names);
  if (owner !== undefined) {
    const rank = ({ name }: Change): number =>
      NODE_PARTS.includes(name) ? NODE_PARTS.indexOf(name) : NODE_PARTS.length;
    return { ...change, under: change.under.toSorted((one, other) => rank(one) - rank(other)) };
  }

  const touchesActor = (inner: Change, path: string[]): boolean => {
    const own = ownerOf(trace, path);
    return own === undefined
      ? inner.under.some((below) => touchesActor(below, [...path, below.name]))
      : own.actor.id === actor;
  };
  const rank = (inner: Change): number => (touchesActor(inner, [...names, inner.name]) ? 0 : 1);
  const under = change.under.map((inner) => actorFirst(trace, actor, inner, [...names, inner.name]));
  return { ...change, under: under.sort((one, other) => rank(one) - rank(other)) };
}
