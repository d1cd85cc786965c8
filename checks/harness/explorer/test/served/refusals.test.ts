// The page refuses the damaged traces that the harness refuses, with the same message. `QUORATE_SEED` repeats a run.

import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import { readTrace } from "../../src/core/itf.ts";
import { arr, type Json, obj } from "../../src/core/json.ts";
import { Random } from "../core/random.ts";
import { explorer } from "./program.ts";

const FILES = 200;

/** A trace that a release has written. */
const STORED = "../../../../tests/slow/stored/data/traces/30a3ba3/paxos-core-planted-p11-duel-refines.itf.json.gz";

/** Changes one part of a trace, which may leave it valid. */
function damage(random: Random, file: Json): void {
  const harness = obj(file["harness"]);
  const list = (name: string): unknown[] => arr(name === "states" ? file[name] : harness[name]);
  const some = (name: string): Json => obj(random.pick(list(name)));
  const step = random.below(4);

  const changes = [
    () => list(random.pick(["steps", "alternatives", "expected", "messages"])).splice(step),
    () => list("states").splice(1 + step),
    () => list("states").fill(random.pick([null, "Alabama", [], 7]), step),
    () => Object.assign(file, { loop: step }),
    () => Object.assign(obj(harness["check"]), { at: step }),
    () => Object.assign(some("messages"), { [random.pick(["sent", "recv"])]: step }),
    () => Object.assign(some("properties"), { values: random.pick(["T", "TT", "TX", "TTT"]) }),
    () => Object.assign(some("properties"), { why: { [step]: "a reason" } }),
    () => Object.assign(some("steps"), random.pick([{ recv: "m99" }, { sends: ["m99"] }, { drops: ["m99"] }])),
    () => Object.assign(harness, { spans: [{ actor: "a", label: "leads", from: 0, to: step }] }),
    () => Object.assign(harness, { ops: [{ id: "o", actor: "a", label: "get", call: step }] }),
    () => Object.assign(harness, { deltas: Array(step).fill(null) }),
  ];
  random.pick(changes)();
}

function refusalOfPage(text: string): string | undefined {
  try {
    readTrace(text);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

const server = await explorer();
const seed = Number(process.env["QUORATE_SEED"] ?? randomInt(2 ** 31));

test(`the page and the harness refuse damaged files alike (QUORATE_SEED=${seed})`, async () => {
  const random = new Random(seed);
  const whole = gunzipSync(readFileSync(join(import.meta.dirname, STORED))).toString();

  for (let count = 0; count < FILES; count++) {
    const file = JSON.parse(whole);
    damage(random, file);

    const body = JSON.stringify(file);
    const response = await fetch(`${server}api/open`, { method: "POST", headers: { "x-board": "1" }, body });
    const answer = await response.text();
    assert.equal(refusalOfPage(body), response.ok ? undefined : answer, `file ${count}`);
  }
});
