// What the code logs in a step, where it panics and where a defect is planted, each with its source.

import type { ComponentChildren } from "preact";
import type { Trace } from "../core/itf.ts";
import { groupRepeats, repeats } from "../core/logs.ts";
import { verdictStep } from "../core/words.ts";
import { Muted } from "./muted.tsx";
import { FileLink } from "./source.tsx";

const TONES = new Map([
  ["ERROR", "tone-violated"],
  ["WARN", "tone-example"],
  ["INFO", "tone-info"],
]);

export function Logs({ t, i }: { t: Trace; i: number }) {
  const lines = t.steps[i]?.logs ?? [];
  const panic = i === t.length - 1 ? t.panicPlace : undefined;
  const own = t.steps[i]?.src ?? "";
  const defect = i === verdictStep(t) ? t.defectPlace : undefined;
  if (lines.length === 0 && (panic ?? defect) === undefined && !t.excerpts.has(own)) return null;

  return (
    <ul class="logs" aria-label="logs" key={i}>
      {groupRepeats(lines).map((line, index) => (
        <Entry key={index} t={t} place={line.place}>
          <b class={TONES.get(line.level) ?? "muted"}>{line.level}</b> {line.text}
          <i>{repeats(line)}</i>
        </Entry>
      ))}
      {t.excerpts.has(own) && (
        <Entry t={t} place={own} isOpen={i === t.length - 1 && defect === undefined}>
          at
        </Entry>
      )}
      {panic !== undefined && (
        <Entry t={t} place={panic} isOpen>
          <b class="tone-violated">panics at</b>
        </Entry>
      )}
      {defect !== undefined && (
        <Entry t={t} place={defect}>
          planted defect at
        </Entry>
      )}
    </ul>
  );
}

/** Scrolls an opened excerpt to its marked line. The inspector follows only if the user has opened the excerpt. */
function showLine(entry: HTMLDetailsElement, isByUser: boolean): void {
  const line = entry.querySelector("mark");
  const excerpt = line?.parentElement;
  if (!entry.open || !excerpt) return;

  // An excerpt leads up to an effect's line, but begins near the line of a definition.
  excerpt.scrollTop = line.offsetTop - excerpt.clientHeight * (line.offsetTop / excerpt.scrollHeight) * 0.8;
  if (isByUser) line.scrollIntoView({ block: "nearest" });
}

interface EntryProps {
  t: Trace;
  place: string | undefined;
  isOpen?: boolean;
  /** What follows the source. */
  below?: ComponentChildren;
  children: ComponentChildren;
}

/** A line of text, which opens the source at its place if the trace has that. */
export function Entry({ t, place = "", isOpen = false, below, children }: EntryProps) {
  const name = place.lastIndexOf("/") + 1;
  const text = (
    <>
      {children}{" "}
      <Muted>
        <span class="dir">{place.slice(0, name)}</span>
        {place.slice(name)}
      </Muted>
    </>
  );
  const excerpt = t.excerpts.get(place);
  if (excerpt === undefined)
    return (
      <li>
        {text}
        {below}
      </li>
    );

  const indent = Math.min(...excerpt.lines.map((line) => line.search(/\S/)).filter((column) => column >= 0));
  const lines = excerpt.lines.map((line, index) => {
    const number = excerpt.first + index;
    const Line = place.endsWith(`:${number}`) ? "mark" : "span";
    return (
      <Line key={number} data-line={number}>
        {line.slice(indent)}
      </Line>
    );
  });

  return (
    <li>
      <details open={isOpen} onToggle={(event) => showLine(event.currentTarget, !isOpen)}>
        <summary>{text}</summary>
        {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
        <pre class="excerpt" tabIndex={0}>
          {lines}
        </pre>
        <FileLink t={t} place={place} />
        {below}
      </details>
    </li>
  );
}
