// The page of a recorded history: its verdict, its failing keys, its timeline, and details beside it.

import { useLayoutEffect } from "preact/hooks";
import type { Finding, History, TimedOperation } from "../core/history.ts";
import type { Trace } from "../core/itf.ts";
import { formatTime, overlap } from "../core/timeline.ts";
import { count, verdict } from "../core/words.ts";
import { served } from "./api.ts";
import { VerdictMark } from "./glyph.tsx";
import { Notices } from "./header.tsx";
import {
  bounds,
  failingKeys,
  magnify,
  operations,
  pan,
  selected,
  selectNeighbour,
  selectOperation,
  showKey,
  shownKey,
  showTime,
  visible,
} from "./historystore.ts";
import { Aside, Muted } from "./muted.tsx";
import { Link, ThemeButton } from "./navigation.tsx";
import { Renewed } from "./renewed.tsx";
import { copyLink, savePage } from "./share.tsx";
import { go } from "./store.ts";
import { Timeline } from "./timeline.tsx";

const MAX_LISTED_EVENTS = 40;

const CONTROLS = [
  { key: "+", text: "zoom in", act: () => magnify(2) },
  { key: "-", text: "zoom out", act: () => magnify(0.5) },
  { key: "0", text: "whole run", act: () => showTime(bounds.value) },
  { key: "ArrowLeft", text: "earlier", act: () => pan(-0.25) },
  { key: "ArrowRight", text: "later", act: () => pan(0.25) },
  { key: "k", text: "previous operation", act: () => selectNeighbour(-1) },
  { key: "j", text: "next operation", act: () => selectNeighbour(1) },
];

/** The shortcuts of `keys.ts` that do not concern steps. */
const SHARED_KEYS = ["Escape", "y", "r"];

const LEGEND = { ok: "ok", failed: "failed", unknown: "unknown outcome", violated: "contradiction", fault: "fault" };

function onKey(event: KeyboardEvent): void {
  if (event.ctrlKey || event.metaKey || event.altKey || SHARED_KEYS.includes(event.key)) return;
  event.stopPropagation();
  if (event.target instanceof HTMLSelectElement) return;
  CONTROLS.find(({ key }) => key === event.key)?.act();
}

export function HistoryPage({ trace, history }: { trace: Trace; history: History }) {
  useLayoutEffect(() => {
    addEventListener("keydown", onKey, true);
    return () => removeEventListener("keydown", onKey, true);
  }, []);
  document.title = trace.source;

  const finding = shownKey.value?.finding;
  return (
    <main class="history">
      <Heading trace={trace} history={history} />
      <div class="history-chart">
        <div class="tabs">
          {CONTROLS.map(({ key, text, act }) => (
            <button key={key} class="tab" title={`shortcut: ${key}`} onClick={act}>
              {text}
            </button>
          ))}
        </div>
        <Timeline history={history} />
        <p class="history-legend">
          {Object.entries(LEGEND).map(([kind, text]) => (
            <span key={kind}>
              <i class={`timeline-bar is-${kind}`} /> {text}
            </span>
          ))}
          <span>
            <i class="timeline-point" /> takes effect, in one possible order
          </span>
          {history.origin !== "" && <span>Time 0 is {history.origin}.</span>}
        </p>
      </div>
      <aside aria-label="details" tabIndex={0}>
        {finding?.verdict === "violated" && <Contradiction finding={finding} />}
        {selected.value ? (
          <Details operation={selected.value} history={history} />
        ) : (
          <Aside>Select a bar to see its operation.</Aside>
        )}
        {history.faults.length > 0 && <NemesisEvents history={history} />}
      </aside>
    </main>
  );
}

function Heading({ trace, history }: { trace: Trace; history: History }) {
  const key = shownKey.value;
  const total = (key ?? history).total;
  const refuted = failingKeys.value.filter(({ finding }) => finding?.verdict === "violated").length;
  const isSpared = key !== undefined && key.finding === undefined;

  return (
    <header class="top">
      <div class="toolbar">
        {served && <Link page="runs">‹ all runs</Link>}
        <span class="crumbs">
          {trace.check.model} / {trace.source}
        </span>
        <div class="tools">
          <button
            title="the steps before the first finding, with the object's state"
            onClick={() => go({ step: trace.length - 1 })}
          >
            steps
          </button>
          <button onClick={() => void copyLink()}>copy link</button>
          <button onClick={() => void savePage()}>save page</button>
          <ThemeButton />
        </div>
      </div>
      <h1>
        <VerdictMark verdict={verdict(trace.check.verdict)} /> Linearizability of {count(history.total, "operation")}
        {refuted > 0 &&
          history.totalKeys > 1 &&
          `: ${refuted} of ${count(history.totalKeys, "key")} ${refuted === 1 ? "fails" : "fail"}`}
      </h1>
      {history.totalKeys > 1 && <Keys history={history} />}
      <p class={refuted > 0 && !isSpared ? "reason" : "sentence"}>
        {isSpared ? `No violation was found for the key ${key.name}.` : (key?.finding?.summary ?? trace.description)}
      </p>
      {operations.value.length < total && (
        <Aside>
          The trace keeps {count(operations.value.length, "operation")} of these {total.toLocaleString("en")}: those
          nearest to a finding, or to the end.
        </Aside>
      )}
      <Notices />
      <Renewed />
    </header>
  );
}

function Keys({ history }: { history: History }) {
  return (
    <nav class="tabs" aria-label="keys">
      <select
        aria-label="key"
        value={shownKey.value?.name ?? ""}
        onChange={(event) => showKey(event.currentTarget.value)}
      >
        <option value="">all keys</option>
        {history.keys.map(({ name }) => (
          <option key={name} value={name}>
            key {name}
          </option>
        ))}
      </select>
      {failingKeys.value.map((key) => (
        <button
          key={key.name}
          class="tab"
          aria-pressed={key === shownKey.value}
          title={key.finding?.summary}
          onClick={() => showKey(key.name)}
        >
          {key.finding?.verdict === "violated" ? `✗ key ${key.name}` : `key ${key.name} unknown`}
        </button>
      ))}
    </nav>
  );
}

function Contradiction({ finding }: { finding: Finding }) {
  return (
    <section class="history-contradiction">
      <h2>The contradiction</h2>
      {finding.named.map((operation) => (
        <p key={operation.id}>
          <button class="steplink" onClick={() => selectOperation(operation)}>
            {operation.label}
          </button>{" "}
          by {operation.process}
        </p>
      ))}
      {finding.state !== "" && (
        <Aside>
          One order of the earlier responses ends in this state: <code>{finding.state}</code>
        </Aside>
      )}
    </section>
  );
}

function Details({ operation, history }: { operation: TimedOperation; history: History }) {
  const faults = history.faults.filter((fault) => overlap(fault, operation));
  const facts = {
    By: operation.process,
    Invoked: formatTime(operation.start, history.unit),
    Completed: operation.isCompleted ? formatTime(operation.end, history.unit) : "never",
    Lines: operation.lines.join(" to "),
    During: [...new Set(faults.map((fault) => fault.label))].join(", ") || "no recorded fault",
  };

  return (
    <section class="history-details" aria-live="polite">
      <h2>{operation.label}</h2>
      <dl class="facts">
        {Object.entries(facts).map(([name, text]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{text}</dd>
          </div>
        ))}
      </dl>
      {operation.outcome === "unknown" && <Aside>It may take effect at any time after its invocation, or never.</Aside>}
    </section>
  );
}

function NemesisEvents({ history }: { history: History }) {
  const faults = history.faults.filter((fault) => overlap(fault, visible.value));
  const events = [...new Set(faults.flatMap((fault) => fault.events))].sort((a, b) => a.time - b.time);

  return (
    <section class="history-faults">
      <h2>
        Faults on screen: {faults.length} of {history.faults.length}
      </h2>
      {events.slice(0, MAX_LISTED_EVENTS).map(({ time, name, value }, index) => (
        <p key={index}>
          <Muted>{formatTime(time, history.unit)}</Muted> {name} <code>{value}</code>
        </p>
      ))}
      {events.length > MAX_LISTED_EVENTS && (
        <Aside>Zoom in to see {count(events.length - MAX_LISTED_EVENTS, "more event")}.</Aside>
      )}
    </section>
  );
}
