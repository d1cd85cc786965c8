//! The guard and the effect of every action.

use super::Reconfiguration;
use super::action::Action;
use super::entry::Entry;
use super::planted::Defect;
use super::state::{Acceptor, Node, State, Vote};
use crate::guard::require;

/// The actions within the bounds of a search.
pub(super) fn possible(model: &Reconfiguration, state: &State, actions: &mut Vec<Action>) {
    let mut offer = |action| {
        if is_enabled(model, state, &action) && !actions.contains(&action) {
            actions.push(action);
        }
    };

    for (id, node) in state.nodes.iter().enumerate() {
        for (number, vote) in &model.proposals {
            // A node votes only in the configuration that it has entered, but executes the entries of any.
            if *number == node.entered || is_old_proposal(model, state, node, vote) {
                offer(Action::Promise(id, vote.ballot));
                offer(Action::Vote(id, vote.clone()));
            }
            offer(Action::Execute(id, vote.slot, vote.entry.clone()));
        }

        for number in 0..node.configurations.len() {
            offer(Action::Enter(id, number));
        }
        // Only a node's first disk can be lost, which bounds the search.
        if model.wiped == Some(id) && node.disk == 0 {
            offer(Action::Wipe(id));
        }
    }
}

/// The guard of `action`. A node promises and votes only in the configuration that it has entered, and only
/// with the disk that this configuration names. It executes chosen entries in slot order, and enters only a
/// later configuration that its log has begun.
fn is_enabled(model: &Reconfiguration, state: &State, action: &Action) -> bool {
    let id = action.node();
    let node = &state.nodes[id];
    let Some((first_slot, configuration)) = node.configurations.get(node.entered) else { return false };

    let is_voter = configuration
        .voters
        .iter()
        .any(|(voter, disk)| *voter == id && (*disk == node.disk || model.has(Defect::AnyDisk)));
    let promised =
        state.acceptors.get(&(node.entered, (id, node.disk))).map_or(0, |acceptor| acceptor.promised);

    match action {
        Action::Promise(_, ballot) => is_voter && *ballot > promised,
        Action::Vote(_, vote) => {
            is_voter
                && vote.slot >= *first_slot
                && vote.ballot >= promised
                && (is_safe(state, node, vote) || is_old_proposal(model, state, node, vote))
        }
        Action::Execute(_, slot, entry) => {
            let number = if model.has(Defect::PastTheStop) { node.entered } else { node.deciding(*slot) };
            *slot == node.log.len() && state.chosen(node, number, *slot).any(|chosen| chosen == entry)
        }
        Action::Enter(_, number) => node.entered < *number && *number < node.configurations.len(),
        Action::Wipe(_) => true,
    }
}

/// The rule of `Voting`, within the node's configuration: a ballot has one entry for a slot, and a majority that has promised the
/// ballot shows that no other entry can be chosen below it.
fn is_safe(state: &State, node: &Node, vote: &Vote) -> bool {
    let votes_in_slot = || state.votes(node.entered, vote.slot);
    if votes_in_slot().any(|other| other.ballot == vote.ballot && other.entry != vote.entry) {
        return false;
    }

    // Whether a majority has promised the ballot, and has not voted from `lowest` up to that ballot.
    let has_no_vote_from = |lowest: u64| {
        let is_between =
            |other: &Vote| other.slot == vote.slot && (lowest..vote.ballot).contains(&other.ballot);
        state.has_majority(node, node.entered, |acceptor: &Acceptor| {
            acceptor.promised >= vote.ballot && !acceptor.votes.iter().any(is_between)
        })
    };
    let is_adopted = |earlier: &Vote| {
        earlier.ballot < vote.ballot && earlier.entry == vote.entry && has_no_vote_from(earlier.ballot + 1)
    };

    // Ballot 0 has no lower ballot, so it needs no promises.
    vote.ballot == 0 || has_no_vote_from(0) || votes_in_slot().any(is_adopted)
}

/// Whether the planted defect lets the node accept `vote` as a late message of an earlier configuration.
fn is_old_proposal(model: &Reconfiguration, state: &State, node: &Node, vote: &Vote) -> bool {
    model.has(Defect::OldMessage)
        && (0..node.entered).any(|old| state.votes(old, vote.slot).any(|cast| cast == vote))
}

/// Whether the node takes this entry for the next one of its proposer.
fn is_due(model: &Reconfiguration, node: &Node, entry: &Entry) -> bool {
    if model.has(Defect::StopSkippedTwice) && node.log.contains(entry) {
        return false;
    }
    entry.is_in_order(&node.log) || model.has(Defect::EarlyStop)
}

/// The state after `action`, or `None` if the action is not enabled.
pub(super) fn apply(model: &Reconfiguration, state: &State, action: Action) -> Option<State> {
    require(is_enabled(model, state, &action))?;

    let mut next = state.clone();
    let node = &mut next.nodes[action.node()];
    let voter = (action.node(), node.disk);
    let acceptor_key = (node.entered, voter);

    match action {
        Action::Promise(_, ballot) => next.acceptors.entry(acceptor_key).or_default().promised = ballot,
        Action::Vote(_, vote) => {
            let acceptor = next.acceptors.entry(acceptor_key).or_default();
            acceptor.promised = vote.ballot;
            acceptor.votes.insert(vote);
        }
        Action::Execute(_, slot, entry) => {
            // A stop entry begins a configuration only if it is in order and names the next one.
            if let Some(new) = entry.stop()
                && is_due(model, node, &entry)
                && (new.number == node.configurations.len() || model.has(Defect::StaleStop))
            {
                node.configurations.push((slot + 1, new.clone()));
            }
            node.log.push(entry);
        }
        Action::Enter(_, number) => {
            node.entered = number;
            if model.has(Defect::VotesKept)
                && let Some(old) = state.acceptors.get(&acceptor_key)
            {
                next.acceptors.insert((number, voter), old.clone());
            }
        }
        Action::Wipe(_) => {
            // An empty disk knows only the founding configuration.
            *node = Node {
                disk: node.disk + 1,
                configurations: node.configurations[..1].to_vec(),
                ..Node::default()
            };
        }
    }
    Some(next)
}
