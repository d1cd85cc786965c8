//! Dijkstra's dining philosophers. They deadlock if all take the left fork first. If all take the lower fork first,
//! one of them always eats, but each is sure to eat only under strong fairness.

use crate::liveness::{searched, words};
use quorate::engine::{Options, search};
use quorate::prelude::*;

pub(crate) struct Table {
    pub(crate) seats: usize,
    pub(crate) is_ordered: bool,
    pub(crate) fairness: Vec<Fairness>,
}

impl Table {
    /// The forks of a philosopher, in the order in which they are taken.
    fn forks(&self, seat: usize) -> [usize; 2] {
        let (left, right) = (seat, (seat + 1) % self.seats);
        if self.is_ordered { [left.min(right), left.max(right)] } else { [left, right] }
    }
}

impl Model for Table {
    /// The number of forks that each philosopher holds.
    type State = Vec<usize>;
    /// A kind, and a philosopher.
    type Action = (&'static str, usize);

    fn init_states(&self) -> Vec<Vec<usize>> {
        vec![vec![0; self.seats]]
    }

    fn actions(&self, held: &Vec<usize>, actions: &mut Vec<Self::Action>) {
        let is_free =
            |fork: usize| (0..self.seats).all(|seat| !self.forks(seat)[..held[seat]].contains(&fork));
        for (seat, count) in held.iter().enumerate() {
            match self.forks(seat).get(*count) {
                Some(fork) => actions.extend(is_free(*fork).then_some(("take", seat))),
                None => actions.push(("put", seat)),
            }
        }
    }

    fn next_state(&self, held: &Vec<usize>, (_, seat): Self::Action) -> Option<Vec<usize>> {
        let mut next = held.clone();
        next[seat] = (next[seat] + 1) % 3;
        Some(next)
    }
}

impl Spec for Table {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("take"), Kind("put")]
    }

    fn kind(&self, action: &Self::Action) -> Kind {
        Kind(action.0)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always_eventually("somebody", "somebody eats again and again", |_, held| held.contains(&2));
        claims.always_eventually("first", "philosopher 0 eats again and again", |_, held| held[0] == 2);
    }

    fn fairness(&self) -> Vec<Fairness> {
        self.fairness.clone()
    }

    fn owner(&self, action: &Self::Action) -> Option<u64> {
        Some(action.1 as u64)
    }
}

pub(crate) fn weakly_fair(seats: usize) -> Table {
    Table { seats, is_ordered: true, fairness: vec![Fairness::progress().per("philosopher")] }
}

#[test]
fn philosophers_who_all_begin_on_the_left_deadlock() {
    let table =
        Table { seats: 5, is_ordered: false, fairness: vec![Fairness::strong_progress().per("philosopher")] };
    let report = searched(&table);
    let run = report.findings[0].verdict.run().expect("expected a deadlock");
    assert_eq!((run.len(), run.last()), (5, &vec![1; 5]));
}

#[test]
fn with_ordered_forks_a_philosopher_starves_only_under_weak_fairness() {
    assert_eq!(words(&searched(&weakly_fair(5))), ["complete", "violated"]);
    let fairness =
        vec![Fairness::strong("take").per("philosopher"), Fairness::weak("put").per("philosopher")];
    assert_eq!(words(&searched(&Table { fairness, ..weakly_fair(5) })), ["complete", "complete"]);
}

#[test]
fn the_lasso_is_the_same_with_any_number_of_threads() {
    let lasso = |threads| {
        let report = search(&weakly_fair(12), &Options { threads, ..Options::default() });
        assert!(report.levels.iter().any(|states| *states > 2_048), "expected levels for several threads");
        assert_eq!(words(&report), ["complete", "violated"]);
        format!("{:?}", report.findings[1].verdict.run())
    };
    assert_eq!(lasso(1), lasso(3));
}
