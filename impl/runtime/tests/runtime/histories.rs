//! A replica whose history differs from that of the majority.

use crate::assert_fails;
use crate::cluster::{Cluster, Store, builder, version, wait_for_vote, write};
use quorate_runtime::ErrorKind::{Diverged, Unavailable};
use quorate_runtime::{Config, Replica};
use quorate_server_fixtures::cluster::{DEADLINE, Port};
use std::fs;
use std::time::Instant;
use tempfile::tempdir;

#[tokio::test]
async fn after_a_reverted_disk_the_outvoted_replica_stops_and_keeps_its_data() {
    let cluster = Cluster::new("reverted", 3);
    let replicas = cluster.start_all(builder::<Store>).await;
    let started = Instant::now();
    while (0..3).any(|id| fs::read(cluster.path(id).join("log")).unwrap()[8] < 3) {
        assert!(started.elapsed() < DEADLINE, "expected a hash");
        version(&replicas[0]).await;
    }
    for replica in &replicas[1..] {
        replica.stop().await.unwrap();
    }

    let copy = cluster.files(1);
    let second = cluster.start(1).await;
    write(&replicas[0], 40).await;
    for replica in [&replicas[0], &second] {
        replica.stop().await.unwrap();
    }
    for (path, contents) in copy {
        fs::write(path, contents).unwrap();
    }

    let majority = [cluster.start(1).await, cluster.start(2).await];
    write(&majority[0], 3).await;
    let outvoted = cluster.start(0).await;
    assert_fails(outvoted.query("key".into()).await, Unavailable, "differs from that of a majority");
    assert_fails(outvoted.stopped().await, Diverged, "differs from that of a majority");

    let status = outvoted.status().await.unwrap();
    assert!(status.has_diverged && !status.is_voter && status.leader.is_none(), "{status:?}");
    assert!(status.peers.iter().all(|peer| peer.differs), "{status:?}");
    assert_fails(outvoted.changed(&status).await, Unavailable, "differs");

    let files = cluster.files(0);
    assert_fails(builder::<Store>().start(cluster.config(0)).await, Diverged, "export it");
    assert_eq!(cluster.files(0), files);

    // The remedy of the manual.
    let export = cluster.path("export");
    Replica::<Store>::export_directory(cluster.config(0), &export).await.unwrap();
    let rescued = builder().found_from(&export).start(Config::new("rescued", cluster.path("rescued"))).await;
    assert_eq!(version(&rescued.unwrap()).await, 40);

    fs::rename(cluster.path(0), cluster.path("aside")).unwrap();
    let emptied = cluster.start(0).await;
    wait_for_vote(&emptied).await;
    assert_eq!(version(&emptied).await, 3);
}

/// Never rewrite these files. They are the directories of the test above, after replica 0 has stopped, and the others have
/// executed 20 more commands.
#[tokio::test]
async fn replicas_open_format_3() {
    let directories: [[&[u8]; 2]; 3] = [
        [include_bytes!("format-3/0/log"), include_bytes!("format-3/0/seal")],
        [include_bytes!("format-3/1/log"), include_bytes!("format-3/1/seal")],
        [include_bytes!("format-3/2/log"), include_bytes!("format-3/2/seal")],
    ];
    let ports = [(); 3].map(|()| Port::reserve());
    let homes = directories.map(|[log, seal]| {
        let home = tempdir().unwrap();
        fs::write(home.path().join("log"), log).unwrap();
        fs::write(home.path().join("seal"), seal).unwrap();
        home
    });
    let config = |id: u16| {
        let config = Config::new("reverted", homes[usize::from(id)].path());
        config.members(id, ports.iter().map(Port::addr)).timeout(DEADLINE)
    };

    assert_fails(builder::<Store>().start(config(0)).await, Diverged, "export it");
    let export = homes[0].path().join(".export");
    Replica::<Store>::export_directory(config(0), &export).await.unwrap();
    let rescued =
        builder().found_from(&export).start(Config::new("rescued", homes[0].path().join(".new"))).await;
    assert_eq!(version(&rescued.unwrap()).await, 40);

    // Replica 1 has a snapshot with a hash, and replica 2 only entries. They agree only if the hash is computed as before.
    let majority = [builder().start(config(1)).await.unwrap(), builder().start(config(2)).await.unwrap()];
    for replica in &majority {
        assert_eq!(version(replica).await, 23);
    }
}
