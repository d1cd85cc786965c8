//! With equal latencies, the hosts' shares follow their weights at any concurrency.

use super::inputs::randoms;
use proptest::prelude::*;
use quorate_core::balance::{Change, Config, Host, Outcome, Pick, PickRequest, Policy, open};
use quorate_core_tests::strategies::check;

const REQUESTS: usize = 12_000;

/// Each policy with its tolerance, relative to a host's share. Five standard deviations are added for chance.
const POLICIES: [(Policy, f64); 6] = [
    (Policy::Random, 0.0),
    (Policy::SmoothRoundRobin, 0.0),
    (Policy::TwoChoices, 0.1),
    (Policy::PeakEwma { decay_ms: 10_000 }, 0.1),
    (Policy::LeastRequests, 0.3),
    (Policy::Hash { points: 1_024, bound: u32::MAX }, 0.1),
];

/// The requests of each host, if every client sends its next request as soon as its last one has ended.
fn requests(policy: Policy, weights: &[u32], clients: usize, seed: u64) -> Vec<u32> {
    let (mut publisher, mut picker) = open(Config { policy, ..Config::default() }).expect("it is valid");
    publisher
        .publish(&[Change::Hosts((0..).zip(weights).map(|(id, weight)| Host::new(id, *weight)).collect())]);
    let (mut counts, mut running) = (vec![0; weights.len()], Vec::<Pick>::new());
    for (random, key) in randoms(seed).zip(randoms(!seed)).take(REQUESTS) {
        if running.len() == clients {
            running.swap_remove((key >> 32) as usize % clients).end(Outcome::Answered);
        }
        let pick = picker.pick(PickRequest { random, key, now_ms: 9 }).expect("there are hosts");
        pick.took(1_000, 9);
        counts[pick.host().0 as usize] += 1;
        running.push(pick);
    }
    counts
}

#[test]
fn shares_follow_the_weights_at_any_concurrency() {
    check(1, &[], any::<u64>().no_shrink(), |seed| {
        for weights in [&[1, 99][..], &[1, 9], &[1, 2, 3], &[29, 30, 30], &[1, 20, 20, 20, 20]] {
            for (clients, (policy, tolerance)) in
                [1, 2, 4, 16, 100].into_iter().flat_map(|n| POLICIES.map(|it| (n, it)))
            {
                let counts = requests(policy, weights, clients, seed);
                for (count, weight) in counts.iter().zip(weights) {
                    let share = REQUESTS as f64 * f64::from(*weight) / f64::from(weights.iter().sum::<u32>());
                    assert!(
                        (f64::from(*count) - share).abs() <= tolerance * share + 5.0 * share.sqrt(),
                        "RB-S26: {policy:?} with {clients} clients gave weights {weights:?} {counts:?} requests"
                    );
                }
            }
        }
    });
}
