// The tables under the map of a state space: states by depth, actions, and properties.

import type { Graph, Space } from "../core/space.ts";
import { count } from "../core/words.ts";
import { memo } from "./memo.ts";
import { Muted } from "./muted.tsx";
import { PropertyId } from "./source.tsx";

interface Props {
  graph: Graph;
  space: Space;
  /** The full name of the check. */
  check: string;
}

export const SpaceTables = memo(function SpaceTables(props: Props) {
  return (
    <div class="space-tables">
      <Depths {...props} />
      <Actions {...props} />
      <Properties {...props} />
    </div>
  );
});

function Depths({ graph, space }: Props) {
  const widest = Math.max(...graph.levels);

  return (
    <section>
      <h2>States by depth</h2>
      <table class="histogram">
        <thead>
          <tr>
            <th>depth</th>
            <th>states</th>
            <th>violating</th>
            <th>linear scale, 0 to {widest.toLocaleString("en")}</th>
          </tr>
        </thead>
        <tbody>
          {space.columns.map((states, depth) => (
            <tr key={depth}>
              <td>{depth}</td>
              <td>{`${graph.cut && depth === space.columns.length - 1 ? "≥ " : ""}${states.length.toLocaleString("en")}`}</td>
              <td class="tone-violated">{states.filter((state) => state.breaks.length > 0).length || ""}</td>
              <td>
                <span class="barline" style={{ width: `${(100 * states.length) / widest}%` }} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Actions({ graph }: Props) {
  const counts = new Map(graph.kinds.map((kind) => [kind, 0]));
  for (const { kind } of graph.edges) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  const rarestFirst = [...counts].sort(([, one], [, other]) => one - other);

  return (
    <section>
      <h2 id="h-cover">Actions</h2>
      <table>
        <thead>
          <tr>
            <th>action</th>
            <th>times</th>
          </tr>
        </thead>
        <tbody>
          {rarestFirst.map(([kind, times]) => (
            <tr key={kind} class={times === 0 ? "never" : ""}>
              <td>{kind}</td>
              <td>{times > 0 ? times.toLocaleString("en") : graph.cut ? "not yet" : "NEVER"}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Properties({ graph, space, check }: Props) {
  const finding = (id: string, kind: string) => {
    const violations = space.states.filter((state) => state.breaks.includes(id)).length;
    if (violations > 0) return <span class="tone-violated">✗ fails in {count(violations, "state")}</span>;
    return kind === "always" || kind === "always step" ? "no violation" : <Muted>not evaluated</Muted>;
  };

  return (
    <section>
      <h2>Properties</h2>
      <table>
        <thead>
          <tr>
            <th>id</th>
            <th>property</th>
            <th>in these states</th>
          </tr>
        </thead>
        <tbody>
          {graph.claims.map(({ id, text, kind }) => (
            <tr key={id}>
              <td>
                <PropertyId check={check} id={id} />
              </td>
              <td>{text}</td>
              <td>{finding(id, kind)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
