// Keeps the element `content` up to date, and reports failures in the element `problem`.

const POLL_MS = 2000;
const TIMEOUT_MS = 10000;

/** @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

export class HttpError extends Error {
  /**
   * @param {number} status
   * @param {string} body
   */
  constructor(status, body) {
    super(body || `The request failed with status ${status}`);
    this.status = status;
  }
}

/**
 * @param {string} url
 * @param {AbortSignal} signal
 * @param {Record<string, string>} headers
 */
export async function fetchText(url, signal, headers = {}) {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const response = await fetch(url, { headers, signal: deadline, cache: "no-store" });
  const body = await response.text();

  if (!response.ok) throw new HttpError(response.status, body);
  return body;
}

/** @param {string | null} text */
export function showProblem(text) {
  const problem = byId("problem");
  problem.hidden = !text;
  if (problem.textContent !== text) problem.textContent = text;
}

/** @param {Element} fresh An element whose children become the content. */
export function showContent(fresh) {
  fresh.id = "content";
  patch(byId("content"), fresh);

  const parts = [".heading h1", ".brand"].map((selector) => document.querySelector(selector)?.textContent);
  document.title = parts.filter(Boolean).join(" · ");
}

/**
 * Changes only what differs, which keeps the focus, the selection and the scroll position.
 * @param {ChildNode} shown
 * @param {ChildNode} fresh
 */
function patch(shown, fresh) {
  if (shown.isEqualNode(fresh)) return;
  if (!(shown instanceof Element && fresh instanceof Element) || shown.tagName !== fresh.tagName) {
    shown.replaceWith(fresh);
    return;
  }

  for (const name of shown.getAttributeNames()) {
    if (!fresh.hasAttribute(name)) shown.removeAttribute(name);
  }
  for (const { name, value } of fresh.attributes) {
    shown.setAttribute(name, value);
  }

  const freshChildren = [...fresh.childNodes];
  for (const child of [...shown.childNodes]) {
    const replacement = freshChildren.shift();
    if (replacement) {
      patch(child, replacement);
    } else {
      child.remove();
    }
  }
  shown.append(...freshChildren);
}

/**
 * Returns a function that runs `update` at once, and then periodically while the page is visible.
 * @param {(signal: AbortSignal) => Promise<boolean>} update Returns whether it should be repeated.
 */
export function keepFresh(update) {
  let controller = new AbortController();
  let timer = 0;
  let repeats = true;

  async function refresh() {
    clearTimeout(timer);
    controller.abort();
    controller = new AbortController();
    const { signal } = controller;

    try {
      repeats = await update(signal);
    } catch (error) {
      if (signal.aborted) return;

      const cause = error instanceof Error ? error.message : error;
      showProblem(`This page is out of date, and keeps trying to update: ${cause}`);
      byId("content").className = "stale";
      repeats = true;
    }

    if (repeats && !document.hidden) timer = window.setTimeout(refresh, POLL_MS);
  }

  document.addEventListener("visibilitychange", () => {
    if (repeats && !document.hidden) refresh();
  });
  return refresh;
}
