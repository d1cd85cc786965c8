// The counterexamples of the matrix, at the top of the list of runs: a column for each protocol, and a line for each check.

import { cellOf } from "../core/matrix.ts";
import { type Cell, groupBy } from "../core/overview.ts";
import { sentence } from "../core/words.ts";
import { checkName, type ListedRun } from "./api.ts";
import { overview } from "./library.ts";
import { Link } from "./navigation.tsx";

export function Counterexamples({ runs }: { runs: ListedRun[] }) {
  const all = overview.value;
  if (all === null) return null;

  const violations = runs.filter((run) => run.verdict === "violated");
  const byCell = groupBy(violations, (run) => cellOf(all, run));
  const cells = all.matrix?.filter((cell) => byCell.has(cell)) ?? [];
  if (cells.length === 0) return null;

  // A model has far more counterexamples than its code, so the later stages come first.
  return (
    <section class="counterexamples" aria-label="counterexamples of the matrix">
      {[...groupBy(cells, (cell) => cell.protocol)].map(([protocol, column]) => (
        <div key={protocol}>
          {column.reverse().map((cell) => (
            <OfCell key={cell.stage} cell={cell} runs={byCell.get(cell) ?? []} />
          ))}
        </div>
      ))}
    </section>
  );
}

/** A check's sentence opens its shortest run, and the id of each violated property opens the run for that one. */
function OfCell({ cell, runs }: { cell: Cell; runs: ListedRun[] }) {
  const checks = [...groupBy(runs, checkName).values()].map((own) => own.sort((a, b) => a.steps - b.steps));

  return (
    <>
      <h2>{`${cell.protocol}: ${cell.stage}`}</h2>
      <ul>
        {checks.map((own) => (
          <li key={own[0].id}>
            <Link page="trace" id={own[0].id}>
              {sentence(own[0].says || own[0].text)}
            </Link>
            {own.map((run) => (
              <Link key={run.id} class="id" page="trace" id={run.id} title={run.text}>
                {run.property}
              </Link>
            ))}
          </li>
        ))}
      </ul>
    </>
  );
}
