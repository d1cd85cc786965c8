//! A ticket dispenser: its model, its code and the mapping between them.

use quorate::around::Layer;
use quorate::prelude::*;
use quorate::refine::{Refines, Walk};
use quorate::world::{Ghost, Observation};
use quorate_machine::{Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};

/// The model: the state is the number of tickets that were issued.
#[derive(Clone)]
pub(crate) struct Tickets;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub(crate) struct Issue(u8);

impl Model for Tickets {
    type State = u8;
    type Action = Issue;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, issued: &u8, actions: &mut Vec<Issue>) {
        actions.extend((*issued < 2).then_some(Issue(*issued)));
    }

    fn next_state(&self, issued: &u8, Issue(ticket): Issue) -> Option<u8> {
        (ticket == *issued).then_some(issued + 1)
    }
}

impl Spec for Tickets {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("issue")]
    }

    fn kind(&self, _: &Issue) -> Kind {
        Kind("issue")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("few", "at most two tickets are issued", |_, issued| *issued <= 2);
    }
}

/// The code: it stores the next number before it replies.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Dispenser(u8);

impl Machine for Dispenser {
    type Config = ();
    type Message = ();
    type Write = u8;
    type Durable = u8;
    type Request = ();
    type Response = u8;
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, next: &u8) -> Self {
        Dispenser(*next)
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { id, request: () } => {
                effects.persist(self.0 + 1);
                effects.barrier();
                effects.reply(id, self.0);
                self.0 += 1;
            }
            Input::Start | Input::Timer(()) | Input::Message { from: _, message: () } => {}
        }
    }

    fn persist(next: &mut u8, write: &u8) {
        *next = *write;
    }
}

/// A layer that ignores the disk after a crash if its configuration says so.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(crate) struct Forgetful;

impl Layer<Dispenser> for Forgetful {
    type Config = bool;

    fn recover(forgets: &bool, id: NodeId, next: &u8) -> (Dispenser, Forgetful) {
        (Dispenser::recover(&(), id, if *forgets { &0 } else { next }), Forgetful)
    }

    fn handle(&mut self, inner: &mut Dispenser, input: Input<Dispenser>, effects: &mut Effects<Dispenser>) {
        inner.handle(input, effects);
    }
}

pub(crate) type Code = quorate::around::Around<Dispenser, Forgetful>;

/// How many replies clients have got.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(crate) struct Replies(u8);

impl Ghost<Code> for Replies {
    fn observe(&mut self, _: NodeId, observation: &Observation<Code>) {
        self.0 += u8::from(matches!(observation, Observation::Replied { .. }));
    }
}

pub(crate) struct IssuesTickets;

impl Refines for IssuesTickets {
    type Machine = Code;
    type Ghost = Replies;
    type Abstract = Tickets;

    fn specification(&self) -> &Tickets {
        &Tickets
    }

    fn abstraction(&self, _: &[&u8], replies: &Replies) -> u8 {
        replies.0
    }

    fn witness(&self, _: NodeId, observation: &Observation<Code>, _: &Replies, walk: &mut Walk<'_, Tickets>) {
        if let Observation::Replied { response, .. } = observation {
            walk.take(Issue(*response));
        }
    }

    fn same(&self, one: &Issue, other: &Issue) -> bool {
        one == other
    }
}
