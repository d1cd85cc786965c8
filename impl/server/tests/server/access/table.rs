//! Tries each family of requests on each listener, as each caller, in each secured configuration, with and without a
//! quorum. The listeners and routes are those that the program itself names, so a new one fails until it has a row.

use super::caller::{CALLERS, Caller, HOST, PEER_SECRET, issue_all};
use super::peer::Peer;
use crate::consul::dns::{dig, has_dig};
use crate::hosts::agent_of;
use crate::secured::deployment::{append, configure, log_in, spawn, start};
use crate::tokens::routes::{Row, logged_routes, rows};
use crate::tokens::{WEB, secret, token};
use crate::zookeeper::installed::SUPER;
use quorate_server_fixtures::certificates::Certificates;
use quorate_server_fixtures::client::{
    Client, PERSISTENT, acl, create, dial, four_letters, get, new_session, set,
};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::operator::quorated;
use quorate_wire::zookeeper::{Connect, Operation};
use std::io::{Read, Write};
use std::net::SocketAddr;
use tokio::runtime::Runtime;

const MARK: &str = "CLASSIFIED";

/// Every configuration opens every listener.
const LINES: &str = "metricsProvider.httpHost=127.0.0.1 secureClientPortAddress=127.0.0.1 secureClientPort=0 \
    ssl.keyStore.location=own.pem ssl.trustStore.location=ca.pem \
    ssl.quorum.keyStore.location=own.pem ssl.quorum.trustStore.location=ca.pem";
const FLAGS: &str = "--https-addr=127.0.0.1:0 --dns-addr=127.0.0.1:0 --zk-admin-addr=127.0.0.1:0";

/// The lines of `zoo.cfg` and the flags.
fn settings(configuration: &str) -> String {
    let sasl = "ssl.clientAuth=none sslQuorum=true superUser=root --jaas-file=jaas.conf";
    let token =
        "ssl.clientAuth=none --peer-secret-file=secret --http-token-file=root --admin-token-file=root";
    match configuration {
        "digest" => "ssl.clientAuth=none sslQuorum=true".to_owned(),
        "sasl" => format!("{sasl} --peer-secret-file=secret"),
        "required" => format!("{sasl} sessionRequireClientSASLAuth=true --peer-tls-name=peer.test"),
        "x509" => "sslQuorum=true X509AuthenticationProvider.superUser=CN=admin --require-auth=x509 \
                   --https-client-ca-file=ca.pem"
            .to_owned(),
        "token" => token.to_owned(),
        _ => format!("{token} --acl-file=acl.toml"),
    }
}

fn families(listener: &str) -> &'static [&'static str] {
    match listener {
        "zookeeper" | "zookeeper-tls" => &["words", "read", "write", "protected"],
        "zookeeper-admin" => &["commands"],
        "peers" => &["join", "replicate", "recover"],
        "http" | "https" => &["public", "get", "put", "znodes", "status", "backup", "members"],
        "agent-http" => &["public", "get", "put", "znodes"],
        "dns" | "agent-dns" => &["resolve"],
        _ => panic!("the listener {listener} needs rows in table.txt"),
    }
}

fn family_of(row: &Row) -> &'static str {
    match (row.kind, row.method, row.route) {
        ("public", ..) => "public",
        ("admin", "GET", "/admin/v1/status" | "/admin/v1/members") => "status",
        ("admin", ..) => "backup",
        (_, "GET", _) => "get",
        _ => "put",
    }
}

fn is_expected(key: [&str; 3], caller: &Caller) -> bool {
    let has = |list: &str, name| list == "*" || list.split(',').any(|listed| listed == name);
    let lines = include_str!("table.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let mut rows = lines.map(|line| line.split_whitespace().collect::<Vec<_>>());
    let row = rows.find(|row| row.iter().zip(key).all(|(list, name)| has(list, name)));
    has(row.unwrap_or_else(|| panic!("table.txt has no row for {key:?}"))[3], caller.name)
}

/// Two servers with a node that only the caller `client` may read. It is created before they are secured.
fn deploy(settings: &str, certificates: &Certificates) -> Cluster {
    let mut cluster = configure(2, "");
    start(&mut cluster, "");
    let mut client = Client::connect(cluster[0].zk_addr());
    client.ok(create("/protected", MARK.as_bytes(), PERSISTENT));
    client.ok(Operation::SetAcl { path: "/protected", acl: acl(31, "digest", SUPER.1), version: -1 });

    let line = |server: &Server| format!("server.{}={HOST}:{}:1 ", server.id, server.peer_addr().port());
    let members: String = cluster.servers.iter().map(line).collect();
    for server in &mut cluster.servers {
        server.kill();
        server.write("own.pem", certificates.read("server"));
        server.write("ca.pem", certificates.read("ca") + &certificates.read("listed"));
        server.write("secret", PEER_SECRET);
        server.write("root", secret("root"));
        server.write("acl.toml", token("web", WEB));

        let flag = server.args.iter().position(|arg| arg == "--http-addr").unwrap();
        server.args.drain(flag..flag + 2);
        let port = server.http_addr().port();
        for word in format!("{members}{LINES} {FLAGS} {settings} metricsProvider.httpPort={port}").split(' ')
        {
            if word.starts_with("--") { server.add_args(&[word]) } else { append(server, word) }
        }
    }
    start(&mut cluster, "");
    cluster
}

/// The listeners that a process has announced. There must be one for each flag with an address to listen on.
fn listeners(process: &Server) -> Vec<(String, SocketAddr)> {
    let (prefix, help) = if process.args[0] == "agent" { ("agent-", "agent --help") } else { ("", "--help") };
    let line = std::fs::read_to_string(process.dir().join("stdout")).unwrap();
    let pairs = line.split_whitespace().filter_map(|word| word.split_once('='));
    let all: Vec<_> =
        pairs.map(|(name, address)| (format!("{prefix}{name}"), address.parse().unwrap())).collect();
    assert_eq!(
        all.len(),
        quorated(process.dir(), help).unwrap().matches("-addr <HOST:PORT").count(),
        "{line}"
    );
    all
}

/// One caller at one listener. Its requests return `None` if they are refused.
struct Visit<'v> {
    process: &'v Server,
    settings: &'v str,
    caller: Caller,
    address: SocketAddr,
}

impl Visit<'_> {
    fn http(&self, method: &str, path: &str) -> Option<String> {
        let token = self.caller.token.map(secret).unwrap_or_default();
        let request =
            format!("{method} {path} HTTP/1.0\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n\r\n");
        let mut stream = dial(self.address).unwrap();
        stream.write_all(request.as_bytes()).ok()?;
        let mut bytes = Vec::new();
        let _ = stream.read_to_end(&mut bytes);
        (bytes.get(9..12)? != b"403").then(|| String::from_utf8_lossy(&bytes).into_owned())
    }

    fn zookeeper(&self, operation: Operation) -> Option<()> {
        let mut client =
            Client::try_connect(self.address, &Connect { read_only: true, ..new_session() }).ok()?;
        if let Some(login) = self.caller.login.filter(|_| self.settings.contains("--jaas-file")) {
            log_in(&mut client, login);
        }
        if self.caller.name == "client" {
            client
                .try_call(Operation::Auth { scheme: "digest", credentials: Some(SUPER.0.as_bytes()) })
                .ok()?;
        }
        (client.try_call(operation).ok()?.error() == 0).then_some(())
    }

    fn is_admitted(&self, family: &str) -> bool {
        let secret = self.settings.contains("--peer-secret-file").then_some(self.caller.peer_secret);
        let id = 10 + CALLERS.iter().position(|caller| caller.name == self.caller.name).unwrap() as u16;
        let peer = Peer { address: self.address, secret, id };
        let shows = |path, text| self.http("GET", path).is_some_and(|reply| reply.contains(text));

        match family {
            "words" => four_letters(self.address, "conf").is_ok_and(|reply| !reply.is_empty()),
            "read" => self.zookeeper(get("/")).is_some(),
            "write" => self.zookeeper(set("/", b"")).is_some(),
            "protected" => self.zookeeper(get("/protected")).is_some(),
            "commands" => shows("/commands/ruok", "ruok"),
            "join" => peer.join().is_some(),
            "replicate" => peer.replicate(([127, 0, 0, 9], self.process.peer_addr().port()).into()).is_some(),
            "recover" => peer.recover().is_some(),
            "public" => shows("/healthz", "ok") && self.http("GET", "/v1/status/peers").is_some(),
            "get" => shows("/v1/agent/services", "200 OK"),
            "put" => self.http("PUT", "/v1/kv/web/k").is_some(),
            "znodes" => shows("/ui/state?view=znodes&path=/protected", MARK),
            "status" => self.http("GET", "/admin/v1/status").is_some(),
            "backup" => shows("/admin/v1/snapshot?stale", MARK),
            "members" => self.http("POST", "/admin/v1/members").is_some(),
            "resolve" => !dig(self.process, "+short server-1.node.consul").is_empty(),
            _ => panic!("the family {family} has no request"),
        }
    }

    /// The requests whose outcome differs from the table.
    fn surprises(&self, key @ [_, family, _]: [&str; 3], routes: &[Row], has_quorum: bool) -> Vec<String> {
        let is_expected = is_expected(key, &self.caller);
        // An admitted write fails without a quorum too.
        if is_expected && !has_quorum && matches!(family, "write" | "put") {
            return Vec::new();
        }

        let mut surprises = Vec::new();
        if self.is_admitted(family) != is_expected {
            surprises.push(format!("{key:?} admits {}: {}", self.caller.name, !is_expected));
        }
        for row in routes.iter().filter(|row| !is_expected && family_of(row) == family) {
            let reply = self.http(row.method, &format!("{}?stale", row.route));
            if reply.is_some_and(|reply| !reply.contains("This server has no --acl-file")) {
                surprises.push(format!("{key:?} admits {} to {}", self.caller.name, row.name()));
            }
        }
        surprises
    }
}

struct Table {
    configuration: &'static str,
    settings: String,
    certificates: Certificates,
    runtime: Runtime,
}

impl Table {
    fn visit<'v>(
        &'v self,
        process: &'v Server,
        listener: &str,
        mut address: SocketAddr,
        caller: Caller,
    ) -> Visit<'v> {
        if matches!(listener, "zookeeper-tls" | "https")
            || (listener == "peers" && self.settings.contains("sslQuorum"))
        {
            address = caller.tunnel(address, &self.certificates, &self.runtime);
        }
        Visit { process, settings: &self.settings, caller, address }
    }

    fn assert_holds(&self, process: &Server, has_quorum: bool) {
        let mut logged = logged_routes(process);
        let mut routes = rows();
        routes.retain(|row| logged.remove(&row.name()));
        assert!(logged.is_empty(), "routes.txt has no row for {logged:?}");

        let mut surprises = Vec::new();
        for (listener, address) in listeners(process) {
            for caller in CALLERS {
                let visit = self.visit(process, &listener, address, caller);
                // Handshakes are slow, so over TLS only one caller tries every route of a family.
                let routes = if listener != "https" || caller.name == "client" { &routes[..] } else { &[] };
                for family in families(&listener) {
                    surprises.extend(visit.surprises(
                        [&listener, family, self.configuration],
                        routes,
                        has_quorum,
                    ));
                }
            }
        }
        assert!(surprises.is_empty(), "with a quorum: {has_quorum}\n{}", surprises.join("\n"));
    }
}

fn try_configuration(configuration: &'static str) {
    let Some(certificates) = super::certificates().filter(|_| has_dig()) else { return };
    issue_all(&certificates);
    let settings = settings(configuration);
    let mut cluster = deploy(&settings, &certificates);
    let table = Table { configuration, settings, certificates, runtime: Runtime::new().unwrap() };

    let mut agent = agent_of(&cluster[0].http_addr().to_string(), 1, "--log-level trace");
    if table.settings.contains("--http-token-file") {
        agent.write("conf/consul.hcl", format!("acl_agent_token = {:?}", secret("root")));
        agent.start();
        agent.wait_until_ready();
    }
    for has_quorum in [true, false] {
        if !has_quorum {
            cluster[1].kill();
            wait_until("read-only mode", || four_letters(cluster[0].zk_addr(), "isro").unwrap() == "ro");
        }
        for process in [&cluster[0], &agent].into_iter().filter(|process| process.is_running()) {
            table.assert_holds(process, has_quorum);
        }
    }

    // An empty server answers in other tasks: one while it founds a cluster, and one while it joins.
    let server = &mut cluster[0];
    let address = SocketAddr::new(HOST.parse().unwrap(), server.peer_addr().port());
    for flags in [&[][..], &["--join"]] {
        server.wipe();
        server.add_args(flags);
        spawn(server, "");
        wait_until("the peer port", || dial(address).is_ok());
        for caller in CALLERS {
            let visit = table.visit(server, "peers", address, caller);
            assert_eq!(
                visit.surprises(["peers", "recover", configuration], &[], false),
                [""; 0],
                "{flags:?}"
            );
        }
    }
}

macro_rules! configurations {
    ($($name:ident),*) => {
        $(#[test]
        fn $name() {
            try_configuration(stringify!($name));
        })*
    };
}

mod holds_with {
    use super::try_configuration;

    configurations!(digest, sasl, required, x509, token, scopes);
}
