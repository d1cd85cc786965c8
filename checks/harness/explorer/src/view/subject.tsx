// One model or part of the code in the overview: its scopes with their bounds, and its properties with their verdicts.

import type { ComponentChildren } from "preact";
import {
  boundsText,
  claimsOf,
  firstTrace,
  groupBy,
  hasRun,
  isInterleaved,
  resultsOf,
  STATUSES,
  statusOf,
  subjectKey,
  type CheckRecord,
  type Claim,
  type Subject,
} from "../core/overview.ts";
import { count, sentence } from "../core/words.ts";
import { overview } from "./library.ts";
import { Muted } from "./muted.tsx";
import { Link, TraceLink } from "./navigation.tsx";
import { PropertyId } from "./source.tsx";
import { Prose, StatusMark, Tally } from "./status.tsx";

/** Longer lists of scopes or defects are folded. */
const FEW = 5;

/** The claims of one property, in all checks of a subject. */
type PropertyClaims = [Claim, ...Claim[]];

const statesOf = (check: CheckRecord): number => resultsOf(check)[0]?.states ?? 0;
const scopeName = (check: CheckRecord): string => check.scope || check.kind;

/** The name of a subject on the page of `protocol`. */
export const nameIn = (protocol: string, subject: Subject): string =>
  subject.protocol === protocol ? subject.model : `${subject.protocol} ${subject.model}`;

export function SubjectCard({ name, subject }: { name: string; subject: Subject }) {
  const scopes = subject.checks.filter((check) => check.defect === null);
  const searched = scopes.filter(hasRun).sort((one, other) => statesOf(other) - statesOf(one));
  const notRun = scopes.filter((check) => !hasRun(check));
  const planted = subject.checks.filter((check) => check.defect !== null);

  const properties = [...groupBy(claimsOf(subject.checks), ({ property }) => property.id + property.text).values()];
  const isGoal = (claims: PropertyClaims): boolean => claims.some(({ property }) => property.expect === "reachable");
  const goals = properties.filter(isGoal);
  const rank = (claims: PropertyClaims): number =>
    Math.min(...claims.map((claim) => STATUSES.indexOf(statusOf(claim))));
  const rules = properties.filter((claims) => !isGoal(claims)).sort((one, other) => rank(one) - rank(other));

  return (
    <article class="subject-card" id={subjectKey(subject)}>
      <header>
        <h3>{name}</h3>
        <span>{subject.says && <Prose text={sentence(subject.says)} />}</span>
        <Tally checks={subject.checks} />
      </header>

      <Scopes checks={searched.slice(0, FEW)} />
      <Folded count={searched.length - FEW} title="Smaller scopes">
        <Scopes checks={searched.slice(FEW)} />
      </Folded>
      <Folded count={notRun.length} title="Scopes that have not run">
        <Scopes checks={notRun} />
      </Folded>

      <Properties subject={subject} rows={rules} />
      <Folded count={goals.length} title="Situations that the checks must reach">
        <Properties subject={subject} rows={goals} />
      </Folded>
      <Folded count={planted.length} title="Scopes with a planted defect">
        <Scopes checks={planted} />
      </Folded>
    </article>
  );
}

function Folded({ count: length, title, children }: { count: number; title: string; children: ComponentChildren }) {
  if (length <= 0) return null;
  return (
    <details>
      <summary>{`${title} (${length})`}</summary>
      {children}
    </details>
  );
}

function Scopes({ checks }: { checks: CheckRecord[] }) {
  if (checks.length === 0) return null;
  return (
    <table class="scopes">
      <thead>
        <tr>
          <th>scope</th>
          <th>bounds</th>
          <th>searched</th>
        </tr>
      </thead>
      <tbody>
        {checks.map((check) => (
          <Scope key={check.name} check={check} />
        ))}
      </tbody>
    </table>
  );
}

function Scope({ check }: { check: CheckRecord }) {
  const results = resultsOf(check);
  const fairness = results.find((result) => result.fairness?.length)?.fairness;
  const assumptions = [...(fairness ? [`liveness assumes ${fairness.join(", ")}`] : []), ...check.caveats];
  const escapes = claimsOf([check]).every((claim) => statusOf(claim) === "escapes");

  return (
    <tr>
      <th scope="row">{scopeName(check)}</th>
      <td>
        {check.says && sentence(check.says)}{" "}
        {escapes && <StatusMark status="escapes" text="not caught here, as expected" />}
        <div class="muted">{boundsText(check.bounds)}</div>
        <Folded count={assumptions.length} title="Assumptions and reductions">
          {assumptions.map((line) => (
            <p key={line}>{sentence(line)}</p>
          ))}
        </Folded>
      </td>
      <td>
        <div>{effort(check)}</div>
        {overview.value?.explorable.includes(check.name) && (
          <Link page="space" id={check.name}>
            state space
          </Link>
        )}
      </td>
    </tr>
  );
}

function effort(check: CheckRecord): string {
  const [result] = resultsOf(check);
  if (result === undefined) return `not run (${check.tier} tier)`;
  if (result.runs !== null) return count(result.runs, isInterleaved(check) ? "interleaving" : "random run");
  return result.states > 0 ? count(result.states, "state") : check.kind;
}

function Properties({ subject, rows }: { subject: Subject; rows: PropertyClaims[] }) {
  if (rows.length === 0) return null;
  const hasDefects = subject.mutants.length > 0 || rows.flat().some(isDefect);

  return (
    <table class="claims">
      <thead>
        <tr>
          <th>id</th>
          <th>property</th>
          <th>verdict</th>
          {hasDefects && <th>defects that it catches</th>}
        </tr>
      </thead>
      <tbody>
        {rows.map((claims) => {
          const [{ check, property }] = claims;
          return (
            <tr key={property.id + property.text}>
              <th scope="row">
                <PropertyId check={check.name} id={property.id} />
              </th>
              <PropertyText text={property.text} />
              <Verdicts subject={subject} claims={claims.filter((claim) => claim.check.defect === null)} />
              {hasDefects && <Defects subject={subject} claims={claims} />}
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

/** A property's sentence. The name before its colon, if it has one, is bold. */
function PropertyText({ text }: { text: string }) {
  const name = /^[^:,]{1,32}: /.exec(text)?.[0] ?? "";
  return (
    <td>
      <b>{name}</b>
      {text.slice(name.length)}
    </td>
  );
}

/** A line for each status that the property has in some scope. */
function Verdicts({ subject, claims }: { subject: Subject; claims: Claim[] }) {
  if (claims.length === 0) return <td class="muted">only checked with a defect</td>;

  const searched = subject.checks.filter((check) => check.defect === null && hasRun(check)).length;
  const withResult = claims.filter(({ property }) => property.result !== null);
  const groups = groupBy(withResult, statusOf);

  return (
    <td>
      {withResult.length === 0 && <StatusMark status="not run" />}
      {STATUSES.filter((status) => groups.has(status)).map((status) => (
        <div key={status}>
          <StatusMark status={status} /> <ScopeNames claims={groups.get(status) ?? []} searched={searched} />
        </div>
      ))}
    </td>
  );
}

function ScopeNames({ claims, searched }: { claims: Claim[]; searched: number }) {
  const hasTraces = claims.some(({ property }) => property.result?.trace);
  if (claims.length === searched && searched > 1 && !hasTraces) return <Muted>in the {searched} scopes that ran</Muted>;

  const names = claims.map(({ check, property }, index) => (
    <span key={check.name}>
      {index > 0 && ", "}
      <TraceLink file={property.result?.trace}>{scopeName(check)}</TraceLink>
    </span>
  ));
  if (claims.length <= FEW) return <Muted>in {names}</Muted>;

  return (
    <details class="inline">
      <summary>in {claims.length} scopes</summary>
      {names}
    </details>
  );
}

const isDefect = ({ check, property }: Claim): boolean => check.defect !== null && property.expect === "violated";

function Defects({ subject, claims }: { subject: Subject; claims: PropertyClaims }) {
  const { id } = claims[0].property;
  const mutants = subject.mutants.filter((mutant) => mutant.property === id || mutant.rule === id);

  const planted = claims.filter(isDefect).map((claim) => (
    <li key={claim.check.name}>
      <TraceLink file={claim.property.result?.trace}>{claim.check.says || claim.check.defect}</TraceLink>{" "}
      {statusOf(claim) !== "caught" && <StatusMark status={statusOf(claim)} />}
    </li>
  ));

  return (
    <td>
      <ul>{planted.slice(0, FEW)}</ul>
      <Folded count={planted.length - FEW} title="More planted defects">
        <ul>{planted.slice(FEW)}</ul>
      </Folded>
      <Folded count={mutants.length} title="Source mutants, as recorded">
        <ul>
          {mutants.map((mutant) => (
            <li key={mutant.id}>{mutant.what}</li>
          ))}
        </ul>
      </Folded>
    </td>
  );
}

/** Recommends the first trace to read, and a counterexample among the subjects `code` if that is another one. */
export function Start({ protocol, subjects, code = [] }: { protocol: string; subjects: Subject[]; code?: Subject[] }) {
  const claim = firstTrace(subjects);
  if (claim === undefined) return null;

  const { check, property } = claim;
  const isViolated = property.result?.verdict === "violated";
  const verb = isViolated ? "violates" : "reaches";
  const shortName = property.text.split(":")[0] || property.id;

  const ofCode = firstTrace(code);
  const hasOther = ofCode?.property.result?.verdict === "violated" && ofCode.property !== property;
  return (
    <p class="start">
      <b>{`Start here: a ${isViolated ? "counterexample" : "run"} of ${protocol}`}</b>
      <TraceLink file={property.result?.trace}>
        {check.defect !== null && "A defect planted in "}
        {check.model} {verb} “{shortName}” in {count(property.result?.steps ?? 0, "step")}
      </TraceLink>
      . {check.says && sentence(check.says)}
      {hasOther && (
        <span class="of-code">
          {ofCode.check.defect === null ? "In the code: " : "Planted in the code: "}
          <TraceLink file={ofCode.property.result?.trace}>{ofCode.check.says || ofCode.property.text}</TraceLink>.
        </span>
      )}
    </p>
  );
}
