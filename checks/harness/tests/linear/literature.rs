//! Histories with known verdicts.
//!
//! The histories of the queue follow Figure 1 of Herlihy and Wing, *Linearizability: a correctness condition for
//! concurrent objects*, TOPLAS 1990: two that are acceptable, and two that are not, for the reasons given there.

use crate::linear::objects::{
    Access::*, Bag, Bar, FetchAdd, Queue, Register, Reply::*, Turn, Turn::*, bar, history, open,
};
use quorate::linear::{Linearizability, Sequential, check};
use std::cell::Cell;

fn is_linearizable<S: Sequential>(object: &S, bars: &[Bar<S::Operation, S::Response>]) -> bool {
    let conclusion = check(object, &history(bars), 100_000);
    match conclusion {
        Linearizability::Linearizable { .. } => true,
        Linearizability::NotLinearizable(_) => false,
        undecided => panic!("{undecided:?}"),
    }
}

#[test]
fn concurrent_enqueues_come_out_in_either_order() {
    for (first, second) in [('x', 'y'), ('y', 'x')] {
        assert!(is_linearizable(
            &Queue,
            &[
                bar(1, 0, 3, Enqueue('x'), None),
                bar(2, 1, 2, Enqueue('y'), None),
                bar(2, 4, 5, Dequeue, Some(first)),
                bar(1, 6, 7, Dequeue, Some(second)),
            ]
        ));
    }
}

#[test]
fn the_first_item_enqueued_is_dequeued_first() {
    assert!(!is_linearizable(
        &Queue,
        &[
            bar(1, 0, 1, Enqueue('x'), None),
            bar(2, 2, 3, Enqueue('y'), None),
            bar(1, 4, 5, Dequeue, Some('y')),
        ]
    ));
}

#[test]
fn a_dequeue_may_see_an_enqueue_that_has_not_returned() {
    assert!(is_linearizable(
        &Queue,
        &[bar(1, 0, 9, Enqueue('x'), None), bar(2, 1, 2, Dequeue, Some('x')), bar(2, 3, 4, Dequeue, None)]
    ));
    assert!(is_linearizable(&Queue, &[open(1, 0, Enqueue('x')), bar(2, 1, 2, Dequeue, Some('x'))]));
}

#[test]
fn one_item_is_not_dequeued_twice() {
    assert!(!is_linearizable(
        &Queue,
        &[
            bar(1, 0, 5, Enqueue('x'), None),
            bar(2, 1, 6, Enqueue('y'), None),
            bar(1, 7, 9, Dequeue, Some('y')),
            bar(2, 8, 10, Dequeue, Some('y')),
        ]
    ));
}

#[test]
fn a_bag_returns_items_in_any_order_but_each_only_once() {
    let after = |first, second| {
        let took = [bar(1, 4, 5, Dequeue, first), bar(2, 6, 7, Dequeue, second)];
        let put = [bar(1, 0, 1, Enqueue('x'), None), bar(2, 2, 3, Enqueue('y'), None)];
        is_linearizable(&Bag, &put.into_iter().chain(took).collect::<Vec<_>>())
    };
    assert!(after(Some('x'), Some('y')) && after(Some('y'), Some('x')));
    assert!(!after(Some('y'), Some('y')) && !after(Some('x'), None));
}

/// A bag that records the maximum number of items that it held.
#[derive(Default)]
struct Measured(Cell<usize>);

impl Sequential for Measured {
    type State = Vec<char>;
    type Operation = Turn;
    type Response = Option<char>;
    type Key = ();

    fn init(&self) -> Vec<char> {
        Bag.init()
    }

    fn step(
        &self,
        state: &Vec<char>,
        turn: &Turn,
        reply: Option<&Option<char>>,
    ) -> impl IntoIterator<Item = Vec<char>> {
        self.0.set(self.0.get().max(state.len()));
        Bag.step(state, turn, reply)
    }
}

/// To minimise this counterexample, the checker treats enqueues as unanswered, and may repeat them. Its
/// budget for that must be small, or the bag would grow to thousands of items.
#[test]
fn minimising_a_short_counterexample_does_not_build_large_states() {
    let bag = Measured::default();
    let put = [bar(1, 0, 1, Enqueue('x'), None), bar(2, 2, 3, Enqueue('y'), None)];
    let took = [bar(1, 4, 5, Dequeue, Some('y')), bar(2, 6, 7, Dequeue, Some('y'))];
    assert!(!is_linearizable(&bag, &put.into_iter().chain(took).collect::<Vec<_>>()));
    assert!(bag.0.get() < 50, "{} items", bag.0.get());
}

/// An account that cannot be overdrawn. An operation withdraws an amount, and returns the balance before it.
struct Account {
    first: u32,
    /// The largest total withdrawal in any state visited.
    missing: Cell<u32>,
}

impl Account {
    /// Checks a history in which withdrawals of unknown outcome are followed by an impossible read: more than
    /// the initial balance.
    fn check(&self, amounts: impl Iterator<Item = u32>, budget: u64) -> Linearizability<()> {
        let taken = amounts.map(|amount| open(amount.into(), 0, amount));
        check(self, &history(&taken.chain([bar(0, 1, 2, 0, self.first + 1)]).collect::<Vec<_>>()), budget)
    }
}

impl Sequential for Account {
    type State = u32;
    type Operation = u32;
    type Response = u32;
    type Key = ();

    fn init(&self) -> u32 {
        self.first
    }

    fn step(&self, balance: &u32, amount: &u32, reply: Option<&u32>) -> impl IntoIterator<Item = u32> {
        self.missing.set(self.missing.get().max(self.first - balance));
        balance.checked_sub(*amount).filter(|_| reply.is_none_or(|reply| reply == balance))
    }
}

/// The exact search runs out of budget while it tries the subsets of twenty withdrawals. The faster search
/// lets each withdrawal repeat until the account is empty, and so refutes the history.
#[test]
fn the_faster_search_refutes_where_the_exact_one_runs_out_of_budget() {
    let account = Account { first: 500, missing: Cell::new(0) };
    assert!(matches!(account.check(1..=20, 2_000), Linearizability::NotLinearizable(_)));
}

/// The faster search may repeat operations of unknown outcome. Without a limit it would spend its whole
/// budget on that, and a state such as a queue would keep growing.
#[test]
fn the_faster_search_gives_up_after_a_thousand_repetitions() {
    let account = Account { first: 1 << 30, missing: Cell::new(0) };
    let verdict = account.check((0..15).rev().map(|power| 1 << power), 20_000);
    assert!(matches!(verdict, Linearizability::Unknown { .. }));
    assert!(account.missing.get() <= 1_000 << 14, "{} was withdrawn", account.missing.get());
}

#[test]
fn a_read_that_starts_after_a_completed_write_must_return_its_value() {
    let reads = |value| {
        is_linearizable(
            &Register,
            &[bar(1, 0, 1, Write(1), Done), bar(2, 2, 3, Write(2), Done), bar(3, 4, 5, Read, Value(value))],
        )
    };
    assert!(reads(2));
    assert!(!reads(1), "a stale read");
    assert!(!reads(3), "no client wrote this value");
}

#[test]
fn reading_a_new_value_and_then_the_old_one_is_not_linearizable() {
    // One read sees a concurrent write and a later read does not: regular, but not atomic (Lamport, On interprocess
    // communication, 1986).
    let two_reads = |first, second| {
        is_linearizable(
            &Register,
            &[
                bar(1, 0, 9, Write(1), Done),
                bar(2, 1, 2, Read, Value(first)),
                bar(3, 3, 4, Read, Value(second)),
            ],
        )
    };
    assert!(two_reads(0, 0) && two_reads(0, 1) && two_reads(1, 1));
    assert!(!two_reads(1, 0));
}

#[test]
fn a_write_of_unknown_outcome_takes_effect_at_most_once() {
    let lost = |reads: &[u8]| {
        let mut bars = vec![open(1, 0, Write(1)), bar(2, 1, 2, Write(2), Done)];
        for (number, value) in (1..).zip(reads) {
            bars.push(bar(3, 10 * number, 10 * number + 1, Read, Value(*value)));
        }
        is_linearizable(&Register, &bars)
    };
    assert!(lost(&[2, 2]) && lost(&[2, 1, 1]) && lost(&[1]));
    assert!(!lost(&[1, 2]) && !lost(&[2, 1, 2]) && !lost(&[0]));
}

#[test]
fn no_operation_takes_effect_before_its_invocation() {
    let asked_at = |from| {
        is_linearizable(
            &Register,
            &[open(1, from, Write(1)), bar(2, 1, 3, Read, Value(1)), bar(2, 4, 5, Read, Value(1))],
        )
    };
    assert!(asked_at(2));
    assert!(!asked_at(6));
}

#[test]
fn only_one_of_two_competing_compare_and_sets_can_succeed() {
    let race = |first, second| {
        is_linearizable(
            &Register,
            &[
                bar(1, 0, 3, Cas(0, 1), Swapped(first)),
                bar(2, 1, 2, Cas(0, 2), Swapped(second)),
                bar(3, 4, 5, Read, Value(if first { 1 } else { 2 })),
            ],
        )
    };
    assert!(race(true, false) && race(false, true));
    assert!(!race(true, true) && !race(false, false));
}

#[test]
fn double_execution_is_visible_on_a_counter_but_not_on_a_register() {
    // A client retried, both attempts took effect, and it received only one response.
    assert!(!is_linearizable(&FetchAdd, &[bar(1, 0, 1, 1, 1), bar(2, 2, 3, 1, 2)]));
    assert!(is_linearizable(&FetchAdd, &[bar(1, 0, 1, 1, 0), bar(2, 2, 3, 1, 1)]));
    assert!(is_linearizable(&Register, &[bar(1, 0, 1, Write(1), Done), bar(2, 2, 3, Read, Value(1))]));
}

#[test]
fn concurrent_increments_return_different_values() {
    let reply = |values: [u32; 3]| {
        let bars: Vec<_> =
            values.iter().zip(1..).map(|(reply, client)| bar(client, 0, 9, 1, *reply)).collect();
        is_linearizable(&FetchAdd, &bars)
    };
    assert!(reply([0, 1, 2]) && reply([2, 0, 1]));
    assert!(!reply([0, 1, 1]) && !reply([0, 1, 3]));
}
