// The page's requests to the explorer's server. An exported page has no server and makes no requests.

import type { Overview } from "../core/overview.ts";
import type { Graph } from "../core/space.ts";
import type { Check } from "../core/trace.ts";

export interface ListedRun {
  /** The property's own explanation of the violation. */
  reason?: string;
  /** The ids of the other properties that the run violates. */
  also_violates?: string[];
  /** `model` or `code`; empty if the server does not have the check. */
  subject?: string;
  id: string;
  file: string;
  protocol: string;
  kind: string;
  model: string;
  scope: string;
  says: string;
  property: string;
  text: string;
  verdict: string;
  expect: string;
  description: string;
  at: number;
  steps: number;
  /** `finding`, `refutation`, `demonstration`, `planted`, `witness`, `failure` or `foreign`. */
  group: string;
  signature: string;
  /** The size of each step's state change, for the sparkline. */
  spark: number[];
  /** When the file was written, in seconds since 1970. */
  written?: number;
  /** The error message, if the trace file could not be read. */
  problem?: string | null;
}

export interface Runs {
  folder: string;
  /** The error message, if the traces folder could not be read. */
  problem?: string;
  runs: ListedRun[];
  /** Failed checks that wrote no trace. */
  untraced: Untraced[];
  /** The JSON files that are not traces, each with the reason. */
  skipped?: string[];
  models: ListedModel[];
  /** A number that grows whenever the folder changes. */
  version: number;
  /** Whether there is a table of known defects. */
  defects: boolean;
}

/** An unexpected result that has no trace. */
export interface Untraced {
  protocol: string;
  kind: string;
  model: string;
  scope: string;
  property: string;
  text: string;
  reason: string;
  /** True if the check hit a limit before reaching a verdict; false if it failed. */
  cut: boolean;
}

export interface ListedModel {
  /** The shortest name that identifies the model. */
  name: string;
  subject?: string;
  protocol: string;
  kind: string;
  model: string;
  scope: string;
  says: string;
}

export interface Verified {
  verified: boolean;
  /** True when the server cannot replay the trace, so it is neither verified nor refuted. */
  unknown?: boolean;
  /** True when every state and violation agrees with the model, and only the description of the run differs. */
  reworded?: boolean;
  sentence: string;
}

/** Which check detects which known defect. */
export interface Defects {
  title: string;
  says: string;
  layers: string[];
  defects: { id: string; what: string; found: Record<string, Found[] | undefined> }[];
}

/** The result of one check for one defect. */
export interface Found {
  verdict: "caught" | "escapes" | "missed";
  properties: string[];
  scope: string;
  bounds?: string;
  steps?: number;
  file?: string;
}

/** True when the page was loaded from a server, rather than from a file. */
export const served = location.protocol === "http:" || location.protocol === "https:";

async function answer<T>(response: Response | Promise<Response>): Promise<T> {
  const r = await response;
  const text = await r.text();
  if (!r.ok) throw new Error(text === "" ? `${r.status} ${r.statusText}` : text);
  return JSON.parse(text) as T;
}

const get = <T>(path: string, signal?: AbortSignal): Promise<T> =>
  answer<T>(fetch(path, { cache: "no-store", ...(signal ? { signal } : {}) }));
const post = <T>(path: string, body: unknown, signal?: AbortSignal): Promise<T> =>
  answer<T>(
    fetch(path, {
      method: "POST",
      ...(signal ? { signal } : {}),
      headers: { "content-type": "application/json", "x-board": "1" },
      body: JSON.stringify(body),
    }),
  );
const part = encodeURIComponent;

export const runs = (): Promise<Runs> => get("/api/runs");
export const overview = (): Promise<Overview> => get("/api/overview");

/** The name by which the server knows a check and its model; empty for a trace without a model. */
export const checkName = (check: Pick<Check, "protocol" | "kind" | "model" | "scope">): string =>
  check.model === "" ? "" : [check.protocol, check.kind, check.model, check.scope].join("/");

export interface Source {
  file: string;
  line: number;
  text: string;
}

/** The file that defines a property. */
export const source = (check: string, property: string): Promise<Source> =>
  get(`/api/source/${part(check)}/${part(property)}`);
/** The file of one of a trace's `sources`. */
export const traceSource = (id: string, index: string): Promise<Source> =>
  get(`/api/t/${part(id)}/source/${part(index)}`);

/**
 * A cache of recently read traces; an id always maps to the same text. It lets an overwritten trace be
 * compared with its replacement.
 */
const read = new Map<string, string>();
const KEPT = 8;

export const traceText = async (id: string): Promise<string> => {
  const known = read.get(id);
  if (known !== undefined) return known;
  const r = await fetch(`/api/t/${part(id)}`, { cache: "no-store" });
  const text = await r.text();
  if (!r.ok) throw new Error(text);
  // A file name, unlike an id, may later refer to another text.
  if (!id.endsWith(".json")) read.set(id, text);
  if (read.size > KEPT) read.delete(read.keys().next().value as string);
  return text;
};
/** The server's limit on the size of a request, in bytes. */
export const MAX_BODY = 1 << 20;
/** Hands the text of a file to the server, which can then replay it. Throws if the server refuses the trace. */
export async function keep(body: string): Promise<{ id: string } | null> {
  const response = await fetch("/api/open", { method: "POST", headers: { "x-board": "1" }, body }).catch(() => null);
  return response?.ok || response?.status === 400 ? answer(response) : null;
}
export const verify = (id: string): Promise<Verified> => get(`/api/verify/${part(id)}`);
export const livePath = (model: string, tokens: readonly string[]): Promise<unknown> =>
  post(`/api/m/${part(model)}/path`, { tokens });
/** The result of a search from a state. */
export interface Ahead {
  found: boolean;
  sentence: string;
  tokens: string[];
  /** `complete` is true if every state within the depth limit was examined, and `ended` if no deeper state exists. */
  complete: boolean;
  ended: boolean;
}
export const searchFrom = (
  model: string,
  tokens: readonly string[],
  depth: number,
  property: string,
  signal: AbortSignal,
): Promise<Ahead> =>
  post(`/api/m/${part(model)}/search`, { tokens, depth, ...(property === "" ? {} : { property }) }, signal);
/**
 * Analyses that derive a new trace: mark the necessary steps, drop the others, estimate the probability of
 * the outcome, or find the nearest passing run.
 */
export type Remake = "necessary" | "minimise" | "risk" | "nearest";
export const remake = (id: string, what: Remake): Promise<{ id: string; sentence: string }> =>
  post(`/api/t/${part(id)}/${what}`, {});
export const rustTest = async (id: string): Promise<string> =>
  (await answer<{ text: string }>(fetch(`/api/t/${part(id)}/rust`))).text;
export const graph = (model: string, cap: number): Promise<Graph> => get(`/api/m/${part(model)}/graph?cap=${cap}`);
export const defects = (): Promise<Defects> => get("/api/defects");
/** Long poll: resolves once the traces folder's change counter exceeds `version`, or after 30 seconds. */
export const events = (version: number, signal: AbortSignal): Promise<{ version: number }> =>
  get(`/api/events?after=${version}`, signal);
