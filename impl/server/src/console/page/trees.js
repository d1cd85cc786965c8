// Consul's keys and ZooKeeper's nodes, as trees.

/** @import { Loader } from "./api.js" */
/** @import { Child } from "./parts.js" */
/** @import { Branch, Item } from "./state.js" */
import { href } from "./api.js";
import { queueSection } from "./locks.js";
import { amount, badge, caption, card, element, fact, heading, link, note, number, pageLink, quiet, table, wrappable } from "./parts.js";

/** @typedef {"keys" | "znodes"} Tree */

const TREES = {
  keys: { title: "Keys", root: "", below: "Keys" },
  znodes: { title: "ZooKeeper nodes", root: "/", below: "Children" },
};

/** The rows that a branch shows when it is expanded in place. */
const EXPANDED_ROWS = 10;
const BINARY = /[\0-\x08\x0e-\x1f\ufffd]/;

/** @type {Set<string>} The URLs of the expanded branches. */
const expanded = new Set();
/** @type {Map<string, string>} By a page's URL: the key at which the page before it began. */
const previousPages = new Map();

/** @param {string} branch */
export function toggleBranch(branch) {
  if (!expanded.delete(branch)) expanded.add(branch);
}

/**
 * @param {Tree} tree
 * @param {Loader} loader
 */
export async function treeView(tree, loader) {
  const { search } = loader.query;
  const { title, root } = TREES[tree];
  const path = tree === "keys" ? loader.query.path : `/${loader.query.path.split("/").filter(Boolean).join("/")}`;
  const branch = await loader.scan(tree, { ...loader.query, path });
  const { item, lock, children, refusal, visibility } = branch;

  const pages = treePager(tree, loader, children.next);
  const top = heading("h1", breadcrumbs(tree, path), item?.label && badge("neutral", item.label));
  if (refusal) return [top, card(note(refusal)), ...(lock ? queueSection(lock) : [])];
  if (search) {
    const remark = caption({ total: children.rows.length, visibility }, "matches");
    return [heading("h1", title, quiet(`that contain “${search}”`)), card(matchTable(tree, children.rows), pages, remark)];
  }
  if (item?.label === "restricted") return [top, card(note("This node's access list does not let everybody read it."))];

  const rows = await branchRows(tree, loader, path, children, 0);
  const hasDetails = item !== null && (path !== root || Boolean(item.bytes));
  const remark = branchCaption(tree, path, branch);
  return [
    top,
    ...(lock ? queueSection(lock) : []),
    lock && heading("h2", tree === "keys" ? "Key" : "Node"),
    hasDetails && details(item),
    (rows.length > 0 || pages || remark) && card(itemTable(tree, rows), pages, remark),
  ];
}

/**
 * Says why a branch is empty, or that it may lack rows.
 * @param {Tree} tree
 * @param {string} path
 * @param {Branch} branch
 */
function branchCaption(tree, path, { item, children, visibility }) {
  if (tree === "keys" && (path === "" || path.endsWith("/"))) {
    const total = children.rows.length + (item ? 1 : 0);
    return caption({ total, visibility }, "keys", path ? "This folder does not exist." : "No keys yet.");
  }

  if (item) return null;
  if (visibility === "full") return note(`This ${tree === "keys" ? "key" : "node"} does not exist.`);
  return note(tree === "keys" ? "You may not read a key of this name." : "An ancestor's access list hides whether this node exists.");
}

/**
 * @param {Tree} tree
 * @param {Item[]} items
 */
export function matchTable(tree, items) {
  const rows = items.map((item) => [itemLink(tree, item, item.key), ...valueCells(item)]);
  return itemTable(tree, rows);
}

/**
 * @param {Tree} tree
 * @param {Child[][]} rows
 */
function itemTable(tree, rows) {
  return table(["Name.wide", "Value.medium", "Bytes.number", `${TREES[tree].below}.number`], rows);
}

/**
 * The rows of a branch, with those of its expanded children.
 * @param {Tree} tree
 * @param {Loader} loader
 * @param {string} parent
 * @param {Branch["children"]} children
 * @param {number} depth
 * @returns {Promise<Child[][]>}
 */
async function branchRows(tree, loader, parent, children, depth) {
  const rows = [];
  for (const item of children.rows) {
    const url = href(tree, { path: item.key });
    const name = item.key.slice(tree === "keys" ? parent.length : item.key.lastIndexOf("/") + 1);
    const isBranch = Boolean(item.below?.total || item.below?.partial);
    rows.push([indented(depth, isBranch && expander(url, name), itemLink(tree, item, name)), ...valueCells(item)]);

    if (isBranch && expanded.has(url)) {
      const branch = await loader.scan(tree, { path: item.key }, EXPANDED_ROWS);
      rows.push(...(await branchRows(tree, loader, item.key, branch.children, depth + 1)));
    }
  }

  if (depth > 0 && children.next) {
    rows.push([indented(depth, null, link(href(tree, { path: parent }), "Show all…", "a.quiet")), "", "", ""]);
  }
  return rows;
}

/**
 * @param {number} depth
 * @param {Child} button
 * @param {Child} content
 */
function indented(depth, button, content) {
  const indents = Array.from({ length: button ? depth : depth + 1 }, () => element("span.indent"));
  return element("div.branch", indents, button, content);
}

/**
 * @param {string} url
 * @param {string} name
 */
function expander(url, name) {
  const button = element("button.expander");
  button.setAttribute("data-branch", url);
  button.setAttribute("aria-label", `Expand ${name}`);
  button.setAttribute("aria-expanded", String(expanded.has(url)));
  return button;
}

/**
 * @param {Tree} tree
 * @param {Item} item
 * @param {string} text
 */
function itemLink(tree, { key, label }, text) {
  return element("span", link(href(tree, { path: key }), wrappable(text)), " ", label && badge("neutral", label));
}

/** @param {Item} item */
function valueCells({ value = "", bytes, below }) {
  return [
    BINARY.test(value) ? quiet("binary data") : element("div.output", wrappable(value.replace(/\s+/g, " "))),
    bytes ? number(bytes) : "",
    below?.total ? amount(below) : "",
  ];
}

/** @param {Item} item */
function details({ value = "", bytes = 0, facts = [], modified_ms }) {
  const all = [["Bytes", number(bytes)], ...facts];
  if (modified_ms) all.push(["Modified", new Date(modified_ms).toLocaleString()]);

  return card(
    element("dl", all.map(([name, text]) => fact(name, text))),
    value && element("dl", fact("Value", element("pre.output", value.replace(new RegExp(BINARY, "g"), "·")))),
    BINARY.test(value) && note("A dot stands for bytes that are not text."),
  );
}

/**
 * @param {Tree} tree
 * @param {string} path
 */
function breadcrumbs(tree, path) {
  const { title, root } = TREES[tree];
  if (path === root) return [title];

  /** @type {Child[]} */
  const crumbs = [link(href(tree), title)];
  let prefix = root;
  for (const segment of path.slice(root.length).split(/(?<=\/)/)) {
    prefix += segment;
    const name = wrappable(segment.replace(/\/$/, "") || "(empty)");
    const target = href(tree, { path: tree === "keys" ? prefix : prefix.slice(0, -1) });
    crumbs.push(quiet(" / "), prefix === path ? element("span", name) : link(target, name));
  }
  return crumbs;
}

/**
 * @param {Tree} tree
 * @param {Loader} loader
 * @param {string | null} next
 */
function treePager(tree, { query }, next) {
  if (!query.from && !next) return null;
  if (next) previousPages.set(href(tree, { ...query, from: next }), query.from);

  const previous = previousPages.get(href(tree, query));
  return element(
    "div.pager",
    query.from && pageLink("First", { from: "" }),
    previous !== undefined && pageLink("Previous", { from: previous }),
    next && pageLink("Next", { from: next }),
  );
}
