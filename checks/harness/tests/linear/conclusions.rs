//! Tests of the linearizability checker's verdicts and messages. An empty history never passes, nor does a
//! search that runs out of budget.

use crate::linear::objects::{
    Access, Access::*, FetchAdd, Register, Reply, Reply::*, Store, bar, history, open,
};
use quorate::linear::{History, HistoryError, Linearizability, OperationId, check};
use quorate::simulate::Random;

#[test]
fn a_history_without_a_response_is_vacuous() {
    let mut nothing = History::default();
    assert!(nothing.is_empty());
    assert_eq!(check(&Register, &nothing, 1_000), Linearizability::Vacuous);
    let _ = nothing.invoke(1, Write(1));
    let conclusion = check(&Register, &nothing, 1_000);
    assert_eq!(conclusion, Linearizability::Vacuous);
    assert!(!conclusion.is_green());
    assert_eq!(conclusion.sentence(&nothing), "vacuous: no operation was answered");
}

#[test]
fn the_verdict_is_unknown_if_the_search_budget_runs_out() {
    let all: Vec<_> = (0..20).map(|client| bar(client, 0, 1, (7, Write(client as u8)), Done)).collect();
    let all = history(&all);
    let conclusion = check(&Store { split: true }, &all, 5);
    assert_eq!(conclusion, Linearizability::Unknown { budget: 5, key: Some(7) });
    assert!(!conclusion.is_green());
    assert_eq!(conclusion.sentence(&all), "unknown, key 7: cut after 5 configurations");
    assert!(check(&Store { split: true }, &all, 1_000).is_green());
}

#[test]
fn one_non_linearizable_key_fails_the_history_even_if_another_key_is_undecided() {
    let mut bars: Vec<_> = (0..20).map(|client| bar(client, 0, 1, (1, Write(client as u8)), Done)).collect();
    bars.push(bar(21, 0, 1, (2, Read), Value(9)));
    let conclusion = check(&Store { split: true }, &history(&bars), 5);
    let Linearizability::NotLinearizable(refutation) = conclusion else { panic!("{conclusion:?}") };
    assert_eq!(refutation.key, Some(2));
}

#[test]
fn the_counterexample_for_a_stale_read_is_reduced_to_three_operations() {
    let mut bars = vec![
        bar(1, 0, 1, Write(1), Done),
        bar(2, 10, 11, Write(2), Done),
        bar(3, 20, 21, Read, Value(1)),
        open(9, 0, Write(8)),
    ];
    bars.extend((0..8).map(|n| bar(4 + n, 30 + n as u32, 40, Write(5), Done)));
    let history = history(&bars);
    let conclusion = check(&Register, &history, 100_000);
    let sentence = "not linearizable: no order explains these 3 responses:\n  \
         client 1: Write(1) -> Done, from 0 to 2\n  \
         client 2: Write(2) -> Done, from 3 to 4\n  \
         client 3: Read -> Value(1), from 5 to 6\n\
         regardless of the 9 other operations";
    assert_eq!(conclusion.sentence(&history), sentence);
    let Linearizability::NotLinearizable(refutation) = conclusion else { panic!("not refuted") };
    assert_eq!(refutation.unplaced.first().map(|id| &history[*id].asked), Some(&Read));
    assert_eq!(history[refutation.first].asked, Read);
    assert!(refutation.minimal);
    assert!(matches!(
        check(&Register, &history.only(&refutation.core), 100),
        Linearizability::NotLinearizable(_)
    ));
}

#[test]
fn with_a_small_budget_a_refutation_is_marked_as_not_minimal() {
    let mut bars: Vec<_> = (0..6).map(|n| bar(n, 0, 1, 1, n as u32)).collect();
    bars.push(bar(9, 2, 3, 1, 9));
    let history = history(&bars);
    let wanted = |budget| match check(&FetchAdd, &history, budget) {
        Linearizability::NotLinearizable(refutation) => Some(refutation),
        _ => None,
    };
    let least = (1..1_000)
        .find(|budget| wanted(*budget).is_some())
        .expect("expected a large enough budget to refute");
    assert!(!wanted(least).expect("expected a counterexample").minimal);
    assert!(wanted(100_000).expect("expected a counterexample").minimal);
}

#[test]
fn many_identical_operations_of_unknown_outcome_do_not_exhaust_the_search_budget() {
    let mut bars: Vec<_> = (0..40).map(|n| open(n, 0, 1)).collect();
    bars.push(bar(99, 1, 2, 1, 41));
    let conclusion = check(&FetchAdd, &history(&bars), 1_000);
    assert!(matches!(conclusion, Linearizability::NotLinearizable(_)), "41 of 40 increments: {conclusion:?}");
    bars.push(open(100, 0, 1));
    assert!(check(&FetchAdd, &history(&bars), 1_000).is_green());
}

#[test]
fn a_history_rejects_events_for_completed_or_unknown_operations() {
    let mut one = History::default();
    let id = one.invoke(1, Write(1));
    one.unknown(id).expect("expected an open operation");
    one.complete(id, Done).expect("expected a late response to be accepted");
    assert_eq!(one.complete(id, Done), Err(HistoryError::Answered(id)));
    assert_eq!(one.unknown(id), Err(HistoryError::Answered(id)));
    let other: &mut History<u8, u8> = &mut History::default();
    assert_eq!(other.complete(id, 1), Err(HistoryError::Stranger(id)));
    assert_eq!(HistoryError::Stranger(id).to_string(), "operation 0 was never invoked in this history");
}

/// The history of a random run of an atomic register with concurrent `clients`. With probability 1 in
/// `patience`, a step is a client that gives up on its operation.
fn atomic_run(seed: u64, clients: usize, operations: usize, patience: usize) -> History<Access, Reply> {
    let mut random = Random::new(seed);
    let mut history = History::default();
    let mut state = 0;
    // For each client: its pending operation, and the response if the operation has already taken effect.
    let mut open: Vec<Option<(OperationId, Access, Option<Reply>)>> = vec![None; clients];
    while history.len() < operations {
        let client = random.below(clients);
        match open[client].take() {
            None => {
                let value = random.below(200) as u8;
                let access = [Write(value), Read, Cas(state, value)][random.below(3)];
                open[client] = Some((history.invoke(client as u64, access), access, None));
            }
            Some((id, _, _)) if random.below(patience) == 0 => {
                history.unknown(id).expect("expected an open operation")
            }
            Some((id, access, None)) => {
                let (after, reply) = Register::invoke(state, access);
                state = after;
                open[client] = Some((id, access, Some(reply)));
            }
            Some((id, _, Some(reply))) => history.complete(id, reply).expect("expected an open operation"),
        }
    }
    history
}

#[test]
fn long_histories_of_an_atomic_register_are_linearizable() {
    for seed in 0..3 {
        let history = atomic_run(seed, 6, 2_000, 100);
        let conclusion = check(&Register, &history, 100_000);
        assert!(conclusion.is_green(), "seed {seed}: {}", conclusion.sentence(&history));
    }
}

#[test]
fn one_wrong_response_among_hundreds_yields_a_small_counterexample() {
    for seed in 0..3 {
        let mut history = atomic_run(seed, 4, 300, 200);
        let read = history.invoke(99, Read);
        history.complete(read, Value(201)).expect("expected an open operation");
        let conclusion = check(&Register, &history, 100_000);
        let Linearizability::NotLinearizable(refutation) = conclusion else {
            panic!("seed {seed}: {conclusion:?}")
        };
        assert_eq!((refutation.core, refutation.minimal), (vec![read], true), "seed {seed}");
    }
}
