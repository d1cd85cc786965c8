// The trace that a page brings along: embedded in an exported page, plain or compressed, or else in the address.

const element = document.getElementById("trace");
const inElement = (element?.textContent ?? "").trim();

/**
 * A page that is opened as a file cannot read other files. So `docs/counterexamples.html` links to it with a
 * compressed trace in the query, which outlasts the changes of the fragment.
 */
const inAddress = location.protocol === "file:" ? (/^\?trace=(.*)/.exec(location.search)?.[1] ?? "") : "";

/** True if this page has a trace of its own, and uses no server. */
export const embedded = (inElement || inAddress) !== "";

/** The text of that trace. */
export async function embeddedText(): Promise<string> {
  if (inElement !== "" && element?.getAttribute("data-encoding") !== "gzip+base64") return inElement;

  const bytes = Uint8Array.from(atob(inElement || inAddress), (c) => c.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  return new Response(stream).text();
}

/** The export's notice about states that it omitted, if any. */
export const exportNotice = element?.getAttribute("data-notice") ?? "";
