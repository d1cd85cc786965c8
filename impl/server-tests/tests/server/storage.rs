//! The data directory of a real process.

use quorate_server_fixtures::cluster::{Cluster, Server};
use std::fs;

const SEGMENT: &str = "segment-0000000001";

/// Clears a byte of the last batch of the log, and returns the damaged segment.
fn damage_last_batch(server: &Server) -> Vec<u8> {
    let path = server.data_dir().join(SEGMENT);
    let mut bytes = fs::read(&path).unwrap();
    *bytes.iter_mut().rfind(|byte| **byte != 0).unwrap() = 0;
    fs::write(path, &bytes).unwrap();
    bytes
}

#[test]
fn after_a_kill_a_damaged_last_batch_is_cut_and_logged() {
    let mut cluster = Cluster::start(1);
    cluster[0].kill();
    damage_last_batch(&cluster[0]);
    cluster[0].start();
    cluster[0].wait_until_ready();
    let log = cluster[0].log();
    let warning = log.lines().find(|line| line.contains("cutting the last batch")).unwrap();
    assert!(["WARN", SEGMENT, "offset="].iter().all(|part| warning.contains(part)), "{warning}");
}

#[test]
fn after_a_clean_stop_a_damaged_last_batch_is_refused() {
    let mut cluster = Cluster::start(1);
    cluster[0].stop();
    let damaged = damage_last_batch(&cluster[0]);
    cluster[0].spawn();
    assert_eq!(cluster[0].wait_for_exit().code(), Some(1));
    assert!(cluster[0].log().contains(&format!("{SEGMENT}: the file is damaged at offset")));
    assert!(fs::read(cluster[0].data_dir().join(SEGMENT)).unwrap() == damaged);
}

#[test]
fn a_second_process_cannot_use_the_directory() {
    let (cluster, mut second) = (Cluster::start(1), Server::new(1));
    let (zk, http) = (second.zk_addr().to_string(), second.http_addr().to_string());
    let dir = cluster[0].data_dir();
    second.add_args(&["--data-dir", dir.to_str().unwrap(), "--zk-addr", &zk, "--http-addr", &http]);
    second.spawn();
    assert_eq!(second.wait_for_exit().code(), Some(1));
    assert!(second.log().contains("quorated-data: the data directory is locked by another process"));
}
