// Makes characters visible that would otherwise hide text, reorder it, or be invalid in a saved SVG file.

/** Line feeds and tabs are left out, because source and panic messages need them. */
const HARMFUL = /(?![\n\t])[\p{Cc}\p{Cs}\p{Bidi_Control}\p{Noncharacter_Code_Point}\u2028\u2029]/gu;

/** Writes each such character as an escape like `\u{1b}`, as the terminal does. */
export const visible = (text: string): string => text.replace(HARMFUL, (c) => `\\u{${c.codePointAt(0)?.toString(16)}}`);
