// Shows the view that the URL names, and handles the search box and the token.

/** @import { Child } from "./parts.js" */
import { Loader, currentRoute, href, longScans } from "./api.js";
import { hostsView } from "./hosts.js";
import { HttpError, byId, keepFresh, showContent, showProblem } from "./live.js";
import { locksView, sessionsView } from "./locks.js";
import { membersView, overviewView } from "./overview.js";
import { element, note } from "./parts.js";
import { servicesView } from "./services.js";
import { toggleBranch, treeView } from "./trees.js";

const TYPING_PAUSE_MS = 200;

/** @typedef {{draw: (loader: Loader) => Promise<Child[]>, hint: string}} View */

/** @type {View} */
const OVERVIEW = { draw: overviewView, hint: "Search everything" };

/** @type {Map<string, View>} */
const VIEWS = new Map([
  ["members", { draw: membersView, hint: OVERVIEW.hint }],
  ["hosts", { draw: hostsView, hint: "Search names, addresses or health" }],
  ["services", { draw: servicesView, hint: "Search names, tags or health" }],
  ["locks", { draw: locksView, hint: "Search locks or holders" }],
  ["keys", { draw: (loader) => treeView("keys", loader), hint: "Search all keys" }],
  ["znodes", { draw: (loader) => treeView("znodes", loader), hint: "Search all paths" }],
  ["sessions", { draw: sessionsView, hint: "Search sessions" }],
]);

const searchBox = /** @type {HTMLInputElement} */ (byId("search"));
const tokenBox = /** @type {HTMLInputElement} */ (byId("token"));
const login = byId("login");
const currentView = () => VIEWS.get(currentRoute().view) ?? OVERVIEW;

let typingTimer = 0;

const refresh = keepFresh(async (signal) => {
  const loader = new Loader(signal);
  const children = await currentView().draw(loader).catch(askForToken);
  signal.throwIfAborted();

  const scanned = loader.scanned?.toLocaleString();
  const remark = scanned && note(`The keys and nodes are from a long scan at ${scanned}. Reload the page to repeat it.`);
  showContent(element("div", children, remark));

  if (loader.server) {
    const { node, datacenter, obstacle } = loader.server;
    byId("where").textContent = `${node} in ${datacenter}`;
    showProblem(obstacle && `This server's data may be out of date: ${obstacle}`);
  }
});

/**
 * Replaces the content with the form if the token was refused.
 * @param {unknown} error
 * @returns {Child[]}
 */
function askForToken(error) {
  if (!(error instanceof HttpError) || error.status !== 403) throw error;

  longScans.clear();
  login.hidden = false;
  showProblem(error.message);
  return [];
}

/** Follows a link or the browser's history. */
function navigate() {
  clearTimeout(typingTimer);
  searchBox.value = currentRoute().query.search;
  showRoute();
}

function showRoute() {
  const { view } = currentRoute();
  for (const tab of document.querySelectorAll("nav a")) {
    tab.ariaCurrent = tab.getAttribute("href") === href(view) ? "page" : null;
  }

  searchBox.placeholder = currentView().hint;

  longScans.clear();
  byId("content").ariaBusy = "true";
  scrollTo(0, 0);
  refresh();
}

/**
 * One search makes one entry in the browser's history, however it is refined. It fires no `hashchange`, whose handler
 * would overwrite what has been typed since.
 */
function search() {
  const { view, query } = currentRoute();
  const target = href(view === "members" ? "overview" : view, { search: searchBox.value.trim() });

  if (query.search) {
    history.replaceState(null, "", target);
  } else {
    history.pushState(null, "", target);
  }
  showRoute();
}

searchBox.addEventListener("input", () => {
  clearTimeout(typingTimer);
  typingTimer = window.setTimeout(search, TYPING_PAUSE_MS);
});

byId("content").addEventListener("click", ({ target }) => {
  const branch = target instanceof Element && target.getAttribute("data-branch");
  if (!branch) return;

  toggleBranch(branch);
  refresh();
});

byId("change-token").addEventListener("click", () => {
  login.hidden = !login.hidden;
  tokenBox.focus();
});

login.addEventListener("submit", (event) => {
  event.preventDefault();
  sessionStorage.setItem("token", tokenBox.value.trim());
  tokenBox.value = "";
  login.hidden = true;
  navigate();
});

addEventListener("hashchange", navigate);
navigate();
