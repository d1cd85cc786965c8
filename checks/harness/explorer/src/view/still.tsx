// A small static diagram of a run, for comparing two runs side by side.

import { useMemo } from "preact/hooks";
import { fold, type Column } from "../core/fold.ts";
import type { Trace } from "../core/itf.ts";
import { layout } from "../core/layout.ts";
import { widthForLabels } from "../core/labels.ts";
import { BarLabels, Events, Hatch, Lanes, LoopArrow, Messages } from "./drawing.tsx";
import { Aside } from "./muted.tsx";
import { StepText } from "./steptext.tsx";
import { band, rooms, type Scene } from "./scene.ts";

/** The number of common steps that stay expanded before the first difference between the runs. */
const BEFORE = 4;
/** The maximum number of columns in one diagram. The table shows the rest of a long run. */
const MAX_COLUMNS = 40;
const NAMES = 110;

interface Props {
  t: Trace;
  /** The last step that both runs have in common. */
  shared: number;
  /** The steps that only this run takes, or that it takes at a different position. */
  own: readonly number[];
  letter: string;
}

/** Draws one of two compared runs, starting a few steps before their first difference. */
export function Still({ t, shared, own, letter }: Props) {
  const s = useMemo(() => place(t, shared), [t, shared]);
  const end = s.plan.columns.length - 1;
  const last = s.plan.columns[end]?.to ?? 0;
  const window = { from: 0, to: s.plan.along };
  const half = s.plan.step / 2;
  const left = t.length - 1 - last;
  return (
    <div class="scroll still" tabIndex={0} role="group" aria-label={`diagram of run ${letter}`}>
      <svg
        class="picture"
        width={NAMES + s.plan.along}
        height={s.across}
        viewBox={`${-NAMES} 0 ${NAMES + s.plan.along} ${s.across}`}
        aria-hidden="true"
      >
        <Hatch />
        {own
          .filter((i) => i <= last)
          .map((i) => (
            <rect
              key={i}
              class="column selected"
              x={s.plan.place(i) - half}
              y={0}
              width={half * 2}
              height={s.across}
              rx="4"
            />
          ))}
        <StepText s={s} t={t} first={0} last={end} />
        {t.loop !== undefined && <LoopArrow s={s} t={t} />}
        <Lanes s={s} t={t} w={window} />
        <Messages s={s} t={t} w={window} />
        <Events s={s} t={t} first={0} last={end} />
        <BarLabels s={s} t={t} w={window} left={0} />
        <text class="lane-text" x={-NAMES + 8} y={s.numbers}>
          {letter}
        </text>
        {s.plan.lanes.map((lane) => (
          <text key={lane.id} class="lane-text" x={-NAMES + 8} y={s.axis + lane.across + 4}>
            {lane.name}
          </text>
        ))}
      </svg>
      {left > 0 && <Aside>{`and ${left} more steps`}</Aside>}
    </div>
  );
}

function place(t: Trace, shared: number): Scene {
  const columns: Column[] = fold(t.length, (i) => i > shared - BEFORE).slice(0, MAX_COLUMNS);
  const width = Math.max(52, Math.min(150, widthForLabels(t)));
  const plan = layout(t, columns, width, () => true, false, rooms(t));
  const top = band(t, width);
  return { plan, rows: [], across: top.axis + plan.across + 6, vertical: false, names: NAMES, ...top };
}
