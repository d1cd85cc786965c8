//! Servers that start from a `zoo.cfg` and JVM flags.

use quorate_auth::digest_md5::Answer;
use quorate_server_fixtures::client::{Client, PERSISTENT, acl, create, four_letters, get};
use quorate_server_fixtures::cluster::{Cluster, Server, program};
use quorate_wire::zookeeper::Operation;
use std::process::Command;

/// Every password in these tests contains this text.
pub(super) const SECRET: &str = "hunter2";

pub(super) const SASL_PROVIDER: &str =
    "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider";
pub(super) const JAAS_FLAG: &str = "-Djava.security.auth.login.config=jaas.conf";
pub(super) const JAAS: &str = include_str!("jaas.conf");

/// Servers that are not started, with these further lines in their files.
pub(crate) fn configure(count: u64, lines: &str) -> Cluster {
    let mut servers: Vec<Server> = (1..=count).map(Server::new).collect();
    let mut members = String::new();
    for server in servers.iter().filter(|_| count > 1) {
        members += &format!("server.{}={}:1\n", server.id, server.peer_addr());
    }

    for server in &mut servers {
        let port = server.zk_addr().port();
        let config = format!(
            "dataDir=quorated-data\nclientPortAddress=127.0.0.1\nclientPort={port}\nmaxSessionTimeout=600000\n\
             admin.enableServer=false\n4lw.commands.whitelist=*\n{members}{lines}\n"
        );
        server.write("zoo.cfg", config);
        server.write("jaas.conf", JAAS);

        let flags = format!(
            "--zoo-cfg zoo.cfg --id {} --http-addr {} --log-level trace",
            server.id,
            server.http_addr()
        );
        server.args = flags.split(' ').map(String::from).collect();
    }
    Cluster { servers }
}

pub(crate) fn append(server: &Server, lines: &str) {
    let config = std::fs::read_to_string(server.dir().join("zoo.cfg")).unwrap();
    server.write("zoo.cfg", format!("{config}{lines}\n"));
}

pub(crate) fn spawn(server: &mut Server, jvm_flags: &str) {
    let mut command = Command::new(program());
    command.env("SERVER_JVMFLAGS", jvm_flags).env_remove("JVMFLAGS");
    server.spawn_with(command);
}

/// Starts the servers that are not running, and waits until all are ready.
pub(crate) fn start(cluster: &mut Cluster, jvm_flags: &str) {
    for server in cluster.servers.iter_mut().filter(|server| !server.is_running()) {
        spawn(server, jvm_flags);
    }
    for server in &cluster.servers {
        server.wait_until_ready();
    }
}

#[track_caller]
pub(super) fn assert_refused(server: &mut Server, jvm_flags: &str, reason: &str) {
    spawn(server, jvm_flags);
    assert_eq!(server.wait_for_exit().code(), Some(2));
    assert!(server.log().contains(reason), "expected {reason:?}");
    assert!(!server.log().contains(SECRET));
}

/// Makes the directory of a stopped server look like one of the first release.
pub(crate) fn make_oldest(server: &Server) {
    for marker in ["origin.toml", "strict.toml"] {
        std::fs::remove_file(server.data_dir().join(marker)).unwrap();
    }
}

/// Asserts that the start and `--check` both refuse the settings, and ask for exactly these names.
#[track_caller]
pub(crate) fn assert_needs_opt_in(server: &mut Server, jvm_flags: &str, names: &str) {
    let args = server.args.clone();
    for flags in [&[][..], &["--check"]] {
        server.write("stderr", "");
        server.add_args(flags);
        assert_refused(server, jvm_flags, &format!("--opt-in {names}\n"));
    }
    server.args = args;
}

/// Whether a client without credentials may read another user's node.
pub(super) fn skips_acl(server: &Server) -> bool {
    let mut client = Client::connect(server.zk_addr());
    client.call(create("/private", b"", PERSISTENT));
    client.call(Operation::SetAcl { path: "/private", acl: acl(31, "digest", "other:hash"), version: -1 });

    let error = client.call(get("/private")).error();
    assert!([0, -102].contains(&error), "the error is {error}");
    error == 0
}

pub(super) fn assert_shows_no_secret(server: &Server) {
    let mut texts = vec![server.log()];
    for path in ["/metrics", "/readyz", "/ui/", "/ui/state", "/v1/agent/self"] {
        let (_, page) = server.get(path).unwrap();
        texts.push(page);
    }
    for word in ["conf", "cons", "dump", "envi", "mntr", "stat"] {
        texts.push(four_letters(server.zk_addr(), word).unwrap());
    }

    for text in texts {
        assert!(!text.contains(SECRET) && !text.contains("PRIVATE KEY"), "a secret is in {text}");
    }
}

/// `None` if the server refuses the SASL user or the password.
pub(crate) fn log_in(client: &mut Client, [user, password]: [&str; 2]) -> Option<()> {
    let challenge = client.try_call(Operation::Sasl(Some(b""))).ok()?;
    let answer = Answer::new(challenge.body.get(4..)?, user, password, [7; 16])?;
    let verdict = client.try_call(Operation::Sasl(Some(answer.token.as_bytes()))).ok()?;
    (verdict.error() == 0).then_some(())
}
