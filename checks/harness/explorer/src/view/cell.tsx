// One cell of the matrix: its checks with their bounds, properties and counterexamples, or its measurements.

import { checksOf, figures, measurementsOf, workload } from "../core/matrix.ts";
import { type Cell, hasRun, type Overview, subjectKey, subjectsOf } from "../core/overview.ts";
import { Link } from "./navigation.tsx";
import { Prose } from "./status.tsx";
import { nameIn, Start, SubjectCard } from "./subject.tsx";

export function OneCell({ overview, cell }: { overview: Overview; cell: Cell }) {
  const checks = checksOf(overview, cell);
  const measurements = measurementsOf(overview, cell);
  const hasResults = checks.some(hasRun) || measurements.length > 0;

  // The recorded mutants belong to a subject as a whole, and may be caught by the checks of another cell.
  const subjects = subjectsOf({ ...overview, checks, mutants: [] }).filter((subject) => subject.checks.length > 0);

  return (
    <>
      <p>
        {hasResults ? "The command is" : "This has not run here yet. Run"} <Prose text={cell.text} />.{" "}
        <Link page="verified" id={cell.protocol}>
          All checks of {cell.protocol} ›
        </Link>
      </p>
      <Start protocol={cell.protocol} subjects={subjects} />
      {subjects.map((subject) => (
        <SubjectCard key={subjectKey(subject)} name={nameIn(cell.protocol, subject)} subject={subject} />
      ))}
      {measurements.map((own) => (
        <article key={own.name} class="subject-card">
          <header>
            <h3>{workload(own)}</h3>
            {figures(own)}
          </header>
          <p>
            {own.says} Measured on {new Date(own.written * 1000).toLocaleString("en-GB")} by{" "}
            <Link page="source" id={own.name} settings={{ other: cell.stage }}>
              {own.place}
            </Link>
            .
          </p>
        </article>
      ))}
    </>
  );
}
