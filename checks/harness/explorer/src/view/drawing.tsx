// Draws the space-time diagram (lanes, spans, messages and events) for the visible part of the axis.

import { memo } from "./memo.ts";
import type { Drawn } from "../core/layout.ts";
import type { Trace } from "../core/itf.ts";
import { barsOf, type Bar } from "../core/bars.ts";
import { culprits } from "../core/culprits.ts";
import { isImplicit } from "../core/captions.ts";
import { verdictStep } from "../core/words.ts";
import { dimmed, family, outages, textWidth, TRACK, type Scene } from "./scene.ts";
import { hovered } from "./store.ts";

export interface Window {
  from: number;
  to: number;
}

/** If columns are narrower than this, the diagram shows only the density of events, not each step. */
export const DENSE = 12;

/** Matches the faults that bring an actor back. */
export const RESTART = /restart|recover|resume/;

/** Converts (along, across) coordinates to (x, y). */
export const point = (s: Scene, along: number, across: number): [number, number] =>
  s.vertical ? [across, along] : [along, across];

const box = (
  s: Scene,
  along: number,
  across: number,
  la: number,
  lc: number,
): { x: number; y: number; width: number; height: number } =>
  s.vertical
    ? { x: across, y: along, width: Math.max(0, lc), height: Math.max(0, la) }
    : { x: along, y: across, width: Math.max(0, la), height: Math.max(0, lc) };
export { box };

const laneAt = (s: Scene, id: string | undefined): number | undefined => {
  const lane = s.plan.lanes.find((l) => l.id === id);
  return lane === undefined ? undefined : lane.across + s.axis;
};

function line(
  s: Scene,
  a1: number,
  c1: number,
  a2: number,
  c2: number,
): { x1: number; y1: number; x2: number; y2: number } {
  const [x1, y1] = point(s, a1, c1);
  const [x2, y2] = point(s, a2, c2);
  return { x1, y1, x2, y2 };
}

/** The hatch pattern for an actor that is down. */
export const Hatch = () => (
  <defs>
    <pattern id="hatch" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
      <rect class="hatchback" width="6" height="6" />
      <line class="hatchline" x1="0" y1="0" x2="0" y2="6" />
    </pattern>
  </defs>
);

/** Draws the actors' lanes, with their downtime and their bars. */
export const Lanes = memo(function Lanes({ s, t, w }: { s: Scene; t: Trace; w: Window }) {
  const end = Math.min(w.to, s.plan.along);
  return (
    <g class="lanes">
      {s.plan.lanes.map((lane) => {
        const c = lane.across + s.axis;
        return (
          <g key={lane.id}>
            <line class="lane" {...line(s, Math.max(w.from, 0), c, end, c)} />
            {outages(t, lane.id)
              .map((o) => ({ a: s.plan.place(o.from), b: o.to >= t.length ? s.plan.along : s.plan.place(o.to) }))
              .filter((o) => o.b >= w.from && o.a <= w.to)
              .map((o) => (
                <rect key={o.a} class="down" {...box(s, o.a, c - 7, o.b - o.a, 14)} fill="url(#hatch)" />
              ))}
          </g>
        );
      })}
      {barsOf(t).all.map((bar, i) => {
        const at = extent(s, t, w, bar);
        return (
          at && (
            <g key={i} class={`bar ${bar.kind}`}>
              <rect
                {...box(s, at.a, at.c + (s.vertical ? 8 : 12), at.b - at.a, s.vertical ? 4 : 14)}
                rx={s.vertical ? 2 : 4}
              />
              <title>{bar.label}</title>
              {bar.point !== undefined && (
                <circle class="point" {...centre(s, s.plan.place(bar.point), at.c + (s.vertical ? 10 : 12))} r="4" />
              )}
            </g>
          )
        );
      })}
    </g>
  );
});

/** A bar's start, end and cross-axis position (lane plus track); `null` if the bar is off screen. */
function extent(s: Scene, t: Trace, w: Window, bar: Bar): { a: number; b: number; c: number } | null {
  const lane = laneAt(s, bar.actor);
  if (lane === undefined) return null;
  const a = s.plan.place(Math.min(bar.from, t.length - 1));
  const end = bar.to === undefined ? s.plan.along : s.plan.place(Math.min(bar.to, t.length - 1));
  // An operation that is called and returns in the same step is drawn about one column wide.
  const b = end === a ? a + s.plan.step * (s.vertical ? 0.4 : 0.8) : end;
  return b < w.from || a > w.to ? null : { a, b, c: lane + bar.track * (s.vertical ? 6 : TRACK) };
}

/** The bar labels, drawn over the message lines. Each starts at its bar, or at the `left` edge of the viewport. */
export function BarLabels({ s, t, w, left }: { s: Scene; t: Trace; w: Window; left: number }) {
  if (s.vertical || s.plan.step < DENSE) return null;
  return (
    <g class="lanes">
      {barsOf(t).all.map((bar, i) => {
        const at = extent(s, t, w, bar);
        if (at === null || at.b < left) return null;
        const x = Math.max(at.a, left) + 6;
        const end = bar.next === undefined ? s.plan.along : s.plan.place(bar.next);
        const text = clip(bar.label, (end - x) / 5.6);
        return (
          text !== "" && (
            <g key={i} class={`bar ${bar.kind}`}>
              <rect class="plate" x={x - 2} y={at.c + 13} width={textWidth(text, 10.5, false) + 4} height={12} />
              <text x={x} y={at.c + 23}>
                {text}
              </text>
            </g>
          )
        );
      })}
    </g>
  );
}

const centre = (s: Scene, a: number, c: number): { cx: number; cy: number } => {
  const [cx, cy] = point(s, a, c);
  return { cx, cy };
};

/** Truncates a text to about `length` characters, at the end of a word if there is one. */
export function clip(text: string, length: number): string {
  if (text.length <= length) return text;
  if (length < 3) return "";

  const space = text.lastIndexOf(" ", length - 1);
  return `${text.slice(0, space > 0 ? space : length - 1)}…`;
}

/** Draws messages from send to delivery. Lost ones end in a cross, in-flight ones in an open ring. */
export const Messages = memo(function Messages({ s, t, w }: { s: Scene; t: Trace; w: Window }) {
  const drawn = s.plan.messagesIn(w.from, w.to);
  if (s.plan.step < DENSE) return <DenseMessages s={s} drawn={drawn} />;
  return (
    <g class="messages">
      {drawn.map((d) => (
        <Message
          key={d.message.id}
          s={s}
          d={d}
          dim={dimmed(d.message.sent) || (d.message.recv[0] !== undefined && dimmed(d.message.recv[0]))}
        />
      ))}
      {drawn.flatMap((d) =>
        d.message.recv.slice(1).map((r) => <Again key={`${d.message.id}-${r}`} s={s} d={d} r={r} />),
      )}
      {drawn.map(
        (d) =>
          isImplicit(t, d.message) && (
            <rect key={`${d.message.id}-origin`} class="origin" {...box(s, d.a1 - 4, d.c1 + s.axis - 4, 8, 8)} rx="1" />
          ),
      )}
    </g>
  );
});

function DenseMessages({ s, drawn }: { s: Scene; drawn: Drawn[] }) {
  const paths = ["", "", "", ""];
  for (const d of drawn) {
    paths[family(d.message.kind)] += way(s, d, d.a2, d.c2);
  }
  return (
    <g class="messages dense">
      {paths.map((p, i) => (
        <path key={i} d={p} class={`fam${i}`} />
      ))}
    </g>
  );
}

/** The SVG path of a message up to the given end point, routed around other actors' events. */
function way(s: Scene, d: Drawn, along: number, across: number): string {
  const ends: [number, number][] = [[d.a1, d.c1], ...d.via, [along, across]];
  return ends
    .map(
      ([a, c], k) =>
        `${k === 0 ? "M" : "L"}${point(s, a, c + s.axis)
          .map((x) => x.toFixed(1))
          .join(" ")}`,
    )
    .join("");
}

function Message({ s, d, dim }: { s: Scene; d: Drawn; dim: boolean }) {
  const fate = d.message.fate;
  const [a, c] = d.via[d.via.length - 1] ?? [d.a1, d.c1];
  const pos = line(s, a, c + s.axis, d.a2, d.c2 + s.axis);
  const angle = Math.atan2(pos.y2 - pos.y1, pos.x2 - pos.x1);
  // The arrowhead stops at the edge of the event's circle.
  const gap = d.message.recv.length > 0 ? 6 : 0;
  const [tx, ty] = [pos.x2 - Math.cos(angle) * gap, pos.y2 - Math.sin(angle) * gap];
  const wing = (turn: number): string =>
    `${(tx - Math.cos(angle + turn) * 8).toFixed(1)} ${(ty - Math.sin(angle + turn) * 8).toFixed(1)}`;
  const id = d.message.id;
  const [ta, tc] = s.vertical ? [ty, tx - s.axis] : [tx, ty - s.axis];
  const path = way(s, d, ta, tc);
  return (
    <g
      class={`message fam${family(d.message.kind)} ${fate}${dim ? " dim" : ""}`}
      data-message={id}
      onPointerEnter={() => (hovered.value = id)}
      onPointerLeave={() => (hovered.value = null)}
    >
      <title>{`${d.message.label}: ${fate === "in-flight" ? "still in flight" : fate}`}</title>
      <path class="way" d={path} />
      {fate === "duplicated" && <path class="way twin" transform="translate(3 3)" d={path} />}
      {d.message.recv.length > 0 && (
        <path class="head" d={`M${tx.toFixed(1)} ${ty.toFixed(1)}L${wing(0.42)}L${wing(-0.42)}Z`} />
      )}
      {fate === "in-flight" && <circle class="open" cx={pos.x2} cy={pos.y2} r="2.5" />}
      {fate === "dropped" && <path class="cut" d={`M${pos.x2 - 4} ${pos.y2 - 4}l8 8m0 -8l-8 8`} />}
    </g>
  );
}

function Again({ s, d, r }: { s: Scene; d: Drawn; r: number }) {
  return (
    <line
      class={`way again fam${family(d.message.kind)}`}
      {...line(s, d.a1, d.c1 + s.axis, s.plan.place(r), laneAt(s, d.message.dst) ?? d.c2 + s.axis)}
    />
  );
}

/** The bracket from the last state of a lasso back to the first state of its loop. */
export function LoopArrow({ s, t }: { s: Scene; t: Trace }) {
  const a =
    s.plan.place(t.loop as number) + (s.vertical && t.loop !== t.length - 1 ? s.plan.size(t.loop as number) / 2 : 0);
  const b = s.plan.place(t.length - 1);
  const foot = s.vertical ? s.axis - 1 : 20;
  const [x1, y1] = point(s, a, foot);
  const [x2, y2] = point(s, b, foot);
  const [mx, my] = point(s, (a + b) / 2, foot - 4);
  return (
    <g class="loop">
      {a !== b && (
        <path d={s.vertical ? `M${x2} ${y2}H${x1 - 8}V${y1}H${x1}` : `M${x2} ${y2}V${y1 - 13}H${x1}V${y1}`} />
      )}
      {a !== b && <path class="head" d={s.vertical ? `M${x1} ${y1}l-6 -4v8z` : `M${x1} ${y1}l-4 -6h8z`} />}
      {!s.vertical && (
        <text x={mx} y={my} text-anchor="middle">
          {t.loop === t.length - 1 ? "stops here" : "repeats forever"}
        </text>
      )}
    </g>
  );
}

/** Draws events on their lanes. A system-wide event, such as a partition, is a line across all lanes. */
export const Events = memo(function Events({ s, t, first, last }: { s: Scene; t: Trace; first: number; last: number }) {
  if (s.plan.step < DENSE) return <DenseEvents s={s} t={t} first={first} last={last} />;
  const bad =
    ["violated", "panicked", "reached"].includes(t.check.verdict) && t.loop === undefined ? verdictStep(t) : -1;
  const out = [];
  for (let c = first; c <= last; c++) {
    const column = s.plan.columns[c];
    if (!column) continue;
    if (column.to > column.from) out.push(<Folded key={`f${column.from}`} s={s} from={column.from} to={column.to} />);
    else out.push(<Event key={column.from} s={s} t={t} i={column.from} bad={column.from === bad} />);
  }
  return <g class="events">{out}</g>;
});

function DenseEvents({ s, t, first, last }: { s: Scene; t: Trace; first: number; last: number }) {
  const paths = new Map<number, string>();
  for (let c = first; c <= last; c++) {
    const i = s.plan.columns[c]?.from ?? 0;
    const across = laneAt(s, t.steps[i]?.actor);
    if (across === undefined) continue;
    const [x, y] = point(s, s.plan.place(i), across);
    paths.set(across, `${paths.get(across) ?? ""}M${x.toFixed(1)} ${y - 4}v8`);
  }
  return (
    <g class="events dense">
      {[...paths].map(([k, d]) => (
        <path key={k} d={d} />
      ))}
    </g>
  );
}

function Folded({ s, from, to }: { s: Scene; from: number; to: number }) {
  const a = s.plan.place(from);
  const [x, y] = point(s, a, s.axis + 12);
  return (
    <g class="folded">
      <rect {...box(s, a - s.plan.step / 2 + 2, s.axis, s.plan.step - 4, s.plan.across)} rx="4" />
      {!s.vertical && <text x={x} y={y} text-anchor="middle">{`⋯ ${to - from + 1}`}</text>}
    </g>
  );
}

function Event({ s, t, i, bad }: { s: Scene; t: Trace; i: number; bad: boolean }) {
  const step = t.steps[i];
  if (!step || i === 0) return null;
  const across = laneAt(s, step.actor);
  const a = s.plan.place(i);
  const dim = dimmed(i) ? " dim" : "";
  if (across === undefined)
    return step.actor === undefined ? (
      <SystemEvent s={s} a={a} i={i} bad={bad} fault={step.fault !== undefined} />
    ) : null;
  const { cx, cy } = centre(s, a, across);
  const kind = step.fault !== undefined ? "fault" : step.recv !== undefined ? "receive" : "local";
  const lost = t.check.verdict === "reached" ? "star" : "bad";
  const led = culprits(t).steps.has(i);
  return (
    <g class={`event ${kind}${bad ? ` ${lost}` : ""}${dim}`}>
      {(s.vertical || s.tier > 0) && (
        <line class="leader" {...line(s, a, across, a, s.vertical ? s.axis + s.plan.across + 6 : s.axis)} />
      )}
      {(bad || led) && <circle class={bad ? "halo" : "halo led"} cx={cx} cy={cy} r={bad ? 10.5 : 9} />}
      {step.fault === undefined ? (
        <circle class="dot" cx={cx} cy={cy} r={kind === "local" ? 5 : 4.5} />
      ) : (
        <path
          class="dot"
          d={
            RESTART.test(step.fault)
              ? `M${cx - 4} ${cy - 6}L${cx + 6} ${cy}L${cx - 4} ${cy + 6}Z`
              : `M${cx - 6} ${cy - 6}l12 12m0 -12l-12 12`
          }
        />
      )}
    </g>
  );
}

function SystemEvent({ s, a, i, bad, fault }: { s: Scene; a: number; i: number; bad: boolean; fault: boolean }) {
  return (
    <g class={`event system${bad ? " bad" : ""}${fault ? " fault" : ""}${dimmed(i) ? " dim" : ""}`}>
      <line {...line(s, a, s.axis, a, s.axis + s.plan.across)} />
    </g>
  );
}
