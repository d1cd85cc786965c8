//! Guard and effect of every step.
//!
//! Only the order of ballots matters, so a ballot is stored as its *rank*: the number of distinct lower ballots.

use super::Election;
use super::action::Action;
use super::planted::Defect;
use super::state::{REPLICAS, Replica, Role, State, peers};
use crate::paxos::ranks::by_rank;

impl Election {
    /// Every enabled action, in a fixed order.
    pub(super) fn possible(&self, state: &State, actions: &mut Vec<Action>) {
        let mut messages = Vec::new();
        for replica in REPLICAS {
            self.offer_exchanges(state, replica, &mut messages);
        }
        messages.retain(|action| self.apply(state, *action) != *state);

        // Timers are slower than messages: a period ends only when no exchange would change the state.
        if messages.is_empty() {
            actions.extend(REPLICAS.map(|replica| Action::Timer { replica }));
        }
        actions.extend(messages);

        for from in REPLICAS {
            for to in peers(from) {
                if state.is_up(from, to) {
                    actions.push(Action::LinkDown { from, to });
                }
            }
        }

        if state.early_timeouts > 0 {
            actions.extend(REPLICAS.map(|replica| Action::EarlyTimeout { replica }));
        }
    }

    /// Adds to `actions` what the replica `from` can begin: a leader's heartbeats, a candidate's prepares, or
    /// the campaigns of a replica that wins its pre-vote.
    fn offer_exchanges(&self, state: &State, from: u8, actions: &mut Vec<Action>) {
        let reachable_peers = peers(from).filter(|to| state.is_up(from, *to));
        match state.replica(from).role {
            Role::Leader => actions.extend(reachable_peers.map(|to| Action::Heartbeat { from, to })),
            Role::Candidate => actions.extend(reachable_peers.map(|to| Action::Prepare { from, to })),
            Role::PreCandidate if self.may_campaign(state, from) => {
                // The new ballot exceeds the replica's own promise, but may fall anywhere among the higher
                // ballots, which it has not seen. So there is one campaign for each ballot that it could
                // directly follow; `above` is the rank of that ballot.
                let highest = state.replicas.iter().map(|replica| replica.promised).max().unwrap_or(0);
                let ranks = state.replica(from).promised..=highest;
                actions.extend(ranks.map(|above| Action::Campaign { replica: from, above }));
            }
            Role::PreCandidate | Role::Follower => {}
        }
    }

    /// Whether the replica wins its pre-vote. Among three replicas, one peer's grant makes a quorum.
    fn may_campaign(&self, state: &State, id: u8) -> bool {
        let grants = |peer| state.replica(peer).role == Role::PreCandidate;
        self.planted == Some(Defect::P41) || state.connected(id).any(grants)
    }

    /// The state after an action that `possible` lists.
    pub(super) fn apply(&self, state: &State, action: Action) -> State {
        let mut next = state.clone();
        match action {
            Action::Campaign { replica, above } => campaign(&mut next, replica, above),
            Action::Prepare { from, to } | Action::Heartbeat { from, to } => exchange(&mut next, from, to),
            Action::Timer { replica } => {
                let replica = &mut next.replicas[usize::from(replica)];
                // Contact counts for one period, and must be renewed in the next.
                if replica.has_contact {
                    replica.has_contact = false;
                } else {
                    self.time_out(replica);
                }
            }
            Action::EarlyTimeout { replica } => {
                next.early_timeouts -= 1;
                self.time_out(&mut next.replicas[usize::from(replica)]);
            }
            Action::LinkDown { from, to } => next.down[usize::from(from)][usize::from(to)] = true,
        }

        // A ballot may have lost its last promise, so close the gaps between the ranks.
        by_rank(next.replicas.iter_mut().map(|replica| &mut replica.promised).collect());
        next
    }

    /// A replica has had no contact for a period. For a leader, this is the quorum check.
    fn time_out(&self, replica: &mut Replica) {
        if replica.role == Role::Leader && self.planted == Some(Defect::P39) {
            return;
        }

        replica.role = Role::PreCandidate;
        replica.has_contact = false;
    }
}

/// Makes a replica a candidate, with a new ballot directly above the rank `above`.
fn campaign(state: &mut State, id: u8, above: u8) {
    // The higher ballots move up by one rank, to leave a gap for the new one.
    for replica in &mut state.replicas {
        if replica.promised > above {
            replica.promised += 1;
        }
    }

    state.replicas[usize::from(id)] =
        Replica { role: Role::Candidate, promised: above + 1, has_contact: false };
}

/// The peer `to` receives the ballot of the candidate or leader `from`, and replies.
fn exchange(state: &mut State, from: u8, to: u8) {
    let follower = |promised| Replica { role: Role::Follower, promised, has_contact: true };
    let ballot = state.replica(from).promised;
    let promised = state.replica(to).promised;
    if ballot >= promised {
        state.replicas[usize::from(to)] = follower(ballot);
    }

    // If the reply arrives, one peer's consent is a quorum of the three, and a rejection deposes the sender.
    if state.is_up(to, from) {
        let leader = Replica { role: Role::Leader, promised: ballot, has_contact: true };
        state.replicas[usize::from(from)] = if ballot >= promised { leader } else { follower(promised) };
    }
}
