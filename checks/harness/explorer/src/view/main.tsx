// The entry point: routes by URL, applies the colour scheme and accepts dropped files.

import { computed, effect } from "@preact/signals";
import { render } from "preact";
import { hasRun } from "../core/overview.ts";
import { visible } from "../core/visible.ts";
import { moment } from "../core/words.ts";
import { served } from "./api.ts";
import { ComparePage } from "./compare.tsx";
import { DefectsPage } from "./defects.tsx";
import { embedded } from "./embedded.ts";
import { BranchStrip } from "./exploring.tsx";
import { Foreign } from "./foreign.tsx";
import { Header, Notices } from "./header.tsx";
import { HistoryPage } from "./history.tsx";
import { recorded } from "./historystore.ts";
import { Incidents } from "./incidents.tsx";
import { listen } from "./keys.ts";
import { Legend } from "./legend.tsx";
import { compareWithList, follow, overview, runs } from "./library.ts";
import { Aside } from "./muted.tsx";
import { Navigation } from "./navigation.tsx";
import { Panels } from "./panels.tsx";
import { Problem, RunsPage, Welcome } from "./runs.tsx";
import { scene } from "./scene.ts";
import { Sheet } from "./sheet.tsx";
import { SourcePage } from "./source.tsx";
import { SpacePage } from "./space.tsx";
import { Stage } from "./stage.tsx";
import { openFile, problem, step, theme, toast, trace, view } from "./store.ts";
import { Strip } from "./strip.tsx";
import { VerifiedPage } from "./verified.tsx";

function RunPage() {
  const t = trace.value;
  if (t === null) return null;
  if (recorded.value && view.value.step === undefined) return <HistoryPage trace={t} history={recorded.value} />;

  document.title = visible(`${t.title}: ${moment(t, step.value)}`);
  return (
    <main class={scene.value === null ? "one-run" : "one-run docked"}>
      <Header />
      <BranchStrip />
      {scene.value === null ? (
        <>
          <Strip />
          <Foreign t={t} />
        </>
      ) : (
        <div class="workspace">
          <div class="diagram">
            <Incidents t={t} />
            <Stage />
            <Legend t={t} />
            <Strip />
          </div>
          <Panels />
        </div>
      )}
    </main>
  );
}

/** The home page is the overview, unless the folder has only traces, such as those of another tool. */
const currentPage = computed(() => {
  if (view.value.page !== "home") return view.value.page;
  const hasOnlyTraces = !overview.value?.checks.some(hasRun) && (runs.value?.runs.length ?? 0) > 0;
  return hasOnlyTraces || !served ? "runs" : "verified";
});

function Page() {
  const page = currentPage.value;
  if (problem.value !== "") return <Problem text={problem.value} />;
  if (page === "trace" || page === "model")
    return trace.value === null ? (
      !embedded && !served ? (
        <Welcome />
      ) : (
        <main class="runs">
          <Aside>Loading …</Aside>
        </main>
      )
    ) : (
      <RunPage />
    );
  if (page === "compare") return <ComparePage />;
  if (page === "verified") return <VerifiedPage />;
  if (page === "source") return <SourcePage />;
  if (page === "space") return <SpacePage />;
  if (page === "defects") return <DefectsPage />;
  return <RunsPage />;
}

function App() {
  return (
    <>
      {served && !["trace", "model"].includes(currentPage.value) && <Navigation current={currentPage.value} />}
      {trace.value === null && <Notices />}
      <Page />
      <Sheet />
      <div class="toast" role="status" aria-live="polite">
        {toast.value}
      </div>
    </>
  );
}

effect(() => {
  document.documentElement.dataset["theme"] = theme.value;
});
addEventListener("dragover", (e) => e.preventDefault());
addEventListener("drop", (e) => {
  e.preventDefault();
  const file = e.dataTransfer?.files[0];
  if (file) void openFile(file);
});
listen();
const root = document.getElementById("app");
if (root) render(<App />, root);
if (served && !embedded) {
  effect(compareWithList);
  void follow();
}
