// Sums up the checks and their last results: by protocol, by subject, and by property.

/** The response of `/api/overview`. */
export interface Overview {
  program: string;
  /** The command that runs the checks, if a test program serves the page. */
  test_command?: string | null;
  /** The groups of checks that this program lacks, each with its command. */
  omitted: string[];
  protocols: { name: string; says: string }[];
  summaries: Summary[];
  matrix?: Cell[];
  measurements?: Measurement[];
  checks: CheckRecord[];
  /** The names of the checks whose models this program can execute. */
  explorable: string[];
  mutants: Mutant[];
}

/** One kind of evidence for one protocol. */
export interface Cell {
  protocol: string;
  stage: string;
  text: string;
  /** Parts of the names of the cell's checks or measurements, separated by `|`. */
  selects: string | null;
}

/** The figures that a benchmark has stored. */
export interface Measurement {
  name: string;
  unit: string;
  says: string;
  per_second: number;
  p50_ns: number;
  p99_ns: number;
  place: string;
  written: number;
}

interface SubjectName {
  protocol: string;
  model: string;
  runs_code: boolean;
}

export interface Summary extends SubjectName {
  says: string;
  heading?: string | null;
  also_in?: string | null;
  /** The scope and the property of the recommended trace. */
  start?: [string, string] | null;
}

export interface CheckRecord extends SubjectName {
  name: string;
  kind: string;
  scope: string;
  says: string;
  bounds: Record<string, unknown>;
  defect: string | null;
  also_in?: string | null;
  tier: string;
  caveats: string[];
  properties: PropertyRecord[];
}

export interface PropertyRecord {
  id: string;
  text: string;
  expect: string;
  place: string | null;
  result: Result | null;
}

export interface Result {
  verdict: string;
  /** Why the result is not the expected one. */
  unmet: string | null;
  states: number;
  runs: number | null;
  fairness: string[] | null;
  trace: string | null;
  steps: number | null;
  written: number;
}

/** A defect that is patched into the source. Its result is recorded, and not from a run on this machine. */
export interface Mutant {
  id: string;
  what: string;
  /** A group of checks and a scope, such as `core duel`. */
  scope: string;
  property: string;
  rule: string | null;
}

/** One property in one check. */
export interface Claim {
  check: CheckRecord;
  property: PropertyRecord;
}

/** A model or a part of the production code, with its checks. */
export interface Subject extends Summary {
  heading: string;
  checks: CheckRecord[];
  mutants: Mutant[];
}

/** What is known about a claim, the most urgent first. */
export const STATUSES = [
  "failed",
  "cut short",
  "refuted",
  "complete",
  "interleaved",
  "sampled",
  "reached",
  "caught",
  "escapes",
  "not run",
] as const;
export type Status = (typeof STATUSES)[number];

/** Whether the runs of a check are the interleavings of threads within a bound, as under loom, and not random. */
export const isInterleaved = (check: CheckRecord): boolean => "preemptions" in check.bounds;

/** The status follows from the stored result alone, never from what the check expects. */
export function statusOf({ check, property: { result } }: Claim): Status {
  if (result === null) return "not run";
  if (result.verdict === "bounded") return "cut short";
  if (result.unmet !== null) return "failed";
  if (check.defect !== null) return result.verdict === "violated" ? "caught" : "escapes";
  if (result.verdict === "violated") return "refuted";
  if (result.verdict === "sampled" && isInterleaved(check)) return "interleaved";
  return STATUSES.find((status) => status === result.verdict) ?? "failed";
}

export const claimsOf = (checks: CheckRecord[]): Claim[] =>
  checks.flatMap((check) => check.properties.map((property) => ({ check, property })));

export const resultsOf = (check: CheckRecord): Result[] =>
  check.properties.flatMap((property) => property.result ?? []);

export const hasRun = (check: CheckRecord): boolean => resultsOf(check).length > 0;

/** The subjects of a protocol. One of another protocol has only the checks that are evidence for this one. */
export function subjectsIn(subjects: Subject[], protocol: string): Subject[] {
  return subjects.flatMap((subject) => {
    if (subject.protocol === protocol || subject.also_in === protocol) return [subject];
    const checks = subject.checks.filter((check) => check.also_in === protocol);
    return checks.length === 0 ? [] : [{ ...subject, checks, mutants: [] }];
  });
}

/** Groups items by a key, in the order of first appearance. */
export function groupBy<T, K>(items: readonly T[], keyOf: (item: T) => K): Map<K, [T, ...T[]]> {
  const groups = new Map<K, [T, ...T[]]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group === undefined) groups.set(keyOf(item), [item]);
    else group.push(item);
  }
  return groups;
}

export const subjectKey = ({ protocol, model, runs_code }: SubjectName): string =>
  `${protocol}/${model}/${runs_code ? "code" : "model"}`;

/** Every subject that has a summary or a check. */
export function subjectsOf(overview: Overview): Subject[] {
  const checks = groupBy(overview.checks, subjectKey);
  const mutants = groupBy(overview.mutants, (mutant) => checkOfMutant(overview.checks, mutant));

  const unsummarised = overview.checks.map(
    ({ protocol, model, runs_code }): Summary => ({ protocol, model, runs_code, says: "" }),
  );
  return [...groupBy([...overview.summaries, ...unsummarised], subjectKey)].map(([key, [summary]]) => {
    const own = checks.get(key) ?? [];
    return {
      ...summary,
      heading: summary.heading ?? (summary.runs_code ? "Code" : "Models"),
      checks: own,
      mutants: own.flatMap((check) => mutants.get(check) ?? []),
    };
  });
}

// A mutant names no check exactly: its scope may be its own, and its group may not be the name of a model.
function checkOfMutant(checks: CheckRecord[], mutant: Mutant): CheckRecord | undefined {
  const [group = "", scope] = mutant.scope.split(" ");
  const candidates = checks.filter(
    (check) => check.runs_code && check.properties.some(({ id }) => id === mutant.property),
  );

  const inGroup = candidates.filter((check) => check.protocol === group || check.model.split(/[ -]/).includes(group));
  const hasScope = (check: CheckRecord): boolean => check.scope === scope;
  return inGroup.find(hasScope) ?? inGroup[0] ?? candidates.find(hasScope);
}

/** The number of distinct properties with each status; for `caught`, the number of distinct defects. */
export function tally(checks: CheckRecord[]): Map<Status, number> {
  const nameOf = (claim: Claim): string | null =>
    statusOf(claim) === "caught" ? claim.check.defect : claim.property.id;
  const claims = claimsOf(checks);

  // As in `counts.rs`, a property that fails in one check does not count as holding in another.
  const failed = new Set(claims.filter(({ property }) => property.result?.unmet).map(({ property }) => property.id));
  const counts = (claim: Claim): boolean =>
    !failed.has(claim.property.id) || !["complete", "interleaved", "sampled"].includes(statusOf(claim));
  const groups = [...groupBy(claims.filter(counts), statusOf)];
  return new Map(groups.map(([status, claims]) => [status, new Set(claims.map(nameOf)).size]));
}

/**
 * The trace to read first: the recommended one, or else the shortest counterexample, or else any witness. A model's
 * recommendation comes before that of code.
 */
export function firstTrace(subjects: Subject[]): Claim | undefined {
  const traced = (subject: Subject): Claim[] =>
    claimsOf(subject.checks).filter(({ property }) => property.result?.trace);

  const modelsFirst = [...subjects].sort((one, other) => Number(one.runs_code) - Number(other.runs_code));
  for (const subject of modelsFirst) {
    const [scope, id] = subject.start ?? [];
    const recommended = traced(subject).find(({ check, property }) => check.scope === scope && property.id === id);
    if (recommended !== undefined) return recommended;
  }

  const steps = (claim: Claim): number => claim.property.result?.steps ?? 0;
  const all = subjects.flatMap(traced).sort((one, other) => steps(one) - steps(other));
  return all.find((claim) => claim.property.result?.verdict === "violated") ?? all[0];
}

/** The bounds of a check as one phrase. The bound `scope` is a phrase already. */
export function boundsText(bounds: Record<string, unknown>): string {
  const text = (value: unknown): string => (typeof value === "string" ? value : JSON.stringify(value));
  return Object.entries(bounds)
    .map(([name, value]) => (name === "scope" ? text(value) : `${name}: ${text(value)}`))
    .join(", ");
}

/** The command with which the serving program runs the checks of a tier. */
export function checkCommand({ program, test_command }: Overview, tier: string): string {
  if (test_command) return tier === "quick" ? test_command : `QUORATE_TIER=${tier} ${test_command}`;
  return tier === "full" ? `${program} check` : `${program} check --${tier}`;
}
