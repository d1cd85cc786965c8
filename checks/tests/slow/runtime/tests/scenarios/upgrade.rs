//! Clusters that mix this release with the last one of format 1, which ran a plain forwarder.

use super::relay::Relay;
use super::{
    A_WHILE, Put, Shared, Store, address, assert_unavailable, compacting, config, directory, observed, put,
    run, votes, wait_for_vote, write,
};
use quorate_core::paxos::forwarder::{Execution, Forwarder, Propose, Timer};
use quorate_core::paxos::server::{self, clients::Limits};
use quorate_core::paxos::{Durable, TimerKind};
use quorate_runtime::machine::{Replicated, Weigh};
use quorate_runtime::{Config, Error, ErrorKind, Node, Replica};
use serde::{Deserialize, Serialize};
use std::time::Duration;
use tokio::time::sleep;

/// The entries of format 1.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Entry {
    Command(u32, Put),
    ReadBarrier,
}

impl Weigh for Entry {}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct State(Store);

type Keys = Vec<(String, Shared)>;

impl Replicated for State {
    type Command = Entry;
    type Output = Option<u64>;
    type Query = ();
    type Answer = ();
    type View = Keys;
    type Chunk = Keys;
    type Change = ();

    fn apply(&mut self, index: u64, entry: &Entry) -> Option<u64> {
        if let Entry::Command(_, put) = entry { Some(self.0.apply(index, put)) } else { None }
    }

    fn query(&self, (): &()) {}

    fn view(&self) -> Keys {
        self.0.view()
    }

    fn chunks(view: &Keys) -> u32 {
        Store::chunks(view)
    }

    fn chunk(view: &Keys, at: u32) -> Keys {
        Store::chunk(view, at)
    }

    fn restore(chunks: &[Keys]) -> Option<State> {
        Store::restore(chunks).map(State)
    }
}

type Old = Node<Forwarder<State>>;

/// Starts a replica as that release did.
async fn start_old(config: Config, voters: u16, observers: u16, epoch: u64) -> Result<Old, Error> {
    let clients = Limits { residents: 0, sessions: 256, pipeline: 1024 };
    let mut paxos = server::Config { clients, compact_every: 8, ..server::Config::new(voters + observers) };
    paxos.log.replicas = voters;
    paxos.log.observers = observers;
    paxos.log.retain = 0;

    let config = config
        .fixed("paxos.log.replicas", voters)
        .fixed("paxos.log.quorums.prepare", paxos.log.quorums.prepare)
        .fixed("paxos.log.quorums.accept", paxos.log.quorums.accept)
        .fixed("paxos.clients.residents", 0)
        .fixed("paxos.clients.sessions", 256)
        .fixed("paxos.clients.pipeline", 1024);
    let timers = |timer| match timer {
        Timer::Log(TimerKind::Election) => Duration::from_millis(500)..=Duration::from_secs(1),
        _ => Duration::from_millis(100)..=Duration::from_millis(100),
    };
    Node::builder(paxos).initial(Durable::blank(epoch)).timers(timers).start(config).await
}

/// Starts an old cluster, executes ten commands, and leaves it running.
async fn old_cluster(voters: u16, observers: u16, config: impl Fn(u16) -> Config) -> Vec<Old> {
    let mut nodes = Vec::new();
    for id in 0..voters + observers {
        nodes.push(start_old(config(id), voters, observers, 1 + u64::from(id)).await.unwrap());
    }
    // An old replica that misses its admission before the first election never votes.
    for node in 0..voters {
        nodes[usize::from(node)].stop().await.unwrap();
        nodes[usize::from(node)] = start_old(config(node), voters, observers, 1).await.unwrap();
        sleep(Duration::from_millis(400)).await;
    }
    for sequence in 0..10 {
        assert_eq!(write_old(&nodes[0], 0, sequence).await, sequence + 1);
    }
    sleep(Duration::from_secs(1)).await;
    nodes
}

async fn write_old(node: &Old, name: u64, sequence: u64) -> u64 {
    match node.call(Propose { name, sequence, command: Entry::Command(8, put(1)) }).await.unwrap() {
        Execution::Done { output: Some(executed), .. } => executed,
        other => panic!("expected an output, got {other:?}"),
    }
}

fn format(id: u16, disk: u8) -> u8 {
    std::fs::read(directory(id, disk).join("log")).unwrap()[8]
}

#[test]
fn a_cluster_keeps_format_1_and_can_roll_back_until_its_last_member_is_upgraded() {
    run(|| async {
        let relay = Relay::start(address(2), address(12), Duration::ZERO).await;
        let member = |id| if id == 2 { config(3, id, 0).listen(address(12)) } else { config(3, id, 0) };
        let old = old_cluster(3, 0, member).await;
        let mut new = Vec::new();
        for id in 0..2 {
            old[usize::from(id)].stop().await.unwrap();
            new.push(compacting().start(member(id)).await.unwrap());
            assert_eq!(write(&new[usize::from(id)]).await, 11 + u64::from(id));
        }

        // A message that the old replica cannot decode would end its connection.
        sleep(Duration::from_secs(1)).await;
        relay.take_connections();
        for executed in 13..30 {
            assert_eq!(write(&new[0]).await, executed);
            sleep(Duration::from_millis(500)).await;
        }
        assert_eq!(write_old(&old[2], 2, 0).await, 30);
        assert_eq!(relay.take_connections(), 0);

        // A member that is down may still be old.
        old[2].stop().await.unwrap();
        sleep(A_WHILE).await;
        assert_eq!([format(0, 0), format(1, 0)], [1, 1]);
        new[1].stop().await.unwrap();
        let rolled_back = start_old(member(1), 3, 0, 1).await.unwrap();
        assert_eq!(write_old(&rolled_back, 1, 0).await, 31);

        new.push(compacting().start(member(2)).await.unwrap());
        rolled_back.stop().await.unwrap();
        new[1] = compacting().start(member(1)).await.unwrap();
        sleep(Duration::from_secs(3)).await;
        assert_eq!(write(&new[1]).await, 32);
        assert_eq!([format(0, 0), format(1, 0), format(2, 0)], [3, 3, 3]);

        new[1].stop().await.unwrap();
        assert_eq!(start_old(member(1), 3, 0, 1).await.unwrap_err().kind(), ErrorKind::Mismatch);
    });
}

#[test]
fn a_disk_that_is_lost_during_the_upgrade_is_replaced_after_it() {
    run(|| async {
        let old = old_cluster(3, 0, |id| config(3, id, 0)).await;
        old[0].stop().await.unwrap();
        let emptied = compacting().start(config(3, 0, 1)).await.unwrap();
        assert_eq!(write(&emptied).await, 11);
        sleep(A_WHILE).await;
        assert!(!votes(&emptied).await);
        assert_eq!(format(0, 1), 1);

        let mut others = Vec::new();
        for id in 1..3 {
            old[usize::from(id)].stop().await.unwrap();
            others.push(compacting().start(config(3, id, 0)).await.unwrap());
        }
        wait_for_vote(&emptied).await;
        assert_eq!(write(&emptied).await, 12);

        // The directory was only misplaced, and returns in format 1.
        emptied.stop().await.unwrap();
        let returned = compacting().start(config(3, 0, 0)).await.unwrap();
        sleep(Duration::from_secs(5)).await;
        others[0].stop().await.unwrap();
        assert_eq!(write(&returned).await, 13);
    });
}

#[test]
fn three_disks_that_are_lost_before_the_upgrade_leave_no_empty_state() {
    run(|| async {
        let old = old_cluster(3, 0, |id| config(3, id, 0)).await;
        let mut new: Vec<Replica<Store>> = Vec::new();
        for id in 0..3 {
            old[usize::from(id)].stop().await.unwrap();
            if id > 0 {
                sleep(Duration::from_secs(3)).await;
            }
            new.push(compacting().start(config(3, id, 1)).await.unwrap());
            sleep(Duration::from_secs(3)).await;
        }

        // Only the first has learned the state. A restart makes the second forget that it was refused.
        new[1].stop().await.unwrap();
        new[1] = compacting().start(config(3, 1, 1)).await.unwrap();
        assert_unavailable(&new[2]).await;

        new[0].stop().await.unwrap();
        let export = Replica::<Store>::export_directory(config(3, 0, 1), directory(9, 9)).await.unwrap();
        assert!(export.index > 10);
    });
}

#[test]
fn empty_voters_found_no_cluster_beside_a_directory_of_format_1() {
    /// Only the last member keeps its directory.
    async fn lose_the_others(voters: u16, observers: u16) {
        let members = voters + observers;
        let old = old_cluster(voters, observers, |id| config(members, id, 0)).await;
        for node in old {
            node.stop().await.unwrap();
        }

        let mut new = Vec::new();
        for id in 0..members {
            let builder = compacting().paxos(move |paxos| {
                paxos.log.replicas = voters;
                paxos.log.observers = observers;
            });
            new.push(builder.start(config(members, id, (id < members - 1).into())).await.unwrap());
        }
        assert_unavailable(&new[0]).await;
    }

    run(|| lose_the_others(5, 0));
    run(|| lose_the_others(2, 1));
}

#[test]
fn the_upgrade_of_an_old_cluster_takes_its_observer_out_of_the_quorums() {
    run(|| async {
        let old = old_cluster(3, 1, |id| config(4, id, 0)).await;
        let mut new = Vec::new();
        for id in 0..4 {
            old[usize::from(id)].stop().await.unwrap();
            new.push(observed().start(config(4, id, 0)).await.unwrap());
        }
        sleep(Duration::from_secs(5)).await;
        assert_eq!((write(&new[3]).await, format(3, 0)), (11, 3));

        new[0].stop().await.unwrap();
        assert_eq!(write(&new[3]).await, 12);
        new[1].stop().await.unwrap();
        assert_unavailable(&new[3]).await;
    });
}

#[test]
fn a_directory_of_format_1_that_returns_to_a_second_cluster_keeps_its_data() {
    run(|| async {
        let mut new = Vec::new();
        for node in old_cluster(3, 0, |id| config(3, id, 0)).await {
            node.stop().await.unwrap();
        }
        for id in 0..3 {
            new.push(compacting().start(config(3, id, 1)).await.unwrap());
        }
        assert_eq!(write(&new[0]).await, 1);

        new[2].stop().await.unwrap();
        let returned = compacting().start(config(3, 2, 0)).await.unwrap();
        assert_eq!(returned.stopped().await.unwrap_err().kind(), ErrorKind::Mismatch);
        assert_eq!((write(&new[0]).await, format(2, 0)), (2, 1));
    });
}
