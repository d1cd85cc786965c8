// The list of hosts, and one host's checks and instances.

/** @import { Loader } from "./api.js" */
/** @import { Host, Instance } from "./state.js" */
import { href } from "./api.js";
import { badge, caption, card, element, fact, heading, link, note, pager, quiet, size, table, wrappable } from "./parts.js";
import { checkLines, endpoint, hostLink, metaLines, outputLines } from "./services.js";

/** @param {Host} host */
export const hostBadge = ({ status }) => (status ? badge(status) : badge("neutral", "unchecked"));

/** @param {Host[]} hosts */
export function hostTable(hosts) {
  const rows = hosts.map((host) => [hostLink(host.name), hostBadge(host), wrappable(host.address), outputLines(host.problems)]);
  return table(["Host.name", "Health", "Address", "Failing checks.wide"], rows);
}

/** @param {Loader} loader */
export async function hostsView(loader) {
  if (loader.query.path) return hostView(loader);

  const { hosts } = await loader.get("hosts");
  return [
    heading("h1", "Hosts", size(hosts, ", the least healthy first")),
    card(hostTable(hosts.rows), pager(hosts), caption(hosts, "hosts")),
  ];
}

/** @param {Loader} loader */
async function hostView(loader) {
  const { host, visibility } = await loader.get("host");
  const title = [link(href("hosts"), "Hosts"), quiet(" / "), ...wrappable(loader.query.path)];
  const absence = visibility === "full" ? "This host does not exist." : "You may not read a host of this name.";
  if (!host) return [heading("h1", title), card(note(absence))];

  const { address, meta, checks, instances } = host;
  const columns = ["Service.name", "Health", "Instance and address", "Failing checks.wide"];
  return [
    heading("h1", title, hostBadge(host)),
    card(
      element("dl", fact("Address", wrappable(address)), meta.length > 0 && fact("Meta", metaLines(meta))),
      element("dl", fact("Checks of the host", checks.length > 0 ? checks.map(checkLines) : "none")),
    ),
    heading("h2", "Instances"),
    card(table(columns, instances.rows.map(instanceCells)), pager(instances), caption(instances, "instances")),
  ];
}

/** @param {Instance} instance */
function instanceCells(instance) {
  return [
    link(href("services", { path: instance.service }), wrappable(instance.service)),
    badge(instance.status),
    [...wrappable(instance.id), element("div.quiet", wrappable(endpoint(instance)))],
    outputLines(instance.problems),
  ];
}
