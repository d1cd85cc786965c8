//! How a pick reads and compares the loads of its candidates.

use crate::balance::choose::Choose;
use crate::balance::choose::planted::Defect;
use crate::balance::choose::state::{Candidate, Host, Request, State};
use crate::guard::require;

impl Choose {
    /// A request chooses among its candidates.
    pub(super) fn decide(&self, state: &mut State, request: u8) -> Option<()> {
        let request = &mut state.requests[usize::from(request)];
        let Request::Comparing(candidates) = request else { return None };

        *request = Request::Chosen(self.least_loaded(candidates)?);
        Some(())
    }

    /// The first candidate, or its rival if that has a lower load relative to its weight.
    fn least_loaded(&self, candidates: &[Candidate]) -> Option<Host> {
        require(unread(candidates).is_none())?;

        let first = candidates.first()?;
        let rival = rival(candidates).unwrap_or(first);
        // The loads per weight are compared by cross-multiplication.
        let is_less = if self.has(Defect::IgnoresWeights) {
            load(rival) < load(first)
        } else {
            load(rival) * weight(first) < load(first) * weight(rival)
        };
        Some(if is_less { rival.host } else { first.host })
    }
}

/// A request reads the load of its next candidate. After the last one, this step stands for the random draw
/// in a close comparison, with the outcome that the first candidate wins.
pub(super) fn read_load(state: &mut State, request: u8) -> Option<()> {
    let Request::Comparing(candidates) = &mut state.requests[usize::from(request)] else { return None };
    match unread(candidates) {
        Some(index) => {
            let candidate = &mut candidates[index];
            candidate.load = Some(state.in_flight[candidate.host.index()]);
        }
        None if is_close(candidates) => candidates.truncate(1),
        None => return None,
    }
    Some(())
}

/// The load of a candidate; 0 if it was not read.
fn load(candidate: &Candidate) -> i64 {
    candidate.load.unwrap_or(0).into()
}

fn weight(candidate: &Candidate) -> i64 {
    candidate.weight.into()
}

/// The first candidate's rival: the other one with the lowest load per weight, including the new request.
fn rival(candidates: &[Candidate]) -> Option<&Candidate> {
    // The fractions `(load + 1) / weight` are compared by cross-multiplication.
    let scaled_load = |one: &Candidate, other: &Candidate| (load(one) + 1) * weight(other);
    candidates.iter().skip(1).min_by(|one, other| scaled_load(one, other).cmp(&scaled_load(other, one)))
}

/// Whether the rival's lead is so small that chance decides. That cannot happen with equal weights.
///
/// The lead is the difference in load per weight. It is small if the new request would more than use it up.
pub(super) fn is_close(candidates: &[Candidate]) -> bool {
    let Some(rival) = rival(candidates) else { return false };
    let first = &candidates[0];

    // The loads per weight are compared by cross-multiplication.
    let first_load = load(first) * weight(rival);
    load(rival) * weight(first) < first_load && first_load < (load(rival) + 1) * weight(first)
}

/// The index of the next candidate whose load must be read. A single candidate is chosen without reading its
/// load. Two candidates are read in list order. Three or more are read in order of host number, and their
/// list order only breaks ties.
pub(super) fn unread(candidates: &[Candidate]) -> Option<usize> {
    let mut unread = (0..candidates.len()).filter(|index| candidates[*index].load.is_none());
    match candidates.len() {
        0 | 1 => None,
        2 => unread.next(),
        _ => unread.min_by_key(|index| candidates[*index].host.0),
    }
}
