// The scrollable diagram. The lane names stay fixed while the diagram scrolls, and only the part near the
// viewport is rendered.

import { useLayoutEffect, useRef } from "preact/hooks";
import { computed, signal } from "@preact/signals";
import { columnOf } from "../core/fold.ts";
import type { Trace } from "../core/itf.ts";
import { culprits } from "../core/culprits.ts";
import { count, message, verdictStep } from "../core/words.ts";
import { BarLabels, box, Events, Hatch, Lanes, LoopArrow, Messages, point, type Window } from "./drawing.tsx";
import { StepText } from "./steptext.tsx";
import { Rows } from "./rows.tsx";
import { offers, ordered } from "./elsewhere.tsx";
import { px } from "./memo.ts";
import { edge, everyProperty, nameWidth, scene, type Scene } from "./scene.ts";
import { causes, clear, columns, go, hovered, live, room, second, select, step, trace, view, zoom } from "./store.ts";
import { cone } from "../core/causal.ts";

/** The scroll position along the axis, in pixels. `window_` rounds it to half screens, which limits redrawing. */
const at = signal(0);
/** The scroll position across the lanes of a horizontal diagram, whose labels stay in view. */
const down = signal(0);

const window_ = computed<Window>(() => {
  const r = room.value;
  const s = scene.value;
  const size = s?.vertical ? r.height : r.width;
  const half = Math.max(200, size / 2);
  const end = (s?.plan.along ?? 0) + (live.value ? 230 : 0);
  if (s?.vertical && s.plan.columns.length <= 100) return { from: 0, to: end };
  // After zooming out, the scroll position may lie beyond the end.
  const from = Math.floor(Math.min(at.value, Math.max(0, end - half)) / half) * half - half;
  return { from: Math.max(0, from), to: Math.min(end, from + half * 4) };
});
const range = computed(() => {
  const s = scene.value;
  if (s === null) return { first: 0, last: -1 };
  const w = window_.value;
  const c = columns.value;
  return {
    first: columnOf(c, s.plan.stepAt(w.from)),
    last: Math.min(c.length - 1, columnOf(c, s.plan.stepAt(w.to)) + 1),
  };
});

/** The diagram, with the names of its lanes and rows. */
export function Stage() {
  const outer = useRef<HTMLDivElement>(null);
  const s = scene.value;
  const t = trace.value;
  useResize(outer);
  useFollow(outer);
  if (s === null || t === null) return null;
  const w = window_.value;
  const { first, last } = range.value;
  // Interactive exploration needs extra space after the last step, to draw the enabled actions.
  const extent = s.plan.along + (live.value ? 230 : 0);
  const size = { along: w.to - w.from, across: s.across };
  const vb = s.vertical ? `0 ${w.from} ${size.across} ${size.along}` : `${w.from} 0 ${size.along} ${size.across}`;
  return (
    <div
      ref={outer}
      class={s.vertical ? "stage upright" : "stage"}
      tabIndex={0}
      role="group"
      aria-label="the run, lane by lane; arrow keys move"
      onScroll={(e) => scrolled(e.currentTarget, s)}
      onWheel={wheel}
      onDblClick={() => clear("zoom")}
    >
      <div
        class="canvas"
        style={px(
          s.vertical ? { width: s.across, height: extent + s.names } : { width: extent + s.names, height: s.across },
        )}
      >
        <Names s={s} t={t} />
        <svg
          class="picture"
          style={px(
            s.vertical
              ? { top: w.from + s.names, left: 0, width: size.across, height: size.along }
              : { left: w.from + s.names, top: 0, width: size.along, height: size.across },
          )}
          viewBox={vb}
          onPointerDown={(e) => drag(e, s)}
          onClick={(e) => pick(e, s)}
          aria-hidden="true"
        >
          <Hatch />
          <Selected s={s} t={t} />
          <Lanes s={s} t={t} w={w} />
          <Messages s={s} t={t} w={w} />
          <BarLabels s={s} t={t} w={w} left={at.value} />
          <Events s={s} t={t} first={first} last={last} />
          <Rows s={s} t={t} w={w} first={first} last={last} />
          <Overlay s={s} t={t} w={w} />
          <g transform={`translate(0 ${down.value})`}>
            {down.value > 0 && <rect class="band" {...box(s, w.from, 0, size.along, s.axis)} />}
            <StepText s={s} t={t} first={first} last={last} />
            {t.loop !== undefined && <LoopArrow s={s} t={t} />}
          </g>
          <Ghosts s={s} t={t} />
        </svg>
      </div>
    </div>
  );
}

function scrolled(el: HTMLElement, s: Scene): void {
  at.value = s.vertical ? el.scrollTop : el.scrollLeft;
  down.value = s.vertical ? 0 : el.scrollTop;
}

function useResize(outer: { current: HTMLDivElement | null }): void {
  useLayoutEffect(() => {
    const el = outer.current;
    const measure = (): void => {
      const next = {
        width: el?.clientWidth ?? innerWidth,
        height: el?.clientHeight ?? innerHeight,
        narrow: innerWidth < 700,
      };
      const now = room.value;
      if (next.width !== now.width || next.height !== now.height || next.narrow !== now.narrow) room.value = next;
    };
    measure();
    if (!el) return;
    const watch = new ResizeObserver(measure);
    watch.observe(el);
    return () => watch.disconnect();
  }, [outer.current]);
}

// Scrolls to the selected step and to its lane when they come close to an edge of the viewport.
function useFollow(outer: { current: HTMLDivElement | null }): void {
  const s = scene.value;
  const i = step.value;
  const r = room.value;
  const last = useRef("");
  useLayoutEffect(() => {
    const el = outer.current;
    if (!el || s === null) return;
    // Reset the scroll offset of the previous orientation, which would hide the lane names.
    if (s.vertical && last.current !== "v") el.scrollLeft = 0;
    if (!s.vertical && last.current !== "h") el.scrollTop = 0;
    last.current = s.vertical ? "v" : "h";
    const [along, across] = s.vertical
      ? (["scrollTop", "scrollLeft"] as const)
      : (["scrollLeft", "scrollTop"] as const);
    const [length, breadth] = s.vertical ? [el.clientHeight, el.clientWidth] : [el.clientWidth, el.clientHeight];
    const reveal = (scroll: typeof along, place: number, free: number, margin: number): void => {
      if (place < el[scroll] + margin || place > el[scroll] + free - margin) el[scroll] = Math.max(0, place - free / 2);
    };
    reveal(along, s.plan.place(i), length - s.names, (length - s.names) * 0.15);
    const lane = s.plan.lanes.find((l) => l.id === trace.value?.steps[i]?.actor);
    if (lane) reveal(across, lane.across, breadth - s.axis, 20);
    scrolled(el, s);
  }, [i, s, r]);
}

function wheel(e: WheelEvent): void {
  if (!e.ctrlKey) return;
  e.preventDefault();
  go({ zoom: Math.max(3, Math.min(120, Math.round(zoom.value * (e.deltaY > 0 ? 0.85 : 1.18)))) }, "scrub");
}

function stepUnder(e: MouseEvent, svg: Element, s: Scene): number {
  const box = svg.getBoundingClientRect();
  const w = window_.value;
  return s.plan.stepAt(s.vertical ? e.clientY - box.top + w.from : e.clientX - box.left + w.from);
}

/** The range of steps being dragged on the axis. */
const dragged = signal<[number, number] | null>(null);

// Dragging along the axis selects a range of steps. The steps outside it are folded on release.
function drag(e: PointerEvent, s: Scene): void {
  const svg = e.currentTarget as SVGSVGElement;
  const box = svg.getBoundingClientRect();
  if (e.button !== 0 || (s.vertical ? e.clientX - box.left : e.clientY - box.top) > s.axis) return;
  const from = stepUnder(e, svg, s);
  const move = (m: PointerEvent): void => {
    const to = stepUnder(m, svg, s);
    if (to !== from || dragged.value !== null) dragged.value = [Math.min(from, to), Math.max(from, to)];
  };
  const stop = new AbortController();
  addEventListener("pointermove", move, stop);
  for (const end of ["pointerup", "pointercancel"] as const) {
    addEventListener(
      end,
      () => {
        stop.abort();
        const chosen = dragged.value;
        // The drag state is cleared only after the click event that follows, so that this click does not
        // select a step.
        setTimeout(() => (dragged.value = null));
        if (chosen !== null && chosen[0] < chosen[1] && end === "pointerup") go({ range: chosen });
      },
      stop,
    );
  }
}

function pick(e: MouseEvent, s: Scene): void {
  if (dragged.value !== null) return;
  const i = stepUnder(e, e.currentTarget as Element, s);
  if (e.shiftKey) second.value = second.value === i ? null : i;
  else select(i, "jump");
}

function Names({ s, t }: { s: Scene; t: Trace }) {
  const { actors, waiting } = culprits(t);
  const mark = (id: string): string =>
    actors.has(id) && t.actors.length > 1 ? (waiting ? " waiting" : " culprit") : "";
  const above = s.plan.stepAt(at.value + 12) - 1;
  const turned = (all: { name: string; size: number }[]): string =>
    s.vertical && all.some(({ name, size }) => nameWidth(name) > size) ? " turned" : "";
  const place = (start: number, size: number): Record<string, string> =>
    px(s.vertical ? { left: start, width: size } : { top: start, height: size });
  return (
    <div
      class="names"
      style={px(s.vertical ? { width: s.across, height: s.names } : { width: s.names, height: s.across })}
    >
      {s.captions && above > 0 && (
        <button
          class="steplink above"
          style={px({ left: s.captions.start })}
          onClick={(e) => e.currentTarget.closest(".stage")?.scrollTo(0, 0)}
        >
          ↑ {count(above, "earlier step")}
        </button>
      )}
      {s.model && (
        <b class="above model-name" style={px({ left: s.model.start })}>
          the model's action
        </b>
      )}
      {s.plan.lanes.map((lane) => (
        <div
          key={lane.id}
          class={`name lane-name${mark(lane.id)}${turned(s.plan.lanes)}`}
          title={`${lane.name} (${lane.role})${actors.has(lane.id) ? (waiting ? ": still waiting" : ": involved in the violation") : ""}`}
          style={s.vertical ? place(s.axis + lane.top, lane.size) : place(s.axis + lane.across - 11, 22)}
        >
          <span>{lane.name}</span>
        </div>
      ))}
      {s.rows.map((row) => (
        <div
          key={row.kind + row.name}
          class={`name row-name kind-${row.kind}${turned([row])}`}
          title={row.title}
          style={place(row.start, row.size)}
        >
          <span>{row.name}</span>
          {row.kind === "quiet" && !s.vertical && (
            <button
              class="tiny"
              aria-pressed={everyProperty.value}
              onClick={() => (everyProperty.value = !everyProperty.value)}
            >
              {everyProperty.value ? "fewer" : row.title}
            </button>
          )}
          {row.kind === "pin" && (
            <button
              class="tiny"
              aria-label={`unpin ${row.name}`}
              onClick={() => go({ pins: view.value.pins.filter((p) => p !== row.path) }, "scrub")}
            >
              ×
            </button>
          )}
        </div>
      ))}
    </div>
  );
}

function Selected({ s, t }: { s: Scene; t: Trace }) {
  const mark = (kind: string, from: number, to = from) => (
    <rect
      key={kind + from}
      class={`column ${kind}`}
      {...box(s, edge(s, from, -1), 0, edge(s, to, 1) - edge(s, from, -1), s.across)}
    />
  );
  const fails =
    step.value === verdictStep(t) && ["violated", "panicked"].includes(t.check.verdict) && t.loop === undefined;
  return (
    <>
      {t.loop !== undefined && t.loop < t.length - 1 && mark("looping", t.loop + 1, t.length - 1)}
      {view.value.base !== undefined && mark("baseline", view.value.base)}
      {view.value.highlights.map((i) => mark("highlighted", i))}
      {second.value !== null && mark("second", second.value)}
      {dragged.value !== null && mark("dragged", ...dragged.value)}
      {mark(fails ? "selected fails" : "selected", step.value)}
    </>
  );
}

// Drawn over the diagram: fades later steps, and highlights the causal past of the hovered message.
function Overlay({ s, t, w }: { s: Scene; t: Trace; w: Window }) {
  const a = edge(s, step.value, 1);
  return (
    <g class="overlay">
      {a < w.to && step.value < t.length - 1 && (
        <rect class="later" {...box(s, a, s.axis, s.plan.along - a, s.across - s.axis)} />
      )}
      <Hovered s={s} t={t} />
    </g>
  );
}

function Hovered({ s, t }: { s: Scene; t: Trace }) {
  const m = message(t, hovered.value ?? undefined);
  if (!m) return null;
  const past = [...cone(causes.value, m.recv[0] ?? m.sent)];
  if (past.length > 200) return null;
  return (
    <>
      {past.map((i) => {
        const lane = s.plan.lanes.find((l) => l.id === t.steps[i]?.actor);
        if (!lane) return null;
        const [cx, cy] = point(s, s.plan.place(i), lane.across + s.axis);
        return <circle key={i} class="cause" cx={cx} cy={cy} r="9" />;
      })}
    </>
  );
}

// For a live model, draws each enabled action as a ring on its actor's lane, labelled with its digit key.
function Ghosts({ s, t }: { s: Scene; t: Trace }) {
  if (!live.value || step.value !== t.length - 1) return null;
  const byLane = new Map<string, { n: number; breaks: boolean }[]>();
  ordered(offers(t, step.value).list).forEach((a, n) => {
    const lane = s.plan.lanes.find(
      (l) => l.id === a.actor || a.label.toLowerCase().startsWith(`${l.name.toLowerCase()} `),
    );
    if (lane && n < 9 && a.effect)
      byLane.set(lane.id, [...(byLane.get(lane.id) ?? []), { n: n + 1, breaks: a.breaks.length > 0 }]);
  });
  return (
    <g class="ghosts">
      {s.plan.lanes.flatMap((lane) =>
        (byLane.get(lane.id) ?? []).map(({ n, breaks }, k) => {
          const [x, y] = point(s, edge(s, step.value, 1) + 16 + k * 21, lane.across + s.axis);
          return (
            <g key={`${lane.id}${n}`} class={breaks ? "ghost breaks" : "ghost"}>
              <circle cx={x} cy={y} r={breaks ? 10.5 : 9} />
              <text x={x} y={y + 4} text-anchor="middle">
                {breaks ? `✗${n}` : n}
              </text>
            </g>
          );
        }),
      )}
    </g>
  );
}
