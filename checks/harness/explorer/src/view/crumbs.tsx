// The name of a run's check in the toolbar, with links to the other runs of its model.

import type { Trace } from "../core/itf.ts";
import { byResult } from "../core/results.ts";
import { runs } from "./library.ts";
import { Link } from "./navigation.tsx";
import { view } from "./store.ts";

export function Crumbs({ t }: { t: Trace }) {
  const { protocol, model, scope } = t.check;
  const name = t.foreign ? t.source : [protocol, model].filter((part) => part !== "").join(" / ");
  const group = byResult(runs.value?.runs.filter((run) => run.protocol === protocol && run.model === model) ?? []);
  const index = group.findIndex((run) => run.id === view.value.id);

  const neighbour = (offset: number, text: string) => {
    const run = group[index + offset];
    return (
      run && (
        <Link page="trace" id={run.id} title={run.says}>
          {text}
        </Link>
      )
    );
  };

  return (
    <>
      <span class="crumbs">
        {index >= 0 && model !== "" ? (
          <Link page="runs" settings={{ protocol, model }}>
            {name}
          </Link>
        ) : (
          name
        )}
        {scope !== "" && <span class="scope"> / {scope}</span>}
      </span>
      {index >= 0 && group.length > 1 && (
        <nav aria-label="runs of this model">
          {neighbour(-1, "‹ previous")} {`run ${index + 1} of ${group.length}`} {neighbour(1, "next ›")}
        </nav>
      )}
    </>
  );
}
