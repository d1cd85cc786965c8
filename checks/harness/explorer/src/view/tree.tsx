// Values and diffs as trees. Removed values are struck through and new ones are bold; additions and removals
// are also labelled in words.

import { createContext } from "preact";
import { useContext, useState } from "preact/hooks";
import { signal } from "@preact/signals";
import { isElement, type Change } from "../core/diff.ts";
import { children, joinPath, show, type Value } from "../core/value.ts";
import { placeWords } from "../core/places.ts";
import { go, trace, view } from "./store.ts";
import { Glyph } from "./glyph.tsx";

/** The path of the focused or hovered value, which the `p` key pins. */
export const focused = signal<string>("");

/** Whether a tree shows the state of a refinement's model. Actors and pins belong to the state of the code. */
export const IsOfModel = createContext(false);

/** Pins or unpins a path. */
export function togglePin(path: string): void {
  const pins = view.value.pins;
  go({ pins: pins.includes(path) ? pins.filter((p) => p !== path) : [...pins, path] }, "scrub");
}

function PinButton({ path }: { path: string }) {
  const on = view.value.pins.includes(path);
  if (useContext(IsOfModel)) return null;
  return (
    <button
      class={on ? "tiny pin on" : "tiny pin"}
      aria-pressed={on}
      aria-label={`${on ? "unpin" : "pin"} ${path}`}
      title={on ? "remove the row" : "show as a row (p)"}
      onClick={() => togglePin(path)}
    >
      <Glyph name="pin" />
    </button>
  );
}

// A path, written with actor names. The prefix `under` is omitted, because the parent node shows it.
function Label({ names, under }: { names: readonly string[]; under: readonly string[] }) {
  const path = joinPath(names);
  const point = usePointing(path);
  const isOfModel = useContext(IsOfModel);
  const t = trace.value;
  return (
    <span class="place" title={path} onPointerEnter={point}>
      {t === null
        ? names.slice(under.length).join(" › ")
        : placeWords(isOfModel ? { ...t, actors: [] } : t, names, under)}
    </span>
  );
}

/** The handler that makes `path` the value that the `p` key pins. */
function usePointing(path: string): () => void {
  const isOfModel = useContext(IsOfModel);
  return () => (focused.value = isOfModel ? "" : path);
}

/** A truncated value. Clicking the ellipsis shows the rest. */
export function Text({ value, limit }: { value: Value; limit: number }) {
  const [open, setOpen] = useState(false);
  const text = show(value, limit);
  if (open || !text.endsWith("…")) return <>{open ? show(value, 1_000_000) : text}</>;
  return (
    <>
      {text.slice(0, -1)}
      <button class="more" aria-label="show the rest of the value" onClick={() => setOpen(true)}>
        …
      </button>
    </>
  );
}

/** A difference as a list. */
export function Difference({ change }: { change: Change }) {
  return (
    <ul class="tree">
      {change.kind === "inside" && change.name === "" && change.under.length > 1 ? (
        change.under.map((c, i) => <Part key={i} change={c} names={[]} />)
      ) : (
        <Part change={change} names={[]} />
      )}
    </ul>
  );
}

function Part({ change, names, under = names }: { change: Change; names: string[]; under?: string[] }) {
  const here = change.name === "" ? names : [...names, change.name];
  const path = joinPath(here);
  const point = usePointing(path);
  if (change.kind === "inside") {
    // A chain of single children is collapsed into one label: servers › s1.
    let inner = change;
    let at = here;
    while (inner.under.length === 1 && inner.under[0]?.kind === "inside") {
      inner = inner.under[0];
      at = [...at, inner.name];
    }
    const [only] = inner.under;
    if (only !== undefined && inner.under.length === 1 && !isElement(only))
      return <Part change={only} names={at} under={names} />;
    const list = inner.under.map((c, i) => <Part key={`${c.kind}${c.name}${i}`} change={c} names={at} />);
    return (
      <li>
        <Label names={at} under={names} />
        <ul>{list}</ul>
      </li>
    );
  }
  return (
    <li class={`leaf ${change.kind}`} onPointerEnter={point} onFocusIn={point}>
      {!isElement(change) && <Label names={here} under={under} />}{" "}
      <span class="values">
        {change.kind === "removed" ? (
          <s>
            <Text value={change.before} limit={120} />
          </s>
        ) : change.kind === "added" ? null : (
          <s>
            <Text value={change.before} limit={120} />
          </s>
        )}
        {change.kind === "changed" && <span class="arrow"> → </span>}
        {change.kind === "removed" ? (
          <em> removed</em>
        ) : (
          <b>
            <Text value={change.after} limit={160} />
          </b>
        )}
        {change.kind === "added" && <em> new</em>}
      </span>
      <PinButton path={path} />
    </li>
  );
}

/** A whole value as an expandable tree, with the changed paths marked. */
export function Whole({
  value,
  names = [],
  name = "",
  changed,
  depth = 0,
}: {
  value: Value;
  names?: string[];
  name?: string;
  changed: ReadonlySet<string>;
  depth?: number;
}) {
  const here = name === "" ? names : [...names, name];
  const path = joinPath(here);
  const point = usePointing(path);
  const inside = children(value);
  const text = show(value, 48);
  const short = inside.length === 0 || (depth > 0 && show(value, 60).length <= 44);
  const touched = [...changed].some((c) => c === path || c.startsWith(`${path}.`));
  const [open, setOpen] = useState(depth < 2 || touched);
  if (short) {
    return (
      <li class={touched ? "leaf touched" : "leaf"} onPointerEnter={point} onFocusIn={point}>
        <Label names={here} under={names} />{" "}
        <span class="values">
          {touched ? (
            <b>
              <Text value={value} limit={200} />
            </b>
          ) : (
            <Text value={value} limit={200} />
          )}
        </span>
        <PinButton path={path} />
      </li>
    );
  }
  return (
    <li class={touched ? "touched" : ""}>
      {name !== "" && (
        <button class="fold" aria-expanded={open} onClick={() => setOpen(!open)}>
          {open ? "▾" : "▸"} <Label names={here} under={names} /> {!open && <span class="values">{text}</span>}
        </button>
      )}
      {(open || name === "") && (
        <ul>
          {inside.slice(0, 200).map(([k, v], i) => (
            <Whole key={`${k}${i}`} value={v} names={here} name={k} changed={changed} depth={depth + 1} />
          ))}
          {inside.length > 200 && <li>… {inside.length - 200} more</li>}
        </ul>
      )}
    </li>
  );
}
