// The kinds of result by which the list of runs is ordered.

/** The kinds of result in display order: the singular, the plural and an explanation. */
export const RESULTS: Record<string, [string, string, string]> = {
  failure: ["unexpected", "unexpected", "Results that differ from what their checks expect."],
  finding: [
    "finding in real code",
    "findings in real code",
    "Violations in unmodified production code, which the checks keep reproducing.",
  ],
  refutation: ["refuted claim", "refuted claims", "Counterexamples that their checks expect."],
  planted: [
    "run with a planted defect",
    "runs with planted defects",
    "Runs of deliberately broken variants, which show that the checks detect bugs.",
  ],
  demonstration: ["demonstration", "demonstrations", "Runs that illustrate a behaviour."],
  witness: ["witness", "witnesses", "Runs that show that a state of interest is reachable."],
  foreign: ["other trace", "other traces", "Traces from other tools, and traces without a verdict."],
};

/** The runs in the order in which the list shows those of one model. */
export const byResult = <Run extends { group: string }>(runs: Run[]): Run[] =>
  Object.keys(RESULTS).flatMap((group) => runs.filter((run) => run.group === group));
