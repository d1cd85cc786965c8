//! The reason for a violation of each claim.

use super::*;
use crate::raft::words::Item;
use quorate_spec::{Violation, property};

/// The nodes, each with its id.
fn nodes(past: &State) -> impl Iterator<Item = (u64, &NodeView)> {
    (1..).zip(past.projection().nodes.iter().map(|shown| &shown.node))
}

fn entry((term, content): &Item) -> String {
    format!("'{content}' of term {term}")
}

pub(super) fn one_leader(run: &Violation<Model>) -> Option<String> {
    let state = run.last;
    let (term, leaders) = state.projection().leaders.iter().find(|(_, leaders)| leaders.len() > 1)?;
    property::mutual_exclusion("node", &format!("the leadership of term {term}"), leaders).err()
}

pub(super) fn agreement(run: &Violation<Model>) -> Option<String> {
    run.disagreement("index", |past| {
        past.projection()
            .applied
            .iter()
            .flat_map(|(index, items)| items.iter().map(move |it| (index, entry(it))))
    })
}

pub(super) fn log_matching(run: &Violation<Model>) -> Option<String> {
    let state = run.last;
    let mut pairs = nodes(state).flat_map(|one| nodes(state).map(move |other| (one, other)));
    pairs.find_map(|((first, one), (second, other))| {
        let shared = || {
            entries(one)
                .filter_map(|(index, own)| Some((index, own, entries(other).find(|it| it.0 == index)?.1)))
        };
        let (index, own, theirs) = shared().find(|it| it.1 != it.2)?;
        let (common, ..) = shared().find(|it| it.0 >= index && it.1.0 == it.2.0)?;
        Some(format!(
            "nodes {first} and {second} have the same term at index {common}, but {} and {} at index \
         {index}",
            entry(own),
            entry(theirs)
        ))
    })
}

pub(super) fn leader_completeness(run: &Violation<Model>) -> Option<String> {
    let state = run.last;
    let (latest, _) = state.projection().leaders.last_key_value()?;
    nodes(state).filter(|(_, it)| it.role == "leader" && it.term == *latest).find_map(|(id, node)| {
        state.projection().applied.range(node.first + 1..).find_map(|(index, items)| {
            let item =
                items.iter().find(|item| !entries(node).any(|it| it.0 == *index && it.1.0 == item.0))?;
            Some(format!(
                "node {id} leads term {latest} without {}, which was applied at index {index}",
                entry(item)
            ))
        })
    })
}

pub(super) fn voters_are_elected(run: &Violation<Model>) -> Option<String> {
    let (before, after) = (run.step()?.before, run.last);
    let (id, node) =
        nodes(after).find(|(id, it)| is_elected(before.projection().node(*id), it) && !it.voter)?;
    Some(format!(
        "node {id} becomes the leader of term {}, but is not a voter in its own configuration ({})",
        node.term, node.conf
    ))
}

pub(super) fn no_panic(run: &Violation<Model>) -> Option<String> {
    let state = run.last;
    let (id, node) = nodes(state).find(|(_, it)| it.panic.is_some())?;
    let standing = if node.voter { "a voter" } else { "not a voter" };
    Some(format!(
        "node {id}, a {} that is {standing} in its own configuration, panics: {}",
        node.role,
        node.panic.as_ref()?
    ))
}

pub(super) fn reads_are_fresh(run: &Violation<Model>) -> Option<String> {
    let state = run.last;
    let (read, asked) =
        state.projection().reads.iter().find(|(_, it)| it.given.is_some_and(|given| given < it.needs))?;
    let began = run.when(|it| it.projection().reads.contains_key(read));
    let committed = run.when(|it| nodes(it).any(|(_, node)| node.committed >= asked.needs));
    Some(format!(
        "the read that was requested {began} gets the read index {}, so it misses entry {}, which was \
         committed {committed}",
        asked.given?, asked.needs
    ))
}
