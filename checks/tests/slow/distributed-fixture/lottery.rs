//! Production code whose rare steps only the last process takes.
//!
//! Clients give four tickets to any of the nodes. If the last node gets them all, it tells node 1, which writes a
//! record, sets a timer, and tells node 0.

use quorate::prelude::*;
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(crate) struct Lottery {
    is_last: bool,
    /// One bit for each ticket.
    tickets: u8,
    has_heard: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    Ticket(u8),
    Cheer,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Message {
    Won,
    /// It has an effect only on a node that has all tickets.
    Notice,
}

const ALL: u8 = 0b1111;

impl Machine for Lottery {
    type Config = u16;
    type Message = Message;
    type Write = ();
    type Durable = bool;
    type Request = Request;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(nodes: &u16, id: NodeId, has_heard: &bool) -> Self {
        Lottery { is_last: id.0 + 1 == *nodes, tickets: 0, has_heard: *has_heard }
    }

    fn persist(has_heard: &mut bool, (): &()) {
        *has_heard = true;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { request: Request::Ticket(number), .. } => {
                self.tickets |= 1 << number;
                if self.is_last && self.tickets == ALL {
                    effects.send(NodeId(1), Message::Won);
                }
            }
            Input::Request { request: Request::Cheer, .. } => self.has_heard = true,
            Input::Message { message: Message::Won, .. } if !self.has_heard => {
                self.has_heard = true;
                effects.persist(());
                effects.set_timer(());
                effects.send(NodeId(0), Message::Notice);
            }
            Input::Message { message: Message::Notice, .. } => self.has_heard |= self.tickets == ALL,
            _ => {}
        }
    }
}

pub(crate) fn scope(name: &'static str, nodes: u16) -> Scope<Lottery> {
    Scope::new(name, nodes, nodes).requests((0..4).map(Request::Ticket)).no_other_timers()
}

/// A request that the local graph does not foresee.
pub(crate) fn cheer(world: &World<Lottery>, requests: &mut Vec<Request>) {
    requests.extend(world.machine(NodeId(1)).filter(|node| node.has_heard).map(|_| Request::Cheer));
}

/// The specification: the prize is awarded at most once. It is its own mapping.
pub(crate) struct Prize;

impl Model for Prize {
    type State = bool;
    type Action = ();

    fn init_states(&self) -> Vec<bool> {
        vec![false]
    }

    fn actions(&self, is_awarded: &bool, actions: &mut Vec<()>) {
        actions.extend((!is_awarded).then_some(()));
    }

    fn next_state(&self, _: &bool, (): ()) -> Option<bool> {
        Some(true)
    }
}

impl Spec for Prize {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Award")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("Award")
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Refines for Prize {
    type Machine = Lottery;
    type Ghost = ();
    type Abstract = Prize;

    fn specification(&self) -> &Prize {
        self
    }

    fn abstraction(&self, disks: &[&bool], (): &()) -> bool {
        *disks[1]
    }

    fn witness(&self, _: NodeId, seen: &Observation<Lottery>, (): &(), walk: &mut Walk<'_, Prize>) {
        if let Observation::Sent { message: Message::Notice, .. } = seen {
            walk.take(());
        }
    }

    fn same(&self, (): &(), (): &()) -> bool {
        true
    }
}
