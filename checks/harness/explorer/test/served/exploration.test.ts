// Draws sequences of a user's actions, and compares the exploration with the server's answers. The reference knows
// no tokens: it lists the actions that the user has chosen by their labels. `QUORATE_SEED` repeats a run.

import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { test } from "node:test";
import {
  arrive,
  deadEnd,
  type Exploration,
  neighbour,
  pathThrough,
  pathTo,
  tabs,
  tokensOf,
} from "../../src/core/exploration.ts";
import { fromJson, type Trace } from "../../src/core/itf.ts";
import { Random } from "../core/random.ts";
import { explorer } from "./program.ts";

const MODELS = ["naive-n1", "balance/planted/choose/B03", "lock/planted/recipe/L01"];
const ACTIONS = 80;

const server = await explorer();
const seed = Number(process.env["QUORATE_SEED"] ?? randomInt(2 ** 31));

const labelsOf = (trace: Trace): string[] => trace.steps.slice(1).map((step) => step.label);

class User {
  readonly #model: string;
  readonly #random = new Random(seed);
  /** The labels of each path that has been on screen, by its tokens. */
  readonly #seen = new Map<string, string[]>();
  #exploration: Exploration | null = null;
  #trace!: Trace;

  constructor(model: string) {
    this.#model = model;
  }

  async #ask(what: string, body: object): Promise<Record<string, unknown>> {
    const url = `${server}api/m/${encodeURIComponent(this.#model)}/${what}`;
    const response = await fetch(url, { method: "POST", headers: { "x-board": "1" }, body: JSON.stringify(body) });
    assert.equal(response.status, 200);
    return response.json();
  }

  /** Opens a path, which must have these steps. */
  async open(tokens: string[], labels: string[], { isBroken = false } = {}): Promise<void> {
    this.#trace = fromJson(await this.#ask("path", { tokens }));
    assert.deepEqual(labelsOf(this.#trace), labels);
    assert.equal(this.#trace.notices.length, Number(isBroken));

    this.#exploration = arrive(this.#exploration, this.#model, pathTo(this.#trace));
    this.#seen.set(tokensOf(this.#exploration.shown).join(), labels);
    for (const tab of tabs(this.#exploration))
      assert.equal(tab.actions.length, this.#seen.get(tokensOf(tab).join())?.length, "a tab counts its steps");
  }

  act(): Promise<void> {
    const state = this.#random.below(2) === 0 ? this.#trace.length - 1 : this.#random.below(this.#trace.length);
    const kept = labelsOf(this.#trace).slice(0, state);
    const acts = [this.#take, this.#take, this.#take, this.#undo, this.#switchTab, this.#followLink, this.#search];
    return this.#random.pick(acts).call(this, state, kept);
  }

  async #take(state: number, kept: string[]): Promise<void> {
    const shown = this.#trace;
    const actions = (shown.alternatives[state] ?? []).filter((action) => deadEnd(action) === undefined);

    // A second click may come before the answer to the first.
    for (let clicks = actions.length > 0 ? 1 + this.#random.below(2) : 0; clicks > 0; clicks--) {
      const action = this.#random.pick(actions);
      await this.open(tokensOf(pathThrough(shown, state, action)), [...kept, action.label]);
    }
  }

  #undo(): Promise<void> {
    return this.open(tokensOf(pathTo(this.#trace, this.#trace.length - 2)), labelsOf(this.#trace).slice(0, -1));
  }

  async #switchTab(): Promise<void> {
    const before = labelsOf(this.#trace);
    const there = tokensOf(neighbour(this.#exploration as Exploration, 1));
    await this.open(there, this.#seen.get(there.join()) ?? assert.fail("a tab has never been shown"));
    await this.open(tokensOf(neighbour(this.#exploration as Exploration, -1)), before);
  }

  /** A link may lack the initial state, and may end in a step that no longer exists. */
  #followLink(state: number, kept: string[]): Promise<void> {
    const isBroken = this.#random.below(2) === 0;
    const tokens = tokensOf(pathTo(this.#trace, state)).slice(this.#random.below(2));
    return this.open(isBroken ? [...tokens, "gone"] : tokens, kept, { isBroken });
  }

  async #search(state: number, kept: string[]): Promise<void> {
    const answer = await this.#ask("search", { tokens: tokensOf(pathTo(this.#trace, state)), depth: 3 });
    const isOneStepAway = this.#trace.alternatives[state]?.some((action) => action.breaks.length > 0);
    if (!answer["found"]) return assert.ok(!isOneStepAway, "the search misses a violation");

    const found = fromJson(await this.#ask("path", { tokens: answer["tokens"] }));
    assert.deepEqual(labelsOf(found).slice(0, state), kept, "the search begins in the selected state");
    assert.ok(found.length - 1 <= state + 3);
    await this.open(answer["tokens"] as string[], labelsOf(found));
  }
}

for (const model of MODELS) {
  test(`drawn explorations of ${model} show the steps that were chosen (QUORATE_SEED=${seed})`, async () => {
    const user = new User(model);
    await user.open([], []);
    for (let count = 0; count < ACTIONS; count++) await user.act();
  });
}
