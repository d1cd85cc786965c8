//! Gives the runtime's machine a clock and its random numbers, and a list to replicate.
//!
//! An incarnation draws its name from 48 bits, and relies on getting one that no earlier incarnation had. A world cannot
//! try so many, and a small range would repeat names. So the disk counts the starts, and that count answers the draw.

use quorate_core::paxos::member::{Member, Settings};
use quorate_core::paxos::{self, Write::Admitted, Write::Known};
use quorate_machine::environment::{self, Environment};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated};
use replica_service::Service;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

type Inner = Service<List>;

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
    inner: <Inner as Machine>::Durable,
}

impl Disk {
    /// The disk that a node gets after it has lost this many.
    pub(super) fn blank(node: NodeId, lost: u8) -> Disk {
        Disk { starts: 1_000 * u16::from(lost), inner: paxos::Durable::blank(epoch(node, lost)).into() }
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
    inner: Inner,
}

impl Replica {
    pub(super) fn member(&self) -> &Member<replica_service::State<List>> {
        &self.inner.log
    }
}

impl Machine for Replica {
    type Config = Settings;
    type Message = <Inner as Machine>::Message;
    type Write = Write;
    type Durable = Disk;
    type Request = <Inner as Machine>::Request;
    type Response = <Inner as Machine>::Response;
    type Notice = <Inner as Machine>::Notice;
    type TimerKind = <Inner as Machine>::TimerKind;

    fn recover(settings: &Settings, id: NodeId, disk: &Disk) -> Replica {
        Replica { earlier_starts: disk.starts, inner: Service::recover(settings, id, &disk.inner) }
    }

    fn handle(&mut self, input: Input<Replica>, effects: &mut Effects<Replica>) {
        let input = match input {
            Input::Start => {
                effects.persist(Write::Start);
                Input::Start
            }
            Input::Message { from, message } => Input::Message { from, message },
            Input::Timer(kind) => Input::Timer(kind),
            Input::Request { id, request } => Input::Request { id, request },
        };

        let _entered = environment::enter(Arc::new(Fixed { choice: self.earlier_starts }));
        let mut inner_effects = Effects::default();
        self.inner.handle(input, &mut inner_effects);

        for effect in inner_effects.drain() {
            effects.push(match effect {
                Effect::Send { to, message } => Effect::Send { to, message },
                Effect::Persist(write) => Effect::Persist(Write::Inner(write)),
                Effect::Barrier => Effect::Barrier,
                Effect::Reply { id, response } => Effect::Reply { id, response },
                Effect::Publish(notice) => Effect::Publish(notice),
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
