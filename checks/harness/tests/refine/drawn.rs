//! A check with drawn models takes nothing from one example of them.

use quorate::check::{Check, Context};
use quorate::judge::{Conclusion, Judgement, Outcome};
use quorate::prelude::*;
use quorate::proptest::prelude::{Just, Strategy, prop_oneof};

/// Counts to `last`. A crash at a count above 32 is the defect.
#[derive(Clone, Copy, Debug)]
struct Sales {
    last: u8,
    crashes: u8,
}

#[derive(Clone, Copy, PartialEq, Debug)]
enum Action {
    Sell,
    Crash,
}

/// The count, the crashes so far, and whether one came late.
type State = (u8, u8, bool);

impl Model for Sales {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![(0, 0, false)]
    }

    fn actions(&self, &(sold, crashes, _): &State, actions: &mut Vec<Action>) {
        actions.extend((sold < self.last).then_some(Action::Sell));
        actions.extend((crashes < self.crashes && sold > 1).then_some(Action::Crash));
    }

    fn next_state(&self, &(sold, crashes, is_late): &State, action: Action) -> Option<State> {
        Some(match action {
            Action::Sell => (sold + 1, crashes, is_late),
            Action::Crash => (sold, crashes + 1, sold > 32),
        })
    }
}

impl Spec for Sales {
    fn kinds(&self) -> Vec<Kind> {
        [Kind("sell")].into_iter().chain((self.crashes > 0).then_some(Kind("crash"))).collect()
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(if *action == Action::Sell { "sell" } else { "crash" })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("early", "no crash comes late", |_, (_, _, is_late)| !is_late);
        if self.crashes > 0 {
            claims.eventually("sold", "the last is sold", |model, (sold, _, _)| *sold == model.last);
        }
    }
}

fn drawn(last: u8, budgets: impl Strategy<Value = u8> + Send + Sync + 'static) -> ProptestCheck<Sales> {
    ProptestCheck::drawn("sales", "sales", budgets, move |crashes| Sales { last, crashes }, Form::debug())
}

fn run(check: ProptestCheck<Sales>) -> Outcome {
    Check::from(check).run(&Context { traces: None, ..Context::default() }, "sales")
}

#[test]
fn the_order_of_a_strategy_changes_neither_the_rare_faults_nor_the_caveats() {
    for [first, second] in [[3, 0], [0, 3]] {
        let budgets = || prop_oneof![Just(first), Just(second)];
        for seed in 0..3 {
            let outcome = run(drawn(50, budgets()).seed(seed));
            assert_eq!(outcome.results[0].conclusion, Conclusion::Violated, "{first} first, seed {seed}");
        }

        let outcome = run(drawn(5, budgets()));
        assert_eq!(outcome.results[0].judgement, Judgement::Met);
        assert!(
            outcome.caveats().into_iter().any(|line| line.starts_with("not evaluated: sold")),
            "{outcome:?}"
        );
    }
}

#[test]
fn a_kind_that_no_case_takes_fails_unless_it_is_left_out() {
    let unmet = |check| run(check).results.remove(0).judgement;
    // A crash needs two sales.
    assert_eq!(unmet(drawn(1, 0..2_u8)), Judgement::Unmet("no step of kind crash was ever taken".to_owned()));

    let outcome = run(drawn(1, 0..2_u8).exercised(&["sell"]));
    assert_eq!(outcome.results[0].judgement, Judgement::Met);
    assert!(outcome.caveats().into_iter().any(|line| line.starts_with("waived: crash (")), "{outcome:?}");

    let misspelt = "`rare` names sel, but no case has that kind of action";
    assert_eq!(unmet(drawn(5, 0..2_u8).rare(&["sel"])), Judgement::Unmet(misspelt.to_owned()));
}
