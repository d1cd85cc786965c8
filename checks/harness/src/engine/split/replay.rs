//! Repeats steps that another process has taken.

use crate::engine::keep::Keep;
use crate::engine::path;
use crate::engine::purity::Examiner;
use crate::engine::rebuild::Ancestors;
use crate::engine::search::Search;
use crate::engine::subject::Subject;
use crate::expansion::Expansion;
use crate::guard::quietly;
use stateright::Model;

/// Expands the states at `paths` without counting them, so that this process's model sees their steps.
pub(super) fn repeat<M, K, S>(search: &Search<'_, M, K, S>, paths: &[Vec<u32>])
where
    M: Model<State: Clone, Action: Clone>,
    K: Keep<M, Kept = M::State>,
    S: Subject<M>,
{
    let Search { model, keep, subject, .. } = search;
    let mut previous = &[][..];
    let mut ancestors = Ancestors::new();
    let examiner = Examiner { model: *model, keep: *keep, subject: *subject, claims: &search.claims };

    for path in paths {
        let shared = path.iter().zip(previous).take_while(|(one, other)| one == other).count();
        let suffix: Vec<u32> = path[shared..].iter().rev().copied().collect();
        previous = &[];

        // The process that found the path has reported any panic.
        drop(quietly(|| {
            let _expansion = Expansion::of(&());
            let state = keep.keep(ancestors.follow(*model, shared, &suffix)?);
            previous = path.split_last()?.1;
            examiner.exercise(&state);

            // The test of a symmetry looks one step further.
            let actions = (0..).map_while(|number| path::action(*model, &state, number));
            for action in actions.take_while(|_| keep.is_quotient()) {
                let next = model.next_state(&state, action).filter(|next| model.within_boundary(next));
                for next in next.iter() {
                    examiner.exercise(next);
                }
            }
            Some(())
        }));
    }
}
