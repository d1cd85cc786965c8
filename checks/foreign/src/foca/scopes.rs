//! The bounds for exhaustive searches and random runs of foca.

use super::cluster::{Budgets, Cluster, Event};
use crate::scope::{Sampled, sampled};
use crate::shared::{Weights, draw};
use quorate::check::Search;
use quorate::foreign::{Replayed, ReplayedState};
use quorate::judge::Expect;
use quorate::registry::Registry;
use quorate::simulate::Random;
use quorate::trace::Form;

/// The relative probabilities of event kinds in random runs.
const WEIGHTS: Weights = &[
    ("deliver", 500),
    ("fire", 250),
    ("lose", 60),
    ("duplicate", 20),
    ("announce", 40),
    ("leave", 5),
    ("restart", 10),
];

fn pick(model: &Replayed<Cluster>, past: &ReplayedState<Cluster>, random: &mut Random) -> Option<Event> {
    draw(model.foreign().weights, model, past, random)
}

/// Two nodes: one announces itself, one packet may be lost, and timers fire.
pub fn small() -> Cluster {
    let budgets = Budgets { announces: 1, timers: 4, losses: 1, ..Budgets::default() };
    Cluster { nodes: 2, extended: false, budgets, weights: WEIGHTS }
}

/// Four nodes that join, leave, restart and lose packets.
pub fn busy(extended: bool) -> Cluster {
    let all = u16::MAX;
    let budgets =
        Budgets { announces: all, timers: all, losses: all, duplicates: all, leaves: 3, restarts: 6 };
    Cluster { nodes: 4, extended, budgets, weights: WEIGHTS }
}

/// Adds the checks of foca.
pub fn register(registry: &mut Registry) {
    registry.add(
        Search::new(crate::PROTOCOL, "foca", Replayed::new(small()), Form::serde())
            .scope("two-nodes", "two nodes: an announcement, four timers, a lost packet")
            .bound("announcements", 1)
            .bound("timers", 4)
            .bound("losses", 1)
            .only(&["incarnations", "addresses", "notifications", "no-error", "no-panic"]),
    );
    for (name, extended) in [("swim", false), ("extended", true)] {
        let says = "four nodes that join, leave, restart and lose packets, each with its own clock";
        registry.add(sampled(
            Sampled {
                name: "foca",
                scope: name,
                says,
                seeds: 0..150,
                steps: 300,
                property: "down-is-final",
                exercised: &["deliver", "fire", "lose", "duplicate", "announce", "leave", "restart"],
                expect: Expect::Holds,
            },
            busy(extended),
            pick,
        ));
    }
    registry.add(sampled(
        Sampled {
            name: "foca",
            scope: "own-past",
            says: "finding G: a restarted node announces itself to its former identity, at its own address",
            // Only this seed out of 20,000 finds the defect.
            seeds: 213_180..213_181,
            steps: 300,
            property: "no-error",
            exercised: &["restart", "fire"],
            expect: Expect::Violated { steps: None },
        },
        busy(true),
        pick,
    ));
}
