// The list of the stored runs and the models, to search, filter and browse. Unexpected results come first.

import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { cellOf, type CheckName } from "../core/matrix.ts";
import { ranked } from "../core/ranking.ts";
import { byResult, RESULTS } from "../core/results.ts";
import { count } from "../core/words.ts";
import * as api from "./api.ts";
import { Counterexamples } from "./counterexamples.tsx";
import { markOf, ModelList, remarkOf, RunItem, UntracedItem } from "./entries.tsx";
import { failed, overview, runs } from "./library.ts";
import { checkCommand } from "../core/overview.ts";
import { Aside, Muted } from "./muted.tsx";
import { Renewed } from "./renewed.tsx";
import { go, openFile, view } from "./store.ts";

/** What the filters read of a run, a failure or a model. */
type Entry = CheckName & { subject?: string; group?: string };

/** A way to filter and group the list. `key` is its name in the URL. */
interface Facet {
  key: "protocol" | "subject" | "result";
  title: string;
  of: (entry: Entry) => string;
  /** A second value that selects the entry too. */
  also?: (entry: Entry) => string | undefined;
  name: (value: string) => string;
  order: string[];
}

const FACETS: [Facet, Facet, Facet] = [
  {
    key: "protocol",
    title: "protocol",
    of: (e) => e.protocol,
    // The matrix may count a check as evidence for another protocol than its own.
    also: (e) => (overview.value ? cellOf(overview.value, e)?.protocol : undefined),
    name: (value) => value || "other tools",
    order: [],
  },
  {
    key: "subject",
    title: "subject",
    of: (e) => e.subject ?? "",
    name: (value) => (value === "code" ? "code" : value === "model" ? "models" : "not in this program"),
    order: ["model", "code"],
  },
  {
    key: "result",
    title: "result",
    of: (e) => e.group ?? "",
    name: (value) => RESULTS[value]?.[1] ?? "models to step through",
    order: Object.keys(RESULTS),
  },
];

const has = (facet: Facet, value: string | undefined, entry: Entry): boolean =>
  value === undefined || facet.of(entry) === value || facet.also?.(entry) === value;
const valuesOf = (facet: Facet, entries: Entry[]): string[] =>
  [...new Set([...facet.order, ...entries.map(facet.of)])].filter((value) =>
    entries.some((e) => facet.of(e) === value),
  );
const passes = (entry: Entry, except?: Facet): boolean =>
  [undefined, entry.model].includes(view.value.model) &&
  FACETS.every((facet) => facet === except || has(facet, view.value[facet.key], entry));

/** A list of up to this many runs is shown unfolded. */
const FEW = 25;

/** The folds that the user has opened or closed. They stay so while a run is visited. */
const toggled = signal<Record<string, boolean>>({});

/** A file chooser that opens any ITF file in the explorer. */
export function OpenFile({ children }: { children?: preact.ComponentChildren }) {
  return (
    <label class="open-file">
      {children ?? "open a trace file"}
      <input type="file" onChange={(e) => e.currentTarget.files?.[0] && void openFile(e.currentTarget.files[0])} />
    </label>
  );
}

/** The list of runs. */
export function RunsPage() {
  const list = runs.value;
  const q = (view.value.query ?? "").trim();
  useEffect(() => {
    document.title = "Quorate: runs";
  }, []);
  if (!api.served) return <Welcome />;
  if (list === null)
    return (
      <main class="runs">
        {failed.value === "" ? <Aside>Reading the traces …</Aside> : <p class="tone-violated">{failed.value}</p>}
      </main>
    );
  const found = ranked(list.runs, q, (r) => ({
    names: [r.id, r.file, r.property, r.protocol, r.model, r.scope, ...(r.also_violates ?? [])],
    texts: [r.kind, r.says, r.text, r.description, r.verdict, markOf(r).word, remarkOf(r)],
  }));
  const failures = ranked(list.untraced, q, (f) => ({
    names: [f.property, f.protocol, f.model, f.scope],
    texts: [f.kind, f.text, f.reason],
  })).map((f) => ({
    ...f,
    group: "failure",
    subject: list.models.find((m) => m.protocol === f.protocol && m.model === f.model)?.subject ?? "",
  }));
  const models = ranked(list.models, q, (m) => ({
    names: [m.name, m.protocol, m.model, m.scope],
    texts: [m.kind, m.says],
  })).filter((m) => passes(m));
  const [chosen, untraced] = [found.filter((r) => passes(r)), failures.filter((f) => passes(f))];
  const [odd, rest] = [chosen.filter((r) => r.group === "failure"), chosen.filter((r) => r.group !== "failure")];
  const isEmpty = list.runs.length + list.untraced.length === 0;
  return (
    <main class="runs">
      <div class="headline">
        <h1>Counterexamples and other runs</h1>
        <div class="tools">
          <form class="search" role="search" onSubmit={(e) => e.preventDefault()}>
            <input
              id="search"
              type="search"
              placeholder="words, ids or a file name  /"
              aria-label="find a run"
              value={view.value.query ?? ""}
              onInput={(e) => go({ query: e.currentTarget.value }, "scrub")}
            />
          </form>
          <OpenFile />
        </div>
      </div>
      <p class="sum">
        {summary(list)} <Muted>{list.folder}</Muted>
      </p>
      {list.problem && <p class="tone-violated">{list.problem}</p>}
      {!isEmpty && <Filters all={[...list.runs, ...failures]} found={[...found, ...failures]} />}
      {failed.value !== "" && <p class="tone-violated">The server does not respond: {failed.value}</p>}
      {isEmpty && <Empty folder={list.folder} />}
      {odd.length + untraced.length > 0 && (
        <section class="unexpected">
          <h2>
            Unexpected <Muted>{odd.length + untraced.length}</Muted>
          </h2>
          <RunList runs={odd} named />
          <ul>
            {untraced.map((f, k) => (
              <UntracedItem key={k} f={f} />
            ))}
          </ul>
        </section>
      )}
      {!isEmpty && chosen.length + untraced.length === 0 && <Aside>No run matches.</Aside>}
      {q === "" && view.value.model === undefined && <Counterexamples runs={rest} />}
      {q === "" ? <Groups runs={rest} models={models} /> : <Matches runs={rest} models={models} />}
      {list.skipped?.length ? (
        <Fold id="skipped" title={`${count(list.skipped.length, "JSON file")} skipped`}>
          {list.skipped.map((why) => (
            <p key={why}>{why}</p>
          ))}
        </Fold>
      ) : null}
    </main>
  );
}

// One sentence: how many results are unexpected, and when the newest run was written.
function summary(list: api.Runs): string {
  const odd = list.runs.filter((r) => r.group === "failure").length + list.untraced.length;
  const newest = Math.max(0, ...list.runs.map((r) => r.written ?? 0)) * 1000;
  const [day, time] = [
    new Date(newest).toDateString(),
    new Date(newest).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit" }),
  ];
  const age =
    newest === 0
      ? ""
      : ` Newest: ${day === new Date().toDateString() ? "" : `${new Date(newest).toLocaleDateString()} `}${time}.`;
  if (list.runs.length + odd === 0) return "";
  return `${odd === 0 ? `${count(list.runs.length, "run")}, none unexpected.` : `${count(odd, "result")} unexpected, ${count(list.runs.length - list.runs.filter((r) => r.group === "failure").length, "run")} as expected.`}${age}`;
}

function Filters({ all, found }: { all: Entry[]; found: Entry[] }) {
  const tab = (key: Facet["key"] | "model" | "by", value: string | undefined, text: string, n?: number) => (
    <button
      class="tab"
      aria-pressed={view.value[key] === value}
      disabled={n === 0 && view.value[key] !== value}
      onClick={() => go({ [key]: view.value[key] === value ? undefined : value }, "scrub")}
    >
      {text} <Muted>{n}</Muted>
    </button>
  );
  const row = (title: string, tabs: ComponentChildren) => (
    <div role="group" aria-label={title}>
      <Muted>{title}</Muted>
      <div class="tabs">{tabs}</div>
    </div>
  );
  return (
    <div class="filters">
      {FACETS.map((facet) =>
        row(facet.title, [
          tab(facet.key, undefined, "all"),
          valuesOf(facet, all).map((value) =>
            tab(
              facet.key,
              value,
              facet.name(value),
              found.filter((e) => has(facet, value, e) && passes(e, facet)).length,
            ),
          ),
        ]),
      )}
      {view.value.model !== undefined &&
        row("model", [tab("model", undefined, "all"), tab("model", view.value.model, view.value.model)])}
      {!view.value.query &&
        row(
          "group by",
          FACETS.map((facet, k) => tab("by", k === 0 ? undefined : facet.key, facet.title)),
        )}
    </div>
  );
}

interface Listed {
  runs: api.ListedRun[];
  models: api.ListedModel[];
}

const RunList = ({ runs, named }: { runs: api.ListedRun[]; named: boolean }) => (
  <ul>
    {runs.map((r) => (
      <RunItem key={r.id + r.file} r={r} named={named} />
    ))}
  </ul>
);

function Fold({
  id,
  title,
  open = false,
  children,
}: {
  id: string;
  title: ComponentChildren;
  open?: boolean;
  children: ComponentChildren;
}) {
  // A link to one model opens its fold, even if the user has closed it in the whole list.
  const key = `${id} ${view.value.model ?? ""}`;
  const isOpen = toggled.value[key] ?? open;
  return (
    <div class="folder">
      <button aria-expanded={isOpen} onClick={() => (toggled.value = { ...toggled.value, [key]: !isOpen })}>
        {title}
      </button>
      {isOpen && <div>{children}</div>}
    </div>
  );
}

function Matches({ runs, models }: Listed) {
  return (
    <section>
      <RunList runs={runs.slice(0, FEW)} named />
      {runs.length > FEW && (
        <Fold id="more" title={count(runs.length - FEW, "more run")}>
          <RunList runs={runs.slice(FEW)} named />
        </Fold>
      )}
      {models.length > 0 && (
        <Fold id="models" title={`${count(models.length, "scope")} to step through`}>
          <ModelList models={models} />
        </Fold>
      )}
    </section>
  );
}

function Groups({ runs, models }: Listed) {
  const facet = FACETS.find(({ key }) => key === view.value.by) ?? FACETS[0];
  const sections = valuesOf(facet, [...runs, ...models]).map((value) => {
    const [own, live] = [runs.filter((r) => facet.of(r) === value), models.filter((m) => facet.of(m) === value)];
    const key = (e: Entry): string => JSON.stringify([facet.key, value, e.subject === "code", e.protocol, e.model]);
    const others = live.filter((m) => !own.some((r) => key(r) === key(m)));
    return (
      <section key={value}>
        <h2>
          {facet.name(value)} <Muted>{own.length || ""}</Muted>
        </h2>
        {facet.key === "result" && <p class="muted about">{RESULTS[value]?.[2]}</p>}
        {[...new Set(own.map(key))].sort().map((id) => (
          <Model
            key={id}
            id={id}
            runs={own.filter((r) => key(r) === id)}
            models={live.filter((m) => key(m) === id)}
            open={runs.length <= FEW || view.value.model !== undefined}
            named={facet.key !== "protocol"}
          />
        ))}
        {others.length > 0 && (
          <Fold
            id={`${facet.key} ${value}`}
            title={<Muted>{count(others.length, own.length > 0 ? "other scope" : "scope")} to step through</Muted>}
          >
            <ModelList models={others} />
          </Fold>
        )}
      </section>
    );
  });
  return <>{sections}</>;
}

/** The runs of one model, folded into a line that counts them. */
function Model({ id, runs, models, open, named }: Listed & { id: string; open: boolean; named: boolean }) {
  const { protocol, model, subject } = runs[0] as api.ListedRun;
  const kinds = Object.entries(RESULTS)
    .map(([group, words]) => ({ words, own: runs.filter((r) => r.group === group) }))
    .filter(({ own }) => own.length > 0);
  const title = (
    <>
      <b>
        {named && protocol} {model || "files"}
      </b>
      <span class="subject muted">{subject}</span>
      <span class="counts">{kinds.map(({ words, own }) => count(own.length, words[0], words[1])).join(" · ")}</span>
    </>
  );
  return (
    <Fold id={id} title={title} open={open}>
      <RunList runs={byResult(runs)} named={false} />
      {models.length > 0 && (
        <Fold id={`${id} models`} title={<Muted>{count(models.length, "scope")} to step through</Muted>}>
          <ModelList models={models} />
        </Fold>
      )}
    </Fold>
  );
}

function Empty({ folder }: { folder: string }) {
  return (
    <section class="empty">
      <p>
        No traces in <code>{folder}</code> yet. A check writes one for every counterexample and every witness:
      </p>
      {overview.value !== null && <pre>{checkCommand(overview.value, "quick")}</pre>}
      <Aside>This page shows them as they appear.</Aside>
    </section>
  );
}

/** The start page when there is no server and no embedded trace. */
export function Welcome() {
  return (
    <main class="runs">
      <h1>Open a trace</h1>
      <section class="empty">
        <p>
          Drop an ITF file (*.itf.json) anywhere on this page, or choose one. The file is read in your browser and is
          not uploaded.
        </p>
        <OpenFile>choose a file</OpenFile>
      </section>
    </main>
  );
}

/** The error page for a link that cannot be opened. */
export function Problem({ text }: { text: string }) {
  return (
    <main class="runs">
      <h1>This link cannot be opened</h1>
      <section class="empty" role="alert">
        <p>{text}</p>
        <Renewed />
        {api.served ? (
          <button onClick={() => go({ page: "runs", id: "" })}>all runs</button>
        ) : (
          <OpenFile>open a trace file</OpenFile>
        )}
      </section>
    </main>
  );
}
