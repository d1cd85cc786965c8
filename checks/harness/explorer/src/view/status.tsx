// The marks and counts that the overview shows for results.

import { interleavings } from "../core/matrix.ts";
import { hasRun, tally, type CheckRecord, type Status } from "../core/overview.ts";
import { count } from "../core/words.ts";
import { Glyph } from "./glyph.tsx";

/** Only a finished search is green. */
const LOOKS: Record<Status, { glyph: string; tone: string }> = {
  failed: { glyph: "cross", tone: "violated" },
  "cut short": { glyph: "dash", tone: "example" },
  refuted: { glyph: "cross", tone: "example" },
  complete: { glyph: "tick", tone: "ok" },
  interleaved: { glyph: "tick", tone: "plain" },
  sampled: { glyph: "dash", tone: "plain" },
  reached: { glyph: "star", tone: "plain" },
  caught: { glyph: "target", tone: "plain" },
  escapes: { glyph: "dash", tone: "muted" },
  "not run": { glyph: "ring", tone: "muted" },
};

export function StatusMark({ status, text }: { status: Status; text?: string }) {
  return (
    <span class={`status tone-${LOOKS[status].tone}`}>
      <Glyph name={LOOKS[status].glyph} /> {text ?? (status === "interleaved" ? "holds within the bound" : status)}
    </span>
  );
}

/**
 * Counts the properties of some checks by their status, and the checks that have not run. `isPartial` says that
 * there are further checks, whose number is not known.
 */
export function Tally({ checks, isPartial = false }: { checks: CheckRecord[]; isPartial?: boolean }) {
  const counts = tally(checks);
  const notRun = checks.filter((check) => !hasRun(check)).length;
  const missing = notRun === checks.length ? "" : isPartial ? "other checks " : `${count(notRun, "check")} `;
  const mark = (status: Status, one: string = status, many = one) =>
    counts.has(status) && <StatusMark status={status} text={count(counts.get(status) ?? 0, one, many)} />;

  return (
    <span class="tally">
      {mark("failed")}
      {mark("cut short")}
      {mark("complete", "property complete", "properties complete")}
      {mark("refuted", "refuted as expected")}
      {counts.has("interleaved") && <StatusMark status="interleaved" text={interleavings(checks)} />}
      {mark("sampled", "property sampled", "properties sampled")}
      {mark("caught", "planted defect caught", "planted defects caught")}
      {(notRun > 0 || isPartial || checks.length === 0) && <StatusMark status="not run" text={`${missing}not run`} />}
    </span>
  );
}

/** A text whose parts between backticks are code. */
export function Prose({ text }: { text: string }) {
  return <>{text.split("`").map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))}</>;
}
