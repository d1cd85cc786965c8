//! Tests the reduction that drops dead messages (those that can never have an effect). If the scope's `dead`
//! predicate is wrong, the search must detect that, restart, and give the same result as an unreduced search.

use quorate::{
    engine::{Options, Report, search},
    verdict::Verdict,
    world::{Envelope, Node, Scope, World},
};
use quorate_machine::{Effects, Input, Machine, NodeId};
use quorate_spec::Claims;
use serde::{Deserialize, Serialize};

/// A machine that counts each message with a higher number than the last one that it received.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Receiver {
    id: NodeId,
    habit: Habit,
    heard: u8,
    /// The number of messages counted, up to 3.
    counted: u8,
}

/// What a `Receiver` does besides counting.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Habit {
    /// Nothing else.
    Plain,
    /// After `Forget`, it counts old messages again.
    Forgets,
    /// On every input it sets a timer that is already armed.
    Rearms,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Said {
    News(u8),
    Forget,
}

impl Machine for Receiver {
    type Config = Habit;
    type Message = Said;
    type Write = ();
    type Durable = ();
    type Request = Said;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(habit: &Habit, id: NodeId, _: &()) -> Self {
        Receiver { id, habit: *habit, heard: 0, counted: 0 }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if self.habit == Habit::Rearms {
            effects.set_timer(());
        }
        match input {
            Input::Start | Input::Timer(()) => {}
            Input::Message { message: Said::News(number), .. } => {
                if number > self.heard {
                    self.heard = number;
                    self.counted = (self.counted + 1).min(3);
                }
            }
            Input::Message { message: Said::Forget, .. } if self.habit == Habit::Forgets => self.heard = 0,
            Input::Message { message: Said::Forget, .. } => {}
            Input::Request { request, .. } => {
                if self.id == NodeId(0) {
                    effects.send(NodeId(1), request);
                }
            }
        }
    }

    fn persist((): &mut (), (): &()) {}
}

type Receivers = Scope<Receiver, ()>;

fn is_counted_once(_: &Receivers, world: &World<Receiver, ()>) -> bool {
    world.nodes().iter().filter_map(|node| node.driver()).all(|driver| driver.machine().counted <= 2)
}

fn claims(claims: &mut Claims<Receivers>) {
    claims.always("once", "no message is counted twice", is_counted_once);
}

/// A dead-message predicate that is correct only if the receiver never forgets.
fn is_old(node: &Node<Receiver>, _crashes: u8, envelope: &Envelope<Said>) -> bool {
    let heard = node.driver().map_or(0, |driver| driver.machine().heard);
    matches!(&envelope.message, Said::News(number) if *number <= heard)
}

fn scope(habit: Habit) -> Scope<Receiver, ()> {
    let mut scope = Scope::new("class", 2, habit).no_other_timers();
    scope.requests = vec![Said::News(1), Said::News(2), Said::Forget];
    scope
}

fn check(scope: Scope<Receiver, ()>) -> Report<Receivers> {
    let report = search(&scope.claim(claims), &Options::default());
    assert!(report.ended.is_complete() && report.remarks.failures.is_empty(), "{:?}", report.remarks);
    report
}

fn steps(report: &Report<Receivers>) -> Option<usize> {
    match &report.findings[0].verdict {
        Verdict::Violated(run) => Some(run.len()),
        verdict => {
            assert!(verdict.is_green(), "{verdict:?}");
            None
        }
    }
}

#[test]
fn a_correct_dead_message_predicate_reduces_the_state_count_and_preserves_the_verdict() {
    let whole = check(Scope { reduced: false, ..scope(Habit::Plain) });
    for dead in [Some(is_old as _), None] {
        let reduced = check(Scope { dead, ..scope(Habit::Plain) });
        assert!(reduced.unique_states < whole.unique_states, "nothing was dropped");
        assert_eq!((steps(&reduced), steps(&whole)), (None, None));
    }
}

#[test]
fn a_wrong_dead_message_predicate_makes_the_search_restart_without_dropping_messages() {
    let whole = check(Scope { reduced: false, ..scope(Habit::Forgets) });
    assert_eq!(steps(&whole), Some(7), "expected a 7-step run that counts a message again after `Forget`");
    let stated = check(Scope { dead: Some(is_old), ..scope(Habit::Forgets) });
    assert_eq!(steps(&stated), steps(&whole), "the reduction hides nothing");
    let reported = stated.remarks.lines().iter().any(|line| line.contains("declared dead but has an effect"));
    assert!(reported, "expected a remark that the predicate was refuted: {:?}", stated.remarks);
    assert!(stated.remarks.statistics.concat().contains("; 0 drops"), "{:?}", stated.remarks);
    // Without a `dead` predicate, the harness derives the dead messages from the machine's behaviour.
    let derived = check(scope(Habit::Forgets));
    assert_eq!(steps(&derived), steps(&whole));
}

/// Declares message 1 dead once message 2 was received. Correct only if the receiver never forgets.
fn first_after_second(node: &Node<Receiver>, _crashes: u8, envelope: &Envelope<Said>) -> bool {
    envelope.message == Said::News(1) && node.driver().is_some_and(|driver| driver.machine().heard == 2)
}

/// Message 1 is first sent, and dropped as dead, long after the search has visited the states in which the
/// receiver forgets. The search must still notice that the message has an effect in those states.
#[test]
fn a_message_dropped_as_dead_is_also_checked_against_states_visited_earlier() {
    let mut late = scope(Habit::Forgets);
    late.requests = vec![Said::Forget; 10];
    late.requests[0] = Said::News(2);
    late.requests[9] = Said::News(1);
    let whole = check(Scope { reduced: false, ..late.clone() });
    let stated = check(Scope { dead: Some(first_after_second), ..late.clone() });
    assert_eq!(steps(&stated), steps(&whole));
    let reported = stated.remarks.lines().iter().any(|line| line.contains("declared dead but has an effect"));
    assert!(reported, "{:?}", stated.remarks);
    late.config = Habit::Plain;
    let right = check(Scope { dead: Some(first_after_second), ..late });
    assert!(
        !right.remarks.statistics.concat().contains("declared dead"),
        "the predicate is correct for a receiver that never forgets"
    );
}

/// Makes clients send a request that is not in the scope's script, so that the precomputed local transition
/// graph lacks this step.
fn ask_to_forget(_: &World<Receiver, ()>, asks: &mut Vec<Said>) {
    asks.push(Said::Forget);
}

#[test]
fn dropping_dead_messages_hides_no_violation_caused_by_an_unscripted_request() {
    let mut scope = scope(Habit::Forgets);
    scope.requests.pop();
    assert_eq!(steps(&check(scope.clone())), None, "no client sends `Forget`");
    scope = scope.clients(1, ask_to_forget);
    let whole = check(Scope { reduced: false, ..scope.clone() });
    assert_eq!(steps(&whole), Some(7));
    assert_eq!(steps(&check(scope)), Some(7), "a message was dropped although `Forget` revives it");
}

#[test]
fn a_message_that_only_sets_an_already_armed_timer_is_still_dropped_as_dead() {
    let rearms = |dead| Scope { dead, ..scope(Habit::Rearms) };
    let whole = check(Scope { reduced: false, ..rearms(None) });
    for dead in [Some(is_old as _), None] {
        let reduced = check(rearms(dead));
        let is_refuted =
            reduced.remarks.lines().iter().any(|line| line.contains("declared dead but has an effect"));
        assert!(!is_refuted, "{:?}", reduced.remarks);
        assert!(reduced.unique_states < whole.unique_states, "nothing was dropped");
    }
}

/// Every received message stays in the network forever. This is true only without the reduction.
fn what_was_heard_is_there(world: &World<Receiver, ()>) -> bool {
    let heard = world.node(NodeId(1)).driver().map_or(0, |driver| driver.machine().heard);
    let is_there = |news| world.network().messages().iter().any(|sent| sent.message == Said::News(news));
    heard == 0 || is_there(heard)
}

/// Clients send `Forget` once both numbered messages are in the network.
fn ask_for_what_is_there(world: &World<Receiver, ()>, asks: &mut Vec<Said>) {
    let is_there = |news| world.network().messages().iter().any(|sent| sent.message == Said::News(news));
    asks.extend((is_there(1) && is_there(2)).then_some(Said::Forget));
}

/// Asserts that the search passes, with all the states of an unreduced one.
fn goes_on_unreduced(scope: &Scope<Receiver, ()>, claims: fn(&mut Claims<Receivers>)) {
    let check = |scope: Scope<Receiver, ()>| search(&scope.claim(claims), &Options::default());
    let whole = check(Scope { reduced: false, ..scope.clone() });

    for dead in [None, Some(is_old as _)] {
        let report = check(Scope { dead, ..scope.clone() });
        assert!(report.is_green() && report.remarks.reductions.is_empty(), "{report:?}");
        assert_eq!(report.unique_states, whole.unique_states);
    }
}

#[test]
fn a_claim_that_reads_the_network_turns_the_reduction_off() {
    goes_on_unreduced(&scope(Habit::Plain), |claims| {
        claims.always("there", "what was heard is in the network", |_, world| what_was_heard_is_there(world));
    });
    goes_on_unreduced(&scope(Habit::Plain), |claims| {
        claims.always_step("stays", "what was sent stays in the network", |_, before, _, after| {
            before.network().messages().iter().all(|sent| after.network().contains(sent))
        });
    });
}

#[test]
fn a_claim_that_prints_the_world_turns_the_reduction_off() {
    goes_on_unreduced(&scope(Habit::Plain), |claims| {
        claims.always("short", "the text is short", |_, world| format!("{world:?}").len() < 100_000);
    });
}

#[test]
fn a_bound_that_reads_the_network_turns_the_reduction_off() {
    goes_on_unreduced(&scope(Habit::Plain).bound("what was heard is there", what_was_heard_is_there), claims);
}

#[test]
fn a_client_that_reads_the_network_turns_the_reduction_off() {
    let mut scope = scope(Habit::Plain);
    scope.requests.pop();
    goes_on_unreduced(&scope.clients(1, ask_for_what_is_there), claims);
}

#[test]
fn the_report_says_how_many_dead_message_drops_were_checked() {
    for dead in [Some(is_old as _), None] {
        let report = check(Scope { dead, ..scope(Habit::Plain) });
        let reported = report.remarks.statistics.iter().find(|line| line.contains("drops")).unwrap();
        let (_, tried) =
            reported.rsplit_once("; ").expect("expected the last part to count the checked drops");
        let (number, what) = tried.split_once(' ').expect("expected a number to come first");
        assert_eq!(what, "drops checked against claims and bounds", "{reported}");
        assert!(number.parse::<u64>().expect("expected a number") > 0, "{reported}");
    }
}

#[test]
fn a_scope_prints_crashes_chosen_in_advance_as_a_bound() {
    let crashes = |foretold| Scope { crashes: 1, foretold, ..scope(Habit::Plain) }.to_string();
    assert!(crashes(true).contains(", 1 crash chosen in advance (a bound),"), "{}", crashes(true));
    assert!(crashes(false).contains(", 1 crash,") && !crashes(false).contains("in advance"));
}
