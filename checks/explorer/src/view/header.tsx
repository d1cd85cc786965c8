// The header of a run: the verdict, the property, the step, and the actors responsible.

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

/** The verdict, its explanation and the toolbar. */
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
          <button aria-label="keyboard shortcuts" title="keyboard shortcuts (?)" onClick={() => (sheet.value = !sheet.value)}>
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
  // The list of runs shows a caught planted defect with a green tick. Here a tick would suggest that the
  // property holds, so a cross is shown.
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
      {t.check.verdict !== "" && <VerdictMark verdict={v} />} {groupOf(t.check) === "planted" && <span class="muted">a planted defect violates </span>}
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
      ✗ violated in state {step.value}:{" "}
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
        <p class="muted">You can take any enabled action. The URL encodes the run: copy it to return here or to share it.</p>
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
          {isEnd(t) ? "is the last possible step" : does(t.check)}: <b>{at === 0 ? "the initial state itself" : stepWords(t, at)}</b>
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
      {t.waits.length > 0 && <p class="because waits">{t.waits.map((wait) => `${wait.charAt(0).toUpperCase()}${wait.slice(1)}.`).join(" ")}</p>}
      {t.check.says !== "" && (
        <p>
          {!open && groupOf(t.check) === "planted" && <b>The defect: </b>}
          {t.check.says[0]?.toUpperCase() + t.check.says.slice(1)}.
        </p>
      )}
      {open && t.description !== "" && <p>{t.description}</p>}
      {t.check.unmet !== undefined && <p class="tone-violated">Unexpected result: {t.check.unmet}.</p>}
      <p class="muted">
        {[checkWords(t), count(t.length - 1, "step"), count(t.actors.length, "actor"), t.check.minimised ? `shortened from ${t.check.minimised.from}` : "", t.check.expect === "violated" && t.check.unmet === undefined ? "as expected: this variant is known to be wrong" : "", t.check.exhaustive === true && t.loop === undefined ? "shortest: the search was exhaustive" : "", t.check.fidelity === "debug" ? "states read from their Debug text" : ""].filter((x) => x !== "").join(" · ")}
      </p>
      {t.check.panic !== undefined && <p class="tone-violated">{t.check.panic}</p>}
      {t.check.during !== undefined && <p class="tone-violated">The panic happens in {t.check.during}.</p>}
    </div>
  );
}

/**
 * Shows why the property fails: the claim's explanation, and the values that cause the violation. The harness
 * finds these values in `trace/explain.rs`.
 */
function Because({ t }: { t: Trace }) {
  const explanation = because(t);
  // Without an explanation, the checker has only guessed the values, and in a terminal state they may be
  // irrelevant. So only values that belong to an actor are shown.
  const bare = explanation === "" && isEnd(t);
  const why = bare ? "no further step is possible" : explanation;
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
      Earlier violation:{" "}
      <button class="steplink" title={stepWords(t, sign.at)} onClick={() => select(sign.at, "jump")}>
        step {sign.at}
      </button>{" "}
      violates <b>{sign.property.name}</b> ({sign.property.text}){why === undefined ? "." : `: ${why}.`}
    </p>
  );
}

function point(t: Trace) {
  const sure = t.risk.findIndex((r) => r >= 100);
  if (sure <= 0 || sure >= verdictStep(t)) return null;
  return <span class="muted"> Point of no return: from step {sure} on, every sampled continuation has this outcome.</span>;
}

/** Shows whether the run was replayed and matched the trace. It says "replayed" only after a successful replay. */
function Badge({ loud }: { loud: boolean }) {
  const v = verified.value;
  const diverges = served && !embedded && v !== null && !v.verified && v.unknown !== true;
  if (live.value || loud !== diverges) return null;
  if (embedded || !served) return <span class="badge unknown" title="An exported page cannot replay its trace. Use the replay command.">not replayed here</span>;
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

/** Notices about the file that was opened, or that failed to open. */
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
