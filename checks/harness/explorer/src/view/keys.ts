// The keyboard shortcuts. The help dialog that `?` opens is generated from this table.

import { message, shell } from "../core/words.ts";
import { offers, ordered } from "./elsewhere.tsx";
import { switchBranch, take } from "./exploring.tsx";
import { hasModel, needsModel } from "./model.tsx";
import { necessary } from "./panels.tsx";
import { nextHit } from "./searchbox.tsx";
import { copyLink, copyMarkdown } from "./share.tsx";
import {
  clear,
  copy,
  flipSteps,
  go,
  live,
  move,
  rangeEnd,
  say,
  second,
  select,
  sheet,
  step,
  trace,
  vertical,
  view,
  visit,
  zoom,
} from "./store.ts";
import { togglePlay } from "./strip.tsx";
import { focused, togglePin } from "./tree.tsx";
import { compareNearest } from "./compare.tsx";

export interface Key {
  keys: string[];
  shown: string;
  does: string;
  act: (e: KeyboardEvent) => void;
}

const last = (): number => (trace.value?.length ?? 1) - 1;

function onActor(by: 1 | -1): void {
  const t = trace.value;
  if (t === null) return;
  const actor = t.steps[step.value]?.actor;
  for (let i = step.value + by; i >= 0 && i < t.length; i += by) {
    if (t.steps[i]?.actor === actor) return select(i);
  }
  say(by === 1 ? "No later event on this actor." : "No earlier event on this actor.");
}

function flip(by: 1 | -1): void {
  const list = flipSteps.value;
  const next = by === 1 ? list.find((i) => i > step.value) : list.filter((i) => i < step.value).pop();
  if (next === undefined) say(by === 1 ? "No property changes later." : "No property changes earlier.");
  else select(next, "jump");
}

function otherEnd(back: boolean): void {
  const t = trace.value;
  const s = t?.steps[step.value];
  if (!t || !s) return;
  const got = message(t, s.recv);
  const sent = s.sends.map((id) => message(t, id)).find((m) => m !== undefined && m.recv.length > 0);
  if (!back && sent?.recv[0] !== undefined) select(sent.recv[0], "jump");
  else if (got) select(got.sent, "jump");
  else if (sent?.recv[0] !== undefined) select(sent.recv[0], "jump");
  else say("This step neither receives a message nor sends one that is delivered.");
}

function toggleFilter(f: "cone" | "necessary" | "fold"): void {
  const t = trace.value;
  if (f === "necessary" && t !== null && t.steps.every((s) => s.necessary === undefined)) return void necessary(t);
  if (view.value.filter === f) clear("filter");
  else go({ filter: f }, "scrub");
}

function cycleDiff(): void {
  const d = view.value.diff;
  if (d === undefined) go({ diff: "base" }, "scrub");
  else if (d === "base") go({ diff: "full" }, "scrub");
  else clear("diff");
}

function setBase(): void {
  if (view.value.base === step.value) clear("base");
  else go({ base: step.value, diff: "base" }, "scrub");
}

function zoomBy(factor: number): void {
  go({ zoom: Math.max(3, Math.min(120, Math.round(zoom.value * factor))) }, "scrub");
}

function timeAxis(): void {
  if (trace.value?.steps.every((s) => s.time === undefined) !== false) say("This run has no timestamps.");
  else if (view.value.axis === "time") clear("axis");
  else go({ axis: "time" }, "scrub");
}

function upOneLevel(): void {
  if (sheet.value) sheet.value = false;
  else if (second.value !== null) second.value = null;
  else if (view.value.filter !== undefined) clear("filter");
  else if (view.value.range !== undefined) clear("range");
  else if ((view.value.query ?? "") !== "") clear("query");
  else if (["verified", "source", "space"].includes(view.value.page)) visit("verified");
  else if (view.value.page !== "runs" && view.value.id !== "") go({ page: "runs", id: "", pins: [], highlights: [] });
}

function takeDigit(e: KeyboardEvent): void {
  const t = trace.value;
  if (t === null) return;
  if (!live.value) return say(hasModel.value ? "Choose “continue live” first, or click an action." : needsModel(t));
  const { at, list } = offers(t, step.value);
  const wanted = ordered(list)[Number(e.key) - 1];
  if (wanted) take(t, at, wanted);
}

/** All shortcuts, in the order of the help dialog. */
export const keys: Key[] = [
  { keys: ["ArrowRight", "l"], shown: "→ l", does: "next step", act: () => move(1) },
  { keys: ["ArrowLeft", "h"], shown: "← h", does: "previous step", act: () => move(-1) },
  {
    keys: ["ArrowDown"],
    shown: "↓",
    does: "next step; if rotated, of this actor",
    act: () => (vertical.value ? move(1) : onActor(1)),
  },
  {
    keys: ["ArrowUp"],
    shown: "↑",
    does: "previous step; if rotated, of this actor",
    act: () => (vertical.value ? move(-1) : onActor(-1)),
  },
  { keys: ["j"], shown: "j", does: "next step of this actor", act: () => onActor(1) },
  { keys: ["k"], shown: "k", does: "previous step of this actor", act: () => onActor(-1) },
  { keys: ["Home", "g"], shown: "Home g", does: "first step", act: () => select(0, "jump") },
  { keys: ["End", "G"], shown: "End G", does: "last step", act: () => select(last(), "jump") },
  { keys: ["e"], shown: "e", does: "next change of a property", act: () => flip(1) },
  { keys: ["E"], shown: "E", does: "previous change of a property", act: () => flip(-1) },
  { keys: ["m"], shown: "m", does: "follow this step's message to its other end", act: () => otherEnd(false) },
  { keys: ["M"], shown: "M", does: "go to the step that sent the received message", act: () => otherEnd(true) },
  {
    keys: ["/"],
    shown: "/",
    does: "search; Enter next, Shift-Enter previous",
    act: () => document.getElementById("search")?.focus(),
  },
  {
    keys: ["Enter"],
    shown: "Enter",
    does: "next match (live: take the first action)",
    act: (e) =>
      (view.value.query ?? "") === "" && live.value
        ? takeDigit(new KeyboardEvent("keydown", { key: "1" }))
        : nextHit(e.shiftKey ? -1 : 1),
  },
  { keys: ["c"], shown: "c", does: "only the causal past of the verdict", act: () => toggleFilter("cone") },
  { keys: ["n"], shown: "n", does: "only necessary steps", act: () => toggleFilter("necessary") },
  { keys: ["f"], shown: "f", does: "fold uneventful steps", act: () => toggleFilter("fold") },
  { keys: [","], shown: ",", does: "fold earlier steps (or drag the axis)", act: () => rangeEnd(0) },
  { keys: ["."], shown: ".", does: "fold later steps", act: () => rangeEnd(1) },
  { keys: ["d"], shown: "d", does: "changes: this step, since baseline, whole state", act: cycleDiff },
  { keys: ["b"], shown: "b", does: "set the baseline here", act: setBase },
  {
    keys: ["p"],
    shown: "p",
    does: "pin the value under the pointer as a row",
    act: () => (focused.value === "" ? say("Point at a value first.") : togglePin(focused.value)),
  },
  {
    keys: ["1", "2", "3", "4", "5", "6", "7", "8", "9"],
    shown: "1–9",
    does: "take an alternative (live)",
    act: takeDigit,
  },
  { keys: ["["], shown: "[", does: "previous branch (live)", act: () => switchBranch(-1) },
  { keys: ["]"], shown: "]", does: "next branch (live)", act: () => switchBranch(1) },
  { keys: ["x"], shown: "x", does: "compare with the nearest passing run", act: () => void compareNearest() },
  { keys: ["z", "+"], shown: "z", does: "zoom in (also Ctrl-wheel)", act: () => zoomBy(1.25) },
  { keys: ["Z", "-"], shown: "Z", does: "zoom out", act: () => zoomBy(0.8) },
  { keys: ["t"], shown: "t", does: "steps or time on the axis", act: timeAxis },
  {
    keys: ["v"],
    shown: "v",
    does: "rotate the diagram",
    act: () => go({ orientation: vertical.value ? "h" : "v" }, "scrub"),
  },
  { keys: [" "], shown: "Space", does: "play or pause", act: togglePlay },
  { keys: ["y"], shown: "y", does: "copy link", act: () => void copyLink() },
  { keys: ["Y"], shown: "Y", does: "copy as Markdown", act: () => void copyMarkdown() },
  {
    keys: ["r"],
    shown: "r",
    does: "copy replay command",
    act: () => trace.value?.check.replay.length && void copy(shell(trace.value.check.replay), "replay command"),
  },
  { keys: ["?"], shown: "?", does: "this help", act: () => (sheet.value = !sheet.value) },
  { keys: ["Escape"], shown: "Esc", does: "up one level", act: upOneLevel },
];

const table = new Map(keys.flatMap((k) => k.keys.map((name) => [name, k] as const)));

const SCROLLING = ["ArrowUp", "ArrowDown", "Home", "End", " "];

/** Whether the element with the focus has a use of its own for a key. */
function isOwnKey(target: HTMLElement, key: string): boolean {
  if (target.matches("input")) return true;
  if (target.matches("textarea, select")) return key !== "Escape";
  if (target.matches("button, a, summary")) return key === "Enter" || key === " ";
  // An excerpt belongs to its step, so any move to another step would take it away.
  if (target.matches(".excerpt")) return SCROLLING.includes(key) || key.startsWith("Arrow");
  return target.matches(".panels *") && target.scrollHeight > target.clientHeight && SCROLLING.includes(key);
}

/** Installs the key handler. It leaves alone the browser's shortcuts, and the keys of the element with the focus. */
export function listen(): void {
  addEventListener("keydown", (e) => {
    if (e.ctrlKey || e.metaKey || e.altKey || isOwnKey(e.target as HTMLElement, e.key)) return;
    if (sheet.value && !(e.key === "?" || e.key === "Escape")) return;
    const key = table.get(e.key);
    const page = view.value.page;
    if (!key || (trace.value === null && !["?", "Escape", "/"].includes(e.key))) return;
    if (page !== "trace" && page !== "model" && !["?", "Escape", "/", "ArrowLeft", "ArrowRight"].includes(e.key))
      return;
    e.preventDefault();
    key.act(e);
  });
}
