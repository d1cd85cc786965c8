use quorate::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

pub const PRIMARY: NodeId = NodeId(0);
pub const BACKUP: NodeId = NodeId(1);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Message { Store(u8), Ack(u8) }

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Node { waiting: BTreeMap<RequestId, u8>, acked: BTreeSet<u8> }

impl Machine for Node {
    type Request = u8;
    type Message = Message;
    type Write = u8;
    type Durable = BTreeSet<u8>;
    type Config = (); type Response = (); type Notice = (); type TimerKind = ();

    fn recover((): &(), _: NodeId, _: &BTreeSet<u8>) -> Self { Node::default() }
    fn persist(disk: &mut BTreeSet<u8>, value: &u8) { disk.insert(*value); }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { id, request: value } => {
                self.waiting.insert(id, value);
                effects.send(BACKUP, Message::Store(value));
                effects.set_timer(());
            }
            Input::Message { message: Message::Store(value), .. } => {
                effects.persist(value);
                effects.barrier();
                effects.send(PRIMARY, Message::Ack(value));
            }
            Input::Message { message: Message::Ack(value), .. } => { self.acked.insert(value); }
            Input::Timer(()) => {
                for (id, _) in self.waiting.extract_if(.., |_, value| self.acked.contains(value)) {
                    effects.reply(id, ());
                }
            }
            Input::Start => {}
        }
    }
}

/// The model: a value is stored, then known to be stored, and then confirmed.
pub struct Replication;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct State { stored: BTreeSet<u8>, known: BTreeSet<u8> }

#[derive(Clone, PartialEq, Debug)]
pub enum Action { Store(u8), Learn(u8), Confirm(u8) }

impl Model for Replication {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> { vec![State::default()] }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend((0..4).map(Action::Store));
        actions.extend(state.stored.difference(&state.known).copied().map(Action::Learn));
        actions.extend(state.known.iter().copied().map(Action::Confirm));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Store(value) => { next.stored.insert(value); }
            Action::Learn(value) => { next.known.insert(value); }
            Action::Confirm(_) => {}
        }
        Some(next)
    }
}

impl Spec for Replication {
    kinds!(Store, Learn, Confirm);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("stored", "a known value is stored", |_, state| state.known.is_subset(&state.stored));
    }
}

/// The mapping.
impl Describes<Node> for Replication {
    fn action(&self, _: NodeId, seen: &Observation<Node>) -> Option<Action> {
        let Observation::Durable(value) = seen else { return None };
        Some(Action::Store(*value))
    }

    fn map_input(&self, _: NodeId, input: &Input<Node>, walk: &mut Walk<'_, Self>) {
        // The model learns each value once, so a repeated acknowledgement is a stutter.
        if let Input::Message { message: Message::Ack(value), .. } = input
            && !walk.state().known.contains(value)
        {
            walk.take(Action::Learn(*value));
        }
    }

    fn map_reply(&self, _: NodeId, exchange: &Exchange<'_, Node>, walk: &mut Walk<'_, Self>) {
        walk.take(Action::Confirm(*exchange.request()));
    }
}
