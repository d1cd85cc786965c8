//! The guard and the effect of every action.

use super::Reconfiguration;
use super::action::Action;
use super::planted::Defect;
use super::state::{Acceptor, Entry, Node, State, Vote};

/// The actions within the bounds of a search.
pub(super) fn possible(model: &Reconfiguration, state: &State, actions: &mut Vec<Action>) {
    let mut offer = |action| {
        if is_enabled(model, state, &action) && !actions.contains(&action) {
            actions.push(action);
        }
    };

    for (id, node) in state.nodes.iter().enumerate() {
        for (number, vote) in &model.proposals {
            if *number == node.entered || is_old_proposal(model, state, node, vote) {
                offer(Action::Promise(id, vote.ballot));
                offer(Action::Vote(id, vote.clone()));
            }
            offer(Action::Execute(id, vote.slot, vote.entry.clone()));
        }

        for number in 0..node.configurations.len() {
            offer(Action::Enter(id, number));
        }
        if model.wiped == Some(id) && node.disk == 0 {
            offer(Action::Wipe(id));
        }
    }
}

fn is_enabled(model: &Reconfiguration, state: &State, action: &Action) -> bool {
    let id = action.node();
    let node = &state.nodes[action.node()];
    let Some((first, own)) = node.configurations.get(node.entered) else { return false };

    let is_voter = own
        .voters
        .iter()
        .any(|(voter, disk)| *voter == id && (*disk == node.disk || model.has(Defect::AnyDisk)));
    let promised = state.acceptors.get(&(node.entered, (id, node.disk))).map_or(0, |it| it.promised);

    match action {
        Action::Promise(_, ballot) => is_voter && *ballot > promised,
        Action::Vote(_, vote) => {
            is_voter
                && vote.slot >= *first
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
fn is_safe(state: &State, node: &Node, Vote { slot, ballot, entry }: &Vote) -> bool {
    let votes = || state.votes(node.entered, *slot);
    let has_no_vote_from = |lowest: u64| {
        state.has_majority(node, node.entered, |it: &Acceptor| {
            it.promised >= *ballot
                && !it.votes.iter().any(|it| it.slot == *slot && (lowest..*ballot).contains(&it.ballot))
        })
    };
    let is_adopted = |it: &Vote| it.ballot < *ballot && it.entry == *entry && has_no_vote_from(it.ballot + 1);
    votes().all(|it| it.ballot != *ballot || it.entry == *entry)
        && (*ballot == 0 || has_no_vote_from(0) || votes().any(is_adopted))
}

fn is_old_proposal(model: &Reconfiguration, state: &State, node: &Node, vote: &Vote) -> bool {
    model.has(Defect::OldMessage)
        && (0..node.entered).any(|old| state.votes(old, vote.slot).any(|it| it == vote))
}

pub(super) fn apply(model: &Reconfiguration, state: &State, action: Action) -> Option<State> {
    let mut next = is_enabled(model, state, &action).then(|| state.clone())?;
    let node = &mut next.nodes[action.node()];
    let voter = (action.node(), node.disk);
    let own = (node.entered, voter);

    match action {
        Action::Promise(_, ballot) => next.acceptors.entry(own).or_default().promised = ballot,
        Action::Vote(_, vote) => {
            let acceptor = next.acceptors.entry(own).or_default();
            acceptor.promised = vote.ballot;
            acceptor.votes.insert(vote);
        }
        Action::Execute(_, slot, entry) => {
            if let Entry::Stop(new) = &entry
                && (new.number == node.configurations.len() || model.has(Defect::StaleStop))
            {
                node.configurations.push((slot + 1, new.clone()));
            }
            node.log.push(entry);
        }
        Action::Enter(_, number) => {
            node.entered = number;
            if let Some(old) = state.acceptors.get(&own).filter(|_| model.has(Defect::VotesKept)) {
                next.acceptors.insert((number, voter), old.clone());
            }
        }
        Action::Wipe(_) => {
            *node = Node {
                disk: node.disk + 1,
                configurations: node.configurations[..1].to_vec(),
                ..Node::default()
            };
        }
    }
    Some(next)
}
