// The page that lists the known defects, and shows which check detects each of them at each layer.

import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { count } from "../core/words.ts";
import * as api from "./api.ts";
import { Glyph } from "./glyph.tsx";
import { Aside, Muted } from "./muted.tsx";
import { problem } from "./store.ts";

const data = signal<api.Defects | null>(null);
const ids = signal(new Map<string, string>());

/** The page of known defects. */
export function DefectsPage() {
  useEffect(() => {
    document.title = "Quorate: known defects";
    Promise.all([api.defects(), api.runs()]).then(
      ([defects, list]) => {
        ids.value = new Map(list.runs.map((r) => [r.file, r.id]));
        data.value = defects;
      },
      (e: unknown) => (problem.value = (e as Error).message),
    );
  }, []);
  const r = data.value;
  const checked = r?.defects.filter((defect) => !("source" in defect.found)).length;
  const missed =
    r?.defects.filter((d) => Object.values(d.found).some((found) => found?.some((f) => f.verdict === "missed")))
      .length ?? 0;
  return (
    <main class="runs">
      <div class="headline">
        <h1>{r?.title ?? "Known defects"}</h1>
      </div>
      {r === null ? (
        <Aside>Loading …</Aside>
      ) : (
        <>
          <p class="muted about">{r.says}</p>
          <p class={missed > 0 ? "tone-violated" : "tone-ok"}>
            {missed > 0
              ? `✗ ${count(missed, "defect")} of ${r.defects.length} missed.`
              : `✓ All ${checked} defects that were checked here are detected where expected.`}
          </p>
          <div class="defects">
            <table>
              <thead>
                <tr>
                  <th>defect</th>
                  <th>checks, by model</th>
                </tr>
              </thead>
              <tbody>
                {r.defects.map((d) => (
                  <tr key={d.id}>
                    <th scope="row">
                      <b>{d.id}</b> {d.what}
                    </th>
                    <td>
                      {r.layers
                        .filter((layer) => layer in d.found)
                        .map((layer) => (
                          <div key={layer} class="layer">
                            <b>{layer}</b>
                            <div>
                              {d.found[layer]?.map((f) => (
                                <Found key={f.scope} f={f} />
                              ))}
                            </div>
                          </div>
                        ))}
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
        </>
      )}
    </main>
  );
}

function Found({ f }: { f: api.Found }) {
  const where = <Muted>{f.scope}</Muted>;
  if (f.verdict === "escapes") return <Aside>escapes {where}</Aside>;
  if (f.verdict === "missed")
    return (
      <p class="tone-violated">
        ✗ MISSED: {f.properties.join(", ")} {where}
      </p>
    );
  const [first = "", ...more] = f.properties;
  const words = `${first}${f.steps === undefined ? "" : ` in ${count(f.steps, "step")}`}`;
  const id = ids.value.get(f.file ?? "");
  return (
    <p>
      {/* Only a source mutant has bounds here. It did not run on this machine. */}
      {f.bounds === undefined ? (
        <span class="tone-ok">
          <Glyph name="tick" />
        </span>
      ) : (
        <Muted>recorded:</Muted>
      )}{" "}
      {id === undefined ? (
        words
      ) : (
        <a class="steplink" href={`#/t/${id}`}>
          {words}
        </a>
      )}
      {more.length > 0 && `, also ${more.join(", ")}`} {where}
    </p>
  );
}
