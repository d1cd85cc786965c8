// The URL of a view. The fragment after `#` holds everything that determines what is on screen.

export type Page = "home" | "verified" | "source" | "runs" | "trace" | "compare" | "model" | "space" | "defects";

/** One view of the page. Absent fields mean the default. */
export interface View {
  page: Page;
  /** The trace id, or the name of a model or a protocol; empty for the trace embedded in the page. */
  id: string;
  /** The second trace of a comparison, or the property whose source is shown. */
  other?: string;
  /** The file stem of the check that wrote the trace. If this trace is gone, the stem finds the check's latest run. */
  check?: string;
  /** For a derived trace: the id of the original, followed by the analyses applied to it, in order. */
  made?: string[];
  /** In interactive exploration: the tokens of the actions taken so far. */
  path?: string[];
  step?: number;
  pins: string[];
  filter?: "cone" | "necessary" | "fold" | "all";
  actors?: string[];
  base?: number;
  /** What the first panel shows: the step's changes, the changes since the baseline, or the whole state. */
  diff?: "base" | "full";
  query?: string;
  zoom?: number;
  orientation?: "h" | "v";
  axis?: "time";
  /** The first and last step of the selected range. Steps outside it are collapsed. */
  range?: [number, number];
  /**
   * For another tool's trace: the variable whose keys become the diagram's lanes. If empty, a table is shown
   * instead.
   */
  lanes?: string;
  /** The hidden variables. By default these are the constant ones of another tool's trace. */
  hide?: string[];
  /** The filters of the list of runs, and the one that it is grouped by. */
  protocol?: string;
  model?: string;
  subject?: string;
  result?: string;
  by?: string;
  /** The row of the matrix whose cell is open. */
  stage?: string;
  /** For a recorded history: the key (empty for all), the selected operation, and the visible time as `FROM~TO`. */
  key?: string;
  op?: string | undefined;
  time?: string | undefined;
  theme?: "light" | "dark";
  highlights: number[];
}

const LIST_KEYS = ["protocol", "model", "subject", "result", "by"] as const;
const TEXT_KEYS = [...LIST_KEYS, "stage", "key", "op", "time"] as const;

export const emptyView = (page: Page = "runs", id = ""): View => ({ page, id, pins: [], highlights: [] });

// Escapes the URL's delimiters, and leaves other characters readable.
const write = (s: string): string =>
  encodeURIComponent(s).replace(/%(3A|2F|20|5B|5D|3D|3E|3C|40)/gi, (m) =>
    m === "%20" ? "+" : m === "%3D" ? "%3D" : decodeURIComponent(m),
  );
const part = (s: string): string => encodeURIComponent(s).replace(/%20/g, "+");
const read = (s: string): string => {
  try {
    return decodeURIComponent(s.replace(/\+/g, " "));
  } catch {
    return s;
  }
};
const list = (items: readonly string[]): string => items.map((s) => write(s).replace(/,/g, "%2C")).join(",");
const readList = (s: string): string[] =>
  s
    .split(",")
    .filter((x) => x !== "")
    .map(read);
const number = (s: string | undefined): number | undefined =>
  s !== undefined && /^\d+$/.test(s) ? Number(s) : undefined;

/** Writes a view as the text after `#`. */
export function formatView(v: View): string {
  const path = pathOf(v);
  const q: string[] = [];
  if (v.step !== undefined) q.push(`s=${v.step}`);
  if (v.made !== undefined) q.push(`made=${list(v.made)}`);
  if (v.pins.length > 0) q.push(`pin=${list(v.pins)}`);
  if (v.filter !== undefined) q.push(`f=${v.filter}`);
  if (v.actors !== undefined && v.actors.length > 0) q.push(`a=${list(v.actors)}`);
  if (v.base !== undefined) q.push(`base=${v.base}`);
  if (v.diff !== undefined) q.push(`d=${v.diff}`);
  if (v.query !== undefined && v.query !== "") q.push(`q=${write(v.query)}`);
  if (v.zoom !== undefined) q.push(`z=${v.zoom}`);
  if (v.orientation !== undefined) q.push(`v=${v.orientation}`);
  if (v.axis !== undefined) q.push(`t=${v.axis}`);
  if (v.range !== undefined) q.push(`r=${v.range.join("-")}`);
  if (v.lanes !== undefined) q.push(`lanes=${write(v.lanes)}`);
  if (v.hide !== undefined) q.push(`hide=${list(v.hide)}`);
  for (const key of TEXT_KEYS) if (v[key] !== undefined) q.push(`${key}=${write(v[key])}`);
  if (v.theme !== undefined) q.push(`theme=${v.theme}`);
  if (v.highlights.length > 0) q.push(`hl=${v.highlights.join(",")}`);
  if (path === "") return q.join("&");
  return q.length === 0 ? path : `${path}?${q.join("&")}`;
}

function pathOf(v: View): string {
  switch (v.page) {
    case "home":
      return "/";
    case "verified":
      return v.id === "" ? "/verified" : `/verified/${part(v.id)}`;
    case "source":
      return `/source/${part(v.id)}/${part(v.other ?? "")}`;
    case "runs":
      return "/runs";
    case "trace":
      return v.id === "" ? "" : `/t/${part(v.id)}${v.check === undefined ? "" : `/${part(v.check)}`}`;
    case "compare":
      return `/x/${part(v.id)}/${part(v.other ?? "")}`;
    case "model":
      return `/m/${part(v.id)}/${(v.path ?? []).map(part).join(".")}`;
    case "space":
      return `/space/${part(v.id)}`;
    case "defects":
      return "/defects";
  }
}

/**
 * Parses the URL fragment. It never fails: unknown parts are dropped. `embedded` is true if the page has an
 * embedded trace.
 */
export function parseView(hash: string, embedded = false): View {
  const text = hash.replace(/^#/, "");
  const bare = text !== "" && !text.startsWith("/");
  const [path = "", query = ""] = bare ? ["", text] : splitOnce(text, "?");
  const view = page(path, embedded);
  const q = new Map<string, string>(
    query
      .split("&")
      .filter((p) => p !== "")
      .map((p) => splitOnce(p, "=") as [string, string]),
  );
  // Only the list of runs has filters, so a link to the root with a filter means that list.
  if (view.page === "home" && ["q", ...LIST_KEYS].some((key) => q.has(key))) view.page = "runs";
  const step = number(q.get("s"));
  const base = number(q.get("base"));
  const zoom = number(q.get("z"));
  const f = q.get("f");
  const d = q.get("d");
  const o = q.get("v");
  const theme = q.get("theme");
  const range = /^(\d+)-(\d+)$/
    .exec(q.get("r") ?? "")
    ?.slice(1)
    .map(Number);
  const actors = readList(q.get("a") ?? "");
  const made = readList(q.get("made") ?? "");
  return {
    ...view,
    ...(step === undefined ? {} : { step }),
    pins: readList(q.get("pin") ?? ""),
    ...(f === "cone" || f === "necessary" || f === "fold" || f === "all" ? { filter: f } : {}),
    ...(actors.length > 0 ? { actors } : {}),
    ...(made.length > 0 ? { made } : {}),
    ...(base === undefined ? {} : { base }),
    ...(d === "base" || d === "full" ? { diff: d } : {}),
    ...(q.has("q") ? { query: read(q.get("q") as string) } : {}),
    ...(zoom === undefined ? {} : { zoom }),
    ...(o === "h" || o === "v" ? { orientation: o } : {}),
    ...(q.get("t") === "time" ? { axis: "time" as const } : {}),
    ...(range === undefined ? {} : { range: [Math.min(...range), Math.max(...range)] as [number, number] }),
    ...(q.has("lanes") ? { lanes: read(q.get("lanes") as string) } : {}),
    ...(q.has("hide") ? { hide: readList(q.get("hide") as string) } : {}),
    ...Object.fromEntries(TEXT_KEYS.filter((key) => q.has(key)).map((key) => [key, read(q.get(key) as string)])),
    ...(theme === "light" || theme === "dark" ? { theme } : {}),
    highlights: readList(q.get("hl") ?? "")
      .map(Number)
      .filter(Number.isInteger),
  };
}

function splitOnce(s: string, at: string): [string, string] {
  const i = s.indexOf(at);
  return i < 0 ? [s, ""] : [s.slice(0, i), s.slice(i + 1)];
}

function page(path: string, embedded: boolean): View {
  const [, kind = "", id = "", rest = ""] = path.split("/");
  if (kind === "t") return { ...emptyView("trace", read(id)), ...(rest === "" ? {} : { check: read(rest) }) };
  if (kind === "x") return { ...emptyView("compare", read(id)), other: read(rest) };
  if (kind === "m") return { ...emptyView("model", read(id)), path: rest === "" ? [] : rest.split(".").map(read) };
  if (kind === "space" || kind === "verified" || kind === "runs") return emptyView(kind, read(id));
  if (kind === "source") return { ...emptyView(kind, read(id)), other: read(rest) };
  if (kind === "defects") return emptyView("defects");
  return path === "" && embedded ? emptyView("trace") : emptyView("home");
}
