// The first look: the verdict, what it is about, at which step, and who did it.

import type { Trace } from "../core/itf.ts";
import { because, checkWords, claimWords, count, does, firstSign, groupOf, outcome, shell, stepWords, verdict, verdictStep, type Verdict } from "../core/words.ts";
import { isEnd } from "../core/culprits.ts";
import { earlier, ownerOf, reading } from "../core/places.ts";
import { splitPath } from "../core/value.ts";
import { VerdictMark } from "./glyph.tsx";
import { Renewed } from "./renewed.tsx";
import { SearchBox } from "./searchbox.tsx";
import { ShareMenu } from "./share.tsx";
import { asLanes, clear, copy, go, live, loop, notices, select, sheet, step, theme, trace, verified, view } from "./store.ts";
import { embedded } from "./embedded.ts";
import { served } from "./api.ts";

/** Verdict, sentence and tools. */
export function Header() {
  const t = trace.value;
  if (t === null) return null;
  return (
    <header class={`head ${verdict(t.check.verdict).tone}`}>
      <div class="headline">
        {served && (
          <button class="back" onClick={() => go({ page: "runs", id: "" })}>
            ‹ all runs
          </button>
        )}
        <Title t={t} />
        <Badge loud={false} />
        <div class="tools">
          <SearchBox />
          {t.check.replay.length > 0 && (
            <button class="wide-only" onClick={() => void copy(shell(t.check.replay), "replay command")} title={shell(t.check.replay)}>
              copy replay
            </button>
          )}
          <ShareMenu />
          <ThemeButton />
          <button aria-label="keys" title="keys (?)" onClick={() => (sheet.value = !sheet.value)}>
            ?
          </button>
        </div>
      </div>
      <Badge loud />
      {!t.foreign && <Sentence t={t} />}
      {t.foreign && t.actors.length > 0 && (
        <p class="tabs sentence">
          Lanes by {t.actors[0]?.role}
          <button class="tab" onClick={() => asLanes("")}>
            show as a table
          </button>
        </p>
      )}
      <Notices />
      <Renewed />
    </header>
  );
}

function Title({ t }: { t: Trace }) {
  // In the list a planted defect that was caught is good news. Here it is read as the verdict on the property, so no green tick.
  const own = outcome(t.check.verdict, groupOf(t.check));
  const v: Verdict = groupOf(t.check) === "planted" ? { ...own, glyph: "cross", tone: "muted" } : own;
  const id = t.check.property;
  if (live.value) {
    return (
      <h1>
        <span class="verdict tone-muted">EXPLORING</span> {t.check.model || view.value.id} <span class="muted">{t.check.scope}</span>
      </h1>
    );
  }
  return (
    <h1>
      {t.check.verdict !== "" && <VerdictMark verdict={v} />} {groupOf(t.check) === "planted" && <span class="muted">a planted defect breaks </span>}
      <span class="claim">{claimWords(t)}</span>
      {id !== "" && id !== claimWords(t) && <span class="id">{id}</span>}
    </h1>
  );
}

function Broken({ t }: { t: Trace }) {
  const broken = t.properties.filter((p) => p.kind !== "sometimes" && p.values[step.value] === "F");
  if (broken.length === 0) return null;
  return (
    <p class="culprit tone-violated">
      ✗ broken in state {step.value}:{" "}
      {broken.map((p, k) => (
        <span key={p.name}>
          {k > 0 && "; "}
          <b>{p.name}</b> {p.text}
        </span>
      ))}
    </p>
  );
}

function Sentence({ t }: { t: Trace }) {
  if (live.value) {
    return (
      <div class="sentence">
        <Broken t={t} />
        <p class="muted">Every action on offer can be taken. The address is the run: copy it to come back, or to share it.</p>
      </div>
    );
  }
  const at = verdictStep(t);
  const open = !["violated", "reached", "panicked"].includes(t.check.verdict);
  return (
    <div class="sentence">
      {!open && loop.value === null && (
        <p class="culprit">
          <button class="steplink strong" onClick={() => select(at, "jump")}>
            step {at} of {t.length - 1}
          </button>{" "}
          {isEnd(t) ? "is the last that can happen" : does(t.check)}: <b>{at === 0 ? "the initial state itself" : stepWords(t, at)}</b>
          {point(t)}
        </p>
      )}
      {!open && <Because t={t} />}
      {!open && <FirstSign t={t} />}
      {loop.value !== null && (
        <p class="culprit">
          <b>{loop.value.sentence}</b> {t.fairness.length > 0 && <span class="muted">Assumed: {t.fairness.join(", ")}.</span>}
        </p>
      )}
      {t.check.says !== "" && (
        <p>
          {!open && groupOf(t.check) === "planted" && <b>The defect: </b>}
          {t.check.says[0]?.toUpperCase() + t.check.says.slice(1)}.
        </p>
      )}
      {open && t.description !== "" && <p>{t.description}</p>}
      {t.check.unmet !== undefined && <p class="tone-violated">Not as the check expects: {t.check.unmet}.</p>}
      <p class="muted">
        {[checkWords(t), count(t.length - 1, "step"), count(t.actors.length, "actor"), t.check.minimised ? `shortened from ${t.check.minimised.from}` : "", t.check.expect === "violated" && t.check.unmet === undefined ? "as expected: this variant is known to be wrong" : "", t.check.exhaustive === true ? "shortest: the space was searched to its end" : "", t.check.fidelity === "debug" ? "states read from their Debug text" : ""].filter((x) => x !== "").join(" · ")}
      </p>
      {t.check.panic !== undefined && <p class="tone-violated">{t.check.panic}</p>}
      {t.check.during !== undefined && <p class="tone-violated">The panic happens in {t.check.during}.</p>}
    </div>
  );
}

/** Why the property fails: in the words of its claim, and by the values on which that rests. `trace/explain.rs` of the harness finds them. */
function Because({ t }: { t: Trace }) {
  const said = because(t);
  // What the checker found by comparison may be beside the point where a run ends: only values of actors are worth a word then.
  const bare = said === "" && isEnd(t);
  const why = bare ? "nothing more can happen" : said;
  const evidence = bare ? t.evidence.filter((e) => e.value !== undefined && ownerOf(t, splitPath(e.path)) !== undefined) : t.evidence;
  if (why === "" && evidence.length === 0) return null;
  return (
    <p class="because">
      {why !== "" && <>{why[0]?.toUpperCase() + why.slice(1)}. </>}
      {evidence.map((e, k) => (
        <span key={`${e.path}${k}`}>
          {k > 0 && (k === evidence.length - 1 ? ", and " : ", ")}
          <b>{reading(t, e)}</b>{" "}
          {e.since === 0 ? (
            "from the start"
          ) : (
            <>
              since{" "}
              <button class="steplink" title={stepWords(t, e.since)} onClick={() => select(e.since, "jump")}>
                step {e.since}
              </button>
              {earlier(t, e) !== "" && <> (was {earlier(t, e)})</>}
            </>
          )}
        </span>
      ))}
      {evidence.length > 0 && "."}
    </p>
  );
}

function FirstSign({ t }: { t: Trace }) {
  const sign = firstSign(t);
  if (sign === undefined) return null;
  const why = sign.property.why[sign.at];
  return (
    <p>
      First sign:{" "}
      <button class="steplink" title={stepWords(t, sign.at)} onClick={() => select(sign.at, "jump")}>
        step {sign.at}
      </button>{" "}
      breaks <b>{sign.property.name}</b> ({sign.property.text}){why === undefined ? "." : `: ${why}.`}
    </p>
  );
}

function point(t: Trace) {
  const sure = t.risk.findIndex((r) => r >= 100);
  if (sure <= 0 || sure >= verdictStep(t)) return null;
  return <span class="muted"> Point of no return: from step {sure} on, every continuation that was tried ends this way.</span>;
}

/** Whether the run was replayed, and agreed. Nothing is claimed without it. */
function Badge({ loud }: { loud: boolean }) {
  const v = verified.value;
  const lies = served && !embedded && v !== null && !v.verified && v.unknown !== true;
  if (live.value || loud !== lies) return null;
  if (embedded || !served) return <span class="badge unknown" title="A page from a file cannot replay; the command can.">not replayed here</span>;
  if (v === null) return <span class="badge unknown">replaying …</span>;
  if (v.unknown === true) return <span class="badge unknown">not replayed: {v.sentence}</span>;
  return v.verified ? (
    <span class="badge good" title={v.sentence}>
      ✓ replayed
    </span>
  ) : (
    <p class="badge wrong" role="alert">
      ✗ This trace does not replay: {v.sentence}
    </p>
  );
}

/** What the reader should know about the file that was opened, or could not be. */
export function Notices() {
  if (notices.value.length === 0) return null;
  return (
    <div class="notices" role="status">
      {notices.value.map((n) => (
        <p key={n}>{n}</p>
      ))}
      <button class="tiny" aria-label="dismiss" onClick={() => (notices.value = [])}>
        ×
      </button>
    </div>
  );
}

function ThemeButton() {
  const dark = theme.value === "dark";
  return (
    <button aria-label={dark ? "light colours" : "dark colours"} title={dark ? "light colours" : "dark colours"} onClick={() => (view.value.theme === undefined ? go({ theme: dark ? "light" : "dark" }, "scrub") : clear("theme"))}>
      {dark ? "☀︎" : "☾︎"}
    </button>
  );
}
