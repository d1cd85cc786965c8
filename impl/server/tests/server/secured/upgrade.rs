//! A cluster that an earlier release has founded refuses a setting that it ignored until it is removed, or opted in to.

use super::deployment::{
    JAAS_FLAG, append, assert_needs_opt_in, configure, make_oldest, skips_acl, spawn, start,
};
use quorate_server_fixtures::client::{Client, PERSISTENT, create, get};
use quorate_server_fixtures::cluster::http_get;
use quorate_server_fixtures::operator::{assert_fails, files, quorated};
use quorate_server_fixtures::rest::Rest;

const SKIP_ACL: &str = "-Dzookeeper.skipACL=yes";

#[test]
fn each_setting_that_an_old_cluster_ignored_is_refused_until_it_is_removed_or_opted_in_to() {
    let admin = "admin.enableServer=true\nadmin.serverAddress=127.0.0.1\nadmin.serverPort=0";
    let metrics = "metricsProvider.className=a.PrometheusMetricsProvider\nmetricsProvider.httpHost=127.0.0.1";

    let server = &mut configure(1, "")[0];
    server.args = ["--zoo-cfg", "zoo.cfg", "--jaas-file", "jaas.conf"].map(String::from).into();
    server.start();
    server.stop();
    make_oldest(server);
    let plain = std::fs::read_to_string(server.dir().join("zoo.cfg")).unwrap();
    let data = files(&server.data_dir());

    let dir = server.dir().to_owned();
    let check =
        |flags: &str| quorated(&dir, &format!("--check --zoo-cfg zoo.cfg --jaas-file jaas.conf {flags}"));
    for (lines, script, names, setting) in [
        ("skipACL=yes", "", "skip-acl", "skipACL"),
        ("superUser=alice", "", "super-users", "superUser"),
        (admin, "", "admin-port", "admin.serverPort"),
        (metrics, "", "metrics-port", "metricsProvider.className"),
        ("standaloneEnabled=false\nserver.1=127.0.0.1:1:2", "", "peer-port", "standaloneEnabled"),
        ("", "JVMFLAGS=-Djute.maxbuffer=4096", "jvm-flags,start-scripts", "jute.maxbuffer"),
    ] {
        server.write("zoo.cfg", format!("{plain}{lines}\n"));
        server.write("java.env", script);

        assert_needs_opt_in(server, "", names);
        assert_fails(check(""), setting);
        assert_eq!(files(&server.data_dir()), data, "the refusal of {names} has changed the data");
        check(&format!("--opt-in {names}")).unwrap();
    }

    server.write("java.env", "");
    check("").unwrap();
}

#[test]
fn an_old_cluster_that_requires_sasl_admits_no_stranger() {
    let mut cluster = configure(1, "");
    start(&mut cluster, "");
    let server = &mut cluster[0];
    server.stop();
    make_oldest(server);

    server.write("java.env", format!("JVMFLAGS='{JAAS_FLAG} -Dzookeeper.sessionRequireClientSASLAuth=true'"));
    let names = "admin-token,hide-locks,jvm-flags,start-scripts";
    assert_needs_opt_in(server, "", names);

    server.add_args(&["--opt-in", names]);
    start(&mut cluster, "");
    assert_eq!(Client::connect(cluster[0].zk_addr()).call(create("/a", b"", PERSISTENT)).error(), -124);
}

#[test]
fn an_old_cluster_that_requires_sasl_serves_no_backup_without_the_token() {
    let mut cluster = configure(1, "");
    start(&mut cluster, "");
    let server = &mut cluster[0];
    server.stop();
    make_oldest(server);

    server.add_args(&["--jaas-file", "jaas.conf", "--require-auth", "sasl"]);
    assert_needs_opt_in(server, "", "admin-token,hide-locks");

    server.add_args(&["--opt-in", "admin-token,hide-locks"]);
    start(&mut cluster, "");
    let backup = quorated(cluster[0].dir(), &format!("snapshot save file --addr {}", cluster[0].http_addr()));
    assert_fails(backup, "--admin-token-file");
}

#[test]
fn an_emptied_server_of_an_old_cluster_needs_the_same_opt_ins_and_shows_no_more() {
    let mut cluster = configure(3, "");
    start(&mut cluster, "");
    for server in &mut cluster.servers {
        server.kill();
        make_oldest(server);
    }
    start(&mut cluster, "");

    cluster[0].wipe();
    spawn(&mut cluster[0], SKIP_ACL);
    assert_eq!(cluster[0].wait_for_exit().code(), Some(2));
    cluster[0].wait_for_log("--opt-in jvm-flags,skip-acl");

    start(&mut cluster, "");
    assert!(!skips_acl(&cluster[0]));
    assert!(cluster[0].get("/ui/state?view=znodes").unwrap().1.contains("--opt-in ui-znodes"));
    assert!(!cluster[0].data_dir().join("origin.toml").exists());

    for server in &mut cluster.servers {
        server.kill();
        server.add_args(&["--opt-in", "skip-acl,jvm-flags"]);
    }
    start(&mut cluster, &format!("{SKIP_ACL} -Djute.maxbuffer=0x7fffffff"));
    assert!(cluster.servers.iter().all(skips_acl));
    Client::connect(cluster[0].zk_addr()).ok(create("/large", &vec![0; 2 << 20], PERSISTENT));
}

#[test]
fn an_emptied_server_of_a_new_cluster_needs_no_opt_in() {
    let mut cluster = configure(3, "");
    start(&mut cluster, SKIP_ACL);

    cluster[0].wipe();
    start(&mut cluster, SKIP_ACL);
    assert!(cluster[0].data_dir().join("origin.toml").exists());
    assert!(cluster[0].data_dir().join("strict.toml").exists());
}

#[test]
fn a_restored_cluster_is_as_new_as_that_of_its_backup() {
    let mut cluster = configure(1, "");
    start(&mut cluster, "");
    quorated(cluster[0].dir(), &format!("snapshot save new --addr {}", cluster[0].http_addr())).unwrap();
    cluster[0].write("old", include_bytes!("../../../src/storage/backup/v1.backup"));

    cluster[0].wipe();
    quorated(cluster[0].dir(), "snapshot restore new --zoo-cfg zoo.cfg").unwrap();
    start(&mut cluster, SKIP_ACL);
    assert!(skips_acl(&cluster[0]));

    cluster[0].wipe();
    quorated(cluster[0].dir(), "snapshot restore old --zoo-cfg zoo.cfg").unwrap();
    assert_needs_opt_in(&mut cluster[0], SKIP_ACL, "jvm-flags,skip-acl");
    start(&mut cluster, "");
    Client::connect(cluster[0].zk_addr()).ok(get("/"));
}

#[test]
fn the_metrics_port_of_an_old_cluster_is_limited_only_if_it_is_secured_and_no_flag_opens_it() {
    let server = &mut configure(1, "")[0];
    let address = server.http_addr();
    append(
        server,
        &format!("metricsProvider.httpHost=127.0.0.1\nmetricsProvider.httpPort={}", address.port()),
    );
    server.start();
    std::fs::remove_file(server.data_dir().join("strict.toml")).unwrap();

    let secured = "--jaas-file jaas.conf --require-auth sasl --opt-in admin-token,hide-locks";
    for (flags, takes_writes) in
        [("", true), (secured, false), (&format!("{secured} --http-addr {address}"), true)]
    {
        server.kill();
        server.args = format!("--zoo-cfg zoo.cfg {flags}").split_whitespace().map(String::from).collect();
        server.start();
        server.wait_until_ready();
        let _session = Client::connect(server.zk_addr());

        let backup = quorated(server.dir(), &format!("snapshot save {} --addr {address}", flags.len()));
        let shows_sessions = http_get(address, "/ui/state?view=sessions").unwrap().1.contains("ZooKeeper");
        assert_eq!([backup.is_ok(), shows_sessions], [flags.is_empty(); 2], "{flags}");
        assert_eq!(Rest::new(address).call("PUT", "kv/key", "").status == 200, takes_writes, "{flags}");

        server.kill();
        server.write("stderr", "");
        server.add_args(&["--check"]);
        server.spawn();
        assert!(server.wait_for_exit().success());
        assert_eq!(server.log().contains("anonymous writes"), !takes_writes);
    }
}
