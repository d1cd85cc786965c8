// An iterative-deepening search from the selected state, in interactive exploration. It ends when it finds
// the goal, exhausts the state space, times out or is stopped. The result stays visible until the next
// search.

import { signal } from "@preact/signals";
import type { Trace } from "../core/itf.ts";
import { isLiveness } from "../core/lasso.ts";
import * as api from "./api.ts";
import { go, step, view } from "./store.ts";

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
  from: number;
  sentence: string;
  /** Aborts the search. Set only while a search runs. */
  stop?: AbortController;
  /** The path to the state that was found. */
  tokens?: string[];
}
const search = signal<Search | null>(null);

async function start(t: Trace): Promise<void> {
  const { goal, depth, seconds } = request.value;
  const path = view.value.path ?? [];
  const cut = path.slice(0, Math.max(1, path.length - (t.length - 1 - step.value)));
  const stop = new AbortController();
  const one: Search = { model: view.value.id, from: step.value, sentence: "searching …" };
  const say = (more: Partial<Search>): void => void (search.value = { ...one, ...more });
  say({ stop });
  const timer = setTimeout(() => stop.abort("Timed out."), seconds * 1000);
  let so_far = "nothing was searched yet.";
  try {
    for (const next of [...DEPTHS.filter((d) => d < depth), depth]) {
      const answer = await api.searchFrom(one.model, cut, next, goal, stop.signal);
      if (answer.found) return say({ sentence: answer.sentence, tokens: answer.tokens });
      so_far = answer.sentence;
      if (!answer.complete || answer.ended) break;
      say({ stop, sentence: `${so_far} Searching deeper …` });
    }
    say({ sentence: so_far });
  } catch (e) {
    say({ sentence: stop.signal.aborted ? `${so_far} ${stop.signal.reason}` : (e as Error).message });
  } finally {
    clearTimeout(timer);
  }
}

/** The search panel. `leave` is called before the view jumps to the search result. */
export function Ahead({ t, leave }: { t: Trace; leave: () => void }) {
  const now = search.value?.model === view.value.id ? search.value : null;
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
          From state {now.from}: {now.sentence}{" "}
          {now.tokens && (
            <button
              type="button"
              class="steplink"
              onClick={() => {
                leave();
                go({ path: now.tokens as string[], step: undefined as never });
              }}
            >
              go there
            </button>
          )}
        </p>
      )}
    </form>
  );
}
