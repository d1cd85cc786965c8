// "What is verified": all protocols at a glance, one protocol with its properties and bounds, or one cell of the matrix.

import { computed } from "@preact/signals";
import { useEffect } from "preact/hooks";
import {
  checkCommand,
  claimsOf,
  groupBy,
  hasRun,
  resultsOf,
  statusOf,
  subjectKey,
  subjectsIn,
  subjectsOf,
  type CheckRecord,
  type Subject,
} from "../core/overview.ts";
import { cellOf, checksOf } from "../core/matrix.ts";
import { count, sentence } from "../core/words.ts";
import { OneCell } from "./cell.tsx";
import { failed, overview, runs } from "./library.ts";
import { Matrix } from "./matrix.tsx";
import { Muted } from "./muted.tsx";
import { Link, TraceLink } from "./navigation.tsx";
import { Prose, StatusMark, Tally } from "./status.tsx";
import { view } from "./store.ts";
import { nameIn, Start, SubjectCard } from "./subject.tsx";

interface Protocol {
  name: string;
  says: string;
  subjects: Subject[];
  checks: CheckRecord[];
}

/** The protocols that have checks. */
const protocols = computed<Protocol[]>(() => {
  if (overview.value === null) return [];
  const declared = overview.value.protocols;
  const all = subjectsOf(overview.value);
  const names = new Set([...declared.map(({ name }) => name), ...overview.value.checks.map((check) => check.protocol)]);

  return [...names].map((name) => {
    const subjects = subjectsIn(all, name);
    const says = declared.find((protocol) => protocol.name === name)?.says ?? "";
    return { name, says, subjects, checks: subjects.flatMap((subject) => subject.checks) };
  });
});

const byHeading = (subjects: Subject[]) => [...groupBy(subjects, (subject) => subject.heading)];

const hasResults = (subject: Subject): boolean => subject.checks.some(hasRun);

const hasCells = ({ name }: Protocol) => overview.value?.matrix?.some((cell) => cell.protocol === name);

export function VerifiedPage() {
  const { id, subject, stage } = view.value;
  const selected = protocols.value.find(({ name }) => name === id);
  const cell = overview.value?.matrix?.find((own) => own.protocol === id && own.stage === stage);
  const part = cell ? `: ${id}, ${stage}` : selected ? `: ${id}` : "";
  const title = `What is verified${part}`;

  useEffect(() => {
    document.title = title;
    if (subject !== undefined) document.getElementById(subject)?.scrollIntoView();
  }, [title, subject]);

  if (overview.value === null) return <main class="page muted">{failed.value || "Loading …"}</main>;
  const checks = cell ? checksOf(overview.value, cell) : (selected?.checks ?? overview.value.checks);

  return (
    <main class="page verified">
      <h1>{title}</h1>
      {failed.value !== "" && <p class="tone-violated">The server does not respond: {failed.value}</p>}
      <Unexpected checks={checks} />
      {part === "" && <FirstRuns />}
      {part === "" && <Matrix overview={overview.value} />}
      {(cell === undefined || checks.length > 0) && <Progress checks={checks} />}
      {cell ? (
        <OneCell overview={overview.value} cell={cell} />
      ) : selected ? (
        <OneProtocol protocol={selected} />
      ) : (
        protocols.value.map((protocol) => <Subjects key={protocol.name} protocol={protocol} />)
      )}
    </main>
  );
}

/** Says how much has run and when, and how to run the rest. */
function Progress({ checks }: { checks: CheckRecord[] }) {
  const all = overview.value;
  if (all === null) return null;

  const times = checks.flatMap(resultsOf).map((result) => result.written * 1000);
  const format = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "short" });
  const period = times.length === 0 ? "" : ` (${format.formatRange(Math.min(...times), Math.max(...times))})`;

  const notRun = checks.filter((check) => !hasRun(check));
  const tiers = [...groupBy(notRun, (check) => check.tier)];
  const rest = [
    ...tiers.map(([tier, own]) => `${count(own.length, "check")} of the ${tier} tier: \`${checkCommand(all, tier)}\``),
    ...all.omitted,
  ];

  return (
    <div class="progress">
      <p>
        Results of <b>{count(checks.length - notRun.length, "check")}</b> that ran here{period}. A property is{" "}
        <i>complete</i> if it holds in every state within the stated bounds. That is not a proof for larger systems.
        Code <i>refines</i> a model if each of its steps is a step of the model, or a <i>stutter</i>, which changes
        nothing there. Totals count distinct properties and defects, each once for all its scopes and models.
      </p>
      {rest.length > 0 && (
        <details open={times.length === 0}>
          <summary>How to run the other checks</summary>
          {rest.map((line) => (
            <p key={line}>
              <Prose text={line} />
            </p>
          ))}
        </details>
      )}
    </div>
  );
}

function Unexpected({ checks }: { checks: CheckRecord[] }) {
  const claims = claimsOf(checks).filter(({ property }) => property.result?.unmet);

  // A test that calls the harness directly writes a trace, but no results.
  const files = new Set(claims.map(({ property }) => property.result?.trace));
  const failures = runs.value?.runs.filter((run) => run.group === "failure" && !files.has(run.file)) ?? [];
  const others = failures.filter((run) => ["", run.protocol].includes(view.value.id));
  if (claims.length + others.length === 0) return null;

  return (
    <section class="problems">
      <h2>{count(claims.length + others.length, "unexpected result")}</h2>
      {claims.map(({ check, property }) => (
        <p key={check.name + property.id}>
          <StatusMark status={statusOf({ check, property })} />{" "}
          <b>{[check.protocol, check.model, check.scope].join(" / ")}</b>{" "}
          <TraceLink file={property.result?.trace}>{property.text || property.id}</TraceLink>: {property.result?.unmet}
        </p>
      ))}
      {others.length > 0 && (
        <Link page="runs" settings={{ result: "failure" }}>
          {count(others.length, "trace")} without a stored result
        </Link>
      )}
    </section>
  );
}

/** The run to read first, for each column of the matrix, or for each protocol if there is no matrix. */
function FirstRuns() {
  const columns = protocols.value.filter(hasCells);

  return (
    <div class="starts">
      {(columns.length > 0 ? columns : protocols.value).map(({ name, subjects }) => (
        <Start key={name} protocol={name} subjects={subjects} code={codeInMatrix(subjects)} />
      ))}
    </div>
  );
}

/** The subjects that are code, with only their checks in the matrix. */
function codeInMatrix(subjects: Subject[]): Subject[] {
  const all = overview.value;
  const isInMatrix = (check: CheckRecord): boolean => all !== null && cellOf(all, check) !== undefined;
  return subjects.filter((own) => own.runs_code).map((own) => ({ ...own, checks: own.checks.filter(isInMatrix) }));
}

/** A row for each subject of a protocol. Those without results are folded. */
function Subjects({ protocol }: { protocol: Protocol }) {
  const { name, says, subjects, checks } = protocol;
  const notRun = subjects.filter((subject) => !hasResults(subject));
  const groups: [string, Subject[]][] = byHeading(subjects.filter(hasResults));
  if (notRun.length > 0) groups.push([`${notRun.length} not run here`, notRun]);

  return (
    <section class="protocol">
      <header>
        <h2>{name}</h2>
        <Muted>{says && sentence(says)}</Muted>
        <Link page="verified" id={name}>
          properties and bounds ›
        </Link>
      </header>
      {/* A cell may select checks of another protocol, so a total beside the cells could be smaller than one of them. */}
      {!hasCells(protocol) && <Tally checks={checks} isPartial={subjects.some((own) => own.checks.length === 0)} />}
      {groups.map(([heading, rows]) => (
        <details key={heading} open={rows !== notRun}>
          <summary>{heading}</summary>
          {rows.map((subject) => (
            <div key={subjectKey(subject)} class="subject-row">
              <SubjectLink protocol={protocol} subject={subject} />
              <span>{subject.says && <Prose text={sentence(subject.says)} />}</span>
              <Tally checks={subject.checks} />
            </div>
          ))}
        </details>
      ))}
    </section>
  );
}

function OneProtocol({ protocol }: { protocol: Protocol }) {
  const groups = byHeading(protocol.subjects);

  return (
    <div class="with-contents">
      <nav class="contents" aria-label="subjects">
        {groups.map(([heading, subjects]) => (
          <div key={heading}>
            <b>{heading}</b>
            {subjects.map((subject) => (
              <span key={subjectKey(subject)}>
                <SubjectLink protocol={protocol} subject={subject} /> {!hasResults(subject) && <Muted>not run</Muted>}
              </span>
            ))}
          </div>
        ))}
      </nav>

      <div>
        <Start protocol={protocol.name} subjects={protocol.subjects} />
        {groups.map(([heading, subjects]) => (
          <section key={heading}>
            <h2>{heading}</h2>
            {subjects.map((subject) => (
              <SubjectCard key={subjectKey(subject)} name={nameIn(protocol.name, subject)} subject={subject} />
            ))}
          </section>
        ))}
      </div>
    </div>
  );
}

function SubjectLink({ protocol, subject }: { protocol: Protocol; subject: Subject }) {
  return (
    <Link page="verified" id={protocol.name} settings={{ subject: subjectKey(subject) }}>
      <span title={subject.says}>{nameIn(protocol.name, subject)}</span>
    </Link>
  );
}
