// The text of the diagram: step numbers, with captions beside a vertical diagram or labels above a horizontal one.

import type { Trace } from "../core/itf.ts";
import { labelOf } from "../core/labels.ts";
import { memo } from "./memo.ts";
import { CAPTION_LINE, dimmed, LABEL_LINE, type Scene, type TextColumn } from "./scene.ts";

interface Props {
  s: Scene;
  t: Trace;
  /** The first and last column to draw. */
  first: number;
  last: number;
}

/** The number and the text of each step. */
export const StepText = memo(function StepText(p: Props) {
  const { s, first, last } = p;
  const every = s.plan.step >= (s.vertical ? 16 : 24) ? 1 : s.plan.step >= 12 ? 5 : s.plan.step >= 5 ? 20 : 50;
  return (
    <>
      <g class="axis">
        {s.plan.columns.slice(first, last + 1).map(
          ({ from }) =>
            from % every === 0 && (
              <text
                key={from}
                x={s.vertical ? 30 : s.plan.place(from)}
                y={s.vertical ? s.plan.place(from) + 4 : s.numbers}
                text-anchor="middle"
              >
                {from}
              </text>
            ),
        )}
      </g>
      {s.captions && <Captions {...p} kind="caption" text={s.captions} />}
      {s.model && <path class="divider" d={`M${s.model.start - 9} 0V${s.plan.along}`} />}
      {s.model && <Captions {...p} kind="model-action" text={s.model} />}
      {s.tier > 0 && <Labels {...p} />}
    </>
  );
});

function Captions({ s, first, last, kind, text }: Props & { kind: string; text: TextColumn }) {
  const captions = s.plan.columns.slice(first, last + 1).map((column) => {
    const all = text.lines(column);
    const lines = all.slice(0, Math.floor(s.plan.size(column.from) / CAPTION_LINE));
    const top = s.plan.place(column.from) + 4.5 - (CAPTION_LINE * (lines.length - 1)) / 2;
    return (
      <g key={column.from} class={dimmed(column.from) && column.to === column.from ? `${kind} dim` : kind}>
        {lines.map((line, k) => (
          <text key={k} x={text.start} y={top + k * CAPTION_LINE}>
            {line.map((phrase, n) => (
              <tspan key={n} class={`as-${phrase.style}`}>
                {phrase.text}
              </tspan>
            ))}
            {k === lines.length - 1 && lines.length < all.length && "…"}
          </text>
        ))}
      </g>
    );
  });
  return <>{captions}</>;
}

function Labels({ s, t, first, last }: Props) {
  const labels = s.plan.columns.slice(first, last + 1).map(({ from, to }, k) => {
    if (from === 0 || to > from) return null;
    const x = s.plan.place(from);
    const foot = s.axis - 3 - ((first + k) % 2) * s.tier;
    return (
      <g key={from} class={dimmed(from) ? "label dim" : "label"}>
        <path class="leader" d={`M${x} ${foot}V${s.axis}`} />
        {labelOf(t, from, s.plan.step).map((line, n, all) => (
          <text key={n} x={x} y={foot - 4 - (all.length - 1 - n) * LABEL_LINE} text-anchor="middle">
            {line}
          </text>
        ))}
      </g>
    );
  });
  return <>{labels}</>;
}
