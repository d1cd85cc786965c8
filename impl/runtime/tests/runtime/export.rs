//! Exports, and the clusters that are founded from them.

use crate::cluster::{Cluster, Store, builder, put, version, wait_for_vote, write};
use crate::{Counter, assert_fails};
use quorate_runtime::ErrorKind::{Damaged, Invalid, Io, Locked, Mismatch, Unavailable};
use quorate_runtime::{Config, Replica};
use quorate_server_fixtures::cluster::DEADLINE;
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// A stopped replica that has executed three commands, and its export.
async fn exported() -> (Cluster, PathBuf) {
    let old = Cluster::new("old", 1);
    let replica = old.start(0).await;
    write(&replica, 3).await;
    let file = old.path("export");
    replica.export(&file).await.unwrap();
    replica.stop().await.unwrap();
    (old, file)
}

#[tokio::test]
async fn the_backup_of_three_replicas_founds_a_cluster_of_five() {
    let old = Cluster::new("old", 3);
    let replicas = old.start_all(builder).await;
    write(&replicas[0], 20).await;
    let file = old.path("export");
    let export = replicas[1].export(&file).await.unwrap();
    assert_fails(replicas[1].export(&file).await, Invalid, "the file exists");
    write(&replicas[1], 1).await;

    let new = Cluster::new("new", 5);
    let replicas = new.start_all(|| builder::<Store>().found_from(&file)).await;
    assert_eq!(replicas[4].execute(put(1)).await.unwrap(), 21);
    assert!(export.index > 20 && replicas[4].status().await.unwrap().applied > export.index);

    // A restart keeps the later commands, with the file and without it.
    replicas[0].stop().await.unwrap();
    let restarted = builder().found_from(&file).start(new.config(0)).await.unwrap();
    assert_eq!(version(&restarted).await, 21);
    restarted.stop().await.unwrap();
    assert_eq!(version(&new.start(0).await).await, 21);

    new.wipe(&replicas, 1).await;
    let emptied = builder().found_from(&file).start(new.config(1)).await.unwrap();
    wait_for_vote(&emptied).await;
    assert_eq!(version(&emptied).await, 21);
}

#[tokio::test]
async fn the_survivor_of_a_lost_majority_exports_every_acknowledged_command() {
    let old = Cluster::new("old", 3);
    let replicas = old.start_all(builder).await;
    write(&replicas[0], 5).await;
    assert_eq!(version(&replicas[2]).await, 5);
    let file = old.path("export");
    assert_fails(Replica::<Store>::export_directory(old.config(2), &file).await, Locked, "locked");
    for replica in replicas {
        replica.stop().await.unwrap();
    }

    let alone = builder::<Store>().start(old.config(2).timeout(Duration::from_millis(20))).await.unwrap();
    assert_fails(alone.export(&file).await, Unavailable, "export its directory");
    alone.stop().await.unwrap();

    let before = old.files(2);
    let export = Replica::<Store>::export_directory(Config::new("old", old.path(2)), &file).await.unwrap();
    assert_eq!(export.committed, export.index, "an orderly stop records what is committed");
    assert_eq!(old.files(2), before);

    let new = Cluster::new("new", 1);
    assert_eq!(version(&builder().found_from(&file).start(new.config(0)).await.unwrap()).await, 5);
}

#[tokio::test]
async fn only_a_directory_of_the_named_cluster_is_exported() {
    let (old, _) = exported().await;
    let export = |name, directory| {
        Replica::<Store>::export_directory(Config::new(name, old.path(directory)), old.path("second"))
    };
    fs::create_dir(old.path("empty")).unwrap();
    assert_fails(export("other", "0").await, Mismatch, "`cluster` is old");
    assert_fails(export("old", "empty").await, Invalid, "is empty");
    assert_fails(export("old", "mistyped").await, Io, "cannot open the directory");
    assert!(!old.path("mistyped").exists() && !old.path("second").exists());
}

#[tokio::test]
async fn founding_needs_a_whole_export_a_new_name_and_an_empty_directory() {
    let (old, file) = exported().await;
    let new = Cluster::new("new", 1);
    let found = |file: &PathBuf, config| builder::<Store>().found_from(file).start(config);
    assert_fails(found(&file, Config::new("old", new.path(0))).await, Invalid, "another name");
    assert_fails(found(&file, new.config(0).versions(2..=2)).await, Mismatch, "has version 1");
    assert_fails(found(&old.path("0/log"), new.config(0)).await, Invalid, "not an export");
    assert_fails(found(&old.path("missing"), new.config(0)).await, Io, "missing");

    let bytes = fs::read(&file).unwrap();
    let damaged = new.path("damaged");
    for offset in 12..bytes.len() {
        let mut flipped = bytes.clone();
        flipped[offset] ^= 1;
        for contents in [&flipped, &bytes[..offset]] {
            fs::write(&damaged, contents).unwrap();
            assert_fails(found(&damaged, new.config(0)).await, Damaged, "at offset");
        }
    }
    assert!(!new.path(0).exists());

    new.start(0).await.stop().await.unwrap();
    assert_fails(found(&file, new.config(0)).await, Mismatch, "needs an empty directory");
}

#[tokio::test]
async fn a_peer_from_another_export_or_from_none_is_refused() {
    let (_old, file) = exported().await;
    let (_other, other_file) = exported().await;
    for peer in [builder::<Store>(), builder().found_from(other_file)] {
        let new = Cluster::new("new", 2);
        let _peer = peer.start(new.config(1)).await.unwrap();
        let config = new.config(0).timeout(Duration::from_millis(20));
        let replica = builder::<Store>().found_from(&file).start(config).await.unwrap();

        let started = Instant::now();
        while !replica.query("key".into()).await.unwrap_err().to_string().contains("`paxos.export.id`") {
            assert!(started.elapsed() < DEADLINE, "expected the reason for the refusal");
        }
    }
}

/// Never rewrite this file. It is the export of the directory beside it.
#[tokio::test]
async fn an_export_of_format_1_founds_a_cluster() {
    let new = Cluster::new("new", 1);
    fs::write(new.path("export"), include_bytes!("format-1/export")).unwrap();
    let counter = builder::<Counter>().found_from(new.path("export")).start(new.config(0)).await.unwrap();
    assert_eq!(counter.query(()).await.unwrap(), (1..=14).sum::<u64>());
}
