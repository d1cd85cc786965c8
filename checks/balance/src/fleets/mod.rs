//! Picks in every small fleet: each host takes each of a few profiles of weight, zone, health, load and latency.
//!
//! A state gives every host a profile, and a step changes one of them. The claims build a production balancer
//! in that state, and judge its picks for a grid of random numbers and keys.

mod fleet;
mod property;

pub use fleet::{Fleets, Profile};

use crate::PROTOCOL;
use crate::choose::handles::POLICIES;
use quorate::{check::Search, registry::Registry, trace::Form};
use quorate_core::balance::{Config, Policy, ZonePreference};
use quorate_spec::Spec;

const SCOPES: [(&str, &str); 10] = [
    ("zones", "two zones, with hosts that are down or full"),
    ("limits", "hosts below and at their request limit"),
    ("weights", "weights from 0 to the largest"),
    ("canary", "idle hosts of weight 1 beside busy ones of weight 99"),
    ("slow-start", "new hosts beside old ones"),
    ("large-weights", "loads of hosts whose weights have no small common multiple"),
    ("sampling", "least requests at and above its threshold, lowered to 5 hosts"),
    ("clocks", "latencies of different ages, on a clock that wraps"),
    ("ring", "two balancers with different histories hash the same keys"),
    ("maintenance", "default settings, with instances in maintenance or not yet checked"),
];

/// Registers the searches.
#[inline]
pub fn register(registry: &mut Registry) {
    for (name, says) in SCOPES {
        registry.add(search(name, says));
    }
}

#[inline]
fn search(name: &str, says: &str) -> Search<Fleets> {
    Search::new(PROTOCOL, "fleets", scope(name), Form::serde())
        .scope(name, says)
        .bound("scope", scope(name).bounds())
}

/// The scope of this name, as `quorate list` shows it.
///
/// # Panics
/// If no scope has that name.
pub fn scope(name: &str) -> Fleets {
    let (up, base) = (Profile::IDLE, Config::default());
    let down = Profile { is_healthy: false, ..up };
    let (weighing, busy) = (|weight| Profile { weight, ..up }, |requests| Profile { requests, ..up });
    let (all, ewma) = (POLICIES.map(|(_, policy)| policy), Policy::PeakEwma { decay_ms: 1_000 });
    let ring = Policy::Hash { points: 512, bound: 125 };
    let fine = all.map(|policy| if matches!(policy, Policy::Hash { .. }) { ring } else { policy });
    let fleets = |hosts, profiles: &[Profile], policies: &[Policy], config: Config, claims| {
        let configs = policies.iter().map(|&policy| Config { policy, ..config }).collect();
        Fleets { hosts, profiles: profiles.to_vec(), configs, claims }
    };
    match name {
        "zones" => {
            let profiles =
                [0, 7].map(|zone| [up, down, busy(1)].map(|host| Profile { zone, ..host })).concat();
            let config = Config { limit: 1, near: Some(ZonePreference { zone: 7, threshold: 50 }), ..base };
            fleets(4, &profiles, &[base.policy], config, property::zones)
        }
        "limits" => {
            fleets(3, &[up, busy(1), busy(2), down], &all, Config { limit: 2, ..base }, property::limits)
        }
        "weights" => fleets(3, &[1, 0, 9, 1 << 31, u32::MAX].map(weighing), &fine, base, property::shares),
        "canary" => fleets(3, &[up, Profile { weight: 99, ..busy(3) }], &fine, base, property::shares),
        "slow-start" => {
            let profiles = [up, weighing(3), Profile { is_new: true, ..up }];
            fleets(3, &profiles, &fine, Config { slow_start: 4, ..base }, property::shares)
        }
        "large-weights" => {
            let profiles = [0, 1, 2].map(|requests| Profile { requests, ..weighing(u32::MAX) });
            fleets(3, &profiles, &[Policy::LeastRequests, Policy::TwoChoices, ewma], base, property::loads)
        }
        "sampling" => fleets(6, &[up, busy(1), down], &[Policy::LeastRequests], base, property::loads),
        "clocks" => {
            let timed = |(latency_us, age_ms)| Profile { latency_us, age_ms, ..up };
            let profiles =
                [(1_000, 0), (6_000, 0), (6_000, 1_000), (6_000, 3_000), (6_000, 40_000)].map(timed);
            fleets(2, &[&profiles[..], &[busy(3)]].concat(), &[ewma], base, property::loads)
        }
        "ring" => {
            let (profiles, policy) =
                ([up, weighing(2), weighing(9), down], Policy::Hash { points: 8, bound: 125 });
            fleets(4, &profiles, &[policy], base, property::ring)
        }
        "maintenance" => {
            let profiles =
                [up, down, Profile { is_maintained: true, ..up }, Profile { is_new: true, ..down }];
            fleets(
                3,
                &profiles,
                &[base.policy],
                Config { panic_threshold: 50, ..base },
                property::maintenance,
            )
        }
        _ => panic!("`fleets` has no scope {name:?}"),
    }
}
