//! The bounds for exhaustive searches and random runs of omnipaxos.

use super::Event;
use super::cluster::{Budgets, Cluster};
use crate::scope::{Sampled, sampled};
use crate::shared::{Weights, draw};
use quorate::check::Search;
use quorate::engine::{Limits, Stop};
use quorate::foreign::{Replayed, ReplayedState};
use quorate::judge::Expect;
use quorate::registry::Registry;
use quorate::simulate::Random;
use quorate::trace::Form;

/// The relative probabilities of event kinds in random runs.
const WEIGHTS: Weights = &[
    ("deliver", 640),
    ("append", 90),
    ("lead", 30),
    ("cut", 40),
    ("reconnect", 40),
    ("restart", 15),
    ("trim", 40),
    ("snapshot", 20),
    ("tick", 120),
];

/// Picks a random enabled event, by weight.
pub fn pick<const S: bool>(
    model: &Replayed<Cluster<S>>,
    past: &ReplayedState<Cluster<S>>,
    random: &mut Random,
) -> Option<Event> {
    draw(model.foreign().weights, model, past, random)
}

fn three(each: u16) -> Vec<u16> {
    vec![each; 3]
}

/// A scope in which network sessions break and reconnect. The command type supports snapshots, but no
/// snapshot is requested.
pub fn reconnecting() -> Cluster<true> {
    let budgets = Budgets { cuts: 6, ..Cluster::<true>::new(&three(3), &three(8)).budgets };
    Cluster { budgets, weights: WEIGHTS, ..Cluster::new(&three(0), &three(0)) }
}

/// [`reconnecting`], small enough for a search: one leader, two commands, and one broken session.
pub fn reconnecting_once() -> Cluster<true> {
    let mut cluster = Cluster::new(&[1, 0, 0], &[2, 0, 0]);
    cluster.budgets.cuts = 1;
    cluster
}

/// A scope in which the leader trims the entries that every node has accepted. The command type does not
/// support snapshots.
pub fn trimming() -> Cluster<false> {
    let budgets = Budgets { cuts: 8, trims: 4, ..Cluster::<false>::new(&three(6), &three(8)).budgets };
    Cluster { budgets, weights: WEIGHTS, ..Cluster::new(&three(0), &three(0)) }
}

/// A scope with leader changes, broken sessions, crashes, heartbeats and batches, but no snapshots or trims.
pub fn plain(batch: usize) -> Cluster<false> {
    let budgets = Budgets {
        restarts: three(2),
        cuts: 8,
        ticks: 200,
        ..Cluster::<false>::new(&three(4), &three(20)).budgets
    };
    Cluster { budgets, batch, weights: WEIGHTS, ..Cluster::new(&three(0), &three(0)) }
}

/// One leader, one command, one lost message.
pub fn small() -> Cluster<false> {
    let mut cluster = Cluster::new(&[1, 0, 0], &[1, 0, 0]);
    cluster.budgets.losses = 1;
    cluster
}

/// A search for the shortest run in which a reconnect violates agreement.
fn shortest() -> Search<Replayed<Cluster<true>>> {
    Search::new(crate::PROTOCOL, "omnipaxos", Replayed::new(reconnecting_once()), Form::serde())
        .kind("found")
        .scope(
            "one-reconnect",
            "three nodes, snapshots enabled but none requested: one session breaks and reconnects",
        )
        .bound("leads", 1)
        .bound("commands", 2)
        .bound("broken sessions", 1)
        .only(&["agreement"])
        .violated("agreement", None)
        .stop(Stop::FirstViolation)
}

/// Adds the checks of omnipaxos.
pub fn register(registry: &mut Registry) {
    registry.add(
        Search::new(crate::PROTOCOL, "omnipaxos", Replayed::new(small()), Form::serde())
            .scope("one-loss", "three nodes: one leader, one command, one lost message")
            .bound("leads", 1)
            .bound("commands", 1)
            .bound("losses", 1),
    );
    for (scope, batch) in [("plain", 1), ("batches", 3)] {
        registry.add(sampled(
            Sampled {
                name: "omnipaxos",
                scope,
                says: "three nodes without snapshots and trims: leaders, broken sessions, crashes, heartbeats",
                seeds: 0..150,
                steps: 300,
                property: "agreement",
                exercised: &["deliver", "append", "lead", "cut", "reconnect", "restart", "tick"],
                expect: Expect::Holds,
            },
            plain(batch),
            pick,
        ));
    }
    registry.add(sampled(
        Sampled {
            name: "omnipaxos",
            scope: "reconnect",
            says: "finding A: three nodes, snapshots enabled but none requested; sessions break and reconnect",
            seeds: 0..200,
            steps: 150,
            property: "agreement",
            exercised: &["cut", "reconnect"],
            expect: Expect::Violated { steps: None },
        },
        reconnecting(),
        pick,
    ));
    registry.add(sampled(
        Sampled {
            name: "omnipaxos",
            scope: "trim",
            says: "finding B: three nodes without snapshots; the leader trims entries that all nodes have accepted",
            seeds: 0..4_000,
            steps: 200,
            property: "agreement",
            exercised: &["cut", "reconnect", "trim"],
            expect: Expect::Violated { steps: None },
        },
        trimming(),
        pick,
    ));
    registry.add(shortest().limits(Limits { depth: Some(24), ..Limits::default() }).deep());
}
