// Links between pages, and the bar above every page that is not a trace.

import type { ComponentChildren } from "preact";
import { emptyView, formatView, type Page, type View } from "../core/url.ts";
import { runs } from "./library.ts";
import { clear, go, theme, view, visit } from "./store.ts";

interface LinkProps {
  page: Page;
  id?: string;
  settings?: Partial<View>;
  class?: string;
  title?: string;
  isCurrent?: boolean;
  children: ComponentChildren;
}

/** A link to another page, which keeps the theme. */
export function Link({ page, id = "", settings, isCurrent, children, ...attributes }: LinkProps) {
  const follow = (event: MouseEvent): void => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    visit(page, id, settings);
  };

  return (
    <a
      href={`#${formatView({ ...emptyView(page, id), ...settings })}`}
      aria-current={isCurrent ? "page" : undefined}
      onClick={follow}
      {...attributes}
    >
      {children}
    </a>
  );
}

/** A link to a trace file, or plain text if there is none. It works before the server has read the traces. */
export function TraceLink({ file, children }: { file: string | null | undefined; children: ComponentChildren }) {
  const id = runs.value?.runs.find((run) => run.file === file)?.id ?? file;
  if (!id) return <>{children}</>;

  return (
    <Link page="trace" id={id}>
      {children}
    </Link>
  );
}

export function Navigation({ current }: { current: Page }) {
  const tab = (page: Page, text: string) => (
    <Link page={page} isCurrent={page === current}>
      {text}
    </Link>
  );

  return (
    <nav class="site" aria-label="pages">
      <b>Quorate</b>
      {tab("verified", "What is verified")}
      {tab("runs", "Runs")}
      {runs.value?.defects && tab("defects", "Known defects")}
      <ThemeButton />
    </nav>
  );
}

export function ThemeButton() {
  const dark = theme.value === "dark";
  return (
    <button
      aria-label={dark ? "light colours" : "dark colours"}
      title={dark ? "light colours" : "dark colours"}
      onClick={() =>
        view.value.theme === undefined ? go({ theme: dark ? "light" : "dark" }, "scrub") : clear("theme")
      }
    >
      {dark ? "☀︎" : "☾︎"}
    </button>
  );
}
