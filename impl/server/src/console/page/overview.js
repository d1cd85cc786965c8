// The first view, which puts problems first; the members; and the search through everything.

/** @import { Loader } from "./api.js" */
/** @import { Child } from "./parts.js" */
/** @import { Member, Members, Overview, Service } from "./state.js" */
import { href } from "./api.js";
import { lockTable, sessionTable } from "./locks.js";
import { amount, badge, card, element, heading, link, note, number, plural, quiet, table, wrappable } from "./parts.js";
import { conditionBadge, failures, instanceCounts, serviceLink, serviceTable } from "./services.js";
import { matchTable } from "./trees.js";

/** The most rows of each list. */
const ROWS = 6;

/** @param {Loader} loader */
export async function overviewView(loader) {
  if (loader.query.search) return searchView(loader);

  const overview = await loader.get("overview", { limit: ROWS });
  const { members, locks, operator } = overview;
  return [
    ...problemSection(overview),
    tiles(overview),
    ...(operator ? memberSection("h2", members) : []),
    heading("h2", "Locks", locks.total > ROWS && link(href("locks"), `Show all ${amount(locks)}`)),
    card(lockTable(locks.rows)),
  ];
}

/** @param {Overview} overview */
function problemSection({ members, services }) {
  const unwell = members.rows.filter((member) => member.problem);
  const summary = [
    services.down > 0 && `${plural(services.down, "service is", "services are")} down`,
    unwell.length > 0 && `${plural(unwell.length, "member has", "members have")} a problem`,
    services.degraded > 0 && `${plural(services.degraded, "service is", "services are")} degraded`,
  ].filter(Boolean);

  if (summary.length === 0) {
    const subject = members.total > 0 ? "every member and service" : "every service that this token may read";
    return [heading("h1", "No problems", badge("passing", `${subject} is healthy`))];
  }

  const unlisted = services.down + services.degraded - ROWS;
  return [
    heading("h1", summary.join(", ")),
    card(
      services.rows.filter((service) => service.condition === "down").map(serviceProblem),
      unwell.map((member) => memberProblem(member, members)),
      services.rows.filter((service) => service.condition === "degraded").map(serviceProblem),
      unlisted > 0 && note(link(href("services"), plural(unlisted, "more failing service"))),
    ),
  ];
}

/**
 * @param {Child} status
 * @param {Child} subject
 * @param {string} remark
 * @param {Child[]} causes
 */
function problem(status, subject, remark, causes) {
  return element("div.problem", status, element("div", element("strong", subject), " ", quiet(remark), causes));
}

/** @param {Service} service */
function serviceProblem(service) {
  const remark = `${plural(service.instances.total, "instance")}: ${instanceCounts(service)}`;
  return problem(conditionBadge(service), serviceLink(service), remark, failures(service));
}

/**
 * @param {Member} member
 * @param {Members} members
 */
function memberProblem(member, { tolerance = "" }) {
  const name = `Server ${member.id}` + (member.node ? ` (${member.node})` : "");
  const cause = element("div.output", member.problem);
  return problem(memberBadge(member), link(href("members"), name), tolerance, [cause]);
}

/** @param {Member} member */
function memberBadge({ cause, healthy }) {
  if (!cause) return badge("passing", "ok");
  return badge(healthy ? "warning" : "critical", cause.replaceAll("_", " "));
}

/**
 * @param {string} view
 * @param {string} value
 * @param {string} label
 */
const tile = (view, value, label) => link(href(view), [element("strong", value), quiet(label)], "a.card");

/** @param {Overview} overview */
function tiles({ members, services, locks, counts }) {
  const healthyMembers = members.rows.filter((member) => member.healthy).length;
  const healthyServices = services.total - services.down - services.degraded;
  return element(
    "div.tiles",
    members.total > 0 && tile("members", `${healthyMembers} of ${members.total}`, "Healthy members"),
    tile("services", `${number(healthyServices)} of ${amount(services)}`, "Healthy services"),
    tile("locks", amount(locks), "Held locks"),
    tile("keys", amount(counts.keys), "Keys"),
    counts.znodes !== null && tile("znodes", number(counts.znodes), "ZooKeeper nodes"),
    tile("sessions", number(counts.sessions), "Sessions"),
  );
}

/**
 * @param {"h1" | "h2"} tag
 * @param {Members} members
 */
function memberSection(tag, members) {
  const rows = members.rows.map((member) => [
    [member.id, member.own && quiet(" (this one)")],
    wrappable(member.node ?? "–"),
    // A single server may have no port for peers.
    member.address.endsWith(":0") ? "–" : wrappable(member.address),
    member.role === "leader" ? badge("accent", "leader") : member.role,
    member.zxid ?? "–",
    [memberBadge(member), element("div.output", member.problem)],
  ]);

  const columns = ["Server.short", "Node", "Peer address", "Role", "Zxid", "Health.medium"];
  return [
    heading(tag, "Members", quiet(members.tolerance ?? "")),
    card(table(columns, rows, "This token may not read the members.")),
  ];
}

/** @param {Loader} loader */
export async function membersView(loader) {
  const { members } = await loader.get("members");
  return memberSection("h1", members);
}

/** @param {Loader} loader */
async function searchView(loader) {
  const { search } = loader.query;
  const [{ services }, { locks }, { sessions }, { children: keys }, { children: znodes }] = await Promise.all([
    loader.get("services", { search, limit: ROWS }),
    loader.get("locks", { search, limit: ROWS }),
    loader.get("sessions", { search, limit: ROWS }),
    loader.scan("keys", { search }, ROWS),
    loader.scan("znodes", { search }, ROWS),
  ]);

  /** @type {<Row>(title: string, view: string, rows: Row[], draw: (rows: Row[]) => Child) => Child[]} */
  const section = (title, view, rows, draw) => {
    if (rows.length === 0) return [];
    return [heading("h2", title, rows.length === ROWS && link(href(view, { search }), "Show all")), card(draw(rows))];
  };

  const sections = [
    ...section("Services", "services", services.rows, serviceTable),
    ...section("Locks", "locks", locks.rows, lockTable),
    ...section("Keys", "keys", keys.rows, (rows) => matchTable("keys", rows)),
    ...section("ZooKeeper nodes", "znodes", znodes.rows, (rows) => matchTable("znodes", rows)),
    ...section("Sessions", "sessions", sessions.rows, sessionTable),
  ];
  return [heading("h1", `Results for “${search}”`), ...sections, sections.length === 0 && card(note("Nothing matches."))];
}
