//! A replica under load. Each writer has a key of its own, and one command in flight. So the key's version must equal the
//! writer's count.

use super::{ELECTION_TIMEOUT, Put, Store};
use quorate_runtime::{Config, Replica};
use quorate_server_fixtures::cluster::DEADLINE;
use std::env;

/// The variable that makes this program a replica under load.
pub(super) const ROLE: &str = "QUORATE_SOAK_REPLICA";

/// The variable with the address of a replica that does not have its member's.
pub(super) const LISTEN: &str = "QUORATE_SOAK_LISTEN";

/// A process prints this, with its incarnation, once it has seen every replica vote.
pub(super) const ALL_VOTE: &str = "all vote at ";

#[tokio::main(flavor = "current_thread")]
pub(super) async fn write(role: &[&str]) {
    let [mode, incarnation, id, directory, members @ ..] = role else { panic!("invalid role {role:?}") };
    let mut config = Config::new("soak", directory).members(id.parse().unwrap(), members).timeout(DEADLINE);
    if let Ok(address) = env::var(LISTEN) {
        config = config.listen(address);
    }
    let mut builder = Replica::<Store>::builder();
    let mut writers = 256;
    if *mode == "faults" {
        // Faults should also hit checkpoints and transfers of snapshots.
        config = config.checkpoint_bytes(0);
        builder = builder.election_timeout(ELECTION_TIMEOUT).paxos(|paxos| {
            paxos.compact_every = 256;
            paxos.log.retain = 16;
        });
        writers = 3;
    }

    let store = builder.start(config).await.unwrap();
    let mut tasks = tokio::task::JoinSet::new();
    tasks.spawn(report_votes(store.clone(), incarnation.to_string()));
    for writer in 0..writers {
        let store = store.clone();
        let put = Put { key: format!("{incarnation}-{writer}"), value: "x".repeat(32) };
        tasks.spawn(async move {
            for count in 1..u64::MAX {
                assert_eq!(
                    store.execute(put.clone()).await.unwrap(),
                    count,
                    "a command was lost or repeated"
                );
                println!("{}", put.key);
            }
        });
    }
    tasks.join_all().await;
}

async fn report_votes(store: Replica<Store>, incarnation: String) {
    loop {
        let status = store.status().await.unwrap();
        if status.is_voter && status.peers.iter().all(|peer| peer.is_voter) {
            return println!("{ALL_VOTE}{incarnation}");
        }
        tokio::time::sleep(ELECTION_TIMEOUT / 2).await;
    }
}
