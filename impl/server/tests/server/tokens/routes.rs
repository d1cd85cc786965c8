//! Tries every route with no token, a wrong one and a narrow one. The routes are those that the running program logs
//! from its routers, so a new one fails this test until `routes.txt` has a row for it.

use super::{REGISTER, SECRET, WEB, client, secret, start, start_agent, token};
use crate::reference::{self, Consul};
use quorate_core::catalog::{Inventory, Node, Operation, Query};
use quorate_core::node::{CatalogRequest, Consistency};
use quorate_server_fixtures::cluster::{Cluster, DEADLINE, Port, Server, http_get};
use quorate_server_fixtures::rest::Rest;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};

/// Part of every record that the token `web` may not read.
const MARK: &str = "CLASSIFIED";
const FAR_ID: &str = "11111111-2222-3333-4444-555555555555";
const METHODS: [&str; 5] = ["GET", "PUT", "POST", "DELETE", "PATCH"];

/// Every right, but by rules.
const WIDE: &str = "
key_prefix.'' = 'write'
service_prefix.'' = 'write'
node_prefix.'' = 'write'
session_prefix.'' = 'write'
agent_prefix.'' = 'write'
operator = 'read'";

#[derive(Debug)]
pub(crate) struct Row {
    pub(crate) method: &'static str,
    pub(crate) route: &'static str,
    rest: &'static str,
    status: u16,
    pub(crate) kind: &'static str,
    body: String,
}

impl Row {
    fn parse(line: &'static str) -> Row {
        let words: Vec<&str> = line.split_whitespace().collect();
        let (route, rest) = words[1].split_once('|').unwrap_or((words[1], ""));
        Row {
            method: words[0],
            route,
            rest,
            status: words[2].parse().unwrap(),
            kind: words[3],
            body: words[4..].join(" "),
        }
    }

    /// The log names an endpoint of Consul's API with its method, and any other route without.
    pub(crate) fn name(&self) -> String {
        if self.route.starts_with("/v1/") {
            format!("{} {}", self.method, self.route)
        } else {
            self.route.to_owned()
        }
    }

    fn encoded_body(&self) -> Vec<u8> {
        let request = match self.body.as_str() {
            "READ" => CatalogRequest::Read {
                query: Query::Services,
                consistency: Consistency::Stale,
                seen: 0,
                cached: 0,
            },
            "HEARTBEAT" => CatalogRequest::HostHeartbeat { node: "far".into(), id: FAR_ID.into() },
            "INVENTORY" => {
                let mut node = Node::new("far", "192.0.2.9");
                node.id = FAR_ID.into();
                let inventory = Inventory::new(node.into(), Vec::new(), 3_600_000);
                CatalogRequest::Execute(
                    vec![Operation::SyncHost(inventory.into(), 0)].into(),
                    Consistency::Default,
                )
            }
            text => return text.into(),
        };
        postcard::to_vec(&request).unwrap()
    }
}

pub(crate) fn rows() -> Vec<Row> {
    let lines = include_str!("routes.txt").lines();
    lines.filter(|line| !line.is_empty() && !line.starts_with('#')).map(Row::parse).collect()
}

pub(crate) fn logged_routes(process: &Server) -> BTreeSet<String> {
    process.wait_for_log("/v1/{*path}");

    let mut routes = BTreeSet::new();
    for line in process.log().lines().filter(|line| line.contains(" routes=")) {
        // The fallbacks only answer 404, except that of ZooKeeper's admin port, which has its own test.
        let router = line.split("fallback_router").next().unwrap();
        let quoted = router.split('"').skip(1).step_by(2);
        routes.extend(quoted.filter(|text| text.contains('/')).map(str::to_owned));
    }

    assert!(routes.remove("/v1/{*path}") && routes.contains("GET /v1/kv/"), "{routes:?}");
    routes
}

/// A server or an agent, with records inside and outside the scope of `web`.
struct Subject {
    address: SocketAddr,
    node: &'static str,
    root: Rest,
    session: String,
}

impl Subject {
    fn new(address: SocketAddr, node: &'static str) -> Subject {
        let mut subject = Subject { address, node, root: client(address, "root"), session: String::new() };
        subject.fill();
        subject
    }

    fn fill(&mut self) {
        self.root.put("kv/web/k", "own");
        for key in ["hidden/k", "hidden/CLASSIFIED", "web/private/CLASSIFIED"] {
            self.root.put(&format!("kv/{key}"), MARK);
        }

        let check = json!({"TTL": "1h", "Status": "passing", "Notes": MARK});
        self.root.put(REGISTER, json!({"ID": "other", "Name": "hidden", "Tags": [MARK], "Check": check}));
        for (id, name) in [("other", "hidden"), ("web", "web")] {
            let service = json!({"ID": id, "Service": name});
            self.root.put(
                "catalog/register",
                json!({"Node": "far", "ID": FAR_ID, "Address": MARK, "Service": service}),
            );
        }
        let alive = json!({"CheckID": "serfHealth", "Status": "passing"});
        self.root.put("catalog/register", json!({"Node": "member", "Address": MARK, "Check": alive}));

        let session = self.root.put("session/create", json!({"Name": MARK, "Node": "far", "Checks": []}));
        self.session = session["ID"].as_str().unwrap().to_owned();
    }

    fn contents(&mut self) -> Vec<Value> {
        let lists = [
            "kv/?recurse",
            "catalog/nodes",
            "catalog/services",
            "catalog/node/far",
            "health/state/any",
            "session/list",
            "agent/services",
            "agent/checks",
        ];
        lists.iter().map(|path| self.root.call("GET", path, "").json()).collect()
    }

    fn path(&self, row: &Row) -> String {
        let rest =
            row.rest.replace("SESSION", &self.session).replace("NODE", self.node).replace("FAR_ID", FAR_ID);
        format!("{}{rest}", row.route)
    }

    /// The status and the whole text of the response, which may be binary.
    fn send(&self, method: &str, row: &Row, token: Option<&str>) -> (u16, String) {
        let body = row.encoded_body();
        let mut head = format!("{method} {} HTTP/1.0\r\nHost: localhost\r\n", self.path(row));
        if let Some(name) = token {
            head += &format!("Authorization: Bearer {}\r\n", secret(name));
        }
        head += &format!("Content-Length: {}\r\n\r\n", body.len());

        let mut stream = TcpStream::connect(self.address).unwrap();
        stream.set_read_timeout(Some(DEADLINE)).unwrap();
        stream.write_all(&[head.as_bytes(), &body].concat()).unwrap();
        let mut bytes = Vec::new();
        stream.read_to_end(&mut bytes).unwrap();

        let text = String::from_utf8_lossy(&bytes).into_owned();
        assert!(!text.contains(SECRET), "{row:?}: {text}");
        (text[9..12].parse().unwrap(), text)
    }

    fn try_without_the_right(&self, row: &Row) {
        for token in [None, Some("wrong"), Some("web")] {
            let expected = if token == Some("web") || row.kind == "public" { row.status } else { 403 };
            let (status, text) = self.send(row.method, row, token);
            assert!(status == expected && !text.contains(MARK), "{row:?} with {token:?}: {text}");

            // The log does not say which methods the other routes have.
            if !row.route.starts_with("/v1/") {
                for method in METHODS.into_iter().filter(|method| *method != row.method) {
                    let (status, text) = self.send(method, row, token);
                    assert!(matches!(status, 403 | 405), "{method} {row:?} with {token:?}: {text}");
                }
            }
        }
    }

    fn try_row(&mut self, row: &Row) {
        let before = self.contents();
        self.try_without_the_right(row);
        assert_eq!(self.contents(), before, "{row:?}");

        // The same request succeeds with the right, so it was the scope that stopped it.
        let (status, text) =
            self.send(row.method, row, Some(if row.kind == "admin" { "admin" } else { "wide" }));
        let is_unhealthy = status == 503 && row.route.starts_with("/v1/agent/health/");
        let success = if row.kind == "public" { row.status } else { 200 };
        assert!(status == success || is_unhealthy, "{row:?}: {text}");
        match row.kind {
            "reads" => {
                assert!(text.contains(MARK), "{row:?}: {text}");
                // That reply is in the cache.
                self.try_without_the_right(row);
            }
            "writes" => {
                assert_ne!(self.contents(), before, "{row:?}");
                self.fill();
            }
            _ => {}
        }
    }
}

fn try_every_route(process: &Server, node: &'static str) {
    let mut subject = Subject::new(process.http_addr(), node);
    let rows = rows();
    let routes = logged_routes(process);
    let missing = &routes - &rows.iter().map(Row::name).collect();
    assert!(missing.is_empty(), "routes.txt has no row for {missing:?}");

    for row in &rows {
        if routes.contains(&row.name()) {
            subject.try_row(row);
        } else {
            assert_eq!(subject.send(row.method, row, Some("root")).0, 404, "the log lacks {row:?}");
        }
    }
    assert!(!process.log().contains(SECRET));
}

fn start_with_tokens() -> Cluster {
    start(
        &(token("web", WEB) + &token("wide", WIDE)),
        "admin_token_file = 'admin'\nzk_admin_addr = '127.0.0.1:0'",
    )
}

#[test]
fn no_route_of_a_server_reaches_beyond_the_scope() {
    try_every_route(&start_with_tokens()[0], "server-1");
}

#[test]
fn no_route_of_an_agent_lends_its_own_rights() {
    let cluster = start_with_tokens();
    let agent = start_agent(&cluster, "root");
    agent.wait_until_ready();

    try_every_route(&agent, "host-1");
    assert!(!cluster[0].log().contains(SECRET));
}

#[test]
fn the_admin_port_shows_no_secret_and_nothing_of_the_catalog() {
    let port = Port::reserve();
    let settings = format!(
        "admin_token_file = 'admin'\nsuper_digest = 'super:{SECRET}'\nzk_admin_addr = '{}'",
        port.addr()
    );
    let cluster = start(&token("web", WEB), &settings);
    let mut subject = Subject::new(cluster[0].http_addr(), "server-1");
    let before = subject.contents();

    let (_, index) = http_get(port.addr(), "/commands").unwrap();
    let commands: Vec<&str> = index.split('"').skip(1).step_by(2).collect();
    assert!(commands.contains(&"/commands/configuration"), "{index}");
    for command in commands {
        let (_, text) = http_get(port.addr(), command).unwrap();
        assert!(text.contains(r#""error" : null"#), "{command}: {text}");
        for hidden in [SECRET, MARK, FAR_ID, "hidden", &subject.session] {
            assert!(!text.contains(hidden), "{command}: {text}");
        }
    }

    // The port has none of the other routes.
    subject.address = port.addr();
    for row in rows() {
        for token in [None, Some("root")] {
            let (status, text) = subject.send(row.method, &row, token);
            assert!(matches!(status, 404 | 405), "{row:?}: {text}");
        }
    }
    assert_eq!(subject.contents(), before);
}

#[test]
fn consul_gives_the_same_statuses_but_for_the_documented_differences() {
    if !quorate_skip::require(
        reference::version().is_some_and(|version| version.starts_with("1.7.")),
        "Consul 1.7",
    ) {
        return;
    }
    let rules = r#"
        key_prefix "web/" { policy = "write" }
        key_prefix "web/private/" { policy = "deny" }
        key_prefix "shared/" { policy = "read" }
        service "web" { policy = "write" }
        node "server-1" { policy = "read" }
        session "server-1" { policy = "write" }"#;
    let (consul, mut root) = Consul::start_with_token(Some(&secret("root")));
    root.put("acl/policy", json!({"Name": "web", "Rules": rules}));
    let created = root.put("acl/token", json!({"Policies": [{"Name": "web"}]}));
    let mut web = Rest::new(consul.http_addr());
    web.headers = format!("X-Consul-Token: {}\r\n", created["SecretID"].as_str().unwrap());

    let mut subject = Subject::new(consul.http_addr(), "server-1");
    let mut differences = Vec::new();
    for row in rows() {
        let path = subject.path(&row);
        let Some(path) = path.strip_prefix("/v1/") else { continue };
        let status = web.call(row.method, path, &row.body).status;
        if status != row.status {
            differences.push(format!("{status} {path} {}", row.body).trim().to_owned());
            subject.fill();
        }
    }

    let documented = [
        r#"200 txn [{"KV": {"Verb": "get", "Key": "hidden/CLASSIFIED"}}]"#,
        r#"200 txn [{"Node": {"Verb": "get", "Node": {"Node": "far"}}}]"#,
        r#"200 txn [{"Service": {"Verb": "delete", "Node": "far", "Service": {"ID": "other", "Service": "web"}}}]"#,
        r#"200 agent/service/register {"Name": "web", "Check": {"CheckID": "service:other", "TTL": "1h"}}"#,
    ];
    assert_eq!(differences, documented);
}
