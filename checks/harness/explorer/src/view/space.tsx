// The state-space page: a map of the first states, the neighbours of the selected one, and tables that sum them up.

import { useEffect, useMemo } from "preact/hooks";
import { diff, flat } from "../core/diff.ts";
import { fromJson, type Trace } from "../core/itf.ts";
import { modelPart } from "../core/variables.ts";
import { buildSpace, runTo, stateForKey, type Graph, type SpaceState, type Transition } from "../core/space.ts";
import { count, offerWords, sentence, violates } from "../core/words.ts";
import * as api from "./api.ts";
import { Aside, Muted } from "./muted.tsx";
import { Link } from "./navigation.tsx";
import { useRequest } from "./request.ts";
import { SpaceMap } from "./spacemap.tsx";
import { SpaceTables } from "./spacetables.tsx";
import { go, view, visit } from "./store.ts";
import { Whole } from "./tree.tsx";

const MAX_STATES = 3000;

const tokensTo = (state: SpaceState): string[] => runTo(state).map(({ token }) => token);
const select = (state: SpaceState): void => go({ step: state.index }, "scrub");

export function SpacePage() {
  const model = view.value.id;
  const loaded = useRequest(
    () => Promise.all([api.graph(model, MAX_STATES), api.livePath(model, []).then(fromJson)]),
    [model],
  );
  const check = loaded?.[1].check;

  useEffect(() => {
    document.title = `Quorate: state space of ${model}`;
  }, [model]);

  return (
    <main class="space">
      <h1>
        State space of {check?.model ?? model} <Muted>{check?.scope}</Muted>
      </h1>
      {loaded === null ? (
        <Aside>Searching the first {count(MAX_STATES, "state")} …</Aside>
      ) : (
        <Explored graph={loaded[0]} initial={loaded[1]} />
      )}
    </main>
  );
}

/** `initial` is the run without steps, which names the actors. */
function Explored({ graph, initial }: { graph: Graph; initial: Trace }) {
  const model = view.value.id;
  const space = useMemo(() => buildSpace(graph), [graph]);
  const violating = space.states.filter((state) => state.breaks.length > 0);
  const terminal = space.states.filter((state) => state.isTerminal);
  const selected = space.states[view.value.step ?? 0] ?? (space.states[0] as SpaceState);
  const labelOf = ({ label, actor }: Transition): string => offerWords(initial, { label, actor });
  const textOf = (id: string): string | undefined => graph.claims.find((claim) => claim.id === id)?.text;

  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const target = stateForKey(space, selected, event.key);

    if (target !== undefined) {
      event.preventDefault();
      select(target);
    } else if (event.key === "Enter" && (event.target as Element).matches(".graph")) {
      visit("model", model, { path: tokensTo(selected) });
    }
  };

  return (
    <>
      <p class="sentence">
        {graph.says && sentence(graph.says)}{" "}
        <b>{`${graph.cut ? "The first" : "All"} ${count(space.states.length, "state")}`}</b>
        {graph.cut && " (there are more)"}, with {count(graph.edges.length, "step")} between them.{" "}
        {violating.length > 0 && (
          <button class="steplink tone-violated" onClick={() => select(stateForKey(space, selected, "e") ?? selected)}>
            ✗ {count(violating.length, "state violates", "states violate")} a property.
          </button>
        )}{" "}
        {terminal.length > 0 && `${count(terminal.length, "state is", "states are")} terminal.`}
      </p>

      <div class="space-view" onKeyDown={onKeyDown}>
        <SpaceMap space={space} selected={selected} select={select} labelOf={labelOf} />
        <aside class="neighbours" aria-label="the selected state">
          <h2 aria-live="polite">
            State {selected.index} <Muted>at depth {selected.depth}</Muted>
          </h2>
          {selected.breaks.length > 0 && <p class="tone-violated">{violates(selected.breaks, textOf, 200)}</p>}
          <Link page="model" id={model} settings={{ path: tokensTo(selected) }}>
            {selected.depth === 0 ? "step through the model from here" : "open a shortest run to it"}
          </Link>

          <Transitions title="Reached by" end="from" list={selected.incoming} labelOf={labelOf} />
          <Transitions title="Leads to" end="to" list={selected.outgoing} labelOf={labelOf} />
          {selected.isTerminal && <Aside>No action changes this state.</Aside>}
          {graph.cut && !selected.isTerminal && selected.depth >= graph.levels.length - 2 && (
            <Aside>Steps to states beyond the map are not listed.</Aside>
          )}
          <Variables model={model} state={selected} />
        </aside>
      </div>
      <SpaceTables graph={graph} space={space} check={api.checkName(initial.check)} />
    </>
  );
}

function Transitions({
  title,
  end,
  list,
  labelOf,
}: {
  title: string;
  end: "from" | "to";
  list: Transition[];
  labelOf: (step: Transition) => string;
}) {
  if (list.length === 0) return null;

  // The button disappears with its state, so the map takes the focus.
  const follow = (step: Transition): void => {
    select(step[end]);
    document.querySelector<SVGElement>(".graph")?.focus({ preventScroll: true });
  };

  return (
    <section class={`steps-${end}`}>
      <h3>{title}</h3>
      {list.map((step, index) => (
        <button key={index} onClick={() => follow(step)}>
          <b>{step[end].index}</b>
          <span>
            {labelOf(step)} {step.breaks.length > 0 && <span class="tone-violated">✗ {step.breaks.join(", ")}</span>}
          </span>
        </button>
      ))}
    </section>
  );
}

function Variables({ model, state }: { model: string; state: SpaceState }) {
  const run = useRequest(() => api.livePath(model, tokensTo(state)).then(fromJson), [model, state.index]);
  if (run === null) return null;

  const now = modelPart(run, run.length - 1);
  const changes = flat(diff(modelPart(run, Math.max(0, run.length - 2)), now));
  return (
    <>
      <h3>Variables</h3>
      <ul class="tree whole">
        <Whole value={now} changed={new Set(changes.map(({ path }) => path))} />
      </ul>
    </>
  );
}
