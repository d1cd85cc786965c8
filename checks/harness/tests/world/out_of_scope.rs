//! Tests that a check reports effects that its scope does not provide for: messages to missing nodes, replies
//! to unsent requests, and timers without a budget.

use crate::properties::graph::{is_green, run};
use quorate::judge::Gap;
use quorate::{
    engine::{Options, search},
    prelude::*,
};
use serde::{Deserialize, Serialize};

/// A request that tells the replica what to do.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Do {
    /// Reply to the request of this number.
    Reply(u64),
    /// Send a message to this node.
    Write(NodeId),
    /// Set this timer.
    Set(Timer),
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Timer {
    Short,
    Long,
}

/// A replica that executes each `Do` request. At start it sends a message to the node in its configuration.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Obedient(NodeId);

impl Machine for Obedient {
    type Config = NodeId;
    type Message = String;
    type Write = ();
    type Durable = ();
    type Request = Do;
    type Response = ();
    type Notice = ();
    type TimerKind = Timer;

    fn recover(greets: &NodeId, _: NodeId, (): &()) -> Self {
        Obedient(*greets)
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => effects.send(self.0, "hello".to_owned()),
            Input::Request { request: Do::Reply(id), .. } => effects.reply(RequestId(id), ()),
            Input::Request { request: Do::Write(to), .. } => effects.send(to, "well".to_owned()),
            Input::Request { request: Do::Set(timer), .. } => effects.set_timer(timer),
            Input::Message { .. } | Input::Timer(_) => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

/// Two replicas, which send a message to replica 0 when they start.
fn scope(script: &[Do]) -> Scope<Obedient> {
    Scope::new("obedient", 2, NodeId(0)).requests(script.iter().copied())
}

fn world(scope: Scope<Obedient>) -> Scope<Obedient> {
    scope.claim(|claims| {
        claims.always("up", "both replicas are up", |_, world| world.machine(NodeId(1)).is_some());
    })
}

/// The failures of a complete search. Asserts that random runs report the same failures.
fn failures(scope: &Scope<Obedient>) -> Vec<String> {
    let model = world(scope.clone());
    let report = search(&model, &Options::single());
    assert!(report.ended.is_complete());

    let runs = Sampling::new("p", "m", world(scope.clone()).forgetting(), Form::debug());
    let outcome = run(runs.seeds(0..40).steps(10).exercised(&[]));
    let unbudgeted =
        report.remarks.gaps().filter(|gap| matches!(gap, Gap::Unbudgeted(_))).map(Gap::to_string);
    let failures = Vec::from_iter(report.remarks.failures.iter().cloned().chain(unbudgeted));
    assert_eq!(is_green(&outcome), failures.is_empty(), "{outcome:?}");
    assert!(failures.first().is_none_or(|failure| outcome.failures()[0].contains(failure)), "{outcome:?}");
    failures
}

#[test]
fn a_message_to_a_missing_node_is_reported() {
    let reported = scope(&[Do::Write(NodeId(1)), Do::Write(NodeId(2))]);
    let well = "replica 0 sends \"well\" to node 2, but the scope has only nodes 0 to 1";
    assert_eq!(failures(&reported), [well]);
    assert_eq!(failures(&reported.lossy(1, 1)), [well]);
    let from_the_start = Scope { config: NodeId(7), ..scope(&[Do::Reply(0)]) };
    let hello = "replica 0 sends \"hello\" to node 7, but the scope has only nodes 0 to 1";
    assert_eq!(failures(&from_the_start), [hello]);
    assert_eq!(failures(&scope(&[Do::Write(NodeId(0)), Do::Write(NodeId(1))])), Vec::<String>::new());
}

#[test]
fn a_reply_to_an_unsent_request_is_reported() {
    // Request 0 causes a reply to request 1, which has not been sent yet. Request 1 causes a valid reply
    // to request 0.
    assert_eq!(
        failures(&scope(&[Do::Reply(1), Do::Reply(0)])),
        [0, 1].map(|id| format!("replica {id} replies to request 1, which no client has sent"))
    );
    assert_eq!(failures(&scope(&[Do::Reply(0), Do::Reply(0)])), Vec::<String>::new());
}

#[test]
fn a_timer_without_a_budget_fails_unless_excluded_on_purpose() {
    let caveats = |scope: Scope<Obedient>| search(&world(scope), &Options::single()).outcome().caveats();
    let both = || scope(&[Do::Set(Timer::Long), Do::Set(Timer::Short)]).timer(Timer::Short, 1);

    assert_eq!(failures(&both()), ["the timer Long is set, but has no budget in this scope"]);
    assert_eq!(caveats(both().no_other_timers()), ["waived: Long (`no_other_timers` disables it)"]);
    // A budget of 0 is deliberate, so it gets no remark.
    assert_eq!(caveats(both().timer(Timer::Long, 0)), [""; 0]);
}

#[test]
fn timer_coverage_is_not_required_if_all_budgets_are_0() {
    let alone = Scope { replicas: 1, ..scope(&[Do::Set(Timer::Long)]) }.timer(Timer::Long, 0);
    quorate::test::complete(alone.claim(|claims| _ = claims.always("any", "anything", |_, _| true)));
}
