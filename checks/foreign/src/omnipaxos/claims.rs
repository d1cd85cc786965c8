//! The properties of a cluster of omnipaxos nodes with correct disks.

use super::cluster::{Cluster, View};
use super::disk::Defect;
use super::events::Event;
use quorate::foreign::{Replayed, ReplayedState};
use quorate_spec::{Claims, Violation, property};

type Model<const S: bool> = Replayed<Cluster<S>>;
type State<const S: bool> = ReplayedState<Cluster<S>>;

fn agreement<const S: bool>(_: &Model<S>, past: &State<S>) -> bool {
    past.projection().decided.values().all(|commands| commands.len() == 1)
}

fn reads_what_is_decided<const S: bool>(_: &Model<S>, past: &State<S>) -> bool {
    past.projection().nodes.iter().all(|shown| shown.node.misread.is_none())
}

fn no_panic<const S: bool>(_: &Model<S>, past: &State<S>) -> bool {
    past.projection().nodes.iter().all(|shown| shown.node.panic.is_none())
}

fn promises_grow<const S: bool>(_: &Model<S>, before: &State<S>, _: &Event, after: &State<S>) -> bool {
    pairs(before.projection(), after.projection()).all(|(before, after)| before.promise <= after.promise)
}

fn decided_stays<const S: bool>(
    _: &Model<S>,
    before: &State<S>,
    _: &Event,
    after: &State<S>,
) -> Result<(), String> {
    let nodes = (1..).zip(pairs(before.projection(), after.projection()));
    property::monotonicity(
        "the decided index of node",
        nodes.map(|(id, (old, new))| (id, old.decided, new.decided)),
    )
}

fn pairs<'a, const S: bool>(
    before: &'a View<S>,
    after: &'a View<S>,
) -> impl Iterator<Item = (&'a super::server::NodeView<S>, &'a super::server::NodeView<S>)> {
    before.nodes.iter().zip(&after.nodes).map(|(before, after)| (&before.node, &after.node))
}

fn something_is_decided<const S: bool>(_: &Model<S>, past: &State<S>) -> bool {
    !past.projection().decided.is_empty()
}

fn two_are_decided<const S: bool>(_: &Model<S>, past: &State<S>) -> bool {
    past.projection().decided.len() > 1
}

pub(super) fn add<const S: bool>(cluster: &Cluster<S>, claims: &mut Claims<Model<S>>) {
    claims
        .always("agreement", "at most one command is ever read as decided at an index", agreement)
        .because(why_no_agreement)
        .when(something_is_decided)
        .always("no-panic", "no node panics", no_panic)
        .because(why_panic)
        .always_step("promises", "no node lowers its promise", promises_grow)
        .because(why_lowered);
    // With a defective disk, a node can also lose its decided index, so these claims need correct disks.
    if cluster.defect == Defect::None {
        claims
            .always("reads", "a node can read all commands that it reports as decided", reads_what_is_decided)
            .because(why_misread)
            .when(something_is_decided)
            .always_step("durability", "no node's decided index decreases", decided_stays);
    }
    claims.sometimes("decided", "a command is decided", something_is_decided);
    if cluster.budgets.appends.iter().sum::<u16>() > 1 {
        claims.sometimes("both", "two commands are decided", two_are_decided);
    }
}

fn why_no_agreement<const S: bool>(run: &Violation<Model<S>>) -> Option<String> {
    run.disagreement("slot", |past| {
        let decided = past.projection().decided.iter();
        decided.flat_map(|(slot, commands)| {
            commands.iter().map(move |it| (slot, format!("command {}.{}", it.0, it.1)))
        })
    })
}

fn why_panic<const S: bool>(run: &Violation<Model<S>>) -> Option<String> {
    let state = run.last;
    (1..)
        .zip(&state.projection().nodes)
        .find_map(|(id, it)| Some(format!("node {id} panics: {}", it.node.panic.as_ref()?)))
}

fn why_misread<const S: bool>(run: &Violation<Model<S>>) -> Option<String> {
    let state = run.last;
    (1..)
        .zip(&state.projection().nodes)
        .find_map(|(id, it)| Some(format!("at node {id}, {}", it.node.misread.as_ref()?)))
}

fn why_lowered<const S: bool>(run: &Violation<Model<S>>) -> Option<String> {
    let (before, after) = (run.step()?.before, run.last);
    let promises =
        pairs(before.projection(), after.projection()).map(|(old, new)| (old.promise, new.promise));
    let (id, (old, new)) = (1..).zip(promises).find(|(_, (old, new))| new < old)?;
    Some(format!("the promise of node {id} goes back from ballot {}.{} to {}.{}", old.0, old.1, new.0, new.1))
}
