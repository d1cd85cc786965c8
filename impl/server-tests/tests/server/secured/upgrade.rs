//! A cluster that an earlier release has founded takes a formerly ignored setting only after `--opt-in`.

use super::deployment::{append, configure, skips_acl, start};
use quorate_server_fixtures::client::{Client, PERSISTENT, create};
use quorate_server_fixtures::operator::quorated;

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
}

#[test]
fn a_restored_cluster_is_as_new_as_that_of_its_backup() {
    let mut cluster = configure(1, "");
    start(&mut cluster, "");
    assert!(!skips_acl(&cluster[0]));
    quorated(cluster[0].dir(), &format!("snapshot save new --addr {}", cluster[0].http_addr())).unwrap();
    cluster[0].write("old", include_bytes!("../../../../server/src/backup/v1.backup"));

    for backup in ["new", "old"] {
        cluster[0].wipe();
        quorated(cluster[0].dir(), &format!("snapshot restore {backup} --zoo-cfg zoo.cfg")).unwrap();
        start(&mut cluster, SKIP_ACL);
        assert_eq!(skips_acl(&cluster[0]), backup == "new");
    }
}
