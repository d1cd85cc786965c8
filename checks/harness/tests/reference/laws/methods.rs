//! The one list of the scope's builder methods, from which every law draws. A test compares it with the source.

use super::calls::{Call, Claimed, Roles};
use proptest::prelude::*;
use proptest::sample::select;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// Makes a call from three drawn numbers below 6.
type MakeCall = fn([u8; 3]) -> Call;

/// Each method with how often it is drawn.
const METHODS: &[(&str, usize, MakeCall)] = &[
    ("config", 1, |_| Call::Config),
    ("ghost", 1, |_| Call::Ghost),
    ("following", 1, |_| Call::Following),
    ("claim", 3, |[a, b, _]| {
        Call::Claim(pick(a + b, [Claimed::Invariant, Claimed::Step, Claimed::End, Claimed::Liveness]))
    }),
    ("not_assuming", 1, |[a, ..]| {
        Call::NotAssuming(pick(a, ["deliver", "timer", "request", "sync", "restart", "heal"]))
    }),
    ("requests", 2, |[a, ..]| Call::Requests(budget(a))),
    ("clients", 2, |[a, b, _]| Call::Clients { times: budget(a), offers_any: b > 0 }),
    ("asking", 1, |_| Call::Asking),
    ("roles", 3, |[a, ..]| {
        Call::Roles(pick(a, [Roles::OneClient, Roles::OneClient, Roles::NobodyCrashes, Roles::NobodyIsAsked]))
    }),
    ("after_start", 2, |_| Call::AfterStart),
    ("bound", 1, |_| Call::Bound),
    ("timer", 6, |[a, b, _]| Call::Timer { kind: a % 2, times: budget(b) }),
    ("timer_of", 1, |[a, b, _]| Call::TimerOfClient { kind: a % 2, times: budget(b) }),
    ("no_other_timers", 1, |_| Call::NoOtherTimers),
    ("retry_timer", 1, |[a, ..]| Call::RetryTimer { kind: a % 2 }),
    ("idle_timer", 1, |[a, ..]| Call::IdleTimer { kind: a % 2 }),
    ("optional_timer", 1, |[a, b, _]| Call::OptionalTimer { kind: a % 2, times: budget(b) }),
    ("outlasts", 1, |_| Call::Outlasts),
    ("choices", 1, |_| Call::Choices),
    ("clock", 1, |[a, ..]| Call::Clock { drift: a % 2 }),
    ("crashes", 5, |[a, ..]| Call::Crashes(budget(a))),
    ("crashes_between_outputs", 1, |_| Call::CrashesBetweenOutputs),
    ("restarts_later", 1, |_| Call::RestartsLater),
    ("atomic_writes", 1, |_| Call::AtomicWrites),
    ("slow_disk", 1, |_| Call::SlowDisk),
    ("disk_faults", 2, |[a, b, c]| Call::DiskFaults { truncations: a / 4, reverts: b / 4, clones: c / 4 }),
    ("marking", 1, |_| Call::Marking),
    ("through_bytes", 1, |_| Call::ThroughBytes),
    ("lossy", 5, |[a, b, _]| Call::Lossy { lost: a % 3, repeated: b % 2 }),
    ("fifo", 4, |[a, ..]| Call::Fifo(a % 3)),
    ("partitions", 2, |[a, ..]| Call::Partitions(budget(a))),
    ("links", 1, |[a, ..]| Call::Links(budget(a))),
    ("connections", 2, |[a, ..]| Call::Connections(a % 2)),
    ("forgetting", 1, |_| Call::Forgetting),
    ("repeats", 1, |[a, ..]| Call::Repeats(a)),
];

/// `refining` takes the finished scope.
const EXEMPT: [&str; 1] = ["refining"];

fn pick<T: Copy, const N: usize>(number: u8, options: [T; N]) -> T {
    options[usize::from(number) % N]
}

fn budget(number: u8) -> u8 {
    pick(number, [0, 1, 1, 1, 1, 2])
}

pub(super) fn calls() -> impl Strategy<Value = Call> {
    let weighted = METHODS.iter().flat_map(|&(_, weight, make)| vec![make; weight]);
    (select(Vec::from_iter(weighted)), [0..6_u8, 0..6, 0..6]).prop_map(|(make, numbers)| make(numbers))
}

/// Adds the documented methods that take a scope by value, from all files in `path`.
fn find_builder_methods(path: &Path, methods: &mut BTreeSet<String>) {
    if path.is_dir() {
        for entry in fs::read_dir(path).unwrap() {
            find_builder_methods(&entry.unwrap().path(), methods);
        }
        return;
    }

    let Ok(source) = fs::read_to_string(path) else { return };
    for block in source.split("\nimpl").skip(1) {
        let Some((header, rest)) = block.split_once("{\n") else { continue };
        if !header.contains("> Scope<") {
            continue;
        }

        let body = rest.split("\n}").next().unwrap_or_default();
        let parts: Vec<&str> = body.split("pub fn ").collect();
        for [before, method] in parts.array_windows() {
            let name = method.split(['(', '<']).next().unwrap_or_default();
            let (_, arguments) = method.split_once('(').unwrap_or_default();
            let takes_scope = arguments.trim_start().trim_prefix("mut ").starts_with("self");
            if takes_scope && !before.trim_end().ends_with("#[doc(hidden)]") {
                methods.insert(name.to_owned());
            }
        }
    }
}

#[test]
fn the_laws_draw_every_builder_method_of_a_scope() {
    let mut in_source = BTreeSet::new();
    find_builder_methods(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../src"), &mut in_source);
    in_source.retain(|name| !EXEMPT.contains(&name.as_str()));

    let listed = BTreeSet::from_iter(METHODS.iter().map(|(name, ..)| (*name).to_owned()));
    let differing = Vec::from_iter(in_source.symmetric_difference(&listed));
    assert!(differing.is_empty(), "expected these both in `impl Scope` and in `METHODS`: {differing:?}");
}
