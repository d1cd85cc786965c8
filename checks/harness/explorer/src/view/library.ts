// Keeps the overview and the list of stored runs up to date. If a check overwrites the displayed run, that run stays on
// screen, and a notice offers the newer one.

import { signal } from "@preact/signals";
import type { Overview } from "../core/overview.ts";
import * as api from "./api.ts";
import { go, problem, trace, view } from "./store.ts";

export const runs = signal<api.Runs | null>(null);
export const overview = signal<Overview | null>(null);
/** The error message, if the list of runs cannot be fetched. */
export const failed = signal("");
/** Set when the displayed run is stale: its check has written a newer run, or its file was deleted. */
export const renewed = signal<{ run?: api.ListedRun; of: string } | null>(null);

/** Fetches the list, and fetches it again whenever the folder changes. */
export async function follow(): Promise<void> {
  for (;;) {
    // A browser allows six connections per server across all tabs, so a hidden tab releases its connection.
    if (document.hidden)
      await new Promise((done) => document.addEventListener("visibilitychange", done, { once: true }));
    const hidden = new AbortController();
    const leave = (): void => hidden.abort();
    document.addEventListener("visibilitychange", leave);
    try {
      // The overview comes first, because the server needs no trace for it.
      overview.value = await api.overview();
      const next = await api.runs();
      failed.value = "";
      runs.value = next;
      await api.events(next.version, hidden.signal);
    } catch (e) {
      if (hidden.signal.aborted) continue;
      failed.value = (e as Error).message;
      await new Promise((done) => setTimeout(done, 3000));
    } finally {
      document.removeEventListener("visibilitychange", leave);
    }
  }
}

const stem = (file: string): string => file.replace(/\.itf\.json$/, "");

/** The latest run written by a check. */
export const runOf = (list: api.Runs, check: string): api.ListedRun | undefined =>
  list.runs.find((run) => stem(run.file) === check);

/** Syncs the view with the list of runs: adds the check's name to the URL, or marks the displayed run as stale. */
export function compareWithList(): void {
  const list = runs.value;
  const { page, id, check, made } = view.value;
  if (list === null || page !== "trace" || id === "" || made !== undefined) {
    renewed.value = null;
    return;
  }
  const named = list.runs.find((run) => run.file === id);
  if (named !== undefined) return go({ id: named.id }, "scrub");

  const own = list.runs.find((run) => run.id === id);
  if (own !== undefined) {
    renewed.value = null;
    if (check !== stem(own.file)) go({ check: stem(own.file) }, "scrub");
  } else if (check !== undefined && (trace.value !== null || problem.value !== "")) {
    const run = runOf(list, check);
    renewed.value = { of: check, ...(run === undefined ? {} : { run }) };
  }
}
