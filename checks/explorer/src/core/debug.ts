// Rewords labels that are Rust's `Debug` output, which a model without labels of its own has.

/** A field with a simple value, which may be wrapped: `session: SessionId(2)`, `path: "/l"`, `votes: [1, 2]`. */
const FIELD = String.raw`(\w+): (?:(\w+)\()?(?:\w+\()*("(?:[^"\\]|\\.)*"|\[[^[\]{}]*\]|\{[^{}]*\}|[\w.-]+(?:, [\w.-]+)*?)\)*(?=, \w+:| \})`;
/** The name of a nested struct or variant. */
const NESTED = String.raw`(?:(\w+): (?:\w+\()*)?(\w+) \{`;

/**
 * `Tree(Close { session: SessionId(1) })` becomes `Tree Close (session 1)`. A truncated label is completed from `action`
 * if that begins alike, and otherwise loses its fields.
 */
export function plain(label: string, action = ""): string {
  const text = label.endsWith("…") && action.startsWith(label.slice(0, -1)) ? action : label;
  const found = /^(.*?)((?:\w+\()*\w+) \{ (.*(?:…|\}(?:[^)]*\))?\)*))(.*)$/s.exec(text);
  if (found === null) return text.replace(/(?:(?:Client|Server)\()+(\w+(?:\([^()]*\))?)\)+ timer/, "$1 timer");
  const [, before, name = "", body = "", after] = found;
  const fields = [...(body.includes("…") ? "" : body).matchAll(new RegExp(`${FIELD}|${NESTED}`, "g"))].flatMap(([, field, wrapper, value = "", outer = "", inner = ""]) => {
    if (field === undefined) return outer === "" || says(inner, outer) ? [inner] : [];
    if (value === "[]" || value === "{}") return [];
    return `${field.replaceAll("_", " ")} ${wrapper !== undefined && says(wrapper, field) ? `${wrapper} ` : ""}${value.replace(/^"(.+)"$/, "$1")}`;
  });
  return `${before}${name.replaceAll("(", " ")}${fields.length > 0 ? ` (${fields.join(", ")})` : ""}${after}`;
}

// Whether the name of a type or variant adds anything to the name of its field.
const says = (name: string, field: string): boolean => !/^Some$|Id$/.test(name) && !name.toLowerCase().includes(field);
