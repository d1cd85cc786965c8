// The list of services, and one service's instances.

/** @import { Loader } from "./api.js" */
/** @import { Check, Instance, Service } from "./state.js" */
import { href } from "./api.js";
import { amount, badge, card, element, heading, link, note, number, pager, quiet, table, wrappable } from "./parts.js";

const TONES = { down: "critical", degraded: "warning", healthy: "passing" };

/** @param {Service} service */
export const conditionBadge = ({ condition }) => badge(TONES[condition], condition);

/** @param {Service} service */
export const serviceLink = ({ name }) => link(href("services", { path: name }), wrappable(name));

/** @param {Service} service */
export function instanceCounts({ critical, warning, passing }) {
  const counts = Object.entries({ critical, warning, passing }).filter(([, count]) => count > 0);
  return counts.map(([status, count]) => `${number(count)} ${status}`).join(", ");
}

/**
 * The first distinct outputs of a service's failing checks.
 * @param {Service} service
 */
export function failures({ instances }) {
  const outputs = new Set(instances.rows.flatMap((instance) => instance.problems));
  return [...outputs].slice(0, 2).map((output) => element("div.output", wrappable(output)));
}

/** @param {Service[]} services */
export function serviceTable(services) {
  const rows = services.map((service) => [
    serviceLink(service),
    conditionBadge(service),
    instanceCounts(service),
    failures(service),
  ]);
  return table(["Service.name", "Health", "Instances.short", "Failing checks.wide"], rows, "No services found.");
}

/** @param {Loader} loader */
export async function servicesView(loader) {
  if (loader.query.path) return serviceView(loader);

  const { services } = await loader.get("services");
  return [
    heading("h1", "Services", quiet(`${amount(services)}, the least healthy first`)),
    card(serviceTable(services.rows), pager(services)),
  ];
}

/** @param {Loader} loader */
async function serviceView(loader) {
  const { service } = await loader.get("service");
  const title = [link(href("services"), "Services"), quiet(" / "), ...wrappable(loader.query.path)];
  if (!service) return [heading("h1", title), card(note("This service has no instances that you may read."))];

  const columns = ["Instance.name", "Health", "Node and address", "Weight.number", "Checks.wide"];
  return [
    heading("h1", title, conditionBadge(service), quiet(instanceCounts(service))),
    card(table(columns, service.instances.rows.map(instanceCells), "No instances found."), pager(service.instances)),
  ];
}

/** @param {Instance} instance */
function instanceCells({ id, tags, status, node, address, port, weight, checks = [] }) {
  const host = address.includes(":") ? `[${address}]` : address;
  return [
    [...wrappable(id), element("div.quiet", wrappable(tags.join(", ")))],
    badge(status),
    [...wrappable(node), element("div.quiet", wrappable(port ? `${host}:${port}` : host))],
    String(weight ?? "–"),
    checks.length > 0 ? checks.map(checkLines) : quiet("none"),
  ];
}

/** @param {Check} check */
function checkLines({ name, status, output }) {
  return element("div.check", wrappable(name), " ", badge(status), element("div.output", wrappable(output)));
}
