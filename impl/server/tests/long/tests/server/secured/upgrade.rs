//! A cluster that an earlier release has founded takes a formerly ignored setting only after `--opt-in`.

use super::deployment::{append, configure, skips_acl, spawn, start};
use quorate_server_fixtures::client::{Client, PERSISTENT, create, new_session};
use quorate_server_fixtures::cluster::wait_until;
use quorate_server_fixtures::operator::quorated;
use quorate_server_fixtures::rest::Rest;
use std::net::TcpListener;

const SKIP_ACL: &str = "-Dzookeeper.skipACL=yes";

#[test]
fn an_old_cluster_keeps_its_access_control_until_it_opts_in() {
    let mut cluster = configure(3, "");
    start(&mut cluster, "");

    // Each of these flags would stop a server of a new cluster.
    for index in 0..3 {
        cluster[index].stop();
        std::fs::remove_file(cluster[index].data_dir().join("origin.toml")).unwrap();
        append(&cluster[index], "skipACL=yes");
        start(
            &mut cluster,
            "-Dzookeeper.quorum.auth.enableSasl=true -Djava.security.auth.login.config=absent",
        );

        cluster[index].wait_for_log("--opt-in jvm-flags");
        cluster[index].wait_for_log("--opt-in skip-acl");
        assert!(!skips_acl(&cluster[index]));
    }

    // An empty directory does not make the cluster new.
    cluster[0].wipe();
    start(&mut cluster, "-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=digest");
    assert!(!skips_acl(&cluster[0]));
    assert!(cluster[0].get("/ui/state?view=znodes").unwrap().1.contains("--opt-in ui-znodes"));

    for server in &mut cluster.servers {
        server.kill();
        server.add_args(&["--opt-in", "skip-acl,jvm-flags"]);
    }
    start(&mut cluster, "-Djute.maxbuffer=0x7fffffff");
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
    assert!(!skips_acl(&cluster[0]));
    quorated(cluster[0].dir(), &format!("snapshot save new --addr {}", cluster[0].http_addr())).unwrap();
    cluster[0].write("old", include_bytes!("../../../../../src/storage/backup/v1.backup"));

    for backup in ["new", "old"] {
        cluster[0].wipe();
        quorated(cluster[0].dir(), &format!("snapshot restore {backup} --zoo-cfg zoo.cfg")).unwrap();
        start(&mut cluster, SKIP_ACL);
        assert_eq!(skips_acl(&cluster[0]), backup == "new");
    }
}

#[test]
fn taken_monitoring_ports_stop_an_emptied_server_only_in_a_new_cluster() {
    let mut cluster = configure(3, "");
    start(&mut cluster, "");

    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port();
    append(
        &cluster[0],
        &format!("admin.enableServer=true\nadmin.serverAddress=127.0.0.1\nadmin.serverPort={port}"),
    );
    cluster[0].wipe();
    spawn(&mut cluster[0], "");
    assert_eq!(cluster[0].wait_for_exit().code(), Some(1));
    cluster[0].wait_for_log("error: cannot listen");

    for server in &mut cluster.servers[1..] {
        server.kill();
        std::fs::remove_file(server.data_dir().join("origin.toml")).unwrap();
        spawn(server, "");
    }

    // If this fails, another program has taken the default port for metrics.
    let _metrics = TcpListener::bind("127.0.0.1:7000");
    let server = &mut cluster[0];
    append(
        server,
        "metricsProvider.className=a.PrometheusMetricsProvider\nmetricsProvider.httpHost=127.0.0.1",
    );
    server.args = ["--zoo-cfg", "zoo.cfg", "--id", "1"].map(String::from).into();
    server.wipe();
    spawn(server, "");

    server.wait_for_log("--opt-in admin-port");
    server.wait_for_log("--opt-in metrics-port");
    wait_until("the server to serve", || Client::try_connect(server.zk_addr(), &new_session()).is_ok());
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

    let secured = "--jaas-file jaas.conf --require-auth sasl";
    for (flags, is_open) in
        [("", true), (secured, false), (&format!("{secured} --http-addr {address}"), true)]
    {
        server.kill();
        server.args = format!("--zoo-cfg zoo.cfg {flags}").split_whitespace().map(String::from).collect();
        server.start();
        server.wait_until_ready();
        let _session = Client::connect(server.zk_addr());

        quorated(server.dir(), &format!("status --addr {address}")).unwrap();
        let backup = quorated(server.dir(), &format!("snapshot save {} --addr {address}", flags.len()));
        let write = Rest::new(address).call("PUT", "kv/key", "");
        let shows_sessions = server.get("/ui/state?view=sessions").unwrap().1.contains("ZooKeeper");
        assert_eq!([backup.is_ok(), write.status == 200, shows_sessions], [is_open; 3], "{flags}");

        server.kill();
        server.write("stderr", "");
        server.add_args(&["--check"]);
        server.spawn();
        assert!(server.wait_for_exit().success());
        assert_eq!(server.log().contains("anonymous writes"), !is_open);
    }
}
