// Draws a history: a row for each process, a bar for each operation, and the faults above and behind them.

import { signal } from "@preact/signals";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Fault, History, Interval, TimedOperation } from "../core/history.ts";
import { duration, formatTime, overlap, pack, ticks } from "../core/timeline.ts";
import {
  bounds,
  centreOn,
  contradictory,
  failingKeys,
  magnify,
  operations,
  pan,
  selected,
  selectOperation,
  shownKey,
  visible,
} from "./historystore.ts";
import { px } from "./memo.ts";
import { Aside } from "./muted.tsx";

/** An upper bound for the width of a Latin letter in a label. */
const LETTER_PX = 7.3;
const PADDING_PX = 5;
/** A label beside its bar keeps this distance from other bars. */
const GAP_PX = 24;
const TICK_SPACING_PX = 110;
/** With more operations on screen than this, those of a contradiction come first, in rows of their own. */
const CROWDED = 20;

const trackWidth = signal(800);
const byName = new Intl.Collator("en", { numeric: true }).compare;

/** The distance of `time` from the left edge of a track that shows `range`. */
function offset(time: number, range = visible.value): number {
  return Math.max(0, Math.min(1, (time - range.start) / duration(range))) * trackWidth.value;
}

function box({ start, end }: Interval, range = visible.value) {
  const left = offset(start, range);
  return { left, width: Math.max(2, offset(end, range) - left) };
}

/** Characters of East Asian scripts and emoji count twice. */
const textWidth = (text: string): number => text.replace(/[\u2e80-\uffff]/g, "mm").length * LETTER_PX + 2 * PADDING_PX;

export function Timeline({ history }: { history: History }) {
  const axis = useRef<HTMLDivElement>(null);
  const faults = history.faults.filter((fault) => overlap(fault, visible.value));
  const rows = visibleRows();

  useLayoutEffect(() => {
    const measure = (): void => void (trackWidth.value = axis.current?.clientWidth || 1);
    const observer = new ResizeObserver(measure);
    if (axis.current) observer.observe(axis.current);
    measure();
    return () => observer.disconnect();
  }, []);

  useLayoutEffect(() => {
    document.querySelector(".timeline .is-selected")?.scrollIntoView({ block: "nearest" });
  }, [selected.value]);

  const timeAt = (event: MouseEvent, range: Interval): number => {
    const left = axis.current?.getBoundingClientRect().left ?? 0;
    return range.start + ((event.clientX - left) / trackWidth.value) * duration(range);
  };
  const onWheel = (event: WheelEvent): void => {
    if (!event.ctrlKey) return;
    event.preventDefault();
    magnify(event.deltaY < 0 ? 1.25 : 0.8, timeAt(event, visible.value));
  };
  const onDrag = (event: PointerEvent): void => {
    if (event.buttons === 1) pan(-event.movementX / trackWidth.value);
  };
  const onOverview = (event: PointerEvent): void => {
    if (event.buttons === 1) centreOn(timeAt(event, bounds.value));
  };

  return (
    <section class="timeline" aria-label="operations by time" tabIndex={0} onWheel={onWheel}>
      <div class="timeline-head">
        <div class="timeline-row">
          <span>whole run</span>
          <div class="timeline-overview" onPointerDown={onOverview} onPointerMove={onOverview}>
            <Overview history={history} />
          </div>
        </div>
        <div class="timeline-row">
          <span>{history.unit === "event" ? "event number" : "time"}</span>
          <div ref={axis}>
            <Ticks unit={history.unit} />
          </div>
        </div>
        {pack(faults).map((bars, index) => (
          <Row key={index} name="nemesis" bars={bars} />
        ))}
      </div>
      <div class="timeline-body" onPointerMove={onDrag}>
        {faults.map((fault, index) => (
          <i key={index} class="timeline-shade" style={px(box(fault))} />
        ))}
        {rows.map((bars, index) => (
          <Row key={index} name={bars[0]?.process ?? ""} bars={bars} />
        ))}
        {rows.length === 0 && <Aside>The trace has no operation at this time.</Aside>}
      </div>
    </section>
  );
}

function visibleRows(): TimedOperation[][] {
  const shown = operations.value.filter((operation) => overlap(operation, visible.value));
  if (shown.length <= CROWDED) return processRows(shown);

  const involved = shown.filter((operation) => contradictory.value.has(operation));
  const others = shown.filter((operation) => !contradictory.value.has(operation));
  return [...processRows(involved), ...processRows(others)];
}

function processRows(shown: TimedOperation[]): TimedOperation[][] {
  const processes = new Map<string, TimedOperation[]>();
  for (const operation of shown) {
    if (!processes.has(operation.process)) processes.set(operation.process, []);
    processes.get(operation.process)?.push(operation);
  }

  return [...processes].sort(([a], [b]) => byName(a, b)).flatMap(([, bars]) => pack(bars));
}

function Overview({ history }: { history: History }) {
  const place = (interval: Interval) => px(box(interval, bounds.value));
  return (
    <>
      {history.faults.map((fault, index) => (
        <i key={index} class="is-fault" style={place(fault)} title={fault.label} />
      ))}
      <i class="is-window" style={place(visible.value)} />
      {failingKeys.value.map(
        ({ name, finding }) =>
          finding && (
            <i
              key={name}
              class={`is-${finding.verdict}`}
              style={px({ left: offset(finding.last.end, bounds.value) })}
              title={finding.summary}
            />
          ),
      )}
    </>
  );
}

function Ticks({ unit }: { unit: string }) {
  const marks = ticks(visible.value, trackWidth.value / TICK_SPACING_PX, unit).map((time) => {
    const text = formatTime(time, unit, visible.value.end);
    return (
      <span key={time} class="timeline-tick" style={px({ left: offset(time) })}>
        {offset(time) + textWidth(text) < trackWidth.value && text}
      </span>
    );
  });
  return <>{marks}</>;
}

/** A bar's label, without the chosen key and a plain success. */
function caption(label: string): string {
  const key = shownKey.value?.name;
  const withoutKey = key ? label.replace(` ${key} `, " ") : label;
  return withoutKey.replace(/ → ok$/, "");
}

/** A label is within its bar, or else beside it. Without room for either, only the tooltip has it. */
function Row({ name, bars }: { name: string; bars: (TimedOperation | Fault)[] }) {
  const labels = [];
  let taken = 0;

  for (const [index, bar] of bars.entries()) {
    const { left, width } = box(bar);
    const text = caption(bar.label);
    const needed = textWidth(text);
    const next = offset(bars[index + 1]?.start ?? Infinity);

    let at: number | undefined;
    if (needed <= width) at = left;
    else if (left + width + needed + GAP_PX <= next) at = left + width;
    else if (taken + needed + GAP_PX <= left) at = left - needed;

    taken = left + width;
    if (at === undefined) continue;
    taken = Math.max(taken, at + needed);
    labels.push(
      <code key={index} style={px({ left: at + PADDING_PX })}>
        {text}
      </code>,
    );
  }

  return (
    <div class="timeline-row">
      <span>{name}</span>
      <div>
        {bars.map((bar) =>
          "id" in bar ? operationBar(bar) : <i class="timeline-bar is-fault" style={px(box(bar))} title={bar.label} />,
        )}
        {labels}
      </div>
    </div>
  );
}

function operationBar(operation: TimedOperation) {
  const classes = ["timeline-bar", `is-${operation.outcome}`];
  if (contradictory.value.has(operation)) classes.push("is-violated");
  if (operation === selected.value) classes.push("is-selected");

  const place = box(operation);
  const { point } = operation;
  const hasPoint =
    point !== undefined && place.width > PADDING_PX && overlap({ start: point, end: point }, visible.value);

  return (
    <i
      key={operation.id}
      class={classes.join(" ")}
      style={px(place)}
      title={operation.label}
      onClick={() => selectOperation(operation)}
    >
      {hasPoint && <i class="timeline-point" style={px({ left: offset(point) - place.left })} />}
    </i>
  );
}
