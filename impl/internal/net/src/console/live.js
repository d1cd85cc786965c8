// Keeps the element `content` up to date, and reports failures in the element `problem`.

const POLL_MS = 2000;
/** A hidden page goes on polling, because its tab still shows its title. */
const HIDDEN_POLL_MS = 30000;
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
  const response = await fetch(url, { headers, signal: deadline, cache: "no-store" }).catch(failForSilence);
  const body = await response.text().catch(failForSilence);

  if (!response.ok) throw new HttpError(response.status, body);
  return body;
}

/** @returns {never} */
function failForSilence() {
  throw new Error("The server does not answer");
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
  showTitle(document.querySelector(".heading h1")?.textContent);
}

/** @param {string | null | undefined} subject */
function showTitle(subject) {
  document.title = [subject, document.querySelector(".brand")?.textContent].filter(Boolean).join(" · ");
}

/**
 * Marks the content as old, or removes it if it belongs to a view that the user has left.
 * @param {string} cause
 * @param {Date} updated
 */
function showFailure(cause, updated) {
  const content = byId("content");
  if (content.ariaBusy) showContent(document.createElement("div"));
  content.className = "stale";

  const age = content.hasChildNodes() ? ` Its data is from ${updated.toLocaleString()}.` : "";
  showProblem(`${cause.trim().replace(/\.$/, "")}. This page keeps trying.${age}`);
  showTitle(cause);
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
 * Returns a function that runs `update` at once, and then periodically.
 * @param {(signal: AbortSignal) => Promise<void>} update
 */
export function keepFresh(update) {
  let controller = new AbortController();
  let timer = 0;
  let updated = new Date();

  async function refresh() {
    clearTimeout(timer);
    controller.abort();
    controller = new AbortController();
    const { signal } = controller;

    try {
      await update(signal);
      updated = new Date();
    } catch (error) {
      if (signal.aborted) return;
      showFailure(error instanceof Error ? error.message : String(error), updated);
    }

    timer = window.setTimeout(refresh, document.hidden ? HIDDEN_POLL_MS : POLL_MS);
  }

  document.addEventListener("visibilitychange", () => {
    if (!document.hidden) refresh();
  });
  return refresh;
}
