// The sentence beside each step of the vertical diagram, and its line breaks.

import { groupRepeats, mostSevere, repeats } from "./logs.ts";
import { isEnd } from "./culprits.ts";
import { flat } from "./diff.ts";
import { effects } from "./effects.ts";
import type { Column } from "./fold.ts";
import { show } from "./value.ts";
import { unexplained, type Message, type Trace } from "./itf.ts";
import { isLiveness, postponed } from "./lasso.ts";
import { groupBy } from "./overview.ts";
import { changeLines } from "./variables.ts";
import {
  actionKinds,
  actorName,
  brief,
  clockTime,
  count,
  cut,
  message,
  modelAction,
  propertyText,
  stepWords,
  verdictStep,
  violates,
} from "./words.ts";

/** A part of a caption in one style. */
export interface Phrase {
  text: string;
  style: "actor" | "plain" | "note" | "span" | "op" | "model" | "log" | "fails" | "goal";
}

/** Whether a message leaves a lane other than that of its step, as one in flight in the initial state does. */
export const isImplicit = (trace: Trace, m: Message): boolean => trace.steps[m.sent]?.actor !== m.src;

/** What happens in step `i`, followed by its consequences. Another tool's trace lists its changes to `vars`. */
export function caption(trace: Trace, i: number, vars: readonly string[]): Phrase[] {
  const step = trace.steps[i];
  // The arrow shows the sender.
  const words = stepWords(trace, i).replace(` (from ${actorName(trace, message(trace, step?.recv)?.src)})`, "");
  const name = step?.actor === undefined ? 0 : actorName(trace, step.actor).length;
  const notes = trace.foreign
    ? phrases("note", [
        ...few(i === 0 ? [] : changeLines(trace, i, vars)),
        ...(step?.src === undefined ? [] : [step.src]),
      ])
    : [
        ...duplicate(trace, i),
        ...sends(trace, i, words),
        ...bars(trace, i, words),
        ...phrases("op", step?.overlaps ? [`concurrent with ${few(step.overlaps).join(", ")}`] : []),
        ...changes(trace, i, vars),
        ...verdicts(trace, i),
      ];
  const time = clockTime(trace, i);
  return [
    ...phrases("note", time === undefined ? [] : [`${time} · `]),
    { text: words.slice(0, name), style: "actor" },
    { text: brief(words.slice(name)), style: step?.kind === "deviation" ? "goal" : "plain" },
    ...[...notes, ...looping(trace, i)].flatMap((note): Phrase[] => [{ text: " · ", style: "note" }, note]),
  ];
}

const phrases = (style: Phrase["style"], texts: string[]): Phrase[] => texts.map((text) => ({ text, style }));
const few = (texts: string[]): string[] =>
  texts.length > 3 ? [...texts.slice(0, 2), `${texts.length - 2} more`] : texts;
const labels = (messages: Message[]): string => few([...new Set(messages.map((m) => cut(m.label, 70)))]).join(", ");

// A search needs the caption of every step, so no caption may go through all messages.
const bySendingStep = new WeakMap<Trace, Map<number, Message[]>>();

function sentAt(trace: Trace, i: number): Message[] {
  const known = bySendingStep.get(trace) ?? groupBy(trace.messages, (m) => m.sent);
  bySendingStep.set(trace, known);
  return known.get(i) ?? [];
}

function duplicate(trace: Trace, i: number): Phrase[] {
  const first = message(trace, trace.steps[i]?.recv)?.recv[0] ?? i;
  return phrases("note", first < i ? [`a duplicate of the message of step ${first}`] : []);
}

// Names the messages that no later step names, and those that the step's actor does not send.
function sends(trace: Trace, i: number, words: string): Phrase[] {
  if (trace.steps[i]?.kind === "omitted") return [];
  const sent = sentAt(trace, i);
  const implicit = sent.filter((m) => isImplicit(trace, m));
  const unnamed = sent.filter(
    (m) =>
      !isImplicit(trace, m) &&
      !words.includes(m.kind || m.label) &&
      !words.includes(m.label) &&
      !sent.some((other) => other.label === m.label && other.recv.length > 0),
  );
  const others = [...new Set(implicit.map((m) => m.src))].map(
    (src) =>
      `${actorName(trace, src)} ${i === 0 ? "has sent" : "sends"} ${labels(implicit.filter((m) => m.src === src))}`,
  );
  return phrases("note", [...(unnamed.length > 0 ? [`sends ${labels(unnamed)}`] : []), ...others]);
}

function bars(trace: Trace, i: number, words: string): Phrase[] {
  const whose = (actor: string): string => (actor === trace.steps[i]?.actor ? "" : `${actorName(trace, actor)}: `);
  const spans = trace.spans.filter((span) => span.from === i).map((span) => whose(span.actor) + span.label);
  // The arrows already show a call that is a message, and that it is answered.
  const isSent = (label: string): boolean => sentAt(trace, i).some((m) => m.label === label);
  const calls = trace.ops
    .filter((op) => op.call === i && op.ret !== i && !words.includes(op.label) && !isSent(op.label))
    .map((op) => whose(op.actor) + op.label);
  const returns = trace.ops
    .filter((op) => op.ret === i && op.result !== "answered")
    .map((op) => `${whose(op.actor)}${op.label} → ${op.result ?? "done"}`);
  const said = new Set(words.match(/[\p{L}\d]+/gu));
  const isNew = (note: string): boolean => note.match(/[\p{L}\d]+/gu)?.some((word) => !said.has(word)) ?? true;
  return [...phrases("span", spans.filter(isNew)), ...phrases("op", [...returns, ...calls].filter(isNew))];
}

/** A timed run shows a step because it changes something, so its caption says what. So does an oracle's. */
function changes(trace: Trace, i: number, vars: readonly string[]): Phrase[] {
  const step = trace.steps[i];
  if (
    !(trace.check.kind === "timed" || trace.check.engine === "quorate oracle") ||
    i === 0 ||
    step?.idle ||
    step?.fault !== undefined
  )
    return [];

  const isWorld = trace.vars.includes("nodes") && trace.vars.includes("ghost");
  const shown = flat(effects(trace, i - 1, i, vars).state).filter(
    ({ path }) => !isWorld || /\.memory\.(?!inputs\b)/.test(path),
  );
  return phrases(
    "note",
    few(
      shown.map(
        ({ path, change: { after } }) =>
          `${path.replace(/^.*?\.memory\./, "")} ${after === undefined ? "is removed" : `= ${show(after, 40)}`}`,
      ),
    ),
  );
}

/** What the code logs in step `i`. Of many lines, the two most severe are shown; the inspector has all. */
export function logCaptions(trace: Trace, i: number): Phrase[] {
  const all = groupRepeats(trace.steps[i]?.logs ?? []);
  const shown = all.length > 3 ? mostSevere(all, 2) : all;

  const lines = shown.map((line) => `${line.level} ${cut(line.text.replace(/\s+/g, " "), 130)}${repeats(line)}`);
  if (shown.length < all.length) lines.push(`… ${all.length - shown.length} more lines`);
  return phrases("log", lines);
}

/** The caption of folded steps. Some may stand for stretches that a timed trace omits. */
export function foldCaption(trace: Trace, { from, to }: Column): Phrase[] {
  const steps = trace.steps.slice(from, to + 1);
  const gaps = steps.filter((step) => step.idle && step.kind === "omitted");
  const example = steps.findLast((step) => step.idle && step.recv !== undefined);

  const folded = `${count(steps.length - gaps.length, "step")} folded${example ? `, such as “${cut(example.label, 50)}”` : ""}`;
  return phrases("note", [few([folded, ...gaps.map((gap) => gap.label)]).join("; ")]);
}

/** Longer actions of the model are named by their kinds, and the inspector has their sentences. */
const MAX_ACTION_LENGTH = 60;

/** The model's action in step `i` of a refinement; empty for a stutter. */
export function modelCaption(trace: Trace, i: number): Phrase[] {
  if (unexplained(trace, i)) return phrases("fails", ["no matching step"]);
  const action = modelAction(trace, i);
  if (action === undefined) return [];
  return phrases("model", [
    action.length > MAX_ACTION_LENGTH ? `${cut(actionKinds(action), MAX_ACTION_LENGTH).replace(/…$/, "")}…` : action,
  ]);
}

/** A longer sentence of a property is cut, and the inspector has all of it. */
const MAX_CLAIM_LENGTH = 130;

function verdicts(trace: Trace, i: number): Phrase[] {
  if (trace.steps[i]?.panics) return phrases("fails", ["✗\u00a0panics"]);
  const { verdict, property } = trace.check;
  const failing = trace.properties
    .filter(
      (p) =>
        p.kind !== "sometimes" &&
        (!isLiveness(p.kind) || p.name === property) &&
        p.values[i] === "F" &&
        (p.kind === "always step" || p.values[i - 1] !== "F"),
    )
    .map((p) => p.name)
    // The model's column already says that no step matches, but the step must name the property of the header.
    .filter((name) => name === property || name !== "refines" || !unexplained(trace, i));
  const named = failing.includes(property) ? [property] : failing;
  return [
    ...phrases("note", isEnd(trace) && named.includes(property) ? ["nothing more can happen"] : []),
    ...phrases("fails", named.length > 0 ? [violates(named, (id) => propertyText(trace, id), MAX_CLAIM_LENGTH)] : []),
    ...phrases("goal", verdict === "reached" && i === verdictStep(trace) ? [`★\u00a0${property}`] : []),
  ];
}

function looping(trace: Trace, i: number): Phrase[] {
  if (trace.loop === undefined || i !== trace.length - 1) return [];
  const ending = trace.loop === i ? "stays here forever" : `↺\u00a0again from step ${trace.loop + 1}, forever`;
  const timers = postponed(trace).filter(({ label }) => label.endsWith("timer fires"));
  return [
    ...phrases("goal", [ending]),
    ...phrases("fails", few(timers.map(({ label }) => label.replace(/fires$/, "never fires")))),
  ];
}

/** Breaks a caption into lines of at most `width`, as `measure` counts it. A word that is too long is split. */
export function breakLines(all: readonly Phrase[], width: number, measure: (phrase: Phrase) => number): Phrase[][] {
  let line: Phrase[] = [];
  let used = 0;
  const lines = [line];
  for (const { text: whole, style } of all) {
    for (const text of whole
      .split(/(?<= )/)
      .flatMap((word) => (measure({ text: word, style }) > width ? [...word] : [word]))) {
      if (text.trim() !== "" && used + measure({ text: text.trimEnd(), style }) > width) {
        lines.push((line = []));
        used = 0;
      }
      used += measure({ text, style });
      const last = line[line.length - 1];
      if (last?.style === style) last.text += text;
      else line.push({ text, style });
    }
  }
  return lines;
}
