// The proxy renders the whole page. This script fetches it again, and applies the differences.

import { fetchText, keepFresh, showContent, showProblem } from "./live.js";

const refresh = keepFresh(async (signal) => {
  const page = new DOMParser().parseFromString(await fetchText(location.pathname, signal), "text/html");
  const content = page.getElementById("content");
  if (!content) throw new Error("The reply is not the proxy's page");

  showContent(content);
  showProblem(null);
});

refresh();
