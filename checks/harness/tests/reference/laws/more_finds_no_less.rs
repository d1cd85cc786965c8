//! Between searches that no limit cuts, a further fault or a larger budget never removes a violation of an invariant
//! or a step claim that does not read the budgets.
//!
//! Each state that claims can tell from others violates some invariant. So besides the drawn defect, the law compares
//! all states in which the searches evaluate a claim.

use super::calls::{Call, Claimed};
use super::{Drawn, assert_often_decided, drawn, methods, search_up_to, unless_refused};
use crate::case::View;
use crate::draw;
use crate::subject::record_states;
use proptest::prelude::*;
use quorate::verdict::Verdict;
use std::collections::HashSet;

const MAX_STATES: u64 = 100;
const MAX_LARGER_STATES: u64 = 1_000;

/// What a complete search has found.
struct Found {
    violated: Vec<&'static str>,
    holding: Vec<&'static str>,
    states: HashSet<View>,
}

/// `None` if the scope is refused, or the search is cut.
fn found(drawn: &Drawn, max_states: u64) -> Option<Found> {
    let scope = drawn.scope().claim(record_states);
    let report = unless_refused(|| search_up_to(max_states, &scope)).ok()?;
    let mut found = Found {
        violated: Vec::new(),
        holding: Vec::new(),
        states: scope.config.visited.lock().unwrap().clone(),
    };

    for finding in &report.findings {
        match finding.verdict {
            Verdict::Violated(_) => found.violated.push(finding.claim.id()),
            Verdict::Complete { .. } => found.holding.push(finding.claim.id()),
            _ => {}
        }
    }
    report.ended.is_complete().then_some(found)
}

/// The call that gives `drawn` the faults of `more` on top of its own; `None` unless `more` is about faults or budgets.
fn on_top(drawn: &Drawn, more: Call) -> Option<Call> {
    let own = drawn.calls.iter().copied().find(|call| call.setting() == more.setting());
    let has_fifo_links = drawn.has(|call| matches!(call, Call::Fifo(_)));

    Some(match (own, more) {
        (Some(Call::Crashes(own)), Call::Crashes(more)) => Call::Crashes(own + more),
        (Some(Call::Partitions(own)), Call::Partitions(more)) => Call::Partitions(own + more),
        (Some(Call::Links(own)), Call::Links(more)) => Call::Links(own + more),
        (Some(Call::Fifo(own)), Call::Fifo(more)) => Call::Fifo(own + more),
        (Some(Call::Connections(own)), Call::Connections(more)) => Call::Connections(own + more),
        (Some(Call::Lossy { lost, repeated }), Call::Lossy { lost: more_lost, repeated: more_repeated }) => {
            Call::Lossy { lost: lost + more_lost, repeated: repeated + more_repeated }
        }
        (
            Some(Call::DiskFaults { truncations, reverts, clones }),
            Call::DiskFaults { truncations: more_truncations, reverts: more_reverts, clones: more_clones },
        ) => Call::DiskFaults {
            truncations: truncations + more_truncations,
            reverts: reverts + more_reverts,
            clones: clones + more_clones,
        },
        (Some(Call::Timer { kind, times }), Call::Timer { .. }) => Call::Timer { kind, times: times + 1 },
        (Some(Call::OptionalTimer { kind, times }), _) => Call::OptionalTimer { kind, times: times + 1 },
        (Some(Call::TimerOfClient { kind, times }), _) => Call::TimerOfClient { kind, times: times + 1 },
        (Some(Call::Requests(own)), _) => Call::Requests(own + 1),
        (Some(Call::Clients { times, offers_any }), _) => Call::Clients { times: times + 1, offers_any },

        // On FIFO links, `.lossy` only adds faults. Otherwise it selects another network, as `.fifo` does.
        (None, Call::Lossy { .. }) if has_fifo_links => more,
        (None, Call::Crashes(_) | Call::Partitions(_) | Call::Links(_) | Call::DiskFaults { .. }) => more,
        (None, Call::Timer { .. } | Call::OptionalTimer { .. } | Call::Clients { .. }) => more,
        (_, Call::CrashesBetweenOutputs | Call::RestartsLater | Call::SlowDisk) => more,
        _ => return None,
    })
}

/// A scope, and the same with more faults.
fn pairs() -> impl Strategy<Value = (Drawn, Drawn)> {
    let candidates = proptest::collection::vec(methods::calls(), 12);
    (drawn(0..6), candidates).prop_map(|(drawn, candidates)| {
        let smaller = drawn
            .without(|call| matches!(call, Call::Following | Call::Claim(Claimed::End | Claimed::Liveness)))
            .with(Call::Claim(Claimed::Invariant));

        let more = candidates.into_iter().find_map(|more| on_top(&smaller, more));
        let larger = smaller.clone().with(more.unwrap_or(Call::RestartsLater));
        (smaller, larger)
    })
}

#[test]
fn more_finds_no_less() {
    let is_decided = draw(150, pairs, |(smaller, larger)| {
        let Some(less) = found(&smaller, MAX_STATES) else { return Ok(false) };
        let Some(more) = found(&larger, MAX_LARGER_STATES) else { return Ok(false) };

        for id in less.violated {
            prop_assert!(!more.holding.contains(&id), "the violation of {} is lost", id);
        }

        // A search that merges equal messages also visits states that no run has. One whose step claim is about a first
        // start also visits the states before it.
        let visits_more = |call: &Call| {
            matches!(call, Call::RetryTimer { .. } | Call::IdleTimer { .. } | Call::Claim(Claimed::Step))
        };
        if !smaller.has(visits_more) {
            prop_assert_eq!(less.states.difference(&more.states).next(), None, "a state is lost");
        }
        Ok(true)
    });
    assert_often_decided(&is_decided);
}
