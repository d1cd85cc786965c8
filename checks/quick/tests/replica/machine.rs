//! Gives the runtime's machine a clock and its random numbers, and a list to replicate.
//!
//! An incarnation draws its name from 48 bits, and relies on getting one that no earlier incarnation had. A world cannot
//! try so many, and a small range would repeat names. So the disk counts the starts, and that count answers the draw.
//!
//! A world has one node for each id. So a second process with the id [`TWINNED`] is a further node, the *twin*, which gets
//! a copy of each message to that id. It is dormant until the world wipes its first disk.

use quorate_core::paxos::member::{Member, Settings};
use quorate_core::paxos::service::{Response, Service};
use quorate_core::paxos::{self, Write::Admitted, Write::Known};
use quorate_machine::environment::{self, Environment};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated, RequestId};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

type Inner = Service<List>;

pub(super) const TWINNED: NodeId = NodeId(1);

/// Each disk counts its starts in a range of its own.
const STARTS_PER_NODE: u16 = 100;
const STARTS_PER_DISK: u16 = 1_000;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct Config {
    pub(super) settings: Settings,
    /// The node of the world that is a second process.
    pub(super) twin: Option<NodeId>,
    /// The node whose first process stands for a release that keeps no hash.
    pub(super) old: Option<NodeId>,
}

/// The commands so far. Outputs, answers and changes are the whole list, so each shows the state that it came from.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct List(Vec<u32>);

impl Replicated for List {
    type Command = u32;
    type Output = Vec<u32>;
    type Query = ();
    type Answer = Vec<u32>;
    type View = Vec<u32>;
    type Chunk = Vec<u32>;
    type Change = Vec<u32>;

    fn apply(&mut self, _: u64, command: &u32) -> Vec<u32> {
        self.0.push(*command);
        self.view()
    }

    fn apply_noting(&mut self, index: u64, command: &u32, changes: &mut Vec<Vec<u32>>) -> Vec<u32> {
        changes.push(self.apply(index, command));
        self.view()
    }

    fn query(&self, (): &()) -> Vec<u32> {
        self.view()
    }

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

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Disk {
    starts: u16,
    pub(super) inner: <Inner as Machine>::Durable,
}

impl Disk {
    /// The disk that a node gets after it has lost this many.
    pub(super) fn blank(node: NodeId, lost: u8) -> Disk {
        let starts = STARTS_PER_DISK * u16::from(lost) + STARTS_PER_NODE * node.0;
        Disk { starts, inner: paxos::Durable::blank(epoch(node, lost)).into() }
    }

    /// Whether no process has started on it.
    pub(super) fn is_blank(&self) -> bool {
        self.starts.is_multiple_of(STARTS_PER_NODE)
    }

    /// A disk that has been admitted by the first disks of `N` nodes.
    pub(super) fn admitted<const N: u16>(node: NodeId, lost: u8) -> Disk {
        let mut disk = Disk::blank(node, lost);
        disk.inner.log.apply(&Admitted(epoch(node, lost)));
        for peer in (0..N).map(NodeId).filter(|peer| *peer != node) {
            disk.inner.log.apply(&Known { node: peer, epoch: epoch(peer, 0) });
        }
        disk
    }
}

fn epoch(node: NodeId, lost: u8) -> u64 {
    10 * (1 + u64::from(lost)) + u64::from(node.0)
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Write {
    /// Counts a start. No scope may lose this write.
    Start,
    Inner(<Inner as Machine>::Write),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Notice {
    Inner(<Inner as Machine>::Notice),
    /// A query has seen this list, but its reply waits for the disk. The replica may apply more entries meanwhile.
    Read(RequestId, Vec<u32>),
}

/// The queries whose replies follow a barrier.
fn held_reads(effects: &[Effect<Inner>]) -> Vec<Notice> {
    let read = |effect: &Effect<Inner>| match effect {
        Effect::Reply { id, response: Response::Answer(list) | Response::View(_, list) } => {
            Some(Notice::Read(*id, list.clone()))
        }
        _ => None,
    };
    effects.iter().skip_while(|effect| !matches!(effect, Effect::Barrier)).filter_map(read).collect()
}

/// Only the status shows the time, so the clock stands still.
struct Fixed {
    choice: u16,
}

impl Environment for Fixed {
    fn now(&self) -> Duration {
        Duration::ZERO
    }

    fn choose(&self, _: usize) -> usize {
        self.choice.into()
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Replica {
    earlier_starts: u16,
    node: NodeId,
    twin: Option<NodeId>,
    pub(super) is_old: bool,
    inner: Inner,
}

impl Replica {
    pub(super) fn member(&self) -> &Member<paxos::service::State<List>> {
        &self.inner.log
    }

    pub(super) fn is_dormant(&self) -> bool {
        self.twin == Some(self.node) && self.earlier_starts < STARTS_PER_DISK
    }

    /// The nodes of the world that get a message to the member `to`.
    fn receivers(&self, to: NodeId) -> Vec<NodeId> {
        match self.twin.filter(|_| to == TWINNED) {
            None => vec![to],
            Some(twin) if [TWINNED, twin].contains(&self.node) => vec![self.node],
            Some(twin) => vec![TWINNED, twin],
        }
    }
}

fn member_id(node: NodeId, twin: Option<NodeId>) -> NodeId {
    if twin == Some(node) { TWINNED } else { node }
}

impl Machine for Replica {
    type Config = Config;
    type Message = <Inner as Machine>::Message;
    type Write = Write;
    type Durable = Disk;
    type Request = <Inner as Machine>::Request;
    type Response = <Inner as Machine>::Response;
    type Notice = Notice;
    type TimerKind = <Inner as Machine>::TimerKind;

    fn recover(Config { settings, twin, old }: &Config, node: NodeId, disk: &Disk) -> Replica {
        let is_old = *old == Some(node) && disk.starts == STARTS_PER_NODE * node.0;
        let mut settings = *settings;
        settings.nonce = settings.nonce.filter(|_| !is_old).map(|_| disk.starts.into());

        let inner = Service::recover(&settings, member_id(node, *twin), &disk.inner);
        Replica { earlier_starts: disk.starts, node, twin: *twin, is_old, inner }
    }

    fn handle(&mut self, input: Input<Replica>, effects: &mut Effects<Replica>) {
        if self.is_dormant() {
            return;
        }

        let input = match input {
            Input::Start => {
                effects.persist(Write::Start);
                Input::Start
            }
            Input::Message { from, message } => Input::Message { from: member_id(from, self.twin), message },
            Input::Timer(kind) => Input::Timer(kind),
            Input::Request { id, request } => Input::Request { id, request },
        };

        let _entered = environment::enter(Arc::new(Fixed { choice: self.earlier_starts }));
        let mut inner_effects = Effects::default();
        self.inner.handle(input, &mut inner_effects);

        let mut reads = held_reads(inner_effects.as_slice());
        for effect in inner_effects.drain() {
            if matches!(effect, Effect::Barrier) {
                for read in reads.drain(..) {
                    effects.publish(read);
                }
            }

            effects.push(match effect {
                Effect::Send { to, message } => {
                    for to in self.receivers(to) {
                        effects.push(Effect::Send { to, message: message.clone() });
                    }
                    continue;
                }
                Effect::Persist(write) => Effect::Persist(Write::Inner(write)),
                Effect::Barrier => Effect::Barrier,
                Effect::Reply { id, response } => Effect::Reply { id, response },
                Effect::Publish(notice) => Effect::Publish(Notice::Inner(notice)),
                Effect::SetTimer(kind) => Effect::SetTimer(kind),
                Effect::CancelTimer(kind) => Effect::CancelTimer(kind),
            });
        }
    }

    fn persist(disk: &mut Disk, write: &Write) {
        match write {
            Write::Start => disk.starts += 1,
            Write::Inner(write) => Inner::persist(&mut disk.inner, write),
        }
    }

    fn check_invariants(&self) {
        self.member().check_invariants();
    }
}
