// The matrix of the home page: each kind of evidence for each protocol, with its command and its stored results.

import { groupBy, hasRun, selectedBy, type Overview } from "../core/overview.ts";
import { Prose, Tally } from "./status.tsx";

export function Matrix({ overview }: { overview: Overview }) {
  const cells = overview.matrix ?? [];
  const protocols = [...groupBy(cells, (cell) => cell.protocol).keys()];
  if (cells.length === 0) return null;

  return (
    <table class="evidence">
      <thead>
        <tr>
          <th scope="col">check</th>
          {protocols.map((protocol) => (
            <th key={protocol} scope="col">
              {protocol}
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
              // The command runs the quick tier. A larger check counts only once it has run.
              const checks = selectedBy(overview.checks, cell?.selects ?? "").filter(
                (check) => check.tier === "quick" || hasRun(check),
              );
              return (
                <td key={protocol}>
                  <Prose text={cell?.text ?? ""} />
                  {cell?.selects && <Tally checks={checks} />}
                </td>
              );
            })}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
