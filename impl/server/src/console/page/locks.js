// Locks, and the sessions that hold them.

/** @import { Loader } from "./api.js" */
/** @import { Contender, Lock, Locks, Session } from "./state.js" */
import { href } from "./api.js";
import { badge, caption, card, duration, element, heading, link, note, number, pager, plural, quiet, size, table, wrappable } from "./parts.js";

const LEGENDS = {
  ZooKeeper: "The age counts from the request for the lock. The token is the zxid that created the contender's node. " +
    "Only the server to which a client is connected shows its address.",
  Consul: "The age counts from the key's last write, and the token is its modify index. Consul's waiters do not queue.",
};

/** @param {Contender} contender */
const nameOf = ({ name, host, session, restricted }) => name || host || `session ${session}${restricted ? " (restricted)" : ""}`;

/**
 * @param {Lock} lock
 * @param {Contender | undefined} contender
 */
function ageOf(lock, contender) {
  if (!contender || contender.age_ms === null) return "–";
  return (lock.api === "Consul" ? "≥ " : "") + duration(contender.age_ms);
}

/**
 * @param {Contender[]} first
 * @param {number} total
 */
function names(first, total) {
  if (first.length === 0) return total > 0 ? number(total) : quiet("none");

  const rest = total > first.length ? ` and ${number(total - first.length)} more` : "";
  return wrappable(first.map(nameOf).join(", ") + rest);
}

/** @param {Lock} lock */
function lockCells(lock) {
  const target = href(lock.api === "Consul" ? "keys" : "znodes", { path: lock.name });
  const title = [link(target, wrappable(lock.name)), element("div.quiet", lock.api)];
  if (lock.queue.total === 0) return [title, quiet("unknown"), "–", "–", quiet("too many to examine")];

  const holders = lock.queue.rows.filter((contender) => contender.holds);
  const waiters = lock.queue.rows.filter((contender) => !contender.holds);
  return [
    title,
    element("strong", names(holders, lock.holders.length)),
    ageOf(lock, holders[0]),
    holders[0]?.token ?? "–",
    lock.waiters ? names(waiters, lock.waiters.length) : quiet("has no queue"),
  ];
}

/** @param {string} path */
function restrictedCells(path) {
  const title = [link(href("znodes", { path }), wrappable(path)), element("div.quiet", "ZooKeeper")];
  return [title, [badge("neutral", "restricted"), quiet(" may be a lock, or have locks below it")], "–", "–", "–"];
}

/**
 * @param {Lock[]} locks
 * @param {string[]} restricted
 */
export function lockTable(locks, restricted = []) {
  const columns = ["Lock.name", "Held by", "Age.number", "Fencing token.number", "Waiters"];
  return table(columns, [...locks.map(lockCells), ...restricted.map(restrictedCells)]);
}

/**
 * Says what a list of locks may lack.
 * @param {Locks} locks
 */
export function lockCaptions(locks) {
  const warning = "There are too many locks to list them all. Open a lock's key or node to see it.";
  return [caption(locks, "locks", "No lock is held."), locks.partial && note(warning)];
}

/**
 * The holders and waiters of one lock, in order.
 * @param {Lock} lock
 */
export function queueSection(lock) {
  const rows = lock.queue.rows.map((contender) => [
    [contender.holds ? badge("accent", "holds") : badge("neutral", "waits"), contender.shared && quiet(" shared")],
    [...(contender.name ? wrappable(contender.name) : [quiet(contender.restricted ? "restricted" : "no name")]), contender.host && element("div.quiet", wrappable(contender.host))],
    ageOf(lock, contender),
    contender.token ?? "–",
    link(href("sessions", { search: contender.session }), contender.session),
  ]);

  const columns = ["State.short", "Name and host.name", "Age.number", "Fencing token.number", "Session"];
  return [heading("h2", "Lock"), card(table(columns, rows), pager(lock.queue), note(LEGENDS[lock.api]))];
}

/** @param {Loader} loader */
export async function locksView(loader) {
  const { locks } = await loader.get("locks");
  const { rows, total } = locks.restricted;
  const unlisted = total > rows.length && note(`${plural(total - rows.length, "more node is", "more nodes are")} restricted.`);
  return [
    heading("h1", "Locks", size(locks)),
    card(lockTable(locks.rows, rows), pager(locks), unlisted, lockCaptions(locks)),
  ];
}

/** @param {Session[]} sessions */
export function sessionTable(sessions) {
  const rows = sessions.map((cells) => cells.map((cell) => (cell ? wrappable(cell) : quiet("–"))));
  return table(["Session", "API", "Name", "Host", "Timeout.number"], rows);
}

/** @param {Loader} loader */
export async function sessionsView(loader) {
  const { sessions } = await loader.get("sessions");
  return [
    heading("h1", "Sessions", size(sessions)),
    card(sessionTable(sessions.rows), pager(sessions), caption(sessions, "sessions", "No session is open.")),
  ];
}
