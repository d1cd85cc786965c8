//! Repeats steps that another process has taken.
//!
//! * A *path* is the index of an initial state, followed by the index of each action taken.
//! * `keep` is the strategy that fingerprints states and queues them (`expand/representation.rs`).
//! * While an `Expansion` guard lives, the model may answer steps from its caches.

use crate::engine::expand::representation::Keep;
use crate::engine::hash_audit::sample::Rate;
use crate::engine::search::Search;
use crate::engine::signals::expansion::Expansion;
use crate::engine::soundness::determinism::Examiner;
use crate::engine::store::unstored_states::Ancestors;
use crate::engine::subject::Subject;
use crate::steps;
use crate::user_code::guard::quietly;
use stateright::Model;

/// Expands the states at `paths` without counting them, so that this process's model sees their steps, and its
/// sample those of their successors that `rate` selects.
pub(super) fn repeat<M, K, S>(search: &Search<'_, M, K, S>, paths: &[Vec<u32>], rate: Rate)
where
    M: Model<State: Clone, Action: Clone>,
    K: Keep<M>,
    S: Subject<M>,
{
    let Search { model, keep, subject, .. } = *search;
    let examiner = Examiner { model, keep, subject, claims: &search.claims };
    let mut ancestors = Ancestors::new();
    // The path of the states in `ancestors`. It is empty after a failure, which leaves them unknown.
    let mut previous: &[u32] = &[];

    for path in paths {
        // Reuse the ancestors that this path shares with the previous one. `follow` takes the rest reversed.
        let shared = path.iter().zip(previous).take_while(|(one, other)| one == other).count();
        let suffix: Vec<u32> = path[shared..].iter().rev().copied().collect();
        previous = &[];

        // The process that found the path has reported any panic.
        drop(quietly(|| {
            let _expansion = Expansion::of(&());
            let state = keep.keep(ancestors.follow(model, shared, &suffix)?);
            (_, previous) = path.split_last()?;
            examiner.exercise(&state);

            for action in steps::offers(model, &state) {
                let Some(next) = steps::take(model, &state, action) else { continue };
                let fingerprint = keep.fingerprint(model, &next);
                if rate.selects(fingerprint) {
                    keep.compare_sampled(model, fingerprint, &next);
                }
                // The test of a symmetry looks one step further.
                if keep.is_quotient() {
                    examiner.exercise(&next);
                }
            }
            Some(())
        }));
    }
}
