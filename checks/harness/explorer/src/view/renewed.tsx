// The notice shown when a check has run again. It offers the new run, while the old run stays on screen.

import { count, outcome } from "../core/words.ts";
import { renewed } from "./library.ts";
import { go, trace, view } from "./store.ts";

/** Reports that the displayed or linked run was replaced or deleted. */
export function Renewed() {
  const now = renewed.value;
  if (now === null) return null;
  const { run, of } = now;
  const stays = trace.value !== null;
  const open = (id: string): void => go({ page: "trace", id, check: of, step: undefined as never });
  return (
    <div class="notices" role="status">
      {run === undefined ? (
        <p>
          The check <b>{of}</b> no longer has a stored run: it passes now, or its folder was emptied.
          {stays && " The open run stays until you leave it."}
        </p>
      ) : (
        <>
          <p>
            The check <b>{of}</b> has written a new run: {outcome(run.verdict, run.group).word},{" "}
            {count(run.steps, "step")}.
          </p>
          <button onClick={() => open(run.id)}>open it</button>
          {stays && (
            <button onClick={() => go({ page: "compare", id: view.value.id, other: run.id, step: undefined as never })}>
              compare with the open run
            </button>
          )}
        </>
      )}
    </div>
  );
}
