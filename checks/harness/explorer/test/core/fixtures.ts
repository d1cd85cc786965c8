// The generated fixture traces.

import { fixtures } from "../../fixtures/generate.mjs";
import { readTrace, type Trace } from "../../src/core/itf.ts";

export const names = Object.keys(fixtures);
export const text = (name: string): string => JSON.stringify(fixtures[name]?.(), null, 1);
export const load = (name: string): Trace => readTrace(text(name), name);
