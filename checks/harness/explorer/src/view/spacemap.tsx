// The map of a state space: the tree of shortest runs, with a column for each depth. A step is labelled wherever its
// whole label fits, so zooming in shows more labels.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { breakLines } from "../core/captions.ts";
import { runTo, type Space, type SpaceState, type Transition } from "../core/space.ts";
import { LegendItem } from "./legend.tsx";
import { Muted } from "./muted.tsx";
import { LABEL_LINE, textWidth } from "./scene.ts";

/** Sizes in pixels. Zooming in ends when columns and rows have their full size. */
const FULL_COLUMN = 230;
const FULL_ROW = 58;
const MARGIN = 40;
const AXIS = 24;
const CLICK_RADIUS = 24;

interface Point {
  x: number;
  y: number;
}

/** The depth and the row at the centre of the map, and its magnification. At 1 all states are visible. */
interface Camera {
  depth: number;
  row: number;
  zoom: number;
}

interface Projection extends Camera {
  width: number;
  height: number;
  columnWidth: number;
  rowHeight: number;
  at: (state: { depth: number; row: number }) => Point;
}

interface Props {
  space: Space;
  selected: SpaceState;
  select: (state: SpaceState) => void;
  labelOf: (step: Transition) => string;
}

function project(space: Space, camera: Camera, { width, height }: { width: number; height: number }): Projection {
  const depths = Math.max(1, space.columns.length - 1);
  const innerWidth = width - 2 * MARGIN;
  const innerHeight = height - 2 * MARGIN;
  const columnWidth = Math.min(FULL_COLUMN, (camera.zoom * innerWidth) / depths);
  const rowHeight = Math.min(FULL_ROW, (camera.zoom * innerHeight) / space.rows);

  // The camera stops at the edges of the tree.
  const clamp = (centre: number, visible: number, all: number): number =>
    Math.max(visible / 2, Math.min(centre, all - visible / 2));
  const depth = clamp(camera.depth, innerWidth / columnWidth, depths);
  const row = clamp(camera.row, innerHeight / rowHeight, space.rows);

  const at: Projection["at"] = (state) => ({
    x: width / 2 + (state.depth - depth) * columnWidth,
    y: height / 2 + AXIS + (state.row - row) * rowHeight,
  });
  return { depth, row, zoom: camera.zoom, width, height, columnWidth, rowHeight, at };
}

const isVisible = (map: Projection, { x, y }: Point): boolean =>
  x >= 0 && x <= map.width && y >= AXIS && y <= map.height;

export function SpaceMap({ space, selected, select, labelOf }: Props) {
  const svg = useRef<SVGSVGElement>(null);
  const draggedPixels = useRef(0);
  const [size, setSize] = useState({ width: 800, height: 480 });
  const [camera, setCamera] = useState<Camera>({ depth: 0, row: 0, zoom: 1 });

  const map = project(space, camera, size);

  useLayoutEffect(() => {
    const element = svg.current as SVGSVGElement;
    const measure = (): void => setSize({ width: element.clientWidth, height: element.clientHeight });
    const observer = new ResizeObserver(measure);

    measure();
    observer.observe(element);
    element.focus({ preventScroll: true });
    return () => observer.disconnect();
  }, []);

  useLayoutEffect(() => setCamera(({ zoom }) => ({ depth: selected.depth, row: selected.row, zoom })), [selected]);

  const zoomBy = (factor: number): void => {
    const fitted = project(space, { ...camera, zoom: 1 }, size);
    const fullZoom = Math.max(FULL_COLUMN / fitted.columnWidth, FULL_ROW / fitted.rowHeight);

    const { depth, row } = isVisible(map, map.at(selected)) ? selected : map;
    setCamera({ depth, row, zoom: Math.max(1, Math.min(fullZoom, map.zoom * factor)) });
  };

  const onKeyDown = (event: KeyboardEvent): void => {
    const factor = { "+": 2, "=": 2, z: 2, "-": 0.5, Z: 0.5, "0": 0, "1": Infinity }[event.key];
    if (factor !== undefined && !event.ctrlKey && !event.metaKey) zoomBy(factor);
  };

  const onWheel = (event: WheelEvent): void => {
    if (!event.ctrlKey) return;
    event.preventDefault();
    zoomBy(event.deltaY < 0 ? 1.25 : 0.8);
  };

  const onPointerMove = ({ buttons, movementX, movementY }: PointerEvent): void => {
    if (buttons !== 1) return;
    draggedPixels.current += Math.hypot(movementX, movementY);
    setCamera({
      depth: map.depth - movementX / map.columnWidth,
      row: map.row - movementY / map.rowHeight,
      zoom: map.zoom,
    });
  };

  const onClick = ({ offsetX, offsetY }: MouseEvent): void => {
    const distance = (state: SpaceState): number => Math.hypot(map.at(state).x - offsetX, map.at(state).y - offsetY);
    const nearest = space.states.reduce((best, state) => (distance(state) < distance(best) ? state : best));
    if (draggedPixels.current < 4 && distance(nearest) < CLICK_RADIUS) select(nearest);
  };

  return (
    <div class="map" onKeyDown={onKeyDown}>
      <div class="map-tools">
        <button aria-label="zoom in" onClick={() => zoomBy(2)}>
          +
        </button>
        <button aria-label="zoom out" onClick={() => zoomBy(0.5)}>
          −
        </button>
        <button onClick={() => zoomBy(0)}>fit</button>
        <button onClick={() => zoomBy(Infinity)}>full size</button>
        <Muted>
          Click a state, or drag. <kbd>←↑↓→</kbd> move, <kbd>e</kbd> next violation, <kbd>Enter</kbd> open its run
        </Muted>
      </div>

      <svg
        ref={svg}
        class="graph"
        tabindex={0}
        role="application"
        aria-label="states by depth; arrow keys move"
        onWheel={onWheel}
        onPointerDown={() => (draggedPixels.current = 0)}
        onPointerMove={onPointerMove}
        onClick={onClick}
      >
        <Tree space={space} map={map} selected={selected} />
        <Labels space={space} map={map} labelOf={labelOf} />
        <Axis space={space} map={map} />
      </svg>
      <MapLegend />
    </div>
  );
}

const dot = ({ x, y }: Point): string => `M${x} ${y}h0`;
const square = ({ x, y }: Point): string => `M${x - 3} ${y - 3}h6v6h-6z`;
const cross = ({ x, y }: Point): string => `M${x - 3.5} ${y - 3.5}l7 7m0 -7l-7 7`;

/** Each kind of mark is one path, so that thousands of states need only a few elements. */
function Tree({ space, map, selected }: { space: Space; map: Projection; selected: SpaceState }) {
  const branch = (state: SpaceState): string => {
    if (state.parent === undefined) return "";
    const from = map.at(state.parent);
    const to = map.at(state);
    return `M${from.x} ${from.y}h${Math.min(10, map.columnWidth / 3)}V${to.y}H${to.x}`;
  };

  // A step outside the tree runs just below the branch of its target, where it crosses no label.
  const link = (step: Transition): string => {
    if (step.to.parent === step.from) return branch(step.to);
    const from = map.at(step.from);
    const to = map.at(step.to);
    return `M${from.x} ${from.y}h6V${to.y + 4}H${to.x - 6}L${to.x} ${to.y}`;
  };

  const visible = space.states.filter((state) => isVisible(map, map.at(state)));
  const marks = (mark: (point: Point) => string, states: SpaceState[]): string =>
    states.map((state) => mark(map.at(state))).join("");
  const sound = visible.filter((state) => state.breaks.length === 0);

  return (
    <>
      <path class="space-edge" d={space.states.map(branch).join("")} />
      <path class="space-in" d={selected.incoming.map(link).join("")} />
      <path class="space-out" d={selected.outgoing.map(link).join("")} />
      <path class="space-run" d={runTo(selected).map(branch).join("")} />
      <path
        class="space-state"
        stroke-width={map.rowHeight < 6 ? 4 : 8}
        d={marks(
          dot,
          sound.filter((state) => !state.isTerminal),
        )}
      />
      <path
        class="space-terminal"
        d={marks(
          square,
          sound.filter((state) => state.isTerminal),
        )}
      />
      <path
        class="space-violation"
        d={marks(
          cross,
          visible.filter((state) => state.breaks.length > 0),
        )}
      />
      <circle class="space-run" cx={map.at(selected).x} cy={map.at(selected).y} r="8" />
    </>
  );
}

/** Writes the step that first reaches a state above its branch, if it fits below the previous branch. */
function Labels({ space, map, labelOf }: Pick<Props, "space" | "labelOf"> & { map: Projection }) {
  const width = map.columnWidth - 20;
  const measure = (text: string): number => textWidth(text, 11, false);

  const label = (state: SpaceState, above: SpaceState | undefined) => {
    const { x, y } = map.at(state);
    const left = x - map.columnWidth + 14;
    const height = y - Math.max(AXIS, above === undefined ? 0 : map.at(above).y) - 6;
    const [step] = state.incoming;
    if (step === undefined || left < 0 || height < LABEL_LINE || !isVisible(map, { x, y })) return null;

    const text = labelOf(step);
    if (text.split(" ").some((word) => measure(`${word} `) > width)) return null;
    const lines = breakLines([{ text, style: "plain" }], width, (phrase) => measure(phrase.text));
    if (lines.length * LABEL_LINE > height) return null;

    return lines.map(([line], index) => (
      <text key={`${state.index} ${index}`} x={left} y={y - 5 - (lines.length - 1 - index) * LABEL_LINE}>
        {line?.text}
      </text>
    ));
  };

  const labels = space.columns
    .slice(1)
    .flatMap((column) => column.flatMap((state, index) => label(state, column[index - 1]) ?? []));
  return <g class="space-labels">{labels}</g>;
}

function Axis({ space, map }: { space: Space; map: Projection }) {
  const interval = Math.ceil(60 / map.columnWidth);
  const ticks = space.columns
    .map((_, depth) => ({ depth, x: map.at({ depth, row: 0 }).x }))
    .filter(({ depth, x }) => depth % interval === 0 && x > 30 && x < map.width - 30);

  return (
    <g class="axis">
      <rect class="band" width={map.width} height={AXIS} />
      {ticks.map(({ depth, x }, index) => (
        <text key={depth} x={x} y={16} text-anchor="middle">
          {index === 0 ? `depth ${depth}` : depth}
        </text>
      ))}
    </g>
  );
}

function MapLegend() {
  const origin = { x: 0, y: 0 };
  const line = "M-10 0H10";
  const entries = [
    ["space-state", "state", dot(origin)],
    ["space-terminal", "terminal", square(origin)],
    ["space-violation", "violation", cross(origin)],
    ["space-edge", "first step to each state", line],
    ["space-run", "shortest run", line],
    ["space-in", "reached by", line],
    ["space-out", "leads to", line],
  ] as const;

  return (
    <ul class="legend" aria-label="legend">
      {entries.map(([kind, text, path]) => (
        <LegendItem key={kind} kind="" text={text}>
          <path class={kind} stroke-width="8" d={path} />
        </LegendItem>
      ))}
    </ul>
  );
}
