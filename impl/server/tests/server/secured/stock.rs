//! The Java client and kazoo authenticate. A real ZooKeeper with the same files and flags must give the same answers.

use super::deployment::{
    self, JAAS, JAAS_FLAG, SASL_PROVIDER, SECRET, append, assert_shows_no_secret, configure,
};
use crate::tls::authority::{Authority, LOOPBACK};
use crate::zookeeper::installed::{QUICK_JVM, ZOOKEEPER_JAR, class_path_with_tls, succeeds};
use crate::zookeeper::stock::{Program, python};
use quorate_server_fixtures::client::{Client, PERSISTENT, acl, create, dial, expect_end, get, new_session};
use quorate_server_fixtures::cluster::{Cluster, Port, Server, wait_until};
use quorate_server_fixtures::operator::{quorated, run};
use quorate_skip::require;
use quorate_wire::zookeeper::Operation;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

const SOURCES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/server/secured");

/// A subject in OpenSSL's form, and the identity that Java derives from it.
const SUBJECT: &str = "/DC=test/C=DE/O=a,b;c=d/CN=alice+UID=7/emailAddress=a@b";
const CERTIFIED: &str = r"x509:1.2.840.113549.1.9.1=#1603614062,CN=alice+UID=7,O=a\,b\;c\=d,C=DE,DC=test";

struct Deployment {
    cluster: Cluster,
    secure_ports: Vec<Port>,
    jvm_flags: String,
}

impl Deployment {
    fn new(count: u64, authority: &Authority, more_flags: &str) -> Deployment {
        let cluster = configure(count, SASL_PROVIDER);
        let secure_ports: Vec<Port> = (0..count).map(|_| Port::reserve()).collect();
        for (server, port) in cluster.servers.iter().zip(&secure_ports) {
            authority.equip(server, LOOPBACK);
            run(
                "openssl",
                server.dir(),
                &format!("pkcs12 -export -in own.pem -out own.p12 -passout pass:{SECRET}"),
            )
            .unwrap();
            append(
                server,
                &format!("secureClientPortAddress=127.0.0.1\nsecureClientPort={}", port.addr().port()),
            );
        }

        let jvm_flags = format!(
            "{JAAS_FLAG} {more_flags} -Dzookeeper.superUser=root -Dzookeeper.X509AuthenticationProvider.superUser=CN=root \
             -Dzookeeper.serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory \
             -Dzookeeper.ssl.keyStore.location=own.p12 -Dzookeeper.ssl.keyStore.password={SECRET} \
             -Dzookeeper.ssl.trustStore.location=ca.pem"
        );
        Deployment { cluster, secure_ports, jvm_flags }
    }

    fn start(&mut self) {
        deployment::start(&mut self.cluster, &self.jvm_flags);
    }

    fn start_zookeeper(&mut self) {
        let mut command = java();
        command.args(self.jvm_flags.split_whitespace()).arg("-Dzookeeper.preAllocSize=64");

        let server = &mut self.cluster[0];
        server.args =
            vec!["org.apache.zookeeper.server.ZooKeeperServerMain".to_owned(), "zoo.cfg".to_owned()];
        server.spawn_with(command);

        // While it starts, ZooKeeper may accept a connection and never answer.
        wait_until("ZooKeeper to serve", || {
            let Ok(stream) = dial(server.zk_addr()) else { return false };
            stream.set_read_timeout(Some(Duration::from_secs(5))).unwrap();
            Client::try_connect_on(stream, &new_session()).is_ok()
        });
    }

    /// Lets a client create or write a node, and expects the node's access list or an error code.
    #[track_caller]
    fn expect(&self, client: &mut Program, login: &str, request: &str, answer: &str) {
        let hosts: Vec<String> = if login.ends_with(".pem") {
            self.secure_ports.iter().map(|port| port.addr().to_string()).collect()
        } else {
            self.cluster.servers.iter().map(|server| server.zk_addr().to_string()).collect()
        };

        println!("{login}: {request}");
        client.say(&format!("{login} {} {request}", hosts.join(",")));
        client.expect(answer);
    }

    /// Creates ephemeral nodes with `CREATOR_ALL_ACL`.
    fn create_nodes(&self, client: &mut Program, prefix: &str) {
        self.expect(client, "alice", &format!("create {prefix}-sasl"), "sasl:alice");
        self.expect(client, "alice.pem", &format!("create {prefix}-x509"), CERTIFIED);
    }

    fn assert_only_owners_write(&self, client: &mut Program, prefix: &str) {
        let answers = [
            ("alice", "sasl:alice", "-102"),
            ("alice.pem", "-102", CERTIFIED),
            ("root", "sasl:alice", CERTIFIED),
            ("root.pem", "sasl:alice", CERTIFIED),
            ("bob", "-102", "-102"),
            ("bob.pem", "-102", "-102"),
            ("nobody", "-102", "-102"),
            ("wrong", "-115", "-115"),
            ("unknown", "-115", "-115"),
        ];
        for (login, on_sasl_node, on_x509_node) in answers {
            self.expect(client, login, &format!("write {prefix}-sasl"), on_sasl_node);
            self.expect(client, login, &format!("write {prefix}-x509"), on_x509_node);
        }
        self.expect(client, "nobody", "create /nobody", "-114");
    }
}

fn java() -> Command {
    let mut command = Command::new("java");
    command.args(QUICK_JVM).args(["-cp", &class_path_with_tls()]);
    command
}

/// The running clients, each with the prefix of its nodes.
type Clients = [(Program, &'static str); 2];

/// One test has all steps, since each JVM takes seconds to start.
#[test]
fn stock_clients_authenticate_as_on_zookeeper() {
    let Some((authority, mut kazoo)) = Authority::new("ours").zip(python()) else { return };
    let has_java = Path::new(ZOOKEEPER_JAR).exists() && succeeds("javac", &["-version"]);
    let has_sasl = succeeds(kazoo.get_program().to_str().unwrap(), &["-c", "import puresasl"]);
    if !require(has_java, "zookeeper and default-jdk-headless") || !require(has_sasl, "python3-pure-sasl") {
        return;
    }

    let home = Server::new(0);
    home.write("jaas.conf", JAAS);
    home.write("ca.pem", authority.certificate());
    for (file, subject) in [("alice.pem", SUBJECT), ("bob.pem", "/CN=bob"), ("root.pem", "/CN=root")] {
        home.write(file, authority.issue(&format!("{LOOPBACK} -subj {subject}")).concat());
    }
    let mut clients = [
        (
            Program::start(
                java().args([JAAS_FLAG, &format!("{SOURCES}/Logins.java")]).current_dir(home.dir()),
            ),
            "/java",
        ),
        (Program::start(kazoo.arg(format!("{SOURCES}/client.py")).current_dir(home.dir())), "/kazoo"),
    ];

    // The deployments keep their ports for as long as the clients try to reconnect.
    let mut replicated = Deployment::new(3, &authority, "");
    let [mut reference, mut imported] = [""; 2].map(|flags| Deployment::new(1, &authority, flags));
    let [mut strict_reference, mut strict] = ["-Dzookeeper.sessionRequireClientSASLAuth=true"; 2]
        .map(|flags| Deployment::new(1, &authority, flags));

    reference.start_zookeeper();
    for (client, prefix) in &mut clients {
        reference.create_nodes(client, prefix);
        reference.assert_only_owners_write(client, prefix);
    }
    identities_survive_an_import(&mut reference, &mut imported, &mut clients);
    identities_survive_failovers(&mut replicated, &mut clients);

    strict_reference.start_zookeeper();
    only_sasl_users_are_served(&strict_reference, &mut clients);
    strict.start();
    only_sasl_users_are_served(&strict, &mut clients);
    drop(clients);
}

fn identities_survive_an_import(source: &mut Deployment, target: &mut Deployment, clients: &mut Clients) {
    let mut client = Client::connect(source.cluster[0].zk_addr());
    for holder in ["sasl:alice", CERTIFIED] {
        let (scheme, id) = holder.split_once(':').unwrap();
        let path = &format!("/kept-{scheme}");
        client.ok(create(path, b"", PERSISTENT));
        client.ok(Operation::SetAcl { path, acl: acl(31, scheme, id), version: -1 });
    }
    source.cluster[0].kill();

    quorated(target.cluster[0].dir(), &format!("import {}", source.cluster[0].data_dir().display())).unwrap();
    target.start();
    for (client, _) in clients {
        target.assert_only_owners_write(client, "/kept");
    }
}

fn identities_survive_failovers(deployment: &mut Deployment, clients: &mut Clients) {
    deployment.start();
    for (client, prefix) in clients.iter_mut() {
        deployment.create_nodes(client, prefix);
    }

    // Each server fails in its turn, so every session moves.
    let leader = deployment.cluster.leader();
    for offset in 0..3 {
        deployment.cluster[(leader + offset) % 3].kill();
        deployment.cluster.leader();
        for (client, prefix) in clients.iter_mut() {
            deployment.assert_only_owners_write(client, prefix);
        }
        deployment.start();
    }

    for server in &deployment.cluster.servers {
        assert_shows_no_secret(server);
    }
}

fn only_sasl_users_are_served(deployment: &Deployment, clients: &mut Clients) {
    for (client, prefix) in clients.iter_mut() {
        deployment.expect(client, "alice", &format!("create {prefix}"), "sasl:alice");
    }

    // Kazoo 2.8 does not know the code -124.
    let [(java, _), _] = clients;
    for (login, answer) in [("bob", "-102"), ("nobody", "-124"), ("alice.pem", "-124"), ("wrong", "-115")] {
        deployment.expect(java, login, "write /java", answer);
    }

    // The Java client reports any failed exchange as -115.
    for request in [get("/"), Operation::Sasl(Some(b"username=\"alice\""))] {
        let mut client = Client::connect(deployment.cluster[0].zk_addr());
        client.ok(Operation::Sasl(Some(b"")));

        let reply = client.call(request).header;
        assert_eq!((reply.error, reply.zxid), (-124, 0));
        expect_end(&mut client.stream);
    }
}
