//! Repeats steps that another process has taken.

use crate::engine::keep::Keep;
use crate::engine::path;
use crate::engine::purity::Examiner;
use crate::engine::search::Search;
use crate::engine::subject::Subject;
use crate::guard::quietly;
use stateright::Model;

/// Expands the states at `paths` without counting them, so that this process's model sees their steps.
pub(super) fn repeat<M, K, S>(search: &Search<'_, M, K, S>, initial: &[M::State], paths: &[Vec<u32>])
where
    M: Model<State: Clone, Action: Clone>,
    K: Keep<M, Kept = M::State>,
    S: Subject<M>,
{
    let (Search { model, keep, subject, .. }, mut previous) = (search, &[][..]);
    let mut trail = Vec::new();
    let examiner = Examiner { model: *model, keep: *keep, subject: *subject, claims: &search.claims };
    for path in paths {
        let shared = path.iter().zip(previous).take_while(|(one, other)| one == other).count();
        previous = path;
        // The process that found the path has reported any panic.
        drop(quietly(|| {
            let state = keep.keep(follow(*model, initial, &mut trail, shared, path)?);
            examiner.exercise(&state);
            // The test of a symmetry looks one step further.
            let actions = (0..).map_while(|number| path::action(*model, &state, number));
            for action in actions.take_while(|_| keep.is_quotient()) {
                let next = model.next_state(&state, action).filter(|next| model.within_boundary(next));
                next.iter().for_each(|next| examiner.exercise(next));
            }
            Some(())
        }));
    }
}

/// The state at `path`. The first `shared` states of `trail` are on that path, and `trail` is extended along it.
pub(super) fn follow<M: Model<State: Clone>>(
    model: &M,
    initial: &[M::State],
    trail: &mut Vec<M::State>,
    shared: usize,
    path: &[u32],
) -> Option<M::State> {
    trail.truncate(shared);
    for number in &path[trail.len()..] {
        trail.push(match trail.last() {
            None => initial.get(*number as usize)?.clone(),
            Some(state) => model.next_state(state, path::action(model, state, *number)?)?,
        });
    }
    trail.pop()
}
