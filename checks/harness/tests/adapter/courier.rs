//! An actor model with a timer, storage and a random choice: a sender repeats a parcel until a depot signs for it.

use super::compare::{agree, ours, outcome, theirs};
use quorate::prelude::*;
use stateright::actor::{Actor, ActorModel, Id, LossyNetwork, Network, Out, model_timeout};
use stateright::{Checker, Expectation};
use std::borrow::Cow;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Post {
    Parcel(u8),
    Receipt,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Retry;

#[derive(Clone, Debug, PartialEq, Hash)]
pub(super) enum Progress {
    Choosing,
    Sending(u8),
    Done,
    /// The number of parcels that the depot has accepted since it started, or found in its storage.
    Accepted(u8),
}

#[derive(Clone)]
pub(super) enum Courier {
    Sender,
    Depot { is_durable: bool },
}

impl Courier {
    fn send(weight: u8, state: &mut Cow<Progress>, out: &mut Out<Self>) {
        *state.to_mut() = Progress::Sending(weight);
        out.send(Id::from(1), Post::Parcel(weight));
        out.set_timer(Retry, model_timeout());
    }
}

impl Actor for Courier {
    type Msg = Post;
    type State = Progress;
    type Timer = Retry;
    type Random = u8;
    type Storage = u8;

    fn name(&self) -> String {
        if matches!(self, Courier::Sender) { "sender" } else { "depot" }.to_owned()
    }

    fn on_start(&self, _: Id, storage: &Option<u8>, out: &mut Out<Self>) -> Progress {
        if let Courier::Depot { .. } = self {
            return Progress::Accepted(storage.unwrap_or(0));
        }
        out.choose_random("weight", vec![1, 2]);
        Progress::Choosing
    }

    fn on_random(&self, _: Id, state: &mut Cow<Progress>, weight: &u8, out: &mut Out<Self>) {
        Courier::send(*weight, state, out);
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<Progress>, _: &Retry, out: &mut Out<Self>) {
        if let Progress::Sending(weight) = **state {
            Courier::send(weight, state, out);
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<Progress>, from: Id, post: Post, out: &mut Out<Self>) {
        match (self, post) {
            (Courier::Depot { is_durable }, Post::Parcel(_)) => {
                *state.to_mut() = Progress::Accepted(1);
                if *is_durable {
                    out.save(1);
                }
                out.send(from, Post::Receipt);
            }
            (Courier::Sender, Post::Receipt) if matches!(**state, Progress::Sending(_)) => {
                *state.to_mut() = Progress::Done;
                out.cancel_timer(Retry);
            }
            _ => {}
        }
    }
}

/// A sender and a depot, with at most three messages in flight.
pub(super) fn couriers(network: Network<Post>, is_durable: bool) -> ActorModel<Courier> {
    ActorModel::new((), ())
        .actors([Courier::Sender, Courier::Depot { is_durable }])
        .init_network(network)
        .within_boundary(|_, state| state.network.len() <= 3)
        .property(Expectation::Always, "signed parcels are kept", |_, state| {
            *state.actor_states[0] != Progress::Done || *state.actor_states[1] == Progress::Accepted(1)
        })
        .property(Expectation::Always, "two actors", |_, state| state.actor_states.len() == 2)
        .property(Expectation::Sometimes, "signed", |_, state| *state.actor_states[0] == Progress::Done)
}

fn networks() -> [Network<Post>; 3] {
    [
        Network::new_ordered([]),
        Network::new_unordered_duplicating([]),
        Network::new_unordered_nonduplicating([]),
    ]
}

#[test]
fn every_network_has_the_counts_of_stateright_with_and_without_loss() {
    let mut counts = Vec::new();
    for network in networks() {
        for lossy in [LossyNetwork::No, LossyNetwork::Yes] {
            let found = agree(couriers(network.clone(), false).lossy_network(lossy), Adapter::actors);
            assert!(found.failed.is_empty(), "{found:?}");
            counts.push(found.states);
        }
    }
    assert_eq!(counts, [28, 38, 9, 27, 28, 38]);
}

#[test]
fn crashes_have_the_counts_and_verdicts_of_stateright() {
    for network in networks() {
        assert!(agree(couriers(network.clone(), true).max_crashes(1), Adapter::actors).failed.is_empty());
        let found = agree(couriers(network, false).max_crashes(2), Adapter::actors);
        assert_eq!(found.failed(), ["signed parcels are kept"]);
    }
}

#[test]
fn the_general_adapter_accepts_an_actor_model_and_names_the_better_one() {
    let model = couriers(Network::new_ordered([]), true);
    agree(model.clone(), Adapter::new);
    assert!(outcome(Adapter::new(model.clone())).lines().concat().contains("`Adapter::actors`"));
    assert_eq!(outcome(Adapter::actors(model)).advice, [""; 0]);
}

/// An actor whose timer fires once, and whose state never changes.
#[derive(Clone)]
struct Alarm {
    chooses: bool,
}

impl Actor for Alarm {
    type Msg = ();
    type State = ();
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) {
        match self.chooses {
            true => out.choose_random("when", vec![()]),
            false => out.set_timer((), model_timeout()),
        }
    }
}

#[test]
fn states_that_differ_in_the_owner_of_a_timer_or_choice_are_all_searched() {
    for chooses in [false, true] {
        let model = ActorModel::new((), ()).actors(vec![Alarm { chooses }; 4]);
        let model = model.property(Expectation::Always, "anything", |_, _| true);
        assert_eq!(theirs(&model.clone().checker().spawn_bfs().join()).states, 5);
        let found = ours(Adapter::actors(model));
        assert_eq!((found.states, found.failed()), (16, vec![]));
    }
}

/// An actor that counts two ticks.
#[derive(Clone)]
struct Ticker;

impl Actor for Ticker {
    type Msg = ();
    type State = u8;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
        out.set_timer((), model_timeout());
        0
    }

    fn on_timeout(&self, _: Id, ticks: &mut Cow<u8>, (): &(), out: &mut Out<Self>) {
        *ticks.to_mut() += 1;
        if **ticks < 2 {
            out.set_timer((), model_timeout());
        }
    }
}

#[test]
fn symmetric_actors_have_the_counts_of_stateright() {
    let model = ActorModel::new((), ()).actors(vec![Ticker; 3]);
    let model = model.property(Expectation::Always, "anything", |_, _| true);
    let expected = theirs(&model.clone().checker().symmetry().spawn_dfs().join());
    assert_eq!((expected.states, ours(Adapter::actors(model).symmetry())), (10, expected));
}
