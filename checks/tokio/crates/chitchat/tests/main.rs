//! Searches clusters of chitchat, in which one node changes its keys and the others replicate them.

mod node;

use node::Change::{Delete, Set};
use node::{Node, OWNER, Replica};
use quorate::engine::Stop;
use quorate::prelude::*;
use quorate_tokio::{Hosted, Tick};
use serde::Serialize;

quorate_tokio::intercept_system!();

type Cluster = Scope<Hosted<Node>, Replicas>;

/// The replicas that each node has had, oldest first.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Replicas([Vec<Replica>; 3]);

impl Ghost<Hosted<Node>> for Replicas {
    fn observe(&mut self, at: NodeId, seen: &Observation<Hosted<Node>>) {
        let history = &mut self.0[usize::from(at.0)];
        if let Observation::Published(replica) = seen
            && history.last() != Some(replica)
        {
            history.push(replica.clone());
        }
    }
}

fn safety(claims: &mut Claims<Cluster>) {
    claims.always(
        "faithful",
        "a node that is up to date has keys that the owner had at that version",
        |_, world| {
            let [owner, others @ ..] = &world.ghost().0;
            // A replica that was reset is incomplete until its version reaches the collected one.
            others.iter().flatten().filter(|copy| copy.version >= copy.collected).all(|copy| {
                owner.iter().any(|own| {
                    own.generation == copy.generation && own.version == copy.version && own.keys == copy.keys
                })
            })
        },
    );
    claims.always("monotonic", "a replica goes back only in a reset", |_, world| {
        let [_, others @ ..] = &world.ghost().0;
        others
            .iter()
            .all(|history| history.is_sorted_by_key(|copy| (copy.generation, copy.collected, copy.version)))
    });
}

fn reaches_reset(claims: &mut Claims<Cluster>) {
    claims.sometimes("reset", "a node loses a key whose tombstone it never saw", |_, world| {
        matches!(&world.ghost().0[1][..], [.., old, new] if old.keys.contains_key("a") && new.collected > old.version)
    });
}

fn reaches_next_generation(claims: &mut Claims<Cluster>) {
    claims.sometimes(
        "generation",
        "a node replicates a key that the owner set after its restart",
        |_, world| world.ghost().0[1].iter().any(|copy| copy.generation == 1 && !copy.keys.is_empty()),
    );
}

fn scope(name: &'static str, nodes: u16, node: Node) -> Scope<Hosted<Node>, Replicas> {
    Scope::new(name, nodes, node).roles(|_, id| Role {
        is_asked: id == OWNER,
        crashes: id == OWNER,
        ..Role::REPLICA
    })
}

fn restart(node: Node) -> Cluster {
    let scope = scope("restart", 2, node).requests([Set('a', 1), Set('b', 1), Set('c', 1)]);
    scope.timer(Tick, 1).lossy(0, 0).crashes(1).atomic_writes().claim(safety)
}

#[test]
fn replicas_are_faithful_although_tombstones_are_collected_and_packets_are_lost_or_repeated() {
    let scope = scope("tombstones", 3, Node::default()).requests([Set('a', 1), Set('b', 1), Delete('a')]);
    quorate::test::within_deviations(scope.timer(Tick, 2).lossy(1, 1).claim(safety).claim(reaches_reset), 2);
}

#[test]
fn replicas_are_faithful_across_a_restart() {
    quorate::test::within_deviations(restart(Node::default()).claim(reaches_next_generation), 3);
}

#[test]
fn a_reused_generation_mixes_the_keys_of_two_incarnations() {
    let search = Search::new("chitchat", "cluster", restart(Node { reuses_generation: true }), Form::debug());
    let search = search.planted("reused-generation").only(&["faithful"]).violated("faithful", None);
    quorate::test::check(search.deviations(3).stop(Stop::FirstViolation));
}
