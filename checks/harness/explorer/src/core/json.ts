// Parses JSON from other tools. Integers of any size keep their digits, and excessive nesting is rejected
// with a clear error.

// These read a part of a parsed file, whatever it turns out to be.
export type Json = Record<string, unknown>;
export const obj = (v: unknown): Json => (typeof v === "object" && v !== null && !Array.isArray(v) ? (v as Json) : {});
export const arr = (v: unknown): unknown[] => (Array.isArray(v) ? v : []);
export const str = (v: unknown, otherwise = ""): string =>
  typeof v === "string" ? v : typeof v === "number" || typeof v === "boolean" ? String(v) : otherwise;
export const num = (v: unknown): number | undefined => {
  const n = typeof v === "number" ? v : typeof v === "string" && v !== "" ? Number(v) : NaN;
  return Number.isFinite(n) ? n : undefined;
};

/** The maximum nesting depth of a JSON text. The `quorate` command line has the same limit. */
export const LEVELS = 1000;

/**
 * Parses a JSON text. Integers that a `number` would round become `{"#bigint": "…"}`. Throws an `Error` with
 * a message for the user.
 */
export function parseJson(text: string): unknown {
  const own = text.replace(/^\ufeff/, "");
  if (depth(own) > LEVELS) throw new Error(`This file nests values deeper than ${LEVELS} levels.`);
  try {
    return JSON.parse(/\d{16}/.test(own) ? own.replace(LONG, keepDigits) : own);
  } catch (e) {
    if (/^\s*\{[^]*\}\s*\{/.test(own) && parts(own).length > 1)
      throw new Error(`This file holds ${parts(own).length} traces; expected one.`);
    throw new Error(`This file is not JSON: ${(e as Error).message}`);
  }
}

// Matches long integers, and also strings so that digits inside them are skipped. Digits that belong to a
// fraction or an exponent do not match.
const LONG = /"(?:[^"\\]|\\.)*"|(?<![\d.eE+-])-?\d{16,}(?![\d.eE])/g;
const keepDigits = (found: string): string =>
  found.startsWith('"') || Number.isSafeInteger(Number(found)) ? found : `{"#bigint":"${found}"}`;

function depth(text: string): number {
  let [now, most] = [0, 0];
  for (let i = 0; i < text.length; i++) {
    const c = text.charCodeAt(i);
    if (c === 34) i = end(text, i);
    else if (c === 91 || c === 123) most = Math.max(most, ++now);
    else if (c === 93 || c === 125) now--;
  }
  return most;
}

// The index of the closing quote of the string that starts at `i`.
function end(text: string, i: number): number {
  for (let k = i + 1; k < text.length; k++) {
    const c = text.charCodeAt(k);
    if (c === 92) k++;
    else if (c === 34) return k;
  }
  return text.length;
}

/** Splits concatenated JSON objects or arrays into their texts. */
export function parts(text: string): string[] {
  const out: string[] = [];
  let [now, from] = [0, -1];
  for (let i = 0; i < text.length; i++) {
    const c = text.charCodeAt(i);
    if (c === 34) i = end(text, i);
    else if (c === 91 || c === 123) {
      if (now++ === 0) from = i;
    } else if ((c === 93 || c === 125) && --now === 0) out.push(text.slice(from, i + 1));
  }
  return out;
}

/** Decodes a file as UTF-8, or as UTF-16 if it starts with a UTF-16 byte order mark. */
export function decode(bytes: ArrayBuffer): string {
  const [a, b] = new Uint8Array(bytes, 0, Math.min(2, bytes.byteLength));
  return new TextDecoder(
    a === 0xff && b === 0xfe ? "utf-16le" : a === 0xfe && b === 0xff ? "utf-16be" : "utf-8",
  ).decode(bytes);
}
