//! Shortens a failing run.
//!
//! `fails` defines the failure: a function that replays a list of events and says whether the failure still occurs. So
//! this also works for systems that are not models, such as foreign ones driven by replay.

/// Removes events that the failure does not need: first in blocks, then one by one, until each remaining event is
/// needed. `fails` is never called with an empty list.
///
/// The remaining events keep their order, and `fails` holds for them if it held for all.
pub fn minimise<E: Clone>(events: &[E], mut fails: impl FnMut(&[E]) -> bool) -> Vec<E> {
    let mut kept = events.to_vec();
    let mut block = kept.len().div_ceil(2).max(1);
    loop {
        let before = kept.len();
        let mut at = 0;
        while at < kept.len() && kept.len() > 1 {
            let end = (at + block).min(kept.len());
            let rest: Vec<E> = kept[..at].iter().chain(&kept[end..]).cloned().collect();
            if !rest.is_empty() && fails(&rest) {
                kept = rest;
            } else {
                at = end;
            }
        }
        if block > 1 {
            block = block.div_ceil(2);
        } else if kept.len() == before {
            return kept;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn minimising_keeps_only_the_events_needed_for_the_failure() {
        let events: Vec<u32> = (0..200).collect();
        let fails = |list: &[u32]| list.contains(&17) && list.contains(&150);
        assert_eq!(minimise(&events, fails), [17, 150]);
    }

    proptest! {
        #[test]
        fn the_result_still_fails_and_is_minimal(needed in proptest::collection::btree_set(0usize..60, 1..6)) {
            let events: Vec<usize> = (0..60).collect();
            let fails = |list: &[usize]| needed.iter().all(|event| list.contains(event));
            let kept = minimise(&events, fails);
            prop_assert!(fails(&kept));
            prop_assert_eq!(kept, needed.iter().copied().collect::<Vec<_>>());
        }
    }
}
