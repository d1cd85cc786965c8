// The list of services, and one service's instances.

/** @import { Loader } from "./api.js" */
/** @import { Check, Instance, Meta, Service } from "./state.js" */
import { href } from "./api.js";
import { badge, caption, card, element, heading, link, number, pager, quiet, size, table, wrappable } from "./parts.js";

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
 * The first distinct outputs of some failing checks.
 * @param {string[]} outputs
 */
export const outputLines = (outputs) => [...new Set(outputs)].slice(0, 2).map((output) => element("div.output", wrappable(output)));

/** @param {Service} service */
export const failures = ({ instances }) => outputLines(instances.rows.flatMap((instance) => instance.problems));

/** @param {Meta} meta */
export const metaLines = (meta) => meta.map(([key, value]) => element("div.output", wrappable(`${key}=${value}`)));

/** @param {string} name */
export const hostLink = (name) => link(href("hosts", { path: name }), wrappable(name));

/** @param {Instance} instance */
export function endpoint({ address, port }) {
  const host = address.includes(":") ? `[${address}]` : address;
  return port ? `${host}:${port}` : host;
}

/** @param {Service[]} services */
export function serviceTable(services) {
  const rows = services.map((service) => [
    serviceLink(service),
    conditionBadge(service),
    instanceCounts(service),
    failures(service),
  ]);
  return table(["Service.name", "Health", "Instances.short", "Failing checks.wide"], rows);
}

/** @param {Loader} loader */
export async function servicesView(loader) {
  if (loader.query.path) return serviceView(loader);

  const { services } = await loader.get("services");
  return [
    heading("h1", "Services", size(services, ", the least healthy first")),
    card(serviceTable(services.rows), pager(services), caption(services, "services")),
  ];
}

/** @param {Loader} loader */
async function serviceView(loader) {
  const { service, visibility } = await loader.get("service");
  const title = [link(href("services"), "Services"), quiet(" / "), ...wrappable(loader.query.path)];
  const remark = caption({ total: service?.instances.total ?? 0, visibility }, "instances", "This service does not exist.");
  if (!service) return [heading("h1", title), card(remark)];

  const columns = ["Instance.name", "Health", "Host and address", "Weight.number", "Checks.wide"];
  return [
    heading("h1", title, conditionBadge(service), quiet(instanceCounts(service))),
    card(table(columns, service.instances.rows.map(instanceCells)), pager(service.instances), remark),
  ];
}

/** @param {Instance} instance */
function instanceCells(instance) {
  const { id, tags, meta, status, node, weight, checks = [] } = instance;
  return [
    [...wrappable(id), tags.length > 0 && element("div.quiet", wrappable(tags.join(", "))), ...metaLines(meta)],
    badge(status),
    [hostLink(node), element("div.quiet", wrappable(endpoint(instance)))],
    String(weight ?? "–"),
    checks.length > 0 ? checks.map(checkLines) : quiet("none"),
  ];
}

/** @param {Check} check */
export function checkLines({ name, status, output }) {
  return element("div.check", wrappable(name), " ", badge(status), element("div.output", wrappable(output)));
}
