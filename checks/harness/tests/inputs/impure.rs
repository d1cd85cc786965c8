//! Small searches detect machines that use a hash order, a random generator or the wall clock.
//!
//! The code under test is random on purpose. Each search misses it with a probability below 10⁻⁹.

use super::{Log, Probe, assert_fails, scope};
use quorate::engine::{Options, search};
use quorate::prelude::*;
use std::collections::HashSet;
use std::hash::{BuildHasher, RandomState};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::SystemTime;

const IMPURE: &str = "not a function of its state";

fn failures(model: Scope<Probe, Log>) -> Vec<String> {
    let model = model.claim(|claims| {
        claims.always("few", "there are few notices", |_, world| world.ghost().notices.len() < 9);
    });
    search(&model, &Options::single()).failures()
}

#[track_caller]
fn assert_always_detected(scope: Scope<Probe, Log>) {
    for reduced in [true, false].repeat(20) {
        assert_fails(&failures(Scope { reduced, ..scope.clone() }), IMPURE);
    }
}

fn one_in_ten() -> bool {
    RandomState::new().hash_one(()).is_multiple_of(10)
}

#[test]
fn the_first_item_of_a_hash_set_is_detected() {
    let scope = scope(1, |_, input, effects| {
        if let Input::Request { .. } = input {
            effects.publish(HashSet::from([1, 2]).into_iter().next().unwrap());
        }
    });
    assert_always_detected(scope.requests([()]));
}

#[test]
fn a_random_failure_of_a_request_is_detected() {
    let scope = scope(1, |_, input, effects| {
        if matches!(input, Input::Request { .. }) && one_in_ten() {
            effects.publish(1);
        }
    });
    assert_always_detected(scope.requests([()]));
}

#[test]
fn a_random_first_start_is_detected() {
    assert_always_detected(scope(1, |probe, _, _| probe.value = one_in_ten().into()));
}

#[test]
fn a_message_that_is_usually_ignored_is_detected() {
    assert_always_detected(scope(2, |probe, input, effects| match input {
        Input::Start if probe.id == NodeId(0) => effects.send(NodeId(1), ()),
        Input::Message { .. } if one_in_ten() => probe.value = 1,
        _ => {}
    }));
}

#[test]
fn a_lease_on_the_wall_clock_in_seconds_is_detected() {
    let scope = scope(1, |probe, input, effects| {
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs();
        if matches!(input, Input::Request { .. }) && now >= probe.value {
            probe.value = now + 30;
            effects.publish(1);
        }
    });
    assert_fails(&failures(scope.requests([(), ()])), IMPURE);
}

#[test]
fn a_pure_machine_passes_within_the_budget_of_repeats() {
    static CALLS: AtomicUsize = AtomicUsize::new(0);
    let scope = scope(1, |probe, _, _| {
        CALLS.fetch_add(1, Relaxed);
        probe.value += 1;
    });
    let scope = scope.requests([(); 99]);
    let calls = |model| {
        assert_eq!(failures(model), Vec::<String>::new());
        CALLS.swap(0, Relaxed)
    };
    assert_eq!(calls(scope.clone()) - calls(scope.repeats(0)), 4_000);
}
