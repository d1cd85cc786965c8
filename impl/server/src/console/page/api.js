// The page's URL, and the requests that fill it.

/** @import { Query, Server, Views } from "./state.js" */
import { fetchText } from "./live.js";

export const PAGE_ROWS = 50;

/**
 * The fragment of a view's URL, without empty parameters.
 * @param {string} view
 * @param {Query} query
 */
export function href(view, query = {}) {
  const text = encode(query).replaceAll("%2F", "/");
  return text ? `#${view}?${text}` : `#${view}`;
}

/** @param {Query} query */
function encode(query) {
  const present = Object.entries(query).filter(([, value]) => value);
  return new URLSearchParams(present.map(([name, value]) => [name, String(value)])).toString();
}

/** The view and the parameters in the address bar. */
export function currentRoute() {
  const [view = "", ...query] = location.hash.slice(1).split("?");
  const parameters = new URLSearchParams(query.join("?"));
  return {
    view: view || "overview",
    query: {
      path: parameters.get("path") ?? "",
      search: parameters.get("search") ?? "",
      from: parameters.get("from") ?? "",
      offset: Math.max(0, parseInt(parameters.get("offset") ?? "") || 0),
    },
  };
}

/** Makes the requests of one refresh. */
export class Loader {
  query = currentRoute().query;
  /** @type {Server | undefined} */
  server;
  /** Whether a scan took several requests, so that it should not be repeated unasked. */
  isCostly = false;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.signal = signal;
  }

  /**
   * @template {keyof Views} View
   * @param {View} view
   * @param {Query} query
   * @returns {Promise<Views[View] & Server>}
   */
  async get(view, query = this.query) {
    const token = sessionStorage.getItem("token");
    const url = import.meta.resolve(`./state?${encode({ view, limit: PAGE_ROWS, ...query })}`);
    const reply = JSON.parse(await fetchText(url, this.signal, token ? { "X-Consul-Token": token } : {}));

    this.server = reply;
    return reply;
  }

  /**
   * Resumes a scan until it has a page of rows, or has reached the end.
   * @param {"keys" | "znodes"} view
   * @param {Query} query
   */
  async scan(view, query, limit = PAGE_ROWS) {
    const branch = await this.get(view, { ...query, limit });

    while (branch.children.resume) {
      const { rows, resume } = branch.children;
      const { children } = await this.get(view, { ...query, limit, resume });
      const all = [...rows, ...children.rows];
      const next = all[limit]?.key ?? children.next;

      branch.children = { rows: all.slice(0, limit), next, resume: next ? null : children.resume };
      this.isCostly = true;
    }
    return branch;
  }
}
