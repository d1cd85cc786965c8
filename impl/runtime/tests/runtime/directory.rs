//! Recovery, refusals, and the stored format.

use crate::{Counter, assert_fails, start_sum};
use quorate_core::batch::Batch;
use quorate_core::paxos::member::{Configuration, Data, Message, Report};
use quorate_core::paxos::quorum::Quorums;
use quorate_core::paxos::{Ballot, Durable, Slot, Value, Write};
use quorate_runtime::ErrorKind::{Damaged, Io, Locked, Mismatch, Unavailable};
use quorate_runtime::{Config, Error, Replica, machine::NodeId};
use quorate_server_fixtures::cluster::Port;
use std::fs;
use std::os::unix::fs::FileExt;
use std::time::Duration;
use tempfile::{TempDir, tempdir};

fn create() -> (TempDir, Config) {
    let directory = tempdir().unwrap();
    let config = Config::new("test", directory.path());
    (directory, config)
}

fn read(directory: &TempDir) -> [Vec<u8>; 2] {
    ["log", "seal"].map(|name| fs::read(directory.path().join(name)).unwrap())
}

fn restore(log: &[u8], seal: &[u8]) -> (TempDir, Config) {
    let (directory, config) = create();
    fs::write(directory.path().join("log"), log).unwrap();
    fs::write(directory.path().join("seal"), seal).unwrap();
    (directory, config)
}

async fn recover(log: &[u8], seal: &[u8]) -> Result<u64, Error> {
    let (directory, config) = restore(log, seal);
    let node = start_sum(&config).await.inspect_err(|_| assert_eq!(read(&directory), [log, seal]))?;
    node.call(0).await
}

/// The files of a node that has added 1, 2 and 4.
struct Files {
    log: Vec<u8>,
    /// The end of the last batch, where the mark begins.
    end: usize,
    seal_at_start: Vec<u8>,
    seal_at_stop: Vec<u8>,
}

async fn seven() -> Files {
    let (directory, config) = create();
    let node = start_sum(&config).await.unwrap();
    let [checkpoint, seal_at_start] = read(&directory);
    for number in [1, 2, 4] {
        node.call(number).await.unwrap();
    }
    node.stop().await.unwrap();

    let [log, seal_at_stop] = read(&directory);
    Files {
        log,
        end: checkpoint.len() + 3 * (quorate_wire::log::BATCH_HEADER + 2),
        seal_at_start,
        seal_at_stop,
    }
}

#[tokio::test]
async fn every_flipped_bit_of_synced_data_is_refused_with_file_and_offset() {
    let Files { log, end, seal_at_start: seal, .. } = seven().await;
    let (directory, config) = restore(&log, &seal);
    for (name, bytes) in [("log", &log[..end]), ("seal", &seal)] {
        let file = fs::File::options().write(true).open(directory.path().join(name)).unwrap();
        for (offset, byte) in (0..).zip(bytes) {
            for bit in 0..8 {
                file.write_all_at(&[byte ^ (1 << bit)], offset).unwrap();
                assert_fails(
                    start_sum(&config).await,
                    Damaged,
                    &format!("{name}: the file is damaged at offset"),
                );
            }
            file.write_all_at(&[*byte], offset).unwrap();
        }
    }

    // The mark and the zeros hold no data.
    for offset in (end..log.len()).step_by(4) {
        let mut log = log.clone();
        log[offset] ^= 1;
        assert_eq!(recover(&log, &seal).await.unwrap(), 7);
    }
}

#[tokio::test]
async fn a_torn_batch_is_cut_unless_it_was_sealed() {
    let Files { log, end, seal_at_start, seal_at_stop } = seven().await;
    for length in end - quorate_wire::log::BATCH_HEADER - 2..end {
        assert_eq!(recover(&log[..length], &seal_at_start).await.unwrap(), 3);
    }
    for length in 0..end {
        assert_fails(recover(&log[..length], &seal_at_stop).await, Damaged, "at offset");
    }
}

#[tokio::test]
async fn a_missing_outdated_or_foreign_file_is_refused() {
    let Files { log, seal_at_stop: seal, .. } = seven().await;
    for name in ["log", "seal"] {
        let (directory, config) = restore(&log, &seal);
        fs::remove_file(directory.path().join(name)).unwrap();
        assert_fails(start_sum(&config).await, Damaged, &format!("{name}: the file is missing"));
    }

    let (directory, config) = restore(&log, &seal);
    let _node = start_sum(&config).await.unwrap();
    assert_fails(recover(&log, &read(&directory)[1]).await, Damaged, "older than the seal");
    assert_fails(recover(&seven().await.log, &seal).await, Damaged, "another directory");

    let (directory, config) = create();
    fs::write(directory.path().join("manifest"), "").unwrap();
    assert_fails(start_sum(&config).await, Mismatch, "must be empty");
}

#[tokio::test]
async fn a_directory_opens_only_for_its_own_node_and_settings() {
    let ports = [Port::reserve(), Port::reserve()];
    let [first, second] = ports.each_ref().map(Port::addr);
    let (directory, single) = create();
    let own = || single.clone().members(0, [first, second]);

    let node = start_sum(&own()).await.unwrap();
    assert_fails(start_sum(&single).await, Locked, "locked");
    let (unused, same_id) = create();
    assert_fails(start_sum(&same_id.members(0, [first, second])).await, Io, "cannot listen");
    assert_eq!(fs::read_dir(unused.path()).unwrap().count(), 0);
    node.stop().await.unwrap();

    for (config, reason) in [
        (own().members(1, [first, second]), "belongs to node 0"),
        (single.clone(), "`members` is 2"),
        (Config::new("other", directory.path()), "`cluster` is test"),
        (own().fixed("shards", 4), "`shards` is unset"),
        (own().versions(2..=3), "has version 1"),
    ] {
        assert_fails(start_sum(&config).await, Mismatch, reason);
    }

    let moved_and_upgraded = own().members(0, [second, first]).versions(1..=2);
    start_sum(&moved_and_upgraded).await.unwrap().stop().await.unwrap();
    assert_fails(start_sum(&own()).await, Mismatch, "has version 2");
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_failed_sync_stops_the_node_and_loses_no_acknowledged_write() {
    let (directory, config) = create();
    let node = start_sum(&config.clone().checkpoint_bytes(0)).await.unwrap();
    // This device takes writes, and fails every sync.
    let link = directory.path().join("log.tmp");
    std::os::unix::fs::symlink("/dev/null", &link).unwrap();

    let mut acknowledged = 0;
    while let Ok(sum) = node.call(1).await {
        acknowledged = sum;
        assert!(sum < 100, "expected a checkpoint by now");
    }
    assert_fails(node.stopped().await, Io, "log.tmp: cannot sync");
    assert_fails(node.call(1).await, Unavailable, "cannot sync");

    fs::remove_file(link).unwrap();
    assert_eq!(start_sum(&config).await.unwrap().call(0).await.unwrap(), acknowledged);
}

#[tokio::test]
async fn a_node_stops_when_its_log_is_deleted() {
    let (directory, config) = create();
    let node = start_sum(&config).await.unwrap();
    fs::remove_file(directory.path().join("log")).unwrap();
    let _ = node.call(1).await;
    assert_fails(node.stopped().await, Io, "log: cannot find");
}

/// Never rewrite these files. The checkpoint has a snapshot with sessions, and commands and a read barrier follow it.
#[tokio::test]
async fn a_replica_opens_format_1_with_the_default_settings_only() {
    let (_directory, config) = restore(include_bytes!("format-1/log"), include_bytes!("format-1/seal"));
    let builder = || Replica::<Counter>::builder().election_timeout(Duration::from_millis(50));
    let changed = builder().paxos(|paxos| paxos.clients.pipeline = 8);
    assert_fails(changed.start(config.clone()).await, Mismatch, "`paxos.clients.pipeline` is 1024");

    let counter = builder().start(config).await.unwrap();
    assert_eq!(counter.query(()).await.unwrap(), (1..=14).sum::<u64>());
}

/// Never rewrite these files. They belong to replica 0 of three. The checkpoint has configuration 1, and the writes
/// after it replace the disk of replica 2.
#[tokio::test]
async fn a_replica_opens_format_2() {
    let (directory, config) = restore(include_bytes!("format-2/log"), include_bytes!("format-2/seal"));
    let export = directory.path().join(".export");
    Replica::<Counter>::export_directory(config.clone(), &export).await.unwrap();
    let ports = [(); 3].map(|()| Port::reserve());
    let replica = Replica::<Counter>::start(config.members(0, ports.iter().map(Port::addr))).await.unwrap();
    assert!(replica.status().await.unwrap().is_voter);

    let builder = Replica::<Counter>::builder().election_timeout(Duration::from_millis(50));
    let counter = builder.found_from(export).start(Config::new("new", directory.path().join(".new"))).await;
    assert_eq!(counter.unwrap().query(()).await.unwrap(), (1..=14).sum::<u64>());
}

#[test]
fn the_messages_of_format_2_keep_their_encoding() {
    let configuration: Configuration = postcard::from_bytes(&[20, 21, 2, 1, 22, 0, 23, 24]).unwrap();
    assert_eq!((configuration.cluster, configuration.number), (20, 21));
    assert_eq!(configuration.disks, [Some(22), None]);
    assert_eq!(configuration.quorums, Quorums { prepare: 23, accept: 24 });

    let report: Report = postcard::from_bytes(&[20, 21, 22, 1, 0, 23]).unwrap();
    assert_eq!((report.cluster, report.configuration, report.disk), (20, 21, 22));
    assert_eq!((report.votes, report.has_data, report.applied), (true, false, Slot(23)));

    let messages: [(Message<u8, u8>, &[u8]); 6] = [
        (Message::Tagged { cluster: 20, configuration: 21, message: 22 }, &[4, 20, 21, 22]),
        (Message::Report(report), &[5, 20, 21, 22, 1, 0, 23]),
        (Message::Configurations(vec![(Slot(19), configuration)]), &[6, 1, 19, 20, 21, 2, 1, 22, 0, 23, 24]),
        (Message::Marker(Data::Entries, 20), &[7, 0, 20]),
        (Message::Marker(Data::Chunks, 20), &[7, 1, 20]),
        (Message::MarkerReply(Data::Commands, 20), &[8, 2, 20]),
    ];
    for (message, sent) in messages {
        assert_eq!(postcard::to_vec(&message).unwrap(), sent);
    }
}

#[test]
fn the_checkpoint_of_paxos_keeps_its_encoding() {
    let ballot = Ballot { round: 5, node: NodeId(6), incarnation: 7 };
    let mut durable = Durable::<u8, u8>::blank(20);
    for write in [
        Write::Admitted(20),
        Write::Known { node: NodeId(2), epoch: 3 },
        Write::Incarnation(4),
        Write::Accept { ballot, first: Slot(9), values: Batch::from(vec![Value::Noop, Value::Command(30)]) },
        Write::Chunk { upto: Slot(10), at: 0, of: 1, chunk: 40 },
        Write::Snapshot { upto: Slot(10), cut: Slot(8) },
        Write::Chosen(Slot(11)),
        Write::Chunk { upto: Slot(12), at: 0, of: 13, chunk: 50 },
    ] {
        durable.apply(&write);
    }

    let stored =
        [20, 1, 1, 2, 3, 4, 5, 6, 7, 8, 1, 9, 5, 6, 7, 2, 0, 1, 30, 11, 1, 10, 1, 40, 1, 12, 13, 1, 50];
    assert_eq!(postcard::to_vec(&durable).unwrap(), stored);
    assert_eq!(quorate_wire::decode(&stored), Some(durable));
}
