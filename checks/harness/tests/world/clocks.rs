//! Tests of `Scope::outlasts`, the assumption that one kind of timer takes longer than another.

use quorate::engine::{Options, search};
use quorate::prelude::*;
use serde::{Deserialize, Serialize};

/// Sets the timers that clients request, and publishes a notice when one fires.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Alarm;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Clock {
    Short,
    Long,
}

impl Machine for Alarm {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = Clock;
    type Response = ();
    type Notice = Clock;
    type TimerKind = Clock;

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Alarm
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { request, .. } => effects.set_timer(request),
            Input::Timer(clock) => effects.publish(clock),
            Input::Start | Input::Message { .. } => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

/// The timers that have fired, in order.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Fired(Vec<Clock>);

impl Ghost<Alarm> for Fired {
    fn observe(&mut self, _: NodeId, seen: &Observation<Alarm>) {
        if let Observation::Published(clock) = seen {
            self.0.push(*clock);
        }
    }
}

/// Whether the long timer can fire first, if clients request the timers in `set` in this order.
fn can_be_first(set: &[Clock], scope: impl Fn(Scope<Alarm, Fired>) -> Scope<Alarm, Fired>) -> bool {
    let own = Scope::<Alarm, Fired>::new("alarms", 2, ()).requests(set.iter().copied());
    let own = own.timer(Clock::Short, 3).timer(Clock::Long, 1).outlasts(Clock::Long, Clock::Short);
    let world = scope(own).claim(|claims| {
        claims.sometimes("first", "the long timer fires first", |_, world| {
            world.left().next_request > 1 && world.ghost().0.first() == Some(&Clock::Long)
        });
    });
    let report = search(&world, &Options::single());
    report.finding("first").is_some_and(|finding| finding.verdict.run().is_some())
}

#[test]
fn a_longer_timer_waits_for_shorter_timers_set_before_it() {
    use Clock::{Long, Short};
    assert!(!can_be_first(&[Short, Long], |scope| scope), "the long timer waits for a short one on any node");
    assert!(can_be_first(&[Long, Short], |scope| scope), "the short timer was set later");
    assert!(can_be_first(&[Short, Long, Short], |scope| scope), "the short timer was reset");
    assert!(!can_be_first(&[Short, Long, Long], |scope| scope), "a reset long timer waits again");
    assert!(can_be_first(&[Short, Long], |scope| scope.crashes(1)), "a crash cancels the short timer");
    let without = |scope: Scope<Alarm, Fired>| Scope { outlasts: Vec::new(), ..scope };
    assert!(can_be_first(&[Short, Long], without), "without `outlasts`, timers fire in any order");
}

#[test]
fn a_bound_reports_the_kinds_of_steps_that_it_excludes() {
    let scope = Scope::<Alarm, Fired>::new("alarms", 1, ()).requests([Clock::Short, Clock::Short]);
    let scope = scope.timer(Clock::Short, 2).bound("one firing", |world| world.ghost().0.len() < 2);
    let world = scope.claim(|claims| {
        claims.sometimes("rung", "a timer fires", |_, world| world.ghost().0.len() == 1);
    });
    let lines = quorate::test::complete(world).remarks.lines();
    let named = "the bound `one firing` excludes steps of these kinds: timer";
    assert!(lines.iter().any(|line| line == named), "{lines:?}");
}

#[test]
fn a_timer_kind_declared_to_outlast_itself_can_still_fire() {
    let alike = |scope: Scope<Alarm, Fired>| {
        scope.outlasts(Clock::Long, Clock::Long).outlasts(Clock::Short, Clock::Long)
    };
    assert!(
        can_be_first(&[Clock::Long, Clock::Short], alike),
        "a timer that outlasts its own kind must still fire"
    );
}

#[test]
#[should_panic(expected = "`outlasts` names Short, which needs a budget above 0")]
fn outlasts_panics_if_the_shorter_timer_has_no_budget() {
    let scope = Scope::<Alarm, Fired>::new("alarms", 1, ()).requests([Clock::Long]).timer(Clock::Long, 1);
    let scope = scope.outlasts(Clock::Long, Clock::Short);
    quorate::test::complete(scope.claim(|claims| _ = claims.always("any", "anything", |_, _| true)));
}

/// If the short timer could never fire, the long timer would wait for it forever, and the search would miss
/// everything that the long timer causes.
#[test]
#[should_panic(expected = "`outlasts` names Short, which needs a budget above 0")]
fn outlasts_panics_if_the_shorter_timer_has_a_budget_of_0() {
    let scope = Scope::<Alarm, Fired>::new("alarms", 1, ()).requests([Clock::Short, Clock::Long]);
    let scope = scope.timer(Clock::Long, 1).timer(Clock::Short, 0).outlasts(Clock::Long, Clock::Short);
    quorate::test::complete(scope.claim(|claims| _ = claims.always("any", "anything", |_, _| true)));
}

#[test]
#[should_panic(expected = "`outlasts` names Short, which never fires at a replica")]
fn outlasts_panics_if_the_shorter_timer_has_a_budget_of_0_in_some_role() {
    let scope = Scope::<Alarm, Fired>::new("alarms", 1, ()).requests([Clock::Short, Clock::Long]);
    let scope = scope.timer(Clock::Long, 1).timer(Clock::Short, 1).outlasts(Clock::Long, Clock::Short);
    let scope = scope.timer_of(Role::REPLICA, Clock::Short, 0);
    quorate::test::complete(scope.claim(|claims| _ = claims.always("any", "anything", |_, _| true)));
}

#[test]
fn a_timer_blocked_by_an_exhausted_budget_is_reported() {
    use Clock::{Long, Short};
    let warns = |short| {
        let scope = Scope::<Alarm, Fired>::new("alarms", 1, ()).requests([Short, Short, Long]);
        let scope = scope.timer(Short, short).timer(Long, 1).outlasts(Long, Short);
        let world = scope.claim(|claims| _ = claims.always("any", "anything", |_, _| true));
        let named = "once the budget of Short is used up, a Long cannot fire while it waits for a Short";
        quorate::test::complete(world).remarks.lines().iter().any(|line| line.starts_with(named))
    };
    assert!(warns(1), "the first short timer has fired, and the second one has no budget left");
    assert!(!warns(2), "each short timer may fire");
}
