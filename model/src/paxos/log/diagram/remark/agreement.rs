//! Remarks on promises, proposals, and the votes that make a value chosen.

use super::Step;
use crate::paxos::log::diagram::voter;
use crate::paxos::log::state::{Acceptor, Ballot, Slot, Value};
use quorate_spec::words::list;

impl Step<'_> {
    pub(super) fn lowered_promise(&self, acceptor: Acceptor, ballot: Ballot) -> Option<String> {
        let known = self.before.acceptors().find(|other| *other == acceptor)?;
        let promised = self.before.believed(known);
        (ballot < promised).then(|| format!("which lowers its promise from ballot {}", promised.0))
    }

    pub(super) fn few_promises(&self, ballot: Ballot) -> Option<String> {
        let promisers = Vec::from_iter(self.before.promisers(ballot));
        if self.is_majority(&promisers) {
            return None;
        }

        let names = list(promisers.iter().map(|acceptor| voter(self.model, *acceptor)));
        Some(format!("with promises only from {names} (of {} acceptors)", self.model.acceptors))
    }

    /// A promise that hides the slot, or else the highest reported vote, if that is for another value.
    pub(super) fn overruled_report(&self, ballot: Ballot, slot: Slot, value: Value) -> Option<String> {
        let state = self.before;
        if let Some(silent) =
            state.promisers(ballot).find(|acceptor| slot < state.reports_from(*acceptor, ballot))
        {
            return Some(format!(
                "although {} has forgotten its votes in that slot",
                voter(self.model, silent)
            ));
        }

        let reports = state
            .promisers(ballot)
            .filter_map(|acceptor| Some((state.report(acceptor, slot, ballot)?, acceptor)));
        let ((voted_at, reported), acceptor) = reports.max()?;
        (reported != value).then(|| {
            format!(
                "although {} reports a vote for {reported} at ballot {}",
                voter(self.model, acceptor),
                voted_at.0
            )
        })
    }

    pub(super) fn open_slot(&self, ballot: Ballot, slot: Slot) -> Option<String> {
        let is_open = |lower: &Slot| {
            !self.before.proposed.contains_key(&(ballot, *lower)) && !self.before.decided.contains_key(lower)
        };
        let open = (0..slot.0).map(Slot).find(is_open)?;
        Some(format!("and has proposed nothing in slot {}", open.0))
    }

    /// The votes for `value` in `slot`, unless a majority has sent them at one ballot.
    pub(super) fn few_votes(&self, slot: Slot, value: Value) -> Option<String> {
        let mut votes = Vec::new();
        let mut later_votes = Vec::new();

        for (&(ballot, proposed_in), &proposed) in &self.before.proposed {
            let has_voted = |acceptor: &Acceptor| self.before.has_sent_vote(*acceptor, proposed_in, ballot);
            let voters = Vec::from_iter(self.before.acceptors().filter(has_voted));
            let names = list(voters.iter().map(|acceptor| voter(self.model, *acceptor)));

            if proposed_in == slot && proposed == value && self.is_majority(&voters) {
                return None;
            } else if proposed_in == slot && proposed == value && !voters.is_empty() {
                votes.push(format!("{names} at ballot {}", ballot.0));
            } else if proposed_in > slot && !voters.is_empty() {
                later_votes.push(format!("{names} in slot {}", proposed_in.0));
            }
        }

        let mut remark = if votes.is_empty() {
            "without any vote in that slot".to_owned()
        } else {
            format!("with votes only from {} (of {} acceptors)", list(votes), self.model.acceptors)
        };
        if !later_votes.is_empty() {
            remark += &format!(", besides votes from {}", list(later_votes));
        }
        Some(remark)
    }

    /// Observers do not count.
    fn is_majority(&self, voters: &[Acceptor]) -> bool {
        let acceptors = voters.iter().filter(|voter| voter.0 < self.model.acceptors).count();
        2 * acceptors > usize::from(self.model.acceptors)
    }
}
