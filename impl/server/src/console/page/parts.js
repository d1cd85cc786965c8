// The building blocks of the views. Every string becomes a text node, so no name or value is ever read as markup.

/** @import { Count, List, Query, Visible } from "./state.js" */
import { PAGE_ROWS, currentRoute, href } from "./api.js";

/** @typedef {Node | string | false | null | undefined} Child */

/**
 * @param {string} selector A tag with optional classes, such as `p.quiet`.
 * @param {...(Child | Child[])} children
 */
export function element(selector, ...children) {
  const [tag = "", ...classes] = selector.split(".");
  const made = document.createElement(tag);
  made.classList.add(...classes);

  for (const child of children.flat()) {
    if (child) made.append(child);
  }
  return made;
}

/**
 * @param {string} target
 * @param {Child | Child[]} content
 */
export function link(target, content, selector = "a") {
  const made = element(selector, content);
  made.setAttribute("href", target);
  return made;
}

/**
 * A user's text, which may wrap behind a separator, and anywhere within a very long word.
 * @param {string} text
 * @returns {Child[]}
 */
export function wrappable(text) {
  const pieces = text.split(/(?<=[/,_])(?!_)/);
  return pieces.flatMap((piece) => [/[^\s-]{25}/.test(piece) ? element("span.long", piece) : piece, element("wbr")]);
}

/** @param {string} tone */
export const badge = (tone, text = tone) => element(`span.badge.${tone}`, text);

/** @param {string} text */
export const quiet = (text) => element("span.quiet", text);

/** @param {Child | Child[]} content */
export const note = (content) => element("p.note", content);

/** @param {number} value */
export const number = (value) => value.toLocaleString("en");

/** @param {Count} count */
export const amount = ({ total, partial }) => number(total) + (partial ? "+" : "");

/**
 * @param {number} count
 * @param {string} one
 */
export const plural = (count, one, many = `${one}s`) => `${number(count)} ${count === 1 ? one : many}`;

/** @param {number} ms */
export function duration(ms) {
  const seconds = Math.floor(ms / 1000);
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);

  if (minutes < 2) return `${seconds} s`;
  if (hours < 2) return `${minutes} min`;
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`;
}

/**
 * @param {"h1" | "h2"} tag
 * @param {Child | Child[]} title
 * @param {...(Child | Child[])} remarks
 */
export const heading = (tag, title, ...remarks) => element("div.heading", element(tag, title), ...remarks);

/** @param {...(Child | Child[])} children */
export const card = (...children) => element("div.card", ...children);

/**
 * @param {Child} name
 * @param {Child | Child[]} content
 */
export const fact = (name, content) => element("div", element("dt", name), element("dd", content));

/**
 * @param {string[]} columns Titles with optional classes, such as `Size.number`.
 * @param {(Child | Child[])[][]} rows
 */
export function table(columns, rows) {
  if (rows.length === 0) return null;

  const classes = columns.map((column) => column.replace(/^[^.]*/, ""));
  const titles = columns.map((column, index) => element(`th${classes[index]}`, column.split(".")[0]));
  const body = rows.map((cells) => element("tr", cells.map((cell, index) => element(`td${classes[index]}`, cell))));
  return element("table", element("thead", element("tr", titles)), element("tbody", body));
}

/**
 * Says why a list is empty, or that it may lack rows.
 * @param {Count & Visible} list
 * @param {string} things
 */
export function caption({ total, partial, visibility }, things, emptyText = `No ${things} yet.`) {
  if (visibility === "hidden") return note(`The ${things} are hidden: you may not read them.`);
  if (visibility === "partial") return note(`${total > 0 ? "These are the" : "There are no"} ${things} that you may read. Others may be hidden.`);
  if (total > 0 || partial) return null;
  return note(currentRoute().query.search ? "Nothing matches." : emptyText);
}

/**
 * The size of a list, for its heading.
 * @param {Count & Visible} list
 */
export function size(list, remark = "") {
  if (list.visibility === "hidden") return null;
  return quiet(amount(list) + (list.visibility === "partial" ? " visible" : "") + remark);
}

/**
 * A link to the current view with other parameters.
 * @param {string} text
 * @param {Query} change
 */
export function pageLink(text, change) {
  const { view, query } = currentRoute();
  return link(href(view, { ...query, ...change }), text, "a.button");
}

/** @param {List<unknown>} list */
export function pager(list) {
  const { offset } = currentRoute().query;
  const end = offset + list.rows.length;
  if (offset === 0 && end >= list.total) return null;

  const previous = Math.max(0, Math.min(offset, list.total) - PAGE_ROWS);
  return element(
    "div.pager",
    quiet(end > offset ? `${number(offset + 1)} to ${number(end)} of ${amount(list)}` : "The list ends before this page."),
    offset > 0 && pageLink("Previous", { offset: previous }),
    end < list.total && pageLink("Next", { offset: end }),
  );
}
