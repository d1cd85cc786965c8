//! The calls of clients, as a history: what they tell of time, and what they leave out.

use crate::replies::{Ask, Clerk};
use quorate::{
    linear::{History, Outcome, Sequential},
    world::{Calls, Ghost, Linearizable, Observation, Scope},
};
use quorate_machine::{NodeId, RequestId};

type Seen = Observation<Clerk>;
type Past = Calls<Ask, Option<u8>>;

fn asked(id: u64) -> Seen {
    Observation::Requested { id: RequestId(id), request: Ask::Read }
}

fn told(id: u64, value: u8) -> Seen {
    Observation::Replied { id: RequestId(id), response: Some(value) }
}

fn past<const N: usize>(seen: [Seen; N]) -> Past {
    let mut past = Past::default();
    seen.iter().for_each(|seen| past.observe(NodeId(0), seen));
    past
}

/// For each operation, whether it was over before the last one began.
fn over_before_the_last(history: &History<Ask, Option<u8>>) -> Vec<bool> {
    let (_, last) = history.operations().last().expect("an operation");
    history.operations().map(|(_, operation)| operation.settled() < Some(last.invoked)).collect()
}

#[test]
fn a_reply_before_a_request_is_told_from_one_after_it() {
    let before = past([asked(0), told(0, 1), asked(1), told(1, 1)]);
    let after = past([asked(0), asked(1), told(0, 1), told(1, 1)]);
    assert_ne!(before, after);
    assert_eq!(over_before_the_last(&before.history(|_| false)), [true, false]);
    assert_eq!(over_before_the_last(&after.history(|_| false)), [false, false]);
}

#[test]
fn the_order_of_replies_between_two_requests_makes_no_further_history() {
    let first = past([asked(0), asked(1), told(0, 1), told(1, 2), asked(2)]);
    let second = past([asked(0), asked(1), told(1, 2), told(0, 1), asked(2)]);
    assert_eq!(first, second);
    assert_eq!(first.history(|_| false), second.history(|_| false));
}

#[test]
fn a_second_reply_counts_only_if_it_differs() {
    assert_eq!(past([asked(0), told(0, 1), told(0, 1)]), past([asked(0), told(0, 1)]));
    let twice = past([asked(0), told(0, 1), told(0, 2), told(0, 1), told(0, 2)]);
    assert_eq!(twice.alternatives().collect::<Vec<_>>(), [past([asked(0), told(0, 2)])]);
    assert_eq!(twice.iter().collect::<Vec<_>>(), [(&Ask::Read, Some(&Some(1)))]);
}

#[test]
fn a_request_without_a_definite_reply_stays_open() {
    let history = past([asked(0), told(0, 9), asked(1)]).history(|reply| *reply == Some(9));
    let outcomes: Vec<_> = history.operations().map(|(_, operation)| operation.outcome.clone()).collect();
    assert_eq!(outcomes, [Outcome::Unknown, Outcome::Pending]);
}

/// The specification of the clerks: one value, which is 1 until somebody changes it to 2.
#[derive(Default)]
struct Value;

impl Sequential for Value {
    type State = u8;
    type Operation = Ask;
    type Response = Option<u8>;
    type Key = ();

    fn init(&self) -> u8 {
        1
    }

    fn step(&self, value: &u8, ask: &Ask, response: Option<&Option<u8>>) -> impl IntoIterator<Item = u8> {
        let after = if *ask == Ask::Change { 2 } else { *value };
        match response {
            // It was turned down.
            Some(None) => Some(*value),
            Some(Some(told)) => (*told == after).then_some(after),
            None => Some(after),
        }
    }
}

fn asked_for<const N: usize>(script: [Ask; N]) {
    let world = Scope::<Clerk, Past>::new("clerks", 2, ()).requests(script).world();
    quorate::test::complete(world.claim(|claims| {
        claims.linearizable::<Value>();
    }));
}

#[test]
fn replies_that_some_order_explains_are_linearizable() {
    asked_for([Ask::Read, Ask::Change]);
}

#[test]
#[should_panic(expected = "Read returned 1, although Change was answered (with 2) before it was asked")]
fn a_test_says_which_replies_contradict_each_other() {
    asked_for([Ask::Read, Ask::Change, Ask::Read]);
}

#[test]
#[should_panic(expected = "answered twice, and with the later reply: nothing explains that Read returned 99")]
fn a_second_reply_needs_an_explanation_too() {
    let mut scope = Scope::<Clerk, Past>::new("clerks", 1, ());
    scope.past = || past([asked(0), told(0, 1), told(0, 99)]);
    quorate::test::complete(scope.claim(|claims| _ = claims.linearizable::<Value>()));
}
