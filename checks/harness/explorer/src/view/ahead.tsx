// An iterative-deepening search from the selected state, in interactive exploration. It ends when it finds
// the goal, exhausts the state space, times out or is stopped. The result stays visible on every path
// through that state, until the next search.

import { signal } from "@preact/signals";
import { type Path, pathTo, startsWith, tokensOf } from "../core/exploration.ts";
import type { Trace } from "../core/itf.ts";
import { isLiveness } from "../core/lasso.ts";
import { count } from "../core/words.ts";
import * as api from "./api.ts";
import { openPath } from "./exploring.tsx";
import { step, view } from "./store.ts";

/**
 * The depth limits, tried in order. Cost grows so fast with depth that repeating the shallower searches is
 * negligible.
 */
const DEPTHS = [2, 4, 6, 9, 12, 16, 24, 40, 80, 200];

/**
 * The search parameters: a property to violate or reach (empty means any violation), the depth limit and the
 * timeout.
 */
const request = signal({ goal: "", depth: 12, seconds: 30 });

interface Search {
  model: string;
  from: Path;
  sentence: string;
  /** Aborts the search. Set only while a search runs. */
  stop?: AbortController;
  /** The path to the state that was found. */
  tokens?: string[];
}
const search = signal<Search | null>(null);

async function start(t: Trace): Promise<void> {
  const { goal, depth, seconds } = request.value;
  const stop = new AbortController();
  search.value?.stop?.abort();
  const one: Search = { model: view.value.id, from: pathTo(t, step.value), sentence: "searching …" };
  const say = (more: Partial<Search>): void => {
    // A search that another has replaced reports nothing more.
    if (search.value?.from === one.from) search.value = { ...one, ...more };
  };
  search.value = { ...one, stop };
  const timer = setTimeout(() => stop.abort("Timed out."), seconds * 1000);
  let soFar = "nothing was searched yet.";
  try {
    for (const next of [...DEPTHS.filter((d) => d < depth), depth]) {
      const answer = await api.searchFrom(one.model, tokensOf(one.from), next, goal, stop.signal);
      if (answer.found) {
        const further = count(answer.tokens.length - tokensOf(one.from).length, "step");
        const rest = one.from.actions.length > 0 ? ` That is ${further} further.` : "";
        return say({ sentence: answer.sentence + rest, tokens: answer.tokens });
      }
      soFar = answer.sentence;
      if (!answer.complete || answer.ended) break;
      say({ stop, sentence: `${soFar} Searching deeper …` });
    }
    say({ sentence: soFar });
  } catch (e) {
    say({ sentence: stop.signal.aborted ? `${soFar} ${stop.signal.reason}` : (e as Error).message });
  } finally {
    clearTimeout(timer);
  }
}

/** The search panel. */
export function Ahead({ t }: { t: Trace }) {
  const last = search.value;
  const now = last?.model === view.value.id && startsWith(pathTo(t), last.from) ? last : null;
  const { goal, depth, seconds } = request.value;
  const set = (more: Partial<typeof request.value>): void => void (request.value = { ...request.value, ...more });
  return (
    <form
      class="ahead"
      onSubmit={(e) => {
        e.preventDefault();
        void start(t);
      }}
    >
      <h3>Search from state {step.value}</h3>
      <p>
        for{" "}
        <select aria-label="what to search for" value={goal} onChange={(e) => set({ goal: e.currentTarget.value })}>
          <option value="">any violation</option>
          {t.properties
            .filter((p) => !isLiveness(p.kind))
            .map((p) => (
              <option key={p.name} value={p.name}>
                {p.kind === "sometimes" ? "a witness of" : "a violation of"} {p.name}
              </option>
            ))}
        </select>{" "}
        within{" "}
        <input
          aria-label="steps"
          type="number"
          min="1"
          max="200"
          value={depth}
          onInput={(e) => set({ depth: Math.max(1, Math.min(200, Number(e.currentTarget.value) || 1)) })}
        />{" "}
        steps and{" "}
        <input
          aria-label="seconds"
          type="number"
          min="1"
          max="3600"
          value={seconds}
          onInput={(e) => set({ seconds: Math.max(1, Number(e.currentTarget.value) || 1) })}
        />{" "}
        seconds{" "}
        {now?.stop ? (
          // Distinct keys stop Preact from reusing one element for both buttons. A reused stop button would
          // become the submit button during the click, and submit the form.
          <button key="stop" type="button" onClick={() => now.stop?.abort("Stopped.")}>
            stop
          </button>
        ) : (
          <button key="search">search</button>
        )}
      </p>
      {now !== null && (
        <p class="answer" role="status">
          From state {now.from.actions.length}: {now.sentence}{" "}
          {now.tokens && (
            <button type="button" class="steplink" onClick={() => openPath(now.tokens as string[])}>
              go there
            </button>
          )}
        </p>
      )}
    </form>
  );
}
