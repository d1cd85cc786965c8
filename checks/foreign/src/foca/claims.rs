//! The properties of a foca cluster: SWIM's member states never regress, notifications behave as documented,
//! and no packet or timer causes an error or a panic.

use super::cluster::{Cluster, Event};
use super::server::Known;
use super::server::NodeView;
use quorate::foreign::{Replayed, ReplayedState};
use quorate_spec::words::named;
use quorate_spec::{Claims, Violation, property};

type Model = Replayed<Cluster>;
type State = ReplayedState<Cluster>;

fn nodes(past: &State) -> impl Iterator<Item = &NodeView> {
    past.projection().nodes.iter().map(|shown| &shown.node)
}

fn down_is_final(_: &Model, before: &State, _: &Event, after: &State) -> bool {
    nodes(before).zip(nodes(after)).filter(|(before, after)| before.id == after.id).all(|(before, after)| {
        let mut down = before.knows.iter().filter(|(_, (_, state))| *state == "Down");
        down.all(|(id, _)| after.knows.get(id).is_none_or(|(_, state)| *state == "Down"))
    })
}

fn incarnations_grow(_: &Model, before: &State, _: &Event, after: &State) -> bool {
    nodes(before).zip(nodes(after)).filter(|(before, after)| before.id == after.id).all(|(before, after)| {
        let mut known = before.knows.iter().filter(|(_, (_, state))| *state != "Down");
        known.all(|(id, (old, _))| {
            after.knows.get(id).is_none_or(|(new, state)| new >= old || *state == "Down")
        })
    })
}

fn one_identity_per_address(_: &Model, past: &State) -> Result<(), String> {
    nodes(past).try_for_each(|node| {
        let unique = property::uniqueness("address", node.knows.keys().map(|id| id.0));
        unique.map_err(|twice| format!("{twice} among the members that node {} knows", node.id.0))
    })
}

fn notifications_match_members(_: &Model, past: &State) -> bool {
    nodes(past).all(|node| {
        let active = node.knows.iter().filter(|(_, (_, state))| *state != "Down").map(|(id, _)| *id);
        node.misled.is_none() && active.eq(node.notified.iter().copied())
    })
}

fn a_member_is_known(_: &Model, past: &State) -> bool {
    nodes(past).any(|node| !node.knows.is_empty())
}

fn a_member_is(past: &State, wanted: &str) -> bool {
    nodes(past).any(|node| node.knows.values().any(|(_, state)| *state == wanted))
}

fn a_member_is_down(_: &Model, past: &State) -> bool {
    a_member_is(past, "Down")
}

fn a_member_is_suspect(_: &Model, past: &State) -> bool {
    a_member_is(past, "Suspect")
}

fn no_error(_: &Model, past: &State) -> bool {
    nodes(past).all(|node| node.errors.is_empty())
}

fn no_panic(_: &Model, past: &State) -> bool {
    nodes(past).all(|node| node.panic.is_none())
}

pub(super) fn add(claims: &mut Claims<Model>) {
    claims
        .always_step("down-is-final", "an identity that a node considers down stays down", down_is_final)
        .because(why_revived)
        .when(a_member_is_down)
        .always_step(
            "incarnations",
            "the incarnation of a member, as known to a node, never decreases",
            incarnations_grow,
        )
        .because(why_older)
        .when(a_member_is_known)
        .always("addresses", "a node knows at most one identity per address", one_identity_per_address)
        .when(a_member_is_known)
        .always(
            "notifications",
            "the notifications agree with the list of active members",
            notifications_match_members,
        )
        .because(why_misled)
        .when(a_member_is_known)
        .always("no-error", "no packet or timer causes an error", no_error)
        .because(why_error)
        .always("no-panic", "no node panics", no_panic)
        .because(why_panic)
        .sometimes("suspected", "a member is suspected", a_member_is_suspect)
        .sometimes("down", "a member is declared down", a_member_is_down);
}

/// Describes a change of what a node knows of a member, for which `is_wrong` holds.
fn change(run: &Violation<Model>, is_wrong: fn(&Known, &Known) -> bool) -> Option<String> {
    let mut pairs = nodes(run.step()?.before).zip(nodes(run.last)).filter(|(old, new)| old.id == new.id);
    pairs.find_map(|(before, after)| {
        before.knows.iter().find_map(|(id, old)| {
            let new = after.knows.get(id).filter(|new| is_wrong(old, new))?;
            Some(format!(
                "node {} knew member {} as {} in incarnation {}, and now as {} in incarnation {}",
                after.id.0, id.0, old.1, old.0, new.1, new.0
            ))
        })
    })
}

fn why_revived(run: &Violation<Model>) -> Option<String> {
    change(run, |old, new| old.1 == "Down" && new.1 != "Down")
}

fn why_older(run: &Violation<Model>) -> Option<String> {
    change(run, |old, new| old.1 != "Down" && new.1 != "Down" && new.0 < old.0)
}

fn why_misled(run: &Violation<Model>) -> Option<String> {
    let state = run.last;
    nodes(state).find_map(|node| {
        let active = node.knows.iter().filter(|(_, known)| known.1 != "Down").map(|(id, _)| id);
        let [active, notified] = [Vec::from_iter(active), Vec::from_iter(&node.notified)]
            .map(|ids| named("member", ids.iter().map(|id| format!("{}.{}", id.0, id.1))));
        let differs = (active != notified)
            .then(|| format!("it knows {active} as active, but has announced {notified}"));
        Some(format!("at node {}, {}", node.id.0, node.misled.clone().or(differs)?))
    })
}

fn why_error(run: &Violation<Model>) -> Option<String> {
    let state = run.last;
    nodes(state).find_map(|node| {
        Some(format!(
            "foca at node {} fails on a genuine packet or timer, with the error: {}",
            node.id.0,
            node.errors.first()?
        ))
    })
}

fn why_panic(run: &Violation<Model>) -> Option<String> {
    let state = run.last;
    nodes(state).find_map(|node| Some(format!("node {} panics: {}", node.id.0, node.panic.as_ref()?)))
}
