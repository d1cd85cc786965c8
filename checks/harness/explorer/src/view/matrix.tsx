// The matrix of the home page: each kind of evidence for each protocol, with its stored results and its command.

import { countedChecks, figures, fileOf, measurementsOf, workload } from "../core/matrix.ts";
import { type Cell, groupBy, type Overview } from "../core/overview.ts";
import { Link } from "./navigation.tsx";
import { Prose, Tally } from "./status.tsx";

export function Matrix({ overview }: { overview: Overview }) {
  const cells = overview.matrix ?? [];
  const protocols = [...groupBy(cells, (cell) => cell.protocol).keys()];
  if (cells.length === 0) return null;

  return (
    <table class="evidence">
      <thead>
        <tr>
          <td />
          {protocols.map((protocol) => (
            <th key={protocol} scope="col">
              <Link page="verified" id={protocol}>
                {protocol}
              </Link>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {[...groupBy(cells, (cell) => cell.stage)].map(([stage, row]) => (
          <tr key={stage}>
            <th scope="row">{stage}</th>
            {protocols.map((protocol) => {
              const cell = row.find((own) => own.protocol === protocol);
              return <td key={protocol}>{cell && <Contents overview={overview} cell={cell} />}</td>;
            })}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** The command stands outside the link, so that it can be selected and copied. */
function Contents({ overview, cell }: { overview: Overview; cell: Cell }) {
  if (fileOf(cell) !== undefined) {
    return (
      <Link class="cell" page="source" id={cell.protocol} settings={{ other: cell.stage }}>
        <Prose text={cell.text} />
      </Link>
    );
  }

  const measurements = measurementsOf(overview, cell);
  const checks = countedChecks(overview, cell);

  return (
    <>
      {cell.selects !== null && (
        <Link class="cell" page="verified" id={cell.protocol} settings={{ stage: cell.stage }}>
          {measurements.map((own) => (
            <div key={own.name}>{`${workload(own)}: ${figures(own)}`}</div>
          ))}
          {(checks.length > 0 || measurements.length === 0) && <Tally checks={checks} />}
        </Link>
      )}
      <div class="muted">
        <Prose text={cell.text} />
      </div>
    </>
  );
}
