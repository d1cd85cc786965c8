//! Normalises numbers that grow without bound, such as ballots, so that states repeat.
//!
//! If a model only copies and compares these numbers, and only creates numbers above all existing ones, then two states
//! whose numbers are in the same order behave alike. They enable the same actions, and each action leads to states whose
//! numbers are again in the same order. So normalisation is a bisimulation: it preserves runs, fairness, and every claim
//! that only compares numbers.

/// Replaces each number by its rank: the count of distinct smaller numbers.
pub(super) fn by_rank(numbers: Vec<&mut u8>) {
    let mut distinct: Vec<u8> = numbers.iter().map(|number| **number).collect();
    distinct.sort_unstable();
    distinct.dedup();
    for number in numbers {
        *number = distinct.partition_point(|other| other < number) as u8;
    }
}

/// Asserts that `normalised` is a bisimulation between the transitions `apply`, which do not normalise, and `model`. It
/// covers the states that `apply` reaches without leaving `within`. `view` lists everything that the claims read.
#[cfg(test)]
pub(super) fn assert_bisimulation<M, V>(
    model: &M,
    apply: impl Fn(&M, &M::State, M::Action) -> Option<M::State>,
    normalised: fn(M::State) -> M::State,
    within: fn(&M::State) -> bool,
    view: fn(&M, &M::State) -> V,
) where
    M: stateright::Model<State: Clone + Ord + std::fmt::Debug, Action: Copy + PartialEq + std::fmt::Debug>,
    V: PartialEq + std::fmt::Debug,
{
    let steps = |state: &M::State| {
        let mut actions = Vec::new();
        model.actions(state, &mut actions);
        actions
            .into_iter()
            .filter_map(|action| Some((action, apply(model, state, action)?)))
            .collect::<Vec<_>>()
    };

    let mut open = model.init_states();
    let mut seen = std::collections::BTreeSet::from_iter(open.clone());
    let mut renumbered = 0;
    while let Some(state) = open.pop() {
        let normal = normalised(state.clone());
        let own = steps(&state);
        assert_eq!(view(model, &state), view(model, &normal), "the claims tell {state:?} from {normal:?}");

        let expected: Vec<_> = own.iter().map(|(action, next)| (*action, normalised(next.clone()))).collect();
        assert_eq!(
            model.next_steps(&normal),
            expected,
            "the steps of {state:?} differ from those of {normal:?}"
        );
        renumbered += usize::from(normal != state);
        open.extend(
            own.into_iter().map(|(_, next)| next).filter(|next| within(next) && seen.insert(next.clone())),
        );
    }
    assert!(renumbered > seen.len() / 4, "only {renumbered} of {} states were renumbered", seen.len());
}
