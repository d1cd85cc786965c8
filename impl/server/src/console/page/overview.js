// The first view, which puts problems first; the members; and the search through everything.

/** @import { Loader } from "./api.js" */
/** @import { Child } from "./parts.js" */
/** @import { Count, Host, Member, Members, Overview, Server, Service, Visible } from "./state.js" */
import { href } from "./api.js";
import { hostBadge, hostTable } from "./hosts.js";
import { lockCaptions, lockTable, sessionTable } from "./locks.js";
import { amount, badge, caption, card, element, heading, link, note, number, plural, quiet, table, wrappable } from "./parts.js";
import { conditionBadge, failures, hostLink, instanceCounts, outputLines, serviceLink, serviceTable } from "./services.js";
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
    card(lockTable(locks.rows), lockCaptions(locks)),
  ];
}

/** @param {Overview & Server} overview */
function problemSection({ members, hosts, services, quota_problem: quota, obstacle }) {
  // A quota that is reached is one problem, and not one of each member.
  const unwell = members.rows.filter((member) => member.problem && !(quota && member.cause === "quota"));
  const summary = [
    obstacle && unwell.length === 0 && "this server is not ready",
    quota && "the quota is reached",
    services.down > 0 && `${plural(services.down, "service is", "services are")} down`,
    unwell.length > 0 && `${plural(unwell.length, "member has", "members have")} a problem`,
    hosts.failing > 0 && `${plural(hosts.failing, "host has", "hosts have")} a failing check`,
    services.degraded > 0 && `${plural(services.degraded, "service is", "services are")} degraded`,
  ].filter(Boolean).join(", ");

  const unseen = unseenHealth(members, hosts, services);
  if (summary === "" && unseen) return [heading("h1", "Health is unknown"), card(note(`${unseen} What you may read has no problem.`))];
  if (summary === "") return [heading("h1", "No problems", badge("passing", "every member is healthy, and no check fails"))];

  const unlistedServices = services.down + services.degraded - ROWS;
  const problems = card(
    quota && problem(badge("critical", "quota"), "The data cannot grow", "", outputLines([quota])),
    services.rows.filter((service) => service.condition === "down").map(serviceProblem),
    unwell.map((member) => memberProblem(member, members)),
    hosts.rows.filter((host) => host.problems.length > 0).map(hostProblem),
    services.rows.filter((service) => service.condition === "degraded").map(serviceProblem),
    hosts.failing > ROWS && note(link(href("hosts"), plural(hosts.failing - ROWS, "more failing host"))),
    unlistedServices > 0 && note(link(href("services"), plural(unlistedServices, "more failing service"))),
    unseen && note(`${unseen} There may be more problems.`),
  );
  return [heading("h1", summary.charAt(0).toUpperCase() + summary.slice(1)), problems.hasChildNodes() && problems];
}

/**
 * Says which problems the caller could not see. A service is only as visible as its hosts.
 * @param {Visible} members
 * @param {Visible} hosts
 * @param {Visible} services
 */
function unseenHealth(members, hosts, services) {
  const unseen = [
    services.visibility !== "full" && (hosts.visibility === "hidden" ? "the checks" : "all checks"),
    members.visibility !== "full" && "the members",
  ].filter(Boolean);
  return unseen.length > 0 && `You may not read ${unseen.join(", or ")}.`;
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

/** @param {Host} host */
const hostProblem = (host) => problem(hostBadge(host), hostLink(host.name), `host at ${host.address}`, outputLines(host.problems));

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
 * @param {string} label
 * @param {Count & Visible} count
 * @param {number} [part]
 */
function tile(view, label, count, part) {
  const value = part === undefined ? amount(count) : `${number(part)} of ${amount(count)}`;
  const scope = count.visibility === "partial" ? " (visible)" : "";
  return link(href(view), [element("strong", count.visibility === "hidden" ? "hidden" : value), quiet(label + scope)], "a.card");
}

/** @param {Overview} overview */
function tiles({ members, hosts, services, locks, counts }) {
  const healthyMembers = members.rows.filter((member) => member.healthy).length;
  const healthyServices = services.total - services.down - services.degraded;
  return element(
    "div.tiles",
    tile("members", "Healthy members", members, healthyMembers),
    tile("hosts", "Failing hosts", hosts, hosts.failing),
    tile("services", "Healthy services", services, healthyServices),
    tile("locks", "Held locks", locks),
    tile("keys", "Keys", counts.keys),
    tile("znodes", "ZooKeeper nodes", counts.znodes),
    tile("sessions", "Sessions", counts.sessions),
  );
}

/**
 * @param {"h1" | "h2"} tag
 * @param {Members} members
 */
function memberSection(tag, members) {
  const rows = members.rows.map((member) => [
    [member.id, member.own && quiet(" (this one)")],
    member.node ? hostLink(member.node) : "–",
    // A single server may have no port for peers.
    member.address.endsWith(":0") ? "–" : wrappable(member.address),
    member.role === "leader" ? badge("accent", "leader") : member.role,
    member.zxid ?? "–",
    [memberBadge(member), element("div.output", member.problem)],
  ]);

  const columns = ["Server.short", "Host", "Peer address", "Role", "Zxid", "Health.medium"];
  return [
    heading(tag, "Members", quiet(members.tolerance ?? "")),
    card(table(columns, rows), caption(members, "members")),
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
  const [{ hosts }, { services }, { locks }, { sessions }, keys, znodes] = await Promise.all([
    loader.get("hosts", { search, limit: ROWS }),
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
    ...section("Hosts", "hosts", hosts.rows, hostTable),
    ...section("Locks", "locks", locks.rows, lockTable),
    ...section("Keys", "keys", keys.children.rows, (rows) => matchTable("keys", rows)),
    ...section("ZooKeeper nodes", "znodes", znodes.children.rows, (rows) => matchTable("znodes", rows)),
    ...section("Sessions", "sessions", sessions.rows, sessionTable),
  ];
  const seesAll = [hosts, services, locks, sessions, keys, znodes].every(({ visibility }) => visibility === "full");
  const remark = caption({ total: sections.length, visibility: seesAll ? "full" : "partial" }, "results");
  return [heading("h1", `Results for “${search}”`), ...sections, remark && card(remark)];
}
