//! Decides, from the answers of the listed members, which cluster an empty server belongs to. It does no I/O.
//!
//! While any member answers with a cluster, the server enters that cluster or waits. Otherwise the empty voters agree on the
//! random part of a new id by the *one-third rule*. It needs no leader and no disk,
//! and its quorum of more than two thirds is no larger than the one that admits new disks as voters.
//!
//! A voter that sees a quorum of votes in its round decides if a quorum of them is equal. Otherwise it takes the most frequent
//! draw into the next round. A decided draw is the most frequent one in every quorum of its round, so later rounds have no other.

#[cfg(test)]
mod tests;

use crate::storage::{CONFIGURED_ID_BYTES, Identity};
use std::collections::BTreeMap;

/// An empty server's proposal for the random part of the cluster id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Vote {
    pub(crate) round: u64,
    pub(crate) draw: u64,
}

/// What is at the address of a listed member. A text is a reason for the operator.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Answer {
    Unreachable(String),
    /// A server that has a cluster, or may have one, which this server cannot enter.
    Closed(String),
    Empty(Vote),
    /// A server of a cluster that still has its first members, which are the listed ones.
    Founded {
        cluster: [u8; 16],
        /// Whether that server's log has never had an entry.
        is_blank: bool,
    },
    /// A server of a cluster with other members, which has this place for this server.
    Changed {
        configuration: u64,
        place: Identity,
    },
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Decision {
    Found(Identity),
    Enter(Identity),
    Wait(String),
}

#[derive(Clone, Debug)]
pub(crate) struct Founder {
    configured: Identity,
    /// Whether the setting `cluster_id` gives the whole id.
    is_named: bool,
    vote: Vote,
    /// The latest answer of each other member, by server id.
    answers: BTreeMap<u64, Answer>,
    /// Whether unreachable members have had their time to start.
    has_waited: bool,
}

impl Founder {
    pub(crate) fn new(configured: Identity, is_named: bool, draw: u64) -> Founder {
        Founder {
            configured,
            is_named,
            vote: Vote { round: 0, draw },
            answers: BTreeMap::new(),
            has_waited: false,
        }
    }

    /// This server's answer to the others.
    pub(crate) fn vote(&self) -> Vote {
        self.vote
    }

    /// Takes the answer of another listed member. It may be outdated.
    pub(crate) fn record(&mut self, member: u64, answer: Answer) {
        // A server that may have a cluster does not lose it by stopping.
        let may_have_cluster =
            !matches!(self.answers.get(&member), None | Some(Answer::Empty(_) | Answer::Unreachable(_)));
        let answer = match answer {
            Answer::Unreachable(reason) if may_have_cluster => {
                Answer::Closed(format!("it has answered before; {reason}"))
            }
            answer => answer,
        };
        self.answers.insert(member, answer);
    }

    /// Whether a member is known to have data.
    pub(crate) fn has_found_data(&self) -> bool {
        self.answers
            .values()
            .any(|answer| matches!(answer, Answer::Founded { is_blank: false, .. } | Answer::Changed { .. }))
    }

    /// From here on, a quorum may found a cluster without the unreachable members.
    pub(crate) fn stop_waiting_for_all(&mut self) {
        self.has_waited = true;
    }

    /// Call this after each input. It may change the [`Founder::vote`].
    pub(crate) fn decide(&mut self) -> Decision {
        if self.answers.len() + 1 < self.configured.members.len() {
            return Decision::Wait("asking the members for their cluster".to_owned());
        }
        if let Some(decision) = self.enter_existing() {
            return decision;
        }

        let mut unreachable = Vec::new();
        for (id, answer) in &self.answers {
            match answer {
                Answer::Closed(reason) => {
                    return Decision::Wait(format!(
                        "founding no cluster, because server {id} may have one ({reason})"
                    ));
                }
                Answer::Unreachable(reason) => unreachable.push(format!("server {id} ({reason})")),
                _ => {}
            }
        }

        let is_voter = self.configured.node.0 < self.configured.voters;
        if is_voter
            && (unreachable.is_empty() || self.has_waited)
            && let Some(draw) = self.agree()
        {
            return Decision::Found(Identity { cluster: self.cluster_of(draw), ..self.configured.clone() });
        }

        let mut reason = match self.voters().len() {
            voters if voters == self.quorum() => "the first start needs every voter".to_owned(),
            voters => format!("the first start needs more than two thirds of the {voters} voters"),
        };
        if !unreachable.is_empty() {
            reason += &format!("; unreachable: {}", unreachable.join(", "));
        }
        Decision::Wait(reason)
    }

    fn voters(&self) -> &[u64] {
        &self.configured.members[..self.configured.voters.into()]
    }

    fn quorum(&self) -> usize {
        self.voters().len() * 2 / 3 + 1
    }

    fn cluster_of(&self, draw: u64) -> [u8; 16] {
        let mut cluster = self.configured.cluster;
        if !self.is_named {
            cluster[CONFIGURED_ID_BYTES..].copy_from_slice(&draw.to_be_bytes());
        }
        cluster
    }

    /// The decision about the cluster with which most members answer; `None` if none has a place for this server.
    fn enter_existing(&self) -> Option<Decision> {
        let mut clusters = BTreeMap::<[u8; 16], Vec<u64>>::new();
        for (id, answer) in &self.answers {
            if let Answer::Founded { cluster, .. } | Answer::Changed { place: Identity { cluster, .. }, .. } =
                answer
            {
                clusters.entry(*cluster).or_default().push(*id);
            }
        }

        let (cluster, holders) = clusters.iter().max_by_key(|(_, holders)| holders.len())?;
        if let Some(rivals) =
            clusters.values().find(|rivals| *rivals != holders && rivals.len() == holders.len())
        {
            return Some(Decision::Wait(format!(
                "servers {rivals:?} and {holders:?} belong to different clusters"
            )));
        }

        // Such a place has no vote until the cluster gives it one.
        let places = holders.iter().filter_map(|id| match &self.answers[id] {
            Answer::Changed { configuration, place } => Some((configuration, place)),
            _ => None,
        });
        if let Some((_, place)) = places.max_by_key(|(configuration, _)| **configuration) {
            return Some(Decision::Enter(place.clone()));
        }

        Some(self.enter_as_first_member(*cluster, holders))
    }

    /// First members admit each other as voters. So if the cluster has data, empty servers enter only while they are too few to
    /// begin a second history under its id.
    fn enter_as_first_member(&self, cluster: [u8; 16], holders: &[u64]) -> Decision {
        let is_blank =
            holders.iter().all(|id| matches!(self.answers[id], Answer::Founded { is_blank: true, .. }));
        let found = holders.iter().filter(|id| self.voters().contains(id)).count();
        let needed = if cluster == self.configured.cluster {
            // Every admission then needs a voter with data, which knows the lost disks.
            self.voters().len() - self.quorum() + 1
        } else {
            // A restored voter has data, and knows no disks. So every election must include one.
            self.voters().len().div_ceil(2)
        };

        if is_blank || found >= needed {
            return Decision::Enter(Identity { cluster, ..self.configured.clone() });
        }
        Decision::Wait(format!(
            "founding no cluster, because servers {holders:?} have one. This empty server enters it once {needed} of its voters \
             answer with their data; if that data is lost, run `quorated recover` with the flags of any server"
        ))
    }

    /// Applies the one-third rule, and returns the draw if it is decided.
    fn agree(&mut self) -> Option<u64> {
        let mut others = Vec::new();
        for id in self.voters() {
            if let Some(Answer::Empty(vote)) = self.answers.get(id) {
                others.push(*vote);
            }
        }
        if let Some(newest) = others.iter().max().filter(|newest| newest.round > self.vote.round) {
            self.vote = *newest;
        }

        let mut counts = BTreeMap::from([(self.vote.draw, 1)]);
        for vote in others.iter().filter(|vote| vote.round == self.vote.round) {
            *counts.entry(vote.draw).or_default() += 1;
        }

        let (&draw, &count) = counts.iter().max_by_key(|(_, count)| **count)?;
        if count >= self.quorum() {
            return Some(draw);
        }
        if counts.values().sum::<usize>() >= self.quorum() {
            self.vote = Vote { round: self.vote.round.saturating_add(1), draw };
        }
        None
    }
}
