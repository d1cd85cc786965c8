//! The `Calls` history: which orderings of requests and replies it records, and which it ignores.

use crate::world::replies::{Ask, Clerk};
use quorate::{
    linear::{Completion, History, Sequential},
    world::{Calls, Ghost, Linearizable, Observation, Scope},
};
use quorate_machine::{NodeId, RequestId};

type Seen = Observation<Clerk>;
type Past = Calls<Ask, Option<u8>>;

fn requested(id: u64) -> Seen {
    Observation::Requested { id: RequestId(id), request: Ask::Read }
}

fn replied(id: u64, value: u8) -> Seen {
    Observation::Replied { id: RequestId(id), response: Some(value) }
}

fn past<const N: usize>(seen: [Seen; N]) -> Past {
    let mut past = Past::default();
    seen.iter().for_each(|seen| past.observe(NodeId(0), seen));
    past
}

/// For each operation, whether it completed before the history's last operation was invoked.
fn over_before_the_last(history: &History<Ask, Option<u8>>) -> Vec<bool> {
    let (_, last) = history.operations().last().expect("expected an operation");
    history.operations().map(|(_, operation)| operation.settled() < Some(last.invoked)).collect()
}

#[test]
fn the_order_of_a_reply_and_a_later_request_is_recorded() {
    let before = past([requested(0), replied(0, 1), requested(1), replied(1, 1)]);
    let after = past([requested(0), requested(1), replied(0, 1), replied(1, 1)]);
    assert_ne!(before, after);
    assert_eq!(over_before_the_last(&before.history(|_| false)), [true, false]);
    assert_eq!(over_before_the_last(&after.history(|_| false)), [false, false]);
}

#[test]
fn the_order_of_replies_between_two_requests_is_ignored() {
    let first = past([requested(0), requested(1), replied(0, 1), replied(1, 2), requested(2)]);
    let second = past([requested(0), requested(1), replied(1, 2), replied(0, 1), requested(2)]);
    assert_eq!(first, second);
    assert_eq!(first.history(|_| false), second.history(|_| false));
}

#[test]
fn a_second_reply_to_a_request_is_recorded_only_if_it_differs_from_the_first() {
    assert_eq!(past([requested(0), replied(0, 1), replied(0, 1)]), past([requested(0), replied(0, 1)]));
    let twice = past([requested(0), replied(0, 1), replied(0, 2), replied(0, 1), replied(0, 2)]);
    assert_eq!(twice.alternatives().collect::<Vec<_>>(), [past([requested(0), replied(0, 2)])]);
    assert_eq!(twice.iter().collect::<Vec<_>>(), [(&Ask::Read, Some(&Some(1)))]);
}

#[test]
fn a_request_without_a_definite_reply_has_an_unknown_or_pending_outcome() {
    let history = past([requested(0), replied(0, 9), requested(1)]).history(|reply| *reply == Some(9));
    let outcomes: Vec<_> = history.operations().map(|(_, operation)| operation.outcome.clone()).collect();
    assert_eq!(outcomes, [Completion::Unknown, Completion::Pending]);
}

/// The sequential specification of `Clerk`: a value that is 1 until a `Change` sets it to 2.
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
            // The request was rejected.
            Some(None) => Some(*value),
            Some(Some(replied)) => (*replied == after).then_some(after),
            None => Some(after),
        }
    }
}

fn check_script<const N: usize>(script: [Ask; N]) {
    let world = Scope::<Clerk, Past>::new("clerks", 2, ()).requests(script);
    quorate::test::complete(world.claim(|claims| {
        claims.linearizable::<Value>();
    }));
}

#[test]
fn replies_that_match_some_sequential_order_are_linearizable() {
    check_script([Ask::Read, Ask::Change]);
}

#[test]
#[should_panic(expected = "Read returned 1, although Change completed (with 2) before it was invoked")]
fn a_failure_names_the_contradicting_replies() {
    check_script([Ask::Read, Ask::Change, Ask::Read]);
}

#[test]
#[should_panic(
    expected = "answered twice, and with the later reply: no order explains that Read returned 99"
)]
fn a_second_reply_must_be_linearizable_too() {
    let mut scope = Scope::<Clerk, Past>::new("clerks", 1, ());
    scope.past = || past([requested(0), replied(0, 1), replied(0, 99)]);
    quorate::test::complete(scope.claim(|claims| _ = claims.linearizable::<Value>()));
}
