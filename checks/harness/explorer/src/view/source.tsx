// The source of a property: links to it, and the page that shows its file.

import { computed } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { failingCode } from "../core/code.ts";
import type { Trace } from "../core/itf.ts";
import * as api from "./api.ts";
import { embedded } from "./embedded.ts";
import { overview } from "./library.ts";
import { Link } from "./navigation.tsx";
import { useRequest } from "./request.ts";
import { view } from "./store.ts";

const checksByName = computed(() => new Map(overview.value?.checks.map((check) => [check.name, check])));

/** The file and line that define a property of a check, if the server knows them. */
export function placeOf(check: string, id: string): string | undefined {
  return checksByName.value.get(check)?.properties.find((property) => property.id === id)?.place ?? undefined;
}

/** A property's id, as a link to its source if the server can find that. */
export function PropertyId({ check, id }: { check: string; id: string }) {
  const place = placeOf(check, id);
  if (place === undefined && !overview.value?.explorable.includes(check)) return <span class="id">{id}</span>;

  return (
    <Link class="id" page="source" id={check} settings={{ other: id }} title={place ?? "show the source"}>
      {id}
    </Link>
  );
}

/** In a URL, this and an index or a place name one of a trace's sources instead of a check's property. */
const OF_TRACE = "@";

const isStored = (t: Trace): boolean => api.served && !embedded && view.value.page === "trace" && t.id !== "";

/** A link to the file that an excerpt comes from, if a server can show it. */
export function FileLink({ t, place }: { t: Trace; place: string }) {
  return isStored(t) ? (
    <Link page="source" id={t.id} settings={{ other: OF_TRACE + place }}>
      the whole file
    </Link>
  ) : null;
}

/** The code that a trace names, as links if a server can show it. */
export function SourceLinks({ t }: { t: Trace }) {
  const link = ({ title, place }: Trace["sources"][number], name: string | number, isServed = true) =>
    isStored(t) && isServed ? (
      <Link key={name} page="source" id={t.id} settings={{ other: OF_TRACE + name }} title={place}>
        {title}
      </Link>
    ) : (
      <span key={name}>{`${title}: ${place}`}</span>
    );

  return (
    <>
      {failingCode(t).map((code) => link(code, code.place, t.excerpts.has(code.place)))}
      {t.sources.map((source, index) => link(source, index))}
      {t.stepFiles.map((file) => link(file, file.place))}
    </>
  );
}

export function SourcePage() {
  const { id, other = "" } = view.value;
  const property = other.startsWith(OF_TRACE) ? "" : other;
  const source = useRequest(
    () => (property === "" ? api.traceSource(id, other.slice(1)) : api.source(id, property)),
    [id, other],
  );

  useEffect(() => {
    document.title = `Quorate: source of ${property || "a run"}`;
    document.querySelector(".source mark")?.scrollIntoView({ block: "center" });
  }, [source]);

  if (source === null) return <main class="page muted">Loading …</main>;
  return (
    <main class="page">
      <div class="headline">
        <button onClick={() => history.back()}>‹ back</button>
        <h1>
          {property} <code>{`${source.file}:${source.line}`}</code>
        </h1>
      </div>
      <pre class="source" tabIndex={0}>
        {source.text
          .split("\n")
          .map((line, index) =>
            index + 1 === source.line ? <mark key={index}>{line}</mark> : <span key={index}>{line}</span>,
          )}
      </pre>
    </main>
  );
}
