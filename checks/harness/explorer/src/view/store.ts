// The state of the page, as signals. `view` mirrors the URL; the rest is derived from it and from the trace.

import { batch, computed, effect, signal, untracked } from "@preact/signals";
import { adopt, laneVars, processVar } from "../core/adopt.ts";
import { cone, directCauses } from "../core/causal.ts";
import { columnOf, fold, unfolded } from "../core/fold.ts";
import { fromJson, readTrace, type Trace } from "../core/itf.ts";
import { widthForLabels } from "../core/labels.ts";
import { decode } from "../core/json.ts";
import { lasso } from "../core/lasso.ts";
import { parse, search } from "../core/search.ts";
import { emptyView, formatView, parseView, type View } from "../core/url.ts";
import { at, same } from "../core/value.ts";
import { changeSize, constants } from "../core/variables.ts";
import { flips, verdictStep } from "../core/words.ts";
import * as api from "./api.ts";
import { embedded, embeddedText, exportNotice } from "./embedded.ts";

export const view = signal<View>(parseView(location.hash, embedded));
export const trace = signal<Trace | null>(null);
export const other = signal<Trace | null>(null);
/** The error message to show if nothing could be loaded. */
export const problem = signal<string>("");
/** Notices about the open link or file. */
export const notices = signal<string[]>([]);
export const verified = signal<api.Verified | null>(null);
/** A transient one-line message, such as "link copied". */
export const toast = signal<string>("");
export const sheet = signal(false);
export const live = computed(() => view.value.page === "model");
/** A second step, selected by Shift-click, whose causal relation to the selected step is shown. */
export const second = signal<number | null>(null);
/** The message under the pointer or the focus. */
export const hovered = signal<string | null>(null);
export const playing = signal(false);
const darkQuery = matchMedia("(prefers-color-scheme: dark)");
const prefersDark = signal(darkQuery.matches);
darkQuery.addEventListener("change", () => (prefersDark.value = darkQuery.matches));
/** The colour theme: from the URL if it names one, otherwise the system's preference. */
export const theme = computed(() => view.value.theme ?? (prefersDark.value ? "dark" : "light"));
/** The size of the drawing area, updated by `Stage`. */
export const room = signal({ width: innerWidth, height: 600, narrow: innerWidth < 700 });

// Each part of the view is its own signal, so that values derived from it are not recomputed when only the
// step changes.
const query = computed(() => view.value.query ?? "");
const filter = computed(() => view.value.filter);
export const zoomWanted = computed(() => view.value.zoom);
const orientation = computed(() => view.value.orientation);
const rangeKey = computed(() => view.value.range?.join("-") ?? "");
/** The selected range of steps, if any. Steps outside it are folded. */
export const range = computed(() =>
  rangeKey.value === "" ? null : (rangeKey.value.split("-").map(Number) as [number, number]),
);
/** Pinned paths and visible actors, serialised so that they compare by value. */
const pinKey = computed(() => JSON.stringify(view.value.pins));
const actorKey = computed(() => JSON.stringify(view.value.actors ?? null));
export const pins = computed(() => JSON.parse(pinKey.value) as string[]);
export const shownActors = computed(() => JSON.parse(actorKey.value) as string[] | null);
export const timeScale = computed(() => view.value.axis === "time");
export const searching = computed(() => query.value !== "");

const hideKey = computed(() => JSON.stringify(view.value.hide ?? null));
export const constantVars = computed(() => (trace.value?.foreign === true ? constants(trace.value) : []));
export const hiddenVars = computed(() => (JSON.parse(hideKey.value) as string[] | null) ?? constantVars.value);
/** The variables that are shown, those that change first. */
export const shownVars = computed(() =>
  [...(trace.value?.vars ?? []).filter((name) => !constantVars.value.includes(name)), ...constantVars.value].filter(
    (name) => !hiddenVars.value.includes(name),
  ),
);

/** From this width on, the inspector fits beside the diagram. `styles/inspector.css` has the same limit. */
const wideQuery = matchMedia("(min-width: 1100px)");
const isWide = signal(wideQuery.matches);
wideQuery.addEventListener("change", () => (isWide.value = wideQuery.matches));

/** Set once the user has opened or closed the inspector. */
export const inspectorChoice = signal<boolean | null>(null);

/** Whether the inspector is open. In a narrow window it waits until a step is selected. */
export const inspecting = computed(() => {
  const hasSelection = (view.value.step ?? view.value.diff ?? view.value.filter ?? second.value) !== null;
  return inspectorChoice.value ?? (isWide.value || live.value || hasSelection);
});

/** The selected step. */
export const step = computed(() => {
  const t = trace.value;
  if (t === null) return 0;
  return Math.max(0, Math.min(view.value.step ?? (live.value ? t.length - 1 : verdictStep(t)), t.length - 1));
});
export const causes = computed(() => (trace.value === null ? [] : directCauses(trace.value)));
export const flipSteps = computed(() => (trace.value === null ? [] : flips(trace.value)));
export const loop = computed(() => (trace.value === null ? null : lasso(trace.value)));
export const hits = computed(() => (trace.value === null ? [] : search(trace.value, parse(query.value))));
/**
 * The steps that the current filter keeps, or `null` for all. Without a filter, only idle steps are folded. The causal filter uses the step that
 * decides the verdict, so it does not change with the selection.
 */
export const kept = computed<Set<number> | null>(() => {
  const t = trace.value;
  const f = filter.value;
  if (t === null || f === "all") return null;
  if (f === undefined)
    return t.steps.some((s) => s.idle) ? new Set(t.steps.flatMap((s, i) => (s.idle ? [] : [i]))) : null;
  if (f === "cone") return verdictCone.value;
  if (f === "necessary") return new Set(t.steps.flatMap((s, i) => (s.necessary === true ? [i] : [])));
  return new Set(Array.from({ length: t.length }, (_, i) => i).filter((i) => eventful(t, i)));
});
export const columns = computed(() => {
  const t = trace.value;
  if (t === null) return [];
  const keep = kept.value;
  const part = range.value;
  if (keep === null && part === null) return unfolded(t.length);
  const now = step.value;
  const end = verdictStep(t);
  const inside = (i: number): boolean =>
    (keep === null || keep.has(i)) && (part === null || (i >= part[0] && i <= part[1]));
  return fold(t.length, (i) => i === 0 || i === end || i === now || inside(i));
});
/** Time runs downwards, with a sentence beside each step, unless the run is long or its lanes leave no room for that. */
export const vertical = computed(() => {
  const t = trace.value;
  const fits =
    t === null ||
    ((t.length <= MEASURED || t.check.kind === "timed" || room.value.narrow) &&
      t.actors.length <= Math.max(8, room.value.width / 80));
  return (orientation.value ?? (fits ? "v" : "h")) === "v";
});
/**
 * Runs of up to `LABELLED` states show every label in full. In longer runs, a column is widened for its label
 * to at most `WIDEST` pixels.
 */
const LABELLED = 42;
const WIDEST = 70;
/** In runs with more states than this, label widths are not measured, because that would be slow. */
export const MEASURED = 400;
/** Width of a column. Short runs fill the screen, long ones scroll. */
export const zoom = computed(() => {
  const set = zoomWanted.value;
  if (set !== undefined) return Math.max(3, Math.min(120, set));
  if (vertical.value) return live.value ? 30 : Math.max(26, Math.min(52, Math.floor(400 / columns.value.length)));
  const fit = Math.floor((room.value.width - 240) / Math.max(1, columns.value.length));
  const t = trace.value;
  // In a short run, columns are as wide as the labels need. In a long run, labels are truncated and the panel
  // below shows them in full.
  const widths = t === null || t.length > MEASURED ? [52] : [2, 3].map((lines) => widthForLabels(t, lines));
  const labels = Math.min(
    t === null || t.length > LABELLED ? WIDEST : 220,
    widths.find((width) => width <= fit) ?? widths[widths.length - 1] ?? 52,
  );
  return Math.max(52, labels, Math.min(110, fit));
});

// A step is eventful if it is a fault, or changes a pinned value or a property's value. If another tool's
// trace has no pinned values, every step that changes the state is eventful.
function eventful(t: Trace, i: number): boolean {
  if (i === 0 || t.steps[i]?.fault !== undefined) return true;
  if (pins.value.some((p) => !same(at(t.states.get(i - 1), p), at(t.states.get(i), p)))) return true;
  if (t.foreign && pins.value.length === 0) return changeSize(t, i) > 0;
  return t.properties.some((p) => p.values[i] !== p.values[i - 1]);
}

/** Changes the view. The mode `jump` adds an entry to the browser's history, and `scrub` does not. */
export function go(patch: Partial<View>, how: "jump" | "scrub" = "jump"): void {
  const next = { ...view.value, ...patch };
  // `check` and `made` describe the previous run, so they are dropped when another run is opened.
  if (next.page !== view.value.page || next.id !== view.value.id)
    for (const k of ["check", "made"] as const) if (!(k in patch)) delete next[k];
  for (const k of Object.keys(next) as (keyof View)[]) if (next[k] === undefined) delete next[k];
  if (how === "jump") {
    const hash = `#${formatView(next)}`;
    flushAddress();
    if (hash !== location.hash) history.pushState(null, "", hash);
  } else settleAddress();
  const elsewhere = next.page !== view.value.page || next.id !== view.value.id;
  view.value = next;
  if (elsewhere) scrollTo(0, 0);
}

// Browsers limit how often the URL may change, and holding down a key exceeds that limit. So the URL update
// is debounced in the mode `scrub`.
let pending: ReturnType<typeof setTimeout> | undefined;
function settleAddress(): void {
  clearTimeout(pending);
  pending = setTimeout(flushAddress, 120);
}
function flushAddress(): void {
  if (pending === undefined) return;
  clearTimeout(pending);
  pending = undefined;
  history.replaceState(null, "", `#${formatView(view.peek())}`);
}
addEventListener("pagehide", flushAddress);

/** Opens another page, with no settings of this one but the theme. */
export function visit(page: View["page"], id = "", settings: Partial<View> = {}): void {
  const reset = Object.fromEntries(
    Object.keys(view.value)
      .filter((key) => key !== "theme")
      .map((key) => [key, undefined]),
  );
  go({ ...reset, ...emptyView(page, id), ...settings });
}

/** Removes the given optional fields from the view, so that they take their defaults. */
export function clear(...keys: (keyof View)[]): void {
  const next = { ...view.value };
  for (const k of keys) delete next[k];
  settleAddress();
  view.value = next;
}

/** The URL of the current view. */
export function address(): string {
  flushAddress();
  return location.href;
}

/** Sets the start (0) or end (1) of the range to the selected step. Steps outside the range are folded. */
export function rangeEnd(which: 0 | 1): void {
  const t = trace.value;
  if (t === null) return;
  const next: [number, number] = [...(range.value ?? [0, t.length - 1])];
  next[which] = step.value;
  if (next[0] > next[1]) next[1 - which] = step.value;
  go({ range: next }, "scrub");
}

/** Selects a step. */
export function select(i: number, how: "jump" | "scrub" = "scrub"): void {
  const t = trace.value;
  if (t === null) return;
  const target = Math.max(0, Math.min(i, t.length - 1));
  if (target !== step.value || view.value.step === undefined) go({ step: target }, how);
}

/** Moves the selection by `by` columns. A collapsed group of steps counts as one column. */
export function move(by: number): void {
  const c = Math.max(0, Math.min(columnOf(columns.value, step.value) + by, columns.value.length - 1));
  const column = columns.value[c];
  if (column) select(column.from);
}

/** Shows a transient message. */
export function say(text: string): void {
  toast.value = text;
  setTimeout(() => {
    if (toast.value === text) toast.value = "";
  }, 2500);
}

export async function copy(text: string, what: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    say(`${what} copied`);
  } catch {
    const area = document.createElement("textarea");
    area.value = text;
    document.body.append(area);
    area.select();
    const done = document.execCommand("copy");
    area.remove();
    say(done ? `${what} copied` : `Could not copy ${what}`);
  }
}

/** The steps that led to the verdict: its causal past, and the steps that replay found necessary. */
export const verdictCone = computed(() => {
  const t = trace.value;
  if (t === null) return new Set<number>();
  const past = cone(causes.value, verdictStep(t));
  t.steps.forEach((s, i) => s.necessary === true && past.add(i));
  return past;
});

window.addEventListener("popstate", () => (view.value = parseView(location.hash, embedded)));
window.addEventListener("hashchange", () => {
  const next = parseView(location.hash, embedded);
  if (formatView(next) !== formatView(view.value)) view.value = next;
});

/** The files that only this page has read. In a URL, `OPENED` and a number from 1 name one of them. */
const opened: Trace[] = [];
const OPENED = "opened:";

// The fields of the view that determine which trace to load.
const wanted = computed(() => {
  const v = view.value;
  return `${v.page}|${v.id}|${v.other ?? ""}|${v.page === "model" ? (v.path ?? []).join(".") : ""}`;
});
let requested = "";

effect(() => {
  const want = wanted.value;
  if (want === requested) return;
  requested = want;
  untracked(() => void load(view.value, want));
});

async function load(v: View, want: string): Promise<void> {
  const fresh = (): boolean => requested === want;
  try {
    if (v.page === "trace" && v.id.startsWith(OPENED)) {
      const t = opened[Number(v.id.slice(OPENED.length)) - 1];
      if (t === undefined) throw new Error("A page cannot read a file by itself. Open the file again.");
      show(t);
    } else if (v.page === "trace") {
      const text = v.id === "" && embedded ? await embeddedText() : await textOf(v);
      if (fresh()) show(readTrace(text, v.id));
      if (fresh() && v.id !== "" && api.served) await check(v.id, fresh);
    } else if (v.page === "model") {
      const answer = await api.livePath(v.id, v.path ?? []);
      if (fresh()) show(fromJson(answer, v.id));
    } else if (v.page === "compare") {
      const a = await api.traceText(v.id);
      const b = await textOf({ id: v.other ?? "", made: [v.id, "nearest"] });
      if (!fresh()) return;
      batch(() => {
        show(readTrace(a, v.id));
        other.value = readTrace(b, v.other ?? "");
      });
    } else {
      batch(() => {
        trace.value = null;
        problem.value = "";
        notices.value = [];
      });
    }
  } catch (e) {
    if (!fresh()) return;
    batch(() => {
      trace.value = null;
      notices.value = [];
      problem.value = (e as Error).message;
    });
  }
}

/**
 * Fetches the text of a trace. If it is a derived trace (such as a minimised one) that the server has
 * discarded, the server is asked to derive it again.
 */
async function textOf({ id, made }: Pick<View, "id" | "made">): Promise<string> {
  try {
    return await api.traceText(id);
  } catch (e) {
    if (made === undefined) throw e;
    let [now = ""] = made;
    try {
      for (const what of made.slice(1)) now = (await api.remake(now, what as api.Remake)).id;
      return await api.traceText(now);
    } catch {
      throw e;
    }
  }
}

async function check(id: string, fresh: () => boolean): Promise<void> {
  verified.value = null;
  try {
    const answer = await api.verify(id);
    if (fresh()) verified.value = answer;
  } catch (e) {
    if (fresh()) verified.value = { verified: false, unknown: true, sentence: (e as Error).message };
  }
}

/** Shows a trace, with a notice for each part of the link that does not apply to it. */
export function show(read: Trace): void {
  const v = view.peek();
  const lanes = read.foreign ? (v.lanes ?? remembered(read.source) ?? processVar(read)) : "";
  const t = lanes !== "" && laneVars(read).includes(lanes) ? adopt(read, lanes) : read;
  const odd: string[] = [...(exportNotice === "" ? [] : [exportNotice]), ...t.notices];
  if (v.step !== undefined && v.step >= t.length)
    odd.push(`This link asks for step ${v.step}; the run ends at step ${t.length - 1}, which is shown.`);
  const last = t.states.get(t.length - 1);
  for (const pin of v.pins)
    if (at(t.states.get(0), pin) === undefined && at(last, pin) === undefined)
      odd.push(`This link pins "${pin}", which this run does not have.`);
  const lost = (v.actors ?? []).filter((a) => !t.actors.some((x) => x.id === a));
  if (lost.length > 0) odd.push(`This link shows ${lost.join(", ")}, which this run does not have.`);
  batch(() => {
    trace.value = t;
    problem.value = "";
    notices.value = odd;
    second.value = null;
    verified.value = null;
    // A link may name actors of another version of the model. If none of these actors exists, show all
    // actors.
    if (lost.length > 0 && lost.length === v.actors?.length) clear("actors");
  });
}

/**
 * Shows another tool's trace with one lane per key of the variable `lanes`, or as a table if `lanes` is
 * empty. The choice is remembered for traces with the same source.
 */
export function asLanes(lanes: string): void {
  const t = trace.value;
  if (t === null) return;
  try {
    localStorage.setItem(`lanes ${t.source}`, lanes);
  } catch {
    // Local storage is unavailable, so the choice is not saved.
  }
  go({ lanes }, "scrub");
  show({ ...t, actors: [], spans: [], steps: t.steps.map(({ actor, ...step }) => step) });
}

function remembered(source: string): string | null {
  try {
    return localStorage.getItem(`lanes ${source}`);
  } catch {
    return null;
  }
}

/** Opens a file that was dropped or chosen. The server replays it, if there is one and the file is not too large. */
export async function openFile(file: File): Promise<void> {
  try {
    const text = decode(await file.arrayBuffer());
    const t = readTrace(text);
    const kept = api.served && !embedded && file.size <= api.MAX_BODY ? await api.keep(text) : null;
    visit("trace", kept?.id ?? `${OPENED}${opened.push(t)}`);
  } catch (e) {
    notices.value = [`${file.name}: ${(e as Error).message}`];
  }
}
