//! The liveness models of Paxos, each with its planted livelocks.

use super::PROTOCOL;
use quorate::check::Search;
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate_model::paxos::{catch_up, duel, election, replication};
use quorate_spec::Spec;
use serde::Serialize;
use std::{fmt::Debug, hash::Hash};

/// A planted livelock: the defect, its description, and each violated property with the length of its lasso.
type Livelock<D> = (D, &'static str, &'static [(&'static str, u32)]);

const DUEL: [Livelock<duel::Defect>; 1] = [(
    duel::Defect::P29,
    "without a stable leader, two proposers preempt each other forever",
    &[("PX-L4", 12)],
)];

const ELECTION: [Livelock<election::Defect>; 2] = [
    (
        election::Defect::P39,
        "without a quorum check, a leader that can send but not receive suppresses every election",
        &[("PX-L5-down", 9), ("PX-L5-fair", 9), ("LK-L3", 9)],
    ),
    (
        election::Defect::P41,
        "without pre-votes, a replica that can send but not receive campaigns forever, and disrupts the others",
        &[("PX-L5-fair", 17), ("LK-L3", 17)],
    ),
];

const REPLICATION: [Livelock<replication::Defect>; 3] = [
    (
        replication::Defect::P17,
        "a hole that is never filled makes the client retry forever",
        &[("PX-L2-fair", 9), ("PX-L7-fair", 9)],
    ),
    (
        replication::Defect::P31,
        "a follower ignores a repeated proposal, so after a lost vote the leader resends forever",
        &[("PX-L1-fair", 9), ("PX-L2-fair", 12), ("PX-L7-fair", 9)],
    ),
    (
        replication::Defect::P33,
        "the leader ignores a retry as a duplicate, so after a lost reply the client retries forever",
        &[("PX-L7-fair", 7)],
    ),
];

const CATCH_UP: [Livelock<catch_up::Defect>; 2] = [
    (
        catch_up::Defect::P35,
        "a follower asks for compacted slots forever, and gets no snapshot",
        &[("PX-L3", 5)],
    ),
    (
        catch_up::Defect::P37,
        "each new snapshot restarts the transfer of the previous one",
        &[("PX-L3", 11), ("PX-L6-fair", 11)],
    ),
];

/// Adds the model of two proposers that preempt each other, with its livelock.
#[inline]
pub fn register_duel(registry: &mut Registry) {
    let scope = ("stable-leader", "two proposers retry without bound, until one becomes the stable leader");
    add(registry, ("duel", "Duel"), scope, duel::Duel::with, &DUEL);
}

#[inline]
pub(super) fn register(registry: &mut Registry) {
    register_duel(registry);
    let scope = ("failing-links", "three replicas elect a leader while any one-way links fail for good");
    add(registry, ("election", "Election"), scope, election::Election::with, &ELECTION);
    let scope =
        ("lost-messages", "a stable leader and a client retry without bound; two losses and one crash");
    add(registry, ("replication", "Replication"), scope, replication::Replication::with, &REPLICATION);
    let scope = ("endless-log", "a follower catches up while the leader appends and compacts without bound");
    add(registry, ("catch_up", "CatchUp"), scope, catch_up::CatchUp::with, &CATCH_UP);
}

/// Adds the search of the correct model, and one for each livelock. `module` and `name` are the path of the type `M`, from
/// which an exported test rebuilds the model.
#[inline]
fn add<M, D: Copy + Debug>(
    registry: &mut Registry,
    (module, name): (&str, &str),
    (scope, says): (&str, &str),
    with: fn(D) -> M,
    livelocks: &[Livelock<D>],
) where
    M: Spec + Default + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + Eq + Serialize + Send + Sync + 'static,
    M::Action: Clone + Debug + Serialize + Send + Sync + 'static,
{
    let search = |model: M, expression: String| {
        Search::new(PROTOCOL, &module.replace('_', "-"), model, Form::serde())
            .rust(&format!("use quorate_model::paxos::{module};"), &format!("{module}::{name}::{expression}"))
    };
    registry.add(search(M::default(), "default()".to_owned()).scope(scope, says));
    for (defect, says, violated) in livelocks {
        let id = format!("{defect:?}");
        let properties: Vec<&str> = violated.iter().map(|(property, _)| *property).collect();
        let planted = search(with(*defect), format!("with({module}::Defect::{id})"));
        let planted = planted.scope(&id, says).planted(&id).only(&properties);
        registry.add(
            violated.iter().fold(planted, |search, (property, steps)| search.violated(property, *steps)),
        );
    }
}
