//! Any order of calls that set different things gives the same runs, or the same refusal.

use super::build::Built;
use super::calls::Call;
use super::{Drawn, assert_often_decided, drawn, search_up_to, unless_refused};
use crate::draw;
use proptest::prelude::*;
use quorate::engine::fingerprint;
use quorate::prelude::Spec;
use std::collections::{BTreeSet, HashSet, VecDeque};
use std::fmt::Debug;
use std::hash::Hash;

const MAX_WALKED_STATES: usize = 12;
const MAX_SEARCHED_STATES: u64 = 60;

/// All that a user can tell of a scope, as lines of text.
fn behaviour(drawn: &Drawn) -> Result<Vec<String>, String> {
    unless_refused(|| match drawn.build() {
        Built::WithGhost(scope) => describe(&scope),
        Built::WithBoth(scope) => describe(&scope),
        Built::Bare(_) | Built::WithModel(_) => unreachable!("every drawn scope has a ghost"),
    })
}

fn describe<M>(model: &M) -> Vec<String>
where
    M: Spec + Sync,
    M::State: Clone + Hash + Eq + Debug + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    let mut lines = vec![model.bounds(), format!("{:?} {:?}", model.kinds(), model.fairness())];
    lines.append(&mut first_steps(model));

    let report = search_up_to(MAX_SEARCHED_STATES, model);
    lines.push(format!("{} states, passes: {}", report.unique_states, report.is_green()));
    // Claims are listed in the order of their calls.
    let verdicts = report.findings.iter().map(|found| format!("{}: {:?}", found.claim.id(), found.verdict));
    lines.extend(BTreeSet::from_iter(verdicts));
    lines
}

/// The states that a breadth-first walk meets first, each with its events.
fn first_steps<M: Spec<State: Hash + Debug, Action: Debug>>(model: &M) -> Vec<String> {
    let mut lines = Vec::new();
    let mut known = HashSet::new();
    let mut pending = VecDeque::from(model.init_states());

    while let Some(state) = pending.pop_front()
        && known.len() < MAX_WALKED_STATES
    {
        if known.insert(fingerprint(&state)) {
            let mut events = Vec::new();
            model.actions(&state, &mut events);
            lines.push(format!("{state:?} enables {events:?}"));
            pending.extend(events.into_iter().filter_map(|event| model.next_state(&state, event)));
        }
    }
    lines
}

/// A scope, and the same with its calls in another order.
fn pairs() -> impl Strategy<Value = (Drawn, Drawn)> {
    let keys = proptest::collection::vec(any::<u8>(), 16);
    (drawn(0..12), any::<bool>(), keys).prop_map(|(drawn, is_followed, keys)| {
        let drawn = if is_followed { drawn.with(Call::Following) } else { drawn };

        let mut keyed = Vec::from_iter(keys.into_iter().zip(drawn.calls.clone()));
        keyed.sort_by_key(|(key, _)| *key);
        let calls = keyed.into_iter().map(|(_, call)| call).collect();
        (drawn.clone(), Drawn { calls, ..drawn })
    })
}

#[test]
fn order_does_not_matter() {
    let is_decided = draw(150, pairs, |(one, other)| match (behaviour(&one), behaviour(&other)) {
        (Ok(one), Ok(other)) => {
            prop_assert_eq!(one.iter().zip(&other).find(|(one, other)| one != other), None);
            prop_assert_eq!(one.len(), other.len());
            Ok(true)
        }
        (one, other) => {
            prop_assert_eq!(one.err(), other.err(), "the refusals differ");
            Ok(false)
        }
    });
    assert_often_decided(&is_decided);
}
