//! Keys of a `zoo.cfg`, and JVM flags.

use super::deployment::{JAAS_FLAG, assert_refused, assert_shows_no_secret, configure, skips_acl, start};
use quorate_server_fixtures::client::{Client, PERSISTENT, create, get};
use quorate_server_fixtures::cluster::{Cluster, program};
use quorate_server_fixtures::operator::{assert_fails, quorated};
use quorate_wire::zookeeper::Operation;
use std::process::Command;

#[test]
fn one_group_with_equal_weights_starts_and_skip_acl_applies_on_every_server() {
    let mut cluster = configure(3, "group.1=1:2:3\nweight.1=1\nweight.2=1\nweight.3=1\nskipACL=yes");
    start(&mut cluster, "");

    for server in &cluster.servers {
        assert!(skips_acl(server));
        server.wait_for_log("WARN skip_acl (skipACL) is set");
    }
}

#[test]
fn jvmflags_overrides_server_jvmflags_and_the_file_overrides_both() {
    let server = &mut configure(1, "skipACL=no")[0];
    let mut command = Command::new(program());
    command.env("SERVER_JVMFLAGS", "-Xmx1g -Djute.maxbuffer=4096 -Dzookeeper.skipACL=yes");
    command.env("JVMFLAGS", "-Djute.maxbuffer=10485760 -Dzookeeper.unknown=hunter2");
    server.spawn_with(command);

    let data = vec![7; 2 << 20];
    let mut client = Client::connect(server.zk_addr());
    client.ok(create("/large", &data, PERSISTENT));
    assert!(client.ok(get("/large")).data() == Some(&data[..]));

    assert!(!skips_acl(server));
    server.wait_for_log("the JVM flags: unknown: unknown or unsupported key");
    assert_shows_no_secret(server);
}

#[test]
fn any_enforced_scheme_admits_a_client() {
    let mut from_zoo_cfg = configure(1, "enforce.auth.enabled=true\nenforce.auth.schemes=sasl, digest");
    start(&mut from_zoo_cfg, JAAS_FLAG);

    for cluster in [from_zoo_cfg, Cluster::start_with(1, "require_auth = ['digest']")] {
        assert_eq!(Client::connect(cluster[0].zk_addr()).call(get("/")).error(), -124);
        cluster[0].wait_for_log("has not authenticated");

        let mut client = Client::connect(cluster[0].zk_addr());
        client.ok(Operation::Auth { scheme: "digest", credentials: Some(b"user:password") });
        client.ok(get("/"));
    }
}

#[test]
fn a_failed_exchange_closes_the_connection_unless_that_is_turned_off() {
    for is_tolerated in [false, true] {
        let mut cluster =
            configure(1, &format!("allowSaslFailedClients={is_tolerated}\nrequireClientAuthScheme=sasl"));
        cluster[0].add_args(&["--jaas-file", "jaas.conf"]);
        start(&mut cluster, "");

        let mut client = Client::connect(cluster[0].zk_addr());
        let error = client.call(Operation::Sasl(Some(b"\0alice\0hunter2"))).error();
        assert_eq!(error, if is_tolerated { 0 } else { -115 });
        assert_eq!(client.try_call(get("/")).is_ok(), is_tolerated);

        cluster[0].wait_for_log("requireClientAuthScheme has no effect");
        cluster[0].wait_for_log("expected DIGEST-MD5");
        assert_shows_no_secret(&cluster[0]);
    }
}

#[test]
fn what_quorated_lacks_is_refused_with_its_replacement() {
    let cases = [
        ("kerberos.removeHostFromPrincipal=true", "no Kerberos. Use DigestLoginModule"),
        ("quorum.auth.enableSasl=TRUE", "use --peer-secret-file or sslQuorum"),
        ("authProvider.1=example.Custom", "Use the scheme sasl, x509, digest or ip"),
        ("sessionRequireClientSASLAuth=true", "name a JAAS file"),
        ("enforce.auth.enabled=true", "needs enforce.auth.schemes"),
        ("ssl.protocol=TLSv1.1", "expected TLSv1.2 or TLSv1.3"),
        ("enforceQuota=true", "--quota-bytes"),
        ("audit.enable=true", "no audit log"),
        ("connection_throttle_tokens=100", "maxClientCnxns"),
        ("request_throttle_max_requests=100", "globalOutstandingLimit"),
        ("throttled_op_wait_time=100", "drops no requests"),
        ("largeRequestThreshold=100", "--max-total-buffered-bytes"),
    ];
    for (line, reason) in cases {
        assert_refused(&mut configure(1, line)[0], "", reason);
        assert_refused(&mut configure(1, "")[0], &format!("-Dzookeeper.{line}"), reason);
    }

    let quorums = [
        ("group.1=1:2:3\nweight.1=3", "only majority quorums"),
        ("group.1=1:2\ngroup.2=3", "only majority quorums"),
        ("group.1=1:2", "the servers [3] are in no group"),
        ("group.1=1:2:3:4", "server 4 is no member"),
    ];
    for (lines, reason) in quorums {
        assert_refused(&mut configure(3, lines)[0], "", reason);
    }
}

#[test]
fn a_protection_that_quorated_lacks_is_accepted_where_it_would_do_nothing() {
    let lines = "enforceQuota=false\naudit.enable=false\nconnection_throttle_tokens=0\nlargeRequestThreshold=-1\n\
                 datadir.autocreate=true\nsecurity.auth_to_local=RULE:[1:$1]";
    let server = &configure(1, lines)[0];
    let check = || quorated(server.dir(), "--check --zoo-cfg zoo.cfg --jaas-file jaas.conf");

    server.write("jaas.conf", r#"Server { M required user_alice="a"; };"#);
    check().unwrap();
    server.write("jaas.conf", r#"Server { M required "user_alice@REALM"="a"; };"#);
    assert_fails(check(), "neither rewrites nor rejects");
}

#[test]
fn an_unusable_jaas_file_is_refused_without_quoting_it() {
    let cases = [
        ("com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true;", "quorated has no Kerberos"),
        ("Module required user_a=\"hunter2;", "line 2: expected a closing quote"),
        ("Module required user_a=\"hunter2\"", "line 3: expected an option, or `;`"),
        ("Module required user_a=\"${hunter2}\";", "line 2: expected a defined system property"),
    ];
    for (module, reason) in cases {
        let server = &mut configure(1, "")[0];
        server.write("jaas.conf", format!("Server {{\n{module}\n}};"));
        assert_refused(server, JAAS_FLAG, &format!("jaas.conf: {reason}"));
    }
}
