// The legend under a diagram. It explains only the marks that the run has.

import type { ComponentChildren } from "preact";
import { isImplicit } from "../core/captions.ts";
import { culprits } from "../core/culprits.ts";
import type { Trace } from "../core/itf.ts";
import { RESTART } from "./drawing.tsx";
import { memo } from "./memo.ts";
import { outages } from "./scene.ts";
import { live } from "./store.ts";

/** One entry: a mark, which is drawn around the origin with the style `kind`, and its meaning. */
export function LegendItem({ kind, text, children }: { kind: string; text: string; children: ComponentChildren }) {
  return (
    <li>
      <svg viewBox="-10 -9 20 18" aria-hidden="true">
        <g class={kind}>{children}</g>
      </svg>
      {text}
    </li>
  );
}

/** Spells out the last dotted value of the steps, as in `ballot 2.1 = round 2, node 1`. */
function Dotted({ t }: { t: Trace }) {
  if (t.dotted.length < 2) return null;

  const text = t.steps.map((step) => `${step.label} ${step.refines}`).join(" ");
  const example = text.match(/\d+(\.\d+)+/g)?.findLast((value) => value.split(".").length === t.dotted.length);
  if (example === undefined) return null;

  const noun = text.includes(`ballot ${example}`) ? "ballot " : "";
  const parts = example.split(".").map((part, index) => `${t.dotted[index]} ${part}`);
  return <li>{`${noun}${example} = ${parts.join(", ")}`}</li>;
}

export const Legend = memo(function Legend({ t }: { t: Trace }) {
  const steps = t.steps.slice(1);
  const onLanes = steps.filter((step) => step.actor !== undefined);
  const faults = onLanes.flatMap((step) => step.fault ?? []);
  const fates = new Set(t.messages.map((message) => message.fate));
  const verdict = t.loop === undefined ? t.check.verdict : "";

  const line = <path class="way" d="M-10 0H4" />;
  const arrow = [line, <path class="head" d="M10 0l-8 -3.5v7z" />];
  const bar = <rect x="-9" y="-3" width="18" height="6" rx="2" />;
  const item = (isPresent: boolean, text: string, kind: string, mark: ComponentChildren) =>
    isPresent && (
      <LegendItem kind={kind} text={text}>
        {mark}
      </LegendItem>
    );

  return (
    <ul class="legend" aria-label="legend">
      {item(
        onLanes.some((step) => !step.recv && !step.fault),
        "local step",
        "event local",
        <circle class="dot" r="5" />,
      )}
      {item(
        onLanes.some((step) => step.recv),
        "receives",
        "event",
        <circle class="dot" r="5" />,
      )}
      {item(onLanes.length < steps.length, "step of no single actor", "system", <line x1="-10" x2="10" />)}
      {item(fates.has("delivered"), "message, coloured by kind", "message fam0", arrow)}
      {item(fates.has("duplicated"), "duplicated", "message fam0", [arrow, <path class="way twin" d="M-10 4H4" />])}
      {item(fates.has("in-flight"), "still in flight", "in-flight fam0", [
        line,
        <circle class="open" cx="6" r="2.5" />,
      ])}
      {item(fates.has("dropped"), "lost", "fam0", [line, <path class="cut" d="M1 -4l8 8m0 -8l-8 8" />])}
      {item(
        t.messages.some((message) => isImplicit(t, message)),
        "sender",
        "origin",
        <rect x="-4" y="-4" width="8" height="8" />,
      )}
      {item(
        faults.some((fault) => !RESTART.test(fault)),
        "fault",
        "event fault",
        <path class="dot" d="M-5 -5l10 10m0 -10l-10 10" />,
      )}
      {item(
        faults.some((fault) => RESTART.test(fault)),
        "restart",
        "event fault",
        <path class="dot" d="M-4 -5L5 0L-4 5Z" />,
      )}
      {item(
        t.actors.some(({ id }) => outages(t, id).length > 0),
        "down",
        "down",
        <rect x="-8" y="-6" width="16" height="12" fill="url(#hatch)" />,
      )}
      {item(t.spans.length > 0, t.foreign ? "value" : "role", "bar", bar)}
      {item(t.ops.length > 0, "request", "bar op", bar)}
      {item(culprits(t).steps.size > 0, "wrote a suspect value", "", <circle class="halo led" r="7" />)}
      {item(
        verdict === "violated" || verdict === "panicked",
        verdict === "panicked" ? "panic" : "violation",
        "",
        <circle class="halo" r="7" />,
      )}
      {t.actors.length > 1 && culprits(t).actors.size > 0 && !culprits(t).waiting && (
        <li>
          <b class="tone-violated">name ✗</b> involved in it
        </li>
      )}
      {item(verdict === "reached", "goal", "star", <circle class="halo" r="7" />)}
      {item(t.loop !== undefined && t.loop < t.length - 1, "repeats forever", "loop", <path d="M5 7H-4V-7H5" />)}
      {item(live.value, "enabled action, with its key", "ghost", <circle r="7" />)}
      <Dotted t={t} />
    </ul>
  );
});
