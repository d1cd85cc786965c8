//! Three members of a cluster that keeps a list of its commands.

use quorate::prelude::*;
use quorate::world::CrashLoss;
use quorate_core::paxos::forwarder::Propose;
use quorate_core::paxos::member::{self, Configuration, Settings, Stop, Timer};
use quorate_core::paxos::server::{self, clients::Limits};
use quorate_core::paxos::{self, TimerKind, Write};
use quorate_runtime::machine::{Replicated, Weigh};
use serde::{Deserialize, Serialize};

pub(crate) type Member = member::Member<List>;
pub(crate) type Disk = <Member as Machine>::Durable;
pub(crate) type Event = quorate::world::Event<Member>;

pub(crate) const NODES: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(2)];

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Entry {
    Append(u32),
    Stop(Configuration),
    Term,
}

impl Weigh for Entry {}

impl Stop for Entry {
    fn stop(next: Configuration) -> Entry {
        Entry::Stop(next)
    }

    fn next(&self) -> Option<&Configuration> {
        if let Entry::Stop(next) = self { Some(next) } else { None }
    }

    fn term() -> Entry {
        Entry::Term
    }

    fn needed_room(&self) -> u64 {
        matches!(self, Entry::Append(_)).into()
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct List(pub(crate) Vec<u32>);

impl Replicated for List {
    type Command = Entry;
    type Output = ();
    type Query = ();
    type Answer = ();
    type View = Vec<u32>;
    type Chunk = Vec<u32>;
    type Change = ();

    fn apply(&mut self, _: u64, entry: &Entry) {
        let Entry::Append(number) = entry else { panic!("{entry:?} has reached the state machine") };
        self.0.push(*number);
    }

    fn query(&self, (): &()) {}

    fn view(&self) -> Vec<u32> {
        self.0.clone()
    }

    fn chunks(_: &Vec<u32>) -> u32 {
        1
    }

    fn chunk(view: &Vec<u32>, _: u32) -> Vec<u32> {
        view.clone()
    }

    fn restore(chunks: &[Vec<u32>]) -> Option<List> {
        Some(List(chunks.concat()))
    }
}

fn epoch(node: NodeId, lost: u8) -> u64 {
    10 * (1 + u64::from(lost)) + u64::from(node.0)
}

/// The number of disks that were lost before the one with this epoch.
pub(crate) fn disk_number(epoch: u64) -> u8 {
    (epoch / 10 - 1) as u8
}

/// The first disks have admitted each other.
fn disk(node: NodeId, lost: u8) -> Disk {
    let mut disk = paxos::Durable::blank(epoch(node, lost));
    if lost == 0 {
        disk.apply(&Write::Admitted(disk.epoch));
        for peer in NODES.into_iter().filter(|peer| *peer != node) {
            disk.apply(&Write::Known { node: peer, epoch: epoch(peer, 0) });
        }
    }
    disk.into()
}

/// The command with this number, for a node.
pub(crate) fn request(node: NodeId, number: u16) -> Propose<Entry> {
    Propose { name: node.0.into(), sequence: number.into(), command: Entry::Append(number.into()) }
}

pub(crate) fn scope<G: Ghost<Member>>(crashes: u8) -> Scope<Member, G> {
    let log = paxos::Config { retain: 0, pre_vote: false, quorum_check: false, ..paxos::Config::new(3) };
    let clients = Limits { residents: 0, sessions: 16, pipeline: 16 };

    // Every proposal leaves at once, so that one can follow a stop entry.
    let server = server::Config { log: paxos::Config { batch: 1, ..log }, clients, compact_every: 3 };
    let mut settings = Settings::new(server, log.quorums, 1);
    settings.replace_ticks = Some(1);

    let mut scope = Scope::new("replacement", 3, settings)
        .clients(16, |world, requests| {
            requests.extend(NODES.map(|node| request(node, world.left().next_request)))
        })
        .crashes(crashes + 1)
        .crashes_between_outputs()
        .slow_disk()
        .lossy(0, 0);
    for kind in [TimerKind::Election, TimerKind::Heartbeat, TimerKind::Resend, TimerKind::Capture] {
        scope = scope.timer(Timer::Log(kind), u8::MAX);
    }
    let scope = scope.timer(Timer::Retry, u8::MAX).timer(Timer::Tick, u8::MAX);
    Scope { crash_takes: CrashLoss::Either, disk, persist, reduced: false, ..scope }
}

/// Replica 1 stores the snapshots that it takes. The others lose them in a crash, as between two checkpoints.
fn persist(disk: &mut Disk, write: &<Member as Machine>::Write) {
    if disk.log.epoch % 10 == 1 || !matches!(write, member::Write::Compaction(_)) {
        Member::persist(disk, write);
    }
}
