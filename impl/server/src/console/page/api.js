// The page's URL, and the requests that fill it.

/** @import { Branch, Query, Server, Views } from "./state.js" */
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

/** @type {Map<string, {children: Branch["children"], time: Date}>} The scans that are too long to repeat unasked. */
export const longScans = new Map();

/** Makes the requests of one refresh. */
export class Loader {
  query = currentRoute().query;
  /** @type {Server | undefined} */
  server;
  /** @type {Date | undefined} The time of a scan whose rows are not updated. */
  scanned;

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
   * Resumes a scan until it has a page of rows, or has reached the end. A scan that takes several requests is made once.
   * @param {"keys" | "znodes"} view
   * @param {Query} query
   */
  async scan(view, query, limit = PAGE_ROWS) {
    const page = { ...query, limit };
    const branch = await this.get(view, page);
    if (!branch.children.resume) return branch;

    const key = href(view, page);
    const scan = longScans.get(key) ?? { time: new Date(), children: await this.resume(view, page, branch.children) };
    this.signal.throwIfAborted();
    longScans.set(key, scan);

    this.scanned = scan.time;
    return { ...branch, children: scan.children };
  }

  /**
   * @param {"keys" | "znodes"} view
   * @param {Query & {limit: number}} page
   * @param {Branch["children"]} first
   */
  async resume(view, page, first) {
    let found = first;
    while (found.resume) {
      const { children } = await this.get(view, { ...page, resume: found.resume });
      const rows = [...found.rows, ...children.rows];
      const next = rows[page.limit]?.key ?? children.next;

      found = { rows: rows.slice(0, page.limit), next, resume: next ? null : children.resume };
    }
    return found;
  }
}
