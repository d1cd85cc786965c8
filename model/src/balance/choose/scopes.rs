//! The bounds in which the model is searched. The parts that do not interact have scopes of their own: loads, and what
//! snapshots say. `together` has both, with fewer requests.

use super::{Choose, Panic, Policy};
use crate::Scope;
use quorate_spec::Tier::{self, Full, Quick};

/// Every scope.
pub fn all() -> Vec<Scope<Choose>> {
    Full.select(tiered())
}

/// As [`all`], each with its tier.
pub fn tiered() -> Vec<(Tier, Scope<Choose>)> {
    let changing = |weights: &[u8]| Choose {
        changes: 4,
        threshold: 60,
        slow_start: 1,
        ..Choose::new(Policy::Random, weights, 2)
    };
    vec![
        (
            Quick,
            scope(
                "two-choices",
                "3 requests compare two of 3 hosts each, by loads that may have changed since they were read",
                Choose::new(Policy::TwoChoices, &[1, 1, 2], 3),
            ),
        ),
        (
            Quick,
            scope(
                "least-requests",
                "3 requests compare all hosts, by loads that may have changed since they were read",
                Choose::new(Policy::LeastRequests, &[1, 2], 3),
            ),
        ),
        // The production code compares two hosts in one way, and more in another.
        (
            Quick,
            scope(
                "least-of-three",
                "3 requests compare all of 3 hosts, by loads that may have changed since they were read",
                Choose::new(Policy::LeastRequests, &[1, 1, 2], 3),
            ),
        ),
        (
            Full,
            scope(
                "spread",
                "health changes 4 times; in a panic all hosts are used that have a weight",
                changing(&[1, 1, 0]),
            ),
        ),
        (
            Quick,
            scope(
                "refuse",
                "health changes 4 times; in a panic requests are refused",
                Choose { panic: Panic::Refuse, ..changing(&[1, 1]) },
            ),
        ),
        (
            Quick,
            scope(
                "threshold",
                "exactly as many hosts are up as the threshold demands, which is no panic",
                Choose { threshold: 50, requests: 1, ..changing(&[1, 1]) },
            ),
        ),
        (
            Quick,
            scope(
                "no-panics",
                "a threshold of 0 disables panics, even if every host is down",
                Choose { threshold: 0, requests: 1, ..changing(&[1, 1]) },
            ),
        ),
        (
            Full,
            scope(
                "ejection",
                "hosts that fail twice in a row are ejected for a tick, one at a time",
                Choose {
                    ticks: 3,
                    slow_start: 2,
                    failures: 2,
                    ejected: 50,
                    ..Choose::new(Policy::Random, &[1, 1], 4)
                },
            ),
        ),
        (Full, scope("together", "loads, health, ejection, panic and slow start", together())),
    ]
}

/// As `together`, with one request more.
pub fn deep() -> Scope<Choose> {
    scope("together-3", "loads, health, ejection, panic and slow start, for 3 requests", {
        Choose { requests: 3, changes: 2, ticks: 2, ..together() }
    })
}

/// A small balancer in which everything can happen.
pub fn together() -> Choose {
    Choose {
        changes: 3,
        ticks: 3,
        threshold: 60,
        slow_start: 1,
        failures: 1,
        ejected: 50,
        ..Choose::new(Policy::LeastRequests, &[2, 1], 2)
    }
}

fn scope(name: &'static str, says: &'static str, model: Choose) -> Scope<Choose> {
    Scope { name, says, model, depth: None, expect: Vec::new() }
}
