//! The bounds within which the model is searched. Loads and host status do not interact, so they have
//! separate scopes. The scope `together` combines them, with fewer requests.

use super::{Choose, Panic, Policy};
use crate::Scope;
use quorate_spec::Tier::{self, Full, Quick};

/// Every scope.
pub fn all() -> Vec<Scope<Choose>> {
    Full.select(tiered())
}

/// The same list as [`all`], with the tier of each element.
pub fn tiered() -> Vec<(Tier, Scope<Choose>)> {
    let mut scopes = of_loads();
    scopes.extend(of_snapshots());
    scopes
}

/// The scopes in which loads change, but hosts do not. `Choose::new` takes the policy, the hosts' weights and
/// the number of requests.
fn of_loads() -> Vec<(Tier, Scope<Choose>)> {
    vec![
        (
            Full,
            scope(
                "two-choices",
                "3 requests each compare two of 3 hosts, by loads that may be stale",
                Choose::new(Policy::TwoChoices, &[1, 1, 2], 3),
            ),
        ),
        (
            Quick,
            scope(
                "least-requests",
                "3 requests each compare all of 2 hosts, by loads that may be stale",
                Choose::new(Policy::LeastRequests, &[1, 2], 3),
            ),
        ),
        // The production code has separate paths for comparing two hosts and more than two.
        (
            Full,
            scope(
                "least-of-three",
                "3 requests each compare all of 3 hosts, by loads that may be stale",
                Choose::new(Policy::LeastRequests, &[1, 1, 2], 3),
            ),
        ),
    ]
}

/// The scopes in which hosts change, so that new snapshots are published. `Choose::new` takes the policy, the
/// hosts' weights and the number of requests.
fn of_snapshots() -> Vec<(Tier, Scope<Choose>)> {
    let changing = |weights: &[u8]| Choose {
        changes: 4,
        threshold: 60,
        slow_start: 1,
        ..Choose::new(Policy::Random, weights, 2)
    };

    vec![
        (
            Full,
            scope(
                "spread",
                "health changes 4 times; panic mode uses all hosts with a positive weight",
                changing(&[1, 1, 0]),
            ),
        ),
        (
            Quick,
            scope(
                "refuse",
                "health changes 4 times; panic mode refuses requests",
                Choose { panic: Panic::Refuse, ..changing(&[1, 1]) },
            ),
        ),
        (
            Quick,
            scope(
                "threshold",
                "the share of available hosts equals the threshold, which is not panic mode",
                Choose { threshold: 50, requests: 1, ..changing(&[1, 1]) },
            ),
        ),
        (
            Quick,
            scope(
                "no-panics",
                "a threshold of 0 disables panic mode, even if every host is down",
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

/// The scope `together` with three requests, and fewer changes and ticks.
pub fn deep() -> Scope<Choose> {
    scope("together-3", "loads, health, ejection, panic and slow start, for 3 requests", {
        Choose { requests: 3, changes: 2, ticks: 2, ..together() }
    })
}

/// A small balancer with every feature enabled.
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

/// An exhaustive search of `model`, which `says` describes.
fn scope(name: &'static str, says: &'static str, model: Choose) -> Scope<Choose> {
    Scope { name, says, model, depth: None, expect: Vec::new() }
}
