// The header of a run: a toolbar, the reason why the property fails, and the property.

import type { ComponentChildren } from "preact";
import type { Trace } from "../core/itf.ts";
import {
  because,
  claimWords,
  cut,
  firstSign,
  origin,
  sentence,
  stepWords,
  verdict,
  verdictStep,
} from "../core/words.ts";
import { failingCode } from "../core/code.ts";
import { isEnd } from "../core/culprits.ts";
import { isGuessed, suspects } from "../core/places.ts";
import { Crumbs } from "./crumbs.tsx";
import { VerdictMark } from "./glyph.tsx";
import { recorded } from "./historystore.ts";
import { Aside, Muted } from "./muted.tsx";
import { Renewed } from "./renewed.tsx";
import { SearchBox } from "./searchbox.tsx";
import { Menu } from "./menu.tsx";
import { asLanes, clear, live, loop, notices, select, step, trace, verified, view } from "./store.ts";
import { embedded } from "./embedded.ts";
import { checkName, served } from "./api.ts";
import { postponed } from "../core/lasso.ts";
import { boundsText } from "../core/overview.ts";
import { overview } from "./library.ts";
import { LiveCommand, needsCommand } from "./model.tsx";
import { Link } from "./navigation.tsx";
import { placeOf, PropertyId, SourceLinks } from "./source.tsx";

/** The verdict, its explanation and the toolbar. */
export function Header() {
  const t = trace.value;
  if (t === null) return null;
  return (
    <header class="top">
      <div class="toolbar">
        {served && (
          <Link page="verified" id={t.check.protocol}>
            ‹ overview
          </Link>
        )}
        {served && <Link page="runs">all runs</Link>}
        <Crumbs t={t} />
        <Badge loud={false} />
        <div class="tools">
          <SearchBox />
          {recorded.value && <button onClick={() => clear("step")}>timeline</button>}
          <Menu t={t} />
        </div>
      </div>
      <Title t={t} />
      <Badge loud />
      {t.foreign ? loop.value !== null && <p class="reason">{loop.value.sentence}</p> : <Sentence t={t} />}
      {t.prefix !== "" && (
        <p class="muted sentence">
          Variables are shown without their prefix <code>{t.prefix}</code>
        </p>
      )}
      {t.foreign && t.actors.length > 0 && (
        <p class="tabs sentence">
          Lanes by {t.actors[0]?.role}
          <button class="tab" onClick={() => asLanes("")}>
            show as a table
          </button>
        </p>
      )}
      {served && !embedded && needsCommand(t) && (
        <p class="live-command muted">
          This program lacks the model. <LiveCommand t={t} />
        </p>
      )}
      <Notices />
      <Renewed />
    </header>
  );
}

/** A longer reason would push the run off the screen. */
const TITLE_LENGTH = 300;

function Title({ t }: { t: Trace }) {
  const id = t.check.property;
  if (live.value) {
    return (
      <h1>
        <span class="verdict tone-muted">EXPLORING</span> {t.check.model || view.value.id}{" "}
        <Muted>{t.check.scope}</Muted>
      </h1>
    );
  }

  const mark = t.check.verdict !== "" && <VerdictMark verdict={verdict(t.check.verdict)} />;
  const property = (
    <>
      <span class="claim">{claimWords(t)}</span>
      {id !== "" &&
        id !== claimWords(t) &&
        (t.sources.length > 0 ? <span class="id">{id}</span> : <PropertyId check={checkName(t.check)} id={id} />)}
    </>
  );
  const reason = t.check.panic ?? (because(t) && sentence(because(t)));
  if (reason === "")
    return (
      <h1>
        {mark} {property}
      </h1>
    );

  const title = cut(reason, TITLE_LENGTH);
  return (
    <>
      <h1>
        {mark}{" "}
        <span class="reason">
          <Linked t={t} text={title} />
        </span>
      </h1>
      {title !== reason && (
        <details>
          <summary>the whole reason</summary>
          {reason}
        </details>
      )}
      {t.check.panic === undefined && (
        <p class="property">
          <Muted>Expected:</Muted> {property}
        </p>
      )}
      {t.check.panic !== undefined && t.panicPlace !== undefined && (
        <p class="property">
          at <code>{t.panicPlace}</code>
        </p>
      )}
    </>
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
          {p.why[step.value] !== undefined && `: ${p.why[step.value]}`}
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
        <Aside>You can take any enabled action. The URL encodes the run: copy it to return here or to share it.</Aside>
        <div class="facts">
          <Origin t={t} />
        </div>
      </div>
    );
  }
  const c = t.check;
  const at = verdictStep(t);
  const open = !["violated", "reached", "panicked"].includes(c.verdict);
  const sign = firstSign(t);
  // A reason with structured values is left to the list of properties.
  const signReason = sign?.property.why[sign.at]?.match(/^[^{]+$/)?.[0];
  return (
    <div class="sentence">
      {open ? !["", claimWords(t)].includes(t.description) && <p>{t.description}</p> : <Guess t={t} />}
      <dl class="facts">
        {c.unmet !== undefined && c.unmet !== "expected to hold, but does not" && (
          <Fact name="Unexpected" kind="tone-violated">
            {sentence(c.unmet)}
          </Fact>
        )}
        {loop.value !== null && (
          <Fact name="Forever" kind="forever">
            {loop.value.sentence}{" "}
            {t.fairness.length > 0 && (
              <details class="fairness">
                <summary>fairness</summary>Assumed: {t.fairness.join(", ")}.
              </details>
            )}
          </Fact>
        )}
        <Never t={t} />
        {t.waits.length > 0 && (
          <Fact name="Waiting">
            <details open={because(t) === ""}>
              <summary>what each node waits for</summary>
              {t.waits.map(sentence).join(" ")}
            </details>
          </Fact>
        )}
        {sign !== undefined && (
          <Fact name="Earlier">
            <Linked
              t={t}
              text={sentence(
                `step ${sign.at} violates ${sign.property.name}: ${signReason ?? `“${sign.property.text}”`}`,
              )}
            />
          </Fact>
        )}
        {c.says !== "" &&
          c.kind !== "timed" &&
          c.engine !== "quorate oracle" &&
          (c.planted === undefined ? (
            <Fact name="About" kind="described">
              {sentence(c.says)}
            </Fact>
          ) : (
            <Fact name="Planted defect" kind="defect">
              {sentence(c.says)} <Muted>({c.planted})</Muted>
            </Fact>
          ))}
      </dl>
      <div class="facts">
        <Muted>
          {sentence(origin(t))}
          {isEnd(t) && " Nothing more can happen after it."}
          {!open && at < t.length - 1 && <Linked t={t} text={` The verdict is reached at step ${at}.`} />}
          {c.expect === "violated" && c.unmet === undefined && " The check is meant to find this violation."}
          {point(t)}
        </Muted>{" "}
        <Origin t={t} />
      </div>
    </div>
  );
}

/** What stays possible in a loop, and never happens. */
function Never({ t }: { t: Trace }) {
  const lines = postponed(t).map(({ label, states }) => (
    <div key={label}>
      <b>{label}</b>, although it is enabled after{" "}
      <Linked
        t={t}
        text={states
          .slice(0, 3)
          .map((state) => `step ${state}`)
          .join(", ")}
      />
      {states.length > 3 && ` and ${states.length - 3} more`}.
    </div>
  ));
  if (lines.length === 0) return null;

  return (
    <Fact name="Never happens" kind="postponed">
      {lines.slice(0, 2)}
      {lines.length > 2 && (
        <details>
          <summary>{lines.length - 2} more</summary>
          {lines.slice(2)}
        </details>
      )}
    </Fact>
  );
}

/** The check behind a run: the source of its property, its state space and its bounds. */
function Origin({ t }: { t: Trace }) {
  const check = checkName(t.check);
  const place = t.sources.length === 0 && placeOf(check, t.check.property);
  const isExplorable = overview.value?.explorable.includes(check);
  const bounds = boundsText(t.check.config ?? {});
  if (!place && !isExplorable && !bounds && [...failingCode(t), ...t.sources, ...t.stepFiles].length === 0) return null;

  return (
    <span class="links">
      {place && (
        <Link page="source" id={check} settings={{ other: t.check.property }}>
          {place}
        </Link>
      )}
      {/* These would be plain text, and would move the actions under the pointer from step to step. */}
      {!live.value && <SourceLinks t={t} />}
      {isExplorable && (
        <Link page="space" id={check}>
          state space
        </Link>
      )}
      {bounds && (
        <details class="inline">
          <summary>bounds</summary>
          {bounds}
        </details>
      )}
    </span>
  );
}

function Fact({ name, kind, children }: { name: string; kind?: string; children: ComponentChildren }) {
  return (
    <div class={kind}>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** A text in which each "step N" selects that step. */
function Linked({ t, text }: { t: Trace; text: string }) {
  const parts = text.split(/\b(step \d+)\b/i).map((part, k) => {
    const i = Number(part.slice(5));
    return k % 2 === 0 || i >= t.length ? (
      part
    ) : (
      <button key={k} class="steplink" title={stepWords(t, i)} onClick={() => select(i, "jump")}>
        {part}
      </button>
    );
  });
  return <>{parts}</>;
}

/** If the property gives no reason: the values that `trace/explain.rs` suspects. */
function Guess({ t }: { t: Trace }) {
  if (because(t) !== "" || !isGuessed(t)) return null;
  const values = suspects(t);
  return (
    <p class="reason guess">
      <b>A guess:</b> <Linked t={t} text={`${values.join("; ")}.`} />{" "}
      <span class="muted says">The property gives no reason. These values changed last, and may be unrelated.</span>
    </p>
  );
}

function point(t: Trace) {
  const sure = t.risk.findIndex((r) => r >= 100);
  if (sure <= 0 || sure >= verdictStep(t)) return null;
  return <Muted> Point of no return: from step {sure} on, every sampled continuation has this outcome.</Muted>;
}

/** Shows whether the run was replayed and matched the trace. It says "replayed" only after a successful replay. */
function Badge({ loud }: { loud: boolean }) {
  const v = verified.value;
  const diverges = served && !embedded && v !== null && !v.verified && v.unknown !== true && v.reworded !== true;
  if (live.value || embedded || loud !== diverges) return null;
  if (!served || trace.value?.id === "" || trace.value?.foreign === true)
    return (
      <span
        class="badge unknown"
        title="To replay a trace, pass its file to the explore command of a program that has its model."
      >
        not replayed here
      </span>
    );
  if (v === null) return <span class="badge unknown">replaying …</span>;
  if (v.unknown === true || v.reworded === true)
    return (
      <span class="badge unknown" title={v.sentence}>
        {v.reworded === true ? "replayed, but described differently" : "not replayed here"}
      </span>
    );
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
