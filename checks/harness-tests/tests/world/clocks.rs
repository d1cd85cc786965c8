//! Timers of which one kind takes longer than the other.

use quorate::engine::{Options, search};
use quorate::prelude::*;
use serde::{Deserialize, Serialize};

/// Sets the timers that it is asked for, and says when they run out.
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

/// The timers that have run out, in order.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Rung(Vec<Clock>);

impl Ghost<Alarm> for Rung {
    fn observe(&mut self, _: NodeId, seen: &Observation<Alarm>) {
        if let Observation::Published(clock) = seen {
            self.0.push(*clock);
        }
    }
}

/// Can the long timer run out first, if clients set these, one after the other?
fn can_be_first(set: &[Clock], scope: impl Fn(Scope<Alarm, Rung>) -> Scope<Alarm, Rung>) -> bool {
    let own = Scope::<Alarm, Rung>::new("alarms", 2, ()).requests(set.iter().copied());
    let own = own.timer(Clock::Short, 3).timer(Clock::Long, 1).outlasts(Clock::Long, Clock::Short);
    let world = scope(own).world().claim(|claims| {
        claims.sometimes("first", "the long one runs out first", |_, world| {
            world.left().next_request > 1 && world.ghost().0.first() == Some(&Clock::Long)
        });
    });
    let report = search(&world, &Options::single());
    report.finding("first").is_some_and(|finding| finding.verdict.run().is_some())
}

#[test]
fn a_longer_timer_waits_for_those_that_run_when_it_is_set() {
    use Clock::{Long, Short};
    assert!(!can_be_first(&[Short, Long], |scope| scope), "on the same node or on another one");
    assert!(can_be_first(&[Long, Short], |scope| scope), "the short one began later");
    assert!(can_be_first(&[Short, Long, Short], |scope| scope), "the short one has begun again");
    assert!(!can_be_first(&[Short, Long, Long], |scope| scope), "it waits again if it begins again");
    assert!(can_be_first(&[Short, Long], |scope| scope.crashes(1)), "a crash takes the short one away");
    let without = |scope: Scope<Alarm, Rung>| Scope { outlasts: Vec::new(), ..scope };
    assert!(can_be_first(&[Short, Long], without), "clocks are not compared");
}

#[test]
fn a_bound_names_the_kinds_of_steps_that_it_keeps_out() {
    let scope = Scope::<Alarm, Rung>::new("alarms", 1, ()).requests([Clock::Short, Clock::Short]);
    let scope = scope.timer(Clock::Short, 2).bound("one runs out", |world| world.ghost().0.len() < 2);
    let world = scope.world().claim(|claims| {
        claims.sometimes("rung", "a timer runs out", |_, world| world.ghost().0.len() == 1);
    });
    let lines = quorate::test::complete(world).remarks.lines;
    let named = "the bound `one runs out` keeps out steps of these kinds: timer";
    assert!(lines.iter().any(|line| line == named), "{lines:?}");
}

#[test]
fn no_timer_waits_for_itself() {
    let alike = |scope: Scope<Alarm, Rung>| {
        scope.outlasts(Clock::Long, Clock::Long).outlasts(Clock::Short, Clock::Long)
    };
    assert!(
        can_be_first(&[Clock::Long, Clock::Short], alike),
        "the long one fires although it takes as long as itself"
    );
}

#[test]
#[should_panic(expected = "`outlasts` names Short, which needs a budget above 0")]
fn clocks_that_are_compared_need_budgets() {
    let scope = Scope::<Alarm, Rung>::new("alarms", 1, ()).requests([Clock::Long]).timer(Clock::Long, 1);
    let scope = scope.outlasts(Clock::Long, Clock::Short);
    quorate::test::complete(scope.claim(|claims| _ = claims.always("any", "anything", |_, _| true)));
}

/// The long timer would wait for ever, so nothing that it causes would be searched.
#[test]
#[should_panic(expected = "`outlasts` names Short, which needs a budget above 0")]
fn a_clock_that_is_compared_must_be_able_to_fire() {
    let scope = Scope::<Alarm, Rung>::new("alarms", 1, ()).requests([Clock::Short, Clock::Long]);
    let scope = scope.timer(Clock::Long, 1).timer(Clock::Short, 0).outlasts(Clock::Long, Clock::Short);
    quorate::test::complete(scope.claim(|claims| _ = claims.always("any", "anything", |_, _| true)));
}

#[test]
#[should_panic(expected = "`outlasts` names Short, which never fires at a replica")]
fn a_clock_that_is_compared_must_be_able_to_fire_in_every_role() {
    let scope = Scope::<Alarm, Rung>::new("alarms", 1, ()).requests([Clock::Short, Clock::Long]);
    let scope = scope.timer(Clock::Long, 1).timer(Clock::Short, 1).outlasts(Clock::Long, Clock::Short);
    let scope = scope.timer_of(Role::REPLICA, Clock::Short, 0);
    quorate::test::complete(scope.claim(|claims| _ = claims.always("any", "anything", |_, _| true)));
}

#[test]
fn a_longer_timer_that_a_used_up_budget_holds_back_is_named() {
    use Clock::{Long, Short};
    let warns = |short| {
        let scope = Scope::<Alarm, Rung>::new("alarms", 1, ()).requests([Short, Short, Long]);
        let scope = scope.timer(Short, short).timer(Long, 1).outlasts(Long, Short);
        let world = scope.claim(|claims| _ = claims.always("any", "anything", |_, _| true));
        let named =
            "a bound: once the budget of Short is used up, a Long cannot fire while it waits for a Short";
        quorate::test::complete(world).remarks.lines.iter().any(|line| line.starts_with(named))
    };
    assert!(warns(1), "the first short timer has fired, and the second one runs for ever");
    assert!(!warns(2), "each short timer may fire");
}
