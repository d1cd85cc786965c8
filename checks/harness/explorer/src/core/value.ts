// Values of the Informal Trace Format (ITF): classification, display, comparison and lookup by path.

/** Any ITF value, as parsed from JSON. */
export type Value = unknown;

/**
 * The classification of an ITF value. A variant is a record with exactly the fields `tag` and `value`, which
 * is how Quint and serde write enums.
 */
export type Shape =
  | { is: "atom"; text: string }
  | { is: "variant"; tag: string; value: Value }
  | { is: "record"; fields: [string, Value][] }
  | { is: "list"; items: Value[] }
  | { is: "tuple"; items: Value[] }
  | { is: "set"; items: Value[] }
  | { is: "map"; entries: [Value, Value][] };

const isObject = (v: Value): v is Record<string, Value> => typeof v === "object" && v !== null && !Array.isArray(v);

/** The language that a trace comes from. TLA+ counts from 1, and TLC's files also have no variants. */
export type Notation = "itf" | "tla" | "tlc";

const notations = new WeakMap<object, Notation>();

/** Records the notation of a value and of everything in it, for all functions of this module. */
export function setNotation(v: Value, notation: Notation): void {
  if (typeof v !== "object" || v === null) return;
  notations.set(v, notation);
  for (const inner of Object.values(v)) setNotation(inner, notation);
}

/** The name of position `i` of a list or tuple. */
export const indexName = (items: Value[], i: number): string =>
  String((notations.get(items) ?? "itf") === "itf" ? i : i + 1);

const records = new WeakSet<object>();

/** Marks a state as a record of variables, even if these are called `tag` and `value`. */
export function asRecord<T extends object>(state: T): T {
  records.add(state);
  return state;
}

// A record of `tag` and `value` is a variant only if its tag is a capitalised name or its value is the unit.
function isVariant(v: Record<string, Value>, tag: string): boolean {
  const inner = isObject(v["value"]) ? v["value"]["#tup"] : undefined;
  return (
    "value" in v &&
    !records.has(v) &&
    notations.get(v) !== "tlc" &&
    (/^\p{Lu}[^ ]*$/u.test(tag) || (Array.isArray(inner) && inner.length === 0))
  );
}

/** Classifies a value. An object with an unknown `#` key is treated as a record. */
export function shape(v: Value): Shape {
  if (Array.isArray(v)) return { is: "list", items: v };
  if (!isObject(v)) return { is: "atom", text: v === undefined ? "absent" : String(v) };
  if ("#bigint" in v) return { is: "atom", text: String(v["#bigint"]) };
  if (Array.isArray(v["#tup"])) return { is: "tuple", items: v["#tup"] as Value[] };
  if (Array.isArray(v["#set"])) return { is: "set", items: v["#set"] as Value[] };
  if (Array.isArray(v["#map"])) return { is: "map", entries: v["#map"] as [Value, Value][] };
  if ("#unserializable" in v) return { is: "atom", text: String(v["#unserializable"]) };
  const keys = Object.keys(v);
  if (keys.length === 2 && typeof v["tag"] === "string" && isVariant(v, v["tag"]))
    return { is: "variant", tag: v["tag"], value: v["value"] };
  return { is: "record", fields: keys.filter((k) => k !== "#meta").map((k) => [k, v[k]]) };
}

/** True for the unit value, which a variant without data carries. */
export function isUnit(v: Value): boolean {
  const s = shape(v);
  return (
    (s.is === "tuple" && s.items.length === 0) ||
    (s.is === "record" && s.fields.length === 0) ||
    (s.is === "variant" && s.tag === "UNIT")
  );
}

const canonicalCache = new WeakMap<object, string>();

/**
 * Returns a key that two values share exactly if they are equal. Sets and maps are sorted, `#bigint` is
 * unwrapped, and a tuple equals a list, as in TLA+.
 */
export function canonical(v: Value): string {
  if (typeof v !== "object" || v === null) return typeof v === "number" ? `#${v}` : (JSON.stringify(v) ?? "undefined");
  const known = canonicalCache.get(v);
  if (known !== undefined) return known;
  const text = canonicalOf(shape(v), v);
  canonicalCache.set(v, text);
  return text;
}

function canonicalOf(s: Shape, v: Value): string {
  switch (s.is) {
    case "atom":
      return `#${s.text}`;
    case "variant":
      return `${JSON.stringify(s.tag)}:${canonical(s.value)}`;
    case "record":
      return `{${s.fields
        .map(([k, x]) => `${JSON.stringify(k)}:${canonical(x)}`)
        .sort()
        .join(",")}}`;
    case "list":
    case "tuple":
      return `[${s.items.map(canonical).join(",")}]`;
    case "set":
      return `set{${[...new Set(s.items.map(canonical))].sort().join(",")}}`;
    case "map":
      return `map{${[...new Set(s.entries.map(([k, x]) => `${canonical(k)}>${canonical(x)}`))].sort().join(",")}}`;
    default:
      return JSON.stringify(v);
  }
}

/** Whether two values are structurally equal. */
export const same = (a: Value, b: Value): boolean => a === b || canonical(a) === canonical(b);

/** Formats a value for display (`none`, `2`, sets in braces, `Some` omitted), truncated to `limit` characters. */
export function show(v: Value, limit = 80): string {
  const text = showFull(v, limit + 1);
  return text.length > limit ? `${text.slice(0, Math.max(1, limit - 1))}…` : text;
}

function joined(parts: Iterable<string>, open: string, close: string, limit: number): string {
  let out = open;
  let first = true;
  for (const part of parts) {
    if (!first) out += ", ";
    first = false;
    out += part;
    if (out.length > limit) return out;
  }
  return out + close;
}

function showFull(v: Value, limit: number): string {
  const s = shape(v);
  switch (s.is) {
    case "atom":
      return s.text;
    case "variant": {
      if (s.tag === "Some") return showFull(s.value, limit);
      if (isUnit(s.value)) return s.tag === "None" ? "none" : s.tag;
      const inner = showFull(s.value, limit);
      return inner === "()" ? s.tag : /^[({]/.test(inner) ? `${s.tag} ${inner}` : `${s.tag}(${inner})`;
    }
    case "record":
      return joined(
        s.fields.map(([k, x]) => `${k}: ${showFull(x, limit)}`),
        "{",
        "}",
        limit,
      );
    case "list":
      return joined(
        s.items.map((x) => showFull(x, limit)),
        "[",
        "]",
        limit,
      );
    case "tuple":
      return joined(
        s.items.map((x) => showFull(x, limit)),
        "(",
        ")",
        limit,
      );
    case "set":
      return s.items.length === 0
        ? "{}"
        : joined(
            s.items.map((x) => showFull(x, limit)),
            "{",
            "}",
            limit,
          );
    case "map":
      return joined(
        s.entries.map(([k, x]) => `${showFull(k, limit)}: ${showFull(x, limit)}`),
        "{",
        "}",
        limit,
      );
  }
}

/** The children of a value, each with its path segment. An atom has no children. */
export function children(v: Value): [string, Value][] {
  const s = shape(v);
  switch (s.is) {
    case "atom":
      return [];
    case "variant":
      return isUnit(s.value) ? [] : shape(s.value).is === "atom" ? [["value", s.value]] : children(s.value);
    case "record":
      return s.fields;
    case "list":
    case "tuple":
      return s.items.map((x, i) => [indexName(s.items, i), x]);
    case "set":
      return s.items.map((x) => [show(x, 60), x]);
    case "map":
      return s.entries.map(([k, x]) => [show(k, 60), x]);
  }
}

const plain = /^[^.\s"<>=!()]+$/;

/** Writes one path segment; names with dots or spaces are quoted. */
export const segment = (name: string): string => (plain.test(name) ? name : JSON.stringify(name));

/** Joins path segments into the text that pins, searches and links use. */
export const joinPath = (names: readonly string[]): string => names.map(segment).join(".");

/** Splits a path at its dots, except for dots inside quoted segments. */
export function splitPath(path: string): string[] {
  const out: string[] = [];
  for (const m of path.matchAll(/"((?:[^"\\]|\\.)*)"|[^.]+/g)) {
    out.push(m[1] === undefined ? m[0] : (JSON.parse(m[0]) as string));
  }
  return out;
}

/** The value at a path, or `undefined` if there is none. Paths do not include variant tags. */
export function at(v: Value, path: string): Value | undefined {
  let here: Value | undefined = v;
  for (const name of splitPath(path)) {
    const found: [string, Value] | undefined = children(here).find(([k]) => k === name);
    if (!found) return undefined;
    here = found[1];
  }
  return here;
}

/** Every leaf under a value with its path, at most `cap` of them. */
export function leaves(v: Value, cap = 2000): [string, Value][] {
  const out: [string, Value][] = [];
  const walk = (x: Value, names: string[]): void => {
    if (out.length >= cap) return;
    const inside = children(x);
    if (inside.length === 0) out.push([joinPath(names), x]);
    else for (const [k, y] of inside) walk(y, [...names, k]);
  };
  walk(v, []);
  return out;
}
