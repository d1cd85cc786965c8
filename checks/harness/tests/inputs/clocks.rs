//! A machine reads every time that the scope's clock allows, and no other.

use super::{HandlerFn, Log, Probe, SECOND, assert_fails, histories, scope, searched, states};
use quorate::engine::{Options, search, search_symmetric};
use quorate::prelude::*;
use quorate::verdict::Verdict;
use quorate::world::Clock;
use std::{collections::BTreeSet, time::Duration};

fn tell_time(_: &mut Probe, input: Input<Probe>, effects: &mut Effects<Probe>) {
    if let Input::Request { .. } = input {
        effects.publish(effects.now().as_secs());
    }
}

#[test]
fn a_clock_goes_back_only_if_restarts_reset_it() {
    let seen = |clock| histories(&scope(1, tell_time).requests([(), ()]).crashes(1).clock(clock));
    let clock = Clock::new(1, 5 * SECOND);
    assert_eq!(seen(clock), "0 | 0 0 | 0 5 | 5 | 5 5");
    assert_eq!(seen(clock.reset_by_restarts()), "0 | 0 0 | 0 5 | 5 | 5 0 | 5 5");

    let starts = scope(1, |_, _, effects| effects.publish(effects.now().as_secs())).crashes(1);
    assert_eq!(histories(&starts.clone().clock(clock)), "0 | 0 0 | 0 5");
    assert_eq!(histories(&starts.clock(clock.reset_by_restarts())), "0 | 0 0");
}

#[test]
fn clocks_reach_exactly_the_readings_within_their_drift() {
    for drift in 0..3 {
        let worlds = states(&scope(2, tell_time).clock(Clock::new(3, SECOND).drift(drift)));
        let found: BTreeSet<_> =
            worlds.iter().map(|world| [0, 1].map(|id| world.now(NodeId(id)).as_secs())).collect();
        let pairs = (0..=3_u64).flat_map(|one| (0..=3).map(move |other| [one, other]));
        assert_eq!(found, pairs.filter(|[one, other]| one.abs_diff(*other) <= drift.into()).collect());
    }
}

#[test]
fn a_bound_applies_to_ticks() {
    let scope = scope(1, tell_time).requests([()]).bound("early", |world| world.now(NodeId(0)) <= SECOND);
    assert_eq!(histories(&scope.clock(Clock::new(3, SECOND))), "0 | 1");
}

#[test]
fn a_scope_without_a_clock_says_so() {
    assert_fails(&searched(&scope(1, tell_time).requests([()]).choices()).failures(), "`.clock(…)`");
}

#[test]
fn symmetry_moves_each_clock_with_its_node() {
    let scope = scope(2, |probe, input, effects| {
        if let Input::Request { .. } = input {
            probe.value = effects.now().as_secs() + effects.choose(2) as u64;
            effects.send(NodeId(1 - probe.id.0), ());
        }
    });
    let scope = scope.requests([()]).lossy(0, 0).roles(|_, _| Role::REPLICA.symmetric());
    let model = scope.clock(Clock::new(2, SECOND).drift(1)).claim(|claims| {
        claims.sometimes("late", "a node has the highest value", |_, world| {
            (0..2).any(|id| world.machine(NodeId(id)).is_some_and(|probe| probe.value == 3))
        });
    });

    let orbits = search_symmetric(&model, &Scope::symmetry(), &Options::single());
    assert!(orbits.is_green(), "{:?}", orbits.failures());
    assert!(orbits.unique_states < searched(&model).unique_states);
}

#[test]
fn liveness_is_bounded_if_the_ticks_run_out() {
    let verdict = |ticks| {
        let model = scope(2, tell_time).clock(Clock::new(ticks, SECOND).drift(1)).claim(|claims| {
            claims.eventually("late", "two seconds pass", |_, world| world.ghost().seconds >= 2);
        });
        searched(&model).findings.remove(0).verdict
    };
    assert!(verdict(2).is_green(), "{:?}", verdict(2));
    assert!(matches!(verdict(1), Verdict::Bounded { .. }), "{:?}", verdict(1));
}

/// The model and its mapping: no timestamp lies in the future. The state is the time, and the action `None` a tick.
struct Timestamps;

impl Model for Timestamps {
    type State = u64;
    type Action = Option<u64>;

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, now: &u64, actions: &mut Vec<Option<u64>>) {
        actions.push(None);
        actions.extend((0..=*now).map(Some));
    }

    fn next_state(&self, now: &u64, stamp: Option<u64>) -> Option<u64> {
        Some(now + u64::from(stamp.is_none()))
    }
}

impl Spec for Timestamps {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Tick"), Kind("Stamp")]
    }

    fn kind(&self, stamp: &Option<u64>) -> Kind {
        Kind(if stamp.is_some() { "Stamp" } else { "Tick" })
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Refines for Timestamps {
    type Machine = Probe;
    type Ghost = Log;
    type Abstract = Self;

    fn specification(&self) -> &Self {
        self
    }

    fn abstraction(&self, _: &[&u64], log: &Log) -> u64 {
        log.seconds
    }

    fn witness(&self, _: NodeId, seen: &Observation<Probe>, _: &Log, walk: &mut Walk<'_, Self>) {
        if let Observation::Published(stamp) = seen {
            walk.take(Some(*stamp));
        }
    }

    fn witness_tick(&self, _: NodeId, _: Duration, _: &Log, walk: &mut Walk<'_, Self>) {
        walk.take(None);
    }

    fn same(&self, wanted: &Option<u64>, named: &Option<u64>) -> bool {
        wanted == named
    }
}

#[test]
fn a_refinement_sees_ticks_and_choices() {
    let refinement = |handler: HandlerFn| {
        scope(1, handler).requests([()]).crashes(1).clock(Clock::new(2, SECOND)).refining(Timestamps)
    };
    quorate::test::complete(refinement(tell_time));
    let lockstep = LockstepTest::new("inputs", "timestamps", refinement(tell_time));
    quorate::test::check(lockstep.steps(2).exercised(&["request", "tick"]));

    let on_request: HandlerFn = |_, input, effects| {
        if matches!(input, Input::Request { .. }) && effects.choose(2) == 1 {
            effects.publish(effects.now().as_secs() + 1);
        }
    };
    let on_first_start: HandlerFn = |probe, _, effects| {
        if probe.value == 0 {
            probe.value = 1;
            effects.persist(1);
            let stamp = effects.choose(2);
            effects.publish(stamp as u64);
        }
    };
    for handler in [on_request, on_first_start] {
        let report = search(&refinement(handler), &Options::single());
        assert_eq!(report.finding("refines").unwrap().verdict.run().map(|run| run.len()), Some(1));
    }
}

#[test]
fn a_clock_that_ends_before_the_deadline_is_named() {
    let fixed: HandlerFn = |_, _, effects| effects.publish((effects.now() >= 10 * SECOND).into());
    let stored: HandlerFn = |probe, input, effects| {
        let now = effects.now().as_secs();
        if matches!(input, Input::Request { .. }) && (probe.value == 0 || now >= probe.value) {
            probe.value = now + 10;
        }
    };
    let ignoring: HandlerFn = |probe, input, effects| match input {
        Input::Request { .. } => effects.send(NodeId(1 - probe.id.0), ()),
        Input::Message { .. } if effects.now() >= 10 * SECOND => probe.value = 1,
        _ => {}
    };

    for (index, handler) in [fixed, stored, ignoring].into_iter().enumerate() {
        for (tick, is_named) in [(SECOND, true), (5 * SECOND, false)] {
            let lines =
                searched(&scope(2, handler).requests([(), ()]).clock(Clock::new(3, tick))).remarks.lines();
            let is_caveat = |line: &String| line.starts_with("not evaluated: deadlines after");
            assert_eq!(lines.iter().any(is_caveat), is_named, "handler {index}, {tick:?}: {lines:?}");
        }
    }
}
