//! Fencing tokens across restores, imports and recoveries.

use super::command::recover_all;
use crate::environment::{is_full_tier, seeded};
use crate::forgetting::revert;
use quorate_server_fixtures::client::{Client, EPHEMERAL, create};
use quorate_server_fixtures::cluster::{Cluster, Server};
use quorate_server_fixtures::host::Host;
use quorate_server_fixtures::operator::{files, quorated, seed};
use std::time::UNIX_EPOCH;

#[derive(Clone, Copy, Debug)]
enum Step {
    Import,
    Restore,
    Recover,
    RecoverFromBackup,
}

/// Writes the files of a ZooKeeper that has only the root, and returns the command that imports them.
fn zookeeper_at(zxid: u64, server: &Server) -> String {
    let end_mark = b"\0\0\0\x01/";
    let open_acl = [0xff; 8];
    let mut snapshot = [&b"ZKSN\0\0\0\x02"[..], &[0; 24], &open_acl, &[0; 60], end_mark].concat();
    snapshot.extend(u64::from(adler2::adler32_slice(&snapshot)).to_be_bytes());
    snapshot.extend(end_mark);

    server.write(&format!("zookeeper/snapshot.{zxid:x}"), snapshot);
    server.write(&format!("zookeeper/log.{:x}", zxid + 1), [*b"ZKLG\0\0\0\x02", [0; 8]].concat());
    format!("import {}/zookeeper", server.dir().display())
}

/// Each step begins from the volume of any earlier cluster, and knows nothing of the later ones.
fn assert_tokens_rise(zookeeper_zxid: u64, mut last_token: u64) {
    let mut random = seeded();
    let mut cluster = Cluster::configure(2, 0, "");
    let import = zookeeper_at(zookeeper_zxid, &cluster[0]);
    let mut volumes = Vec::new();

    let kinds = [Step::Import, Step::Restore, Step::Recover, Step::RecoverFromBackup];
    let mut steps = kinds.repeat(if is_full_tier() { 8 } else { 2 });
    random.shuffle(&mut steps[1..]);

    for (number, step) in steps.into_iter().enumerate() {
        let backup = format!("{}/backup-{number}", cluster[0].dir().display());
        if let Some(volume) = random.choice(&volumes) {
            revert(&mut cluster[0], volume);
            cluster[1].wipe();
            quorated(cluster[0].dir(), &format!("snapshot save {backup} --data-dir quorated-data")).unwrap();
            if !matches!(step, Step::Recover) {
                cluster[0].wipe();
            }
        }

        match step {
            Step::Import => seed(&cluster.servers, &import),
            Step::Restore => seed(&cluster.servers, &format!("snapshot restore {backup}")),
            Step::Recover => start_and_recover(&mut cluster, ""),
            Step::RecoverFromBackup => start_and_recover(&mut cluster, &format!("--backup {backup}")),
        };
        cluster.start_all();

        let lock = Client::connect(cluster[0].zk_addr()).ok(create("/lock", b"", EPHEMERAL));
        let token = lock.stat().czxid as u64;
        assert!(token > last_token, "step {number}, {step:?}: {token} follows {last_token}");
        assert!(token < 1 << 53, "{token} is not exact as a JSON number");
        last_token = token;

        cluster[0].kill();
        volumes.push(files(&cluster[0].data_dir()));
    }
}

fn start_and_recover(cluster: &mut Cluster, flags: &str) -> String {
    for server in &mut cluster.servers {
        server.start();
    }
    recover_all(cluster, flags)
}

#[test]
fn tokens_rise_in_any_order_and_exceed_those_of_earlier_releases() {
    let seconds_since_2026 = UNIX_EPOCH.elapsed().unwrap().as_secs().saturating_sub(1_767_225_600);
    let jump_of_a_released_recovery = (1 << 40) + (seconds_since_2026 << 20);
    assert_tokens_rise(5 << 32, 3 * jump_of_a_released_recovery);
}

#[test]
fn tokens_rise_from_a_source_that_is_ahead_of_the_clock() {
    assert_tokens_rise(1 << 52, 1 << 52);
}

#[test]
fn a_clock_that_is_not_set_causes_a_warning() {
    const WARNING: &str = "clock is not set, so fencing tokens may be lower";
    let host = Host::new();
    let mut cluster = Cluster::start(2);
    quorated(cluster[0].dir(), &format!("snapshot save backup --addr {}", cluster[0].http_addr())).unwrap();
    let import = zookeeper_at(7, &cluster[0]);

    for is_1970 in [true, false] {
        host.set_1970(is_1970);
        for command in ["snapshot restore backup", &import] {
            cluster[0].wipe();
            let args = format!("{command} --config quorated.toml");
            let output = host.command().current_dir(cluster[0].dir()).args(args.split(' ')).output().unwrap();
            assert!(output.status.success());
            assert_eq!(String::from_utf8_lossy(&output.stderr).contains(WARNING), is_1970, "{command}");
        }
    }

    // Here the servers read the clock, and the command must pass their warning on.
    host.set_1970(true);
    for server in &mut cluster.servers {
        server.wipe();
        host.spawn(server);
    }
    cluster.start_all();
    assert!(recover_all(&mut cluster, "--backup backup").contains(WARNING));
}
