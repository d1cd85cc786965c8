// Shows /ui/state. Every value becomes a text node, so no name or value is ever read as markup.

/** @template T @typedef {{total: number, rows: T[]}} List */
/** @typedef {Node | string} Child */
/** @typedef {{id: string, address: string, node: ?string, role: string, own: boolean, problem: ?string}} Member */
/** @typedef {{id: string, node: string, address: string, port: number, tags: string[], status: string, weight: ?number, problems: string[]}} Instance */
/** @typedef {{name: string, instances: List<Instance>, passing: number, warning: number, critical: number}} Service */
/** @typedef {{name: string, api: string, holders: string[], waiters: ?string[]}} HeldLock */
/** @typedef {{key: string, value: string, bytes: number, index: number}} Key */
/**
 * @typedef {{node: string, datacenter: string, obstacle: ?string, members: List<Member>, services: List<Service>,
 *   locks: List<HeldLock>, sessions: List<string[]>, keys: List<Key>}} State
 */

const POLL_MS = 2000;
/** @type {Map<string, boolean>} The services that the user has opened or closed. */
const toggled = new Map();
/** @type {Map<string, string>} The data that each section shows. It is redrawn only after a change, which keeps the selection. */
const shown = new Map();
let timer = 0;
let newest = 0;

/** @param {string} id */
const byId = (id) => /** @type {HTMLInputElement} */ (document.getElementById(id));

/** @param {string} tag @param {Child[]} children */
function element(tag, children, className = "") {
  const made = Object.assign(document.createElement(tag), { className });
  made.append(...children);
  return made;
}

/** @param {string} kind */
const badge = (kind, text = kind) => element("span", [text], `badge ${kind}`);

/** @param {List<unknown>} list */
function remark({ total, rows }) {
  const text = total ? `The first ${rows.length} of ${total}. Search to find the others.` : "None.";
  return total && total === rows.length ? [] : [element("p", [text], "note")];
}

/** @template T @param {List<T>} list @param {string[]} titles @param {(row: T) => (Child | Child[])[]} cells */
function table(list, titles, cells) {
  const head = element("tr", titles.map((title) => element("th", [title])));
  const rows = list.rows.map((row) => element("tr", cells(row).map((cell) => element("td", [cell].flat()))));
  return [...(rows.length ? [element("table", [head, ...rows])] : []), ...remark(list)];
}

/** @param {Service} it @param {boolean} isOpen */
function service({ name, instances, passing, warning, critical }, isOpen) {
  const counts = Object.entries({ passing, warning, critical }).filter(([, count]) => count);
  const summary = element("summary", [name, ...counts.map(([status, count]) => badge(status, `${count} ${status}`))]);
  const rows = table(instances, ["Instance", "Node", "Address", "Tags", "Weight", "Health"], (it) => [
    it.id,
    it.node,
    (it.address.includes(":") ? `[${it.address}]` : it.address) + (it.port ? `:${it.port}` : ""),
    it.tags.join(", "),
    String(it.weight ?? "–"),
    [badge(it.status), " ", it.problems.join("\n")],
  ]);
  const details = element("details", [summary, ...rows]);
  details.toggleAttribute("open", toggled.get(name) ?? isOpen);
  summary.onclick = () => void toggled.set(name, !details.hasAttribute("open"));
  return details;
}

/** @param {string} title @param {List<unknown>} list @param {() => Child[]} content */
function section(title, list, content) {
  const data = JSON.stringify(list);
  if (shown.get(title) === data) return;
  shown.set(title, data);
  byId(title.toLowerCase()).replaceChildren(element("h2", [`${title} `, element("small", [String(list.total)])]), ...content());
}

/** @param {State} state */
function show({ node, datacenter, members, services, locks, sessions, keys }) {
  byId("where").textContent = `${node} in ${datacenter}`;
  section("Members", members, () =>
    table(members, ["Server", "Node", "Address", "Role", "Connection"], (it) => [
      it.id,
      it.node ?? "",
      it.address,
      it.role === "leader" ? badge("leader") : it.role,
      it.problem ? [badge("critical", "unreachable"), " ", it.problem] : it.own ? "this server" : badge("passing", "connected"),
    ]),
  );
  const isShort = services.rows.reduce((sum, it) => sum + it.instances.total, 0) <= 30;
  section("Services", services, () => [...services.rows.map((it) => service(it, isShort)), ...remark(services)]);
  section("Locks", locks, () =>
    table(locks, ["Lock", "API", "Held by session", "Waiting, in order"], (it) => [
      it.name,
      it.api,
      it.holders.join("\n"),
      it.waiters?.join(", ") ?? element("span", ["has no queue"], "note"),
    ]),
  );
  section("Sessions", sessions, () => table(sessions, ["Session", "API", "Name", "Node", "Timeout"], (cells) => cells));
  section("Keys", keys, () => table(keys, ["Key", "Value", "Bytes", "Modify index"], (it) => [it.key, it.value, `${it.bytes}`, `${it.index}`]));
}

async function refresh() {
  clearTimeout(timer);
  const number = ++newest;
  const token = sessionStorage.getItem("token");
  let problem;
  try {
    const url = `/ui/state?search=${encodeURIComponent(byId("search").value)}`;
    const response = await fetch(url, { headers: token ? { "X-Consul-Token": token } : {}, signal: AbortSignal.timeout(10000) });
    problem = await response.text();
    if (number !== newest) return;
    byId("login").hidden = response.status !== 403;
    if (response.ok) {
      /** @type {State} */
      const state = JSON.parse(problem);
      show(state);
      problem = state.obstacle && `This server's data may be out of date: ${state.obstacle}`;
    }
  } catch (error) {
    if (number !== newest) return;
    problem = `The server does not answer (${error}).`;
  }
  Object.assign(byId("problem"), { textContent: problem, hidden: !problem });
  if (!document.hidden) timer = window.setTimeout(refresh, POLL_MS);
}

byId("search").oninput = document.onvisibilitychange = refresh;
byId("login").onsubmit = (event) => {
  event.preventDefault();
  sessionStorage.setItem("token", byId("token").value.trim());
  refresh();
};
refresh();
