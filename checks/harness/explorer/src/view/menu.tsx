// The menu of a run, with the controls that are seldom needed.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Trace } from "../core/itf.ts";
import { compareNearest } from "./compare.tsx";
import { canReplay } from "./model.tsx";
import { remade } from "./panels.tsx";
import { exportsOf } from "./share.tsx";
import { clear, go, sheet, theme, vertical, view } from "./store.ts";

/** Actions by their text. One that does not apply is `false`. */
type Items = Record<string, false | (() => unknown)>;

function analyses(t: Trace): Items {
  if (!canReplay.value || t.length < 2) return {};

  const isShortest =
    t.check.exhaustive || t.check.minimised !== undefined || t.steps.slice(1).every((s) => s.necessary);
  // The others are about the one step that fails, and a lasso has none.
  const hasStep = t.loop === undefined && t.check.at !== undefined;
  return {
    shorten: !isShortest && (() => remade(t, "minimise")),
    "find necessary steps (n)":
      hasStep && t.steps.every((s) => s.necessary === undefined) && (() => remade(t, "necessary")),
    "nearest passing run (x)": hasStep && t.check.verdict === "violated" && compareNearest,
    "estimate risk per state": hasStep && t.risk.length === 0 && (() => remade(t, "risk")),
  };
}

function looks(t: Trace): Items {
  const other = theme.value === "dark" ? "light" : "dark";
  const isFolded = view.value.filter === "fold";
  return {
    "fold uneventful steps (f)": !isFolded && (() => go({ filter: "fold" }, "scrub")),
    "unfold uneventful steps (f)": isFolded && (() => clear("filter")),
    "rotate the diagram (v)": t.actors.length > 0 && (() => go({ orientation: vertical.value ? "h" : "v" }, "scrub")),
    [`${other} colours`]: () => go({ theme: other }, "scrub"),
    "keyboard shortcuts (?)": () => {
      sheet.value = true;
    },
  };
}

/** The index of the item to which a key moves the focus, where -1 is the last. `now` is -1 outside the items. */
const itemForKey = (key: string, now: number): number | undefined =>
  ({ ArrowDown: now + 1, ArrowUp: Math.max(now, 0) - 1, Home: 0, End: -1 })[key];

export function Menu({ t }: { t: Trace }) {
  const [isOpen, setOpen] = useState(false);
  const root = useRef<HTMLDivElement>(null);

  const close = (): void => {
    setOpen(false);
    root.current?.querySelector("button")?.focus();
  };

  useLayoutEffect(() => {
    if (!isOpen) return;
    const onLeave = (event: Event): void => {
      if (!root.current?.contains(event.target as Node)) setOpen(false);
    };
    const onKey = (event: KeyboardEvent): void => {
      const items = [...(root.current?.querySelectorAll<HTMLElement>("[role=menuitem]") ?? [])];
      const next = itemForKey(event.key, items.indexOf(event.target as HTMLElement));
      if (event.key === "Escape") close();
      else if (next !== undefined) items.at(next % items.length)?.focus();
      else return;

      // The page's own handler would change the step, or leave the run.
      event.stopPropagation();
      event.preventDefault();
    };

    const listening = new AbortController();
    addEventListener("pointerdown", onLeave, listening);
    addEventListener("focusin", onLeave, listening);
    addEventListener("keydown", onKey, { signal: listening.signal, capture: true });
    return () => listening.abort();
  }, [isOpen]);

  const choose = (act: () => unknown): void => {
    close();
    act();
  };
  const group = (items: Items) => (
    <div>
      {Object.entries(items).map(
        ([text, act]) =>
          act && (
            <button type="button" role="menuitem" key={text} onClick={() => choose(act)}>
              {text}
            </button>
          ),
      )}
    </div>
  );

  return (
    <div class="menu" ref={root}>
      <button type="button" aria-haspopup="menu" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        menu ▾
      </button>
      {isOpen && (
        <div class="items" role="menu">
          {group(analyses(t))}
          {group(exportsOf(t))}
          {group(looks(t))}
        </div>
      )}
    </div>
  );
}
