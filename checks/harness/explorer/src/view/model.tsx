// Whether the server has the model of the open trace, and what to run if it does not.

import { computed } from "@preact/signals";
import type { Trace } from "../core/itf.ts";
import { shell } from "../core/words.ts";
import { checkName, served } from "./api.ts";
import { embedded } from "./embedded.ts";
import { overview } from "./library.ts";
import { copy, live, trace, view } from "./store.ts";

/** Whether the server can execute the model; `undefined` until it has said which models it has. */
export const hasModel = computed((): boolean | undefined => {
  if (live.value) return true;
  if (!served || embedded || trace.value === null) return false;
  return overview.value?.explorable.includes(checkName(trace.value.check));
});

/** Whether the server can replay the open trace, which it must also have stored. */
export const canReplay = computed(
  () => hasModel.value === true && view.value.page === "trace" && trace.value?.id !== "",
);

/** A test records the command that serves its trace. A program that can replay the trace can also explore it. */
function liveCommand({ liveCommand, check }: Trace): string | undefined {
  const at = check.replay.indexOf("replay");
  const canExplore = at > 0 && check.kind !== "timed";
  return liveCommand ?? (canExplore ? shell(check.replay.with(at, "explore")) : undefined);
}

/** The message for a key whose action needs the model. */
export const needsModel = (t: Trace): string =>
  `This needs the model, which this page does not have.${liveCommand(t) === undefined ? "" : ` Run: ${liveCommand(t)}`}`;

/** Whether to name a command: the page lacks the model, and the run is one that a model can continue. */
export const needsCommand = (t: Trace): boolean =>
  hasModel.value === false && (t.liveCommand !== undefined || (t.alternatives.length > 0 && t.check.kind !== "timed"));

/** The command that opens this run with its model. */
export function LiveCommand({ t }: { t: Trace }) {
  const command = liveCommand(t);
  if (command === undefined) {
    return (
      <>
        To take other steps, run this check's test with <code>QUORATE_EXPLORE=1</code>, or <code>explore</code> in a
        program that has its model.
      </>
    );
  }
  return (
    <>
      To take other steps, run <code>{command}</code>{" "}
      <button class="tiny" onClick={() => void copy(command, "command")}>
        copy
      </button>
    </>
  );
}
