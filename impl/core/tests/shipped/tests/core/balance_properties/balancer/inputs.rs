//! Generates settings and sets of hosts.

use proptest::{collection::vec, option, prelude::*};
use quorate_core::balance::{
    Config, Ejection, Host, HostId, Invalid, Panic, Policy, Retries, ZonePreference,
};
use quorate_core_tests::kinds;
use quorate_core_tests::strategies::{mostly, one_of};

kinds!(Policy:
    Policy::Random, Policy::RoundRobin, Policy::SmoothRoundRobin, Policy::LeastRequests, Policy::TwoChoices,
    Policy::PeakEwma { .. }, Policy::Hash { .. },
);
kinds!(Panic: Panic::Spread, Panic::Refuse);
kinds!(Invalid:
    Invalid::Percent { .. }, Invalid::Bound { .. }, Invalid::Points { .. }, Invalid::Decay, Invalid::Ticks,
    Invalid::SlowStart { .. }, Invalid::Failures,
);

/// `count` hosts, whose weights and zones repeat these lists.
#[derive(Clone, Debug)]
pub(super) struct Fleet {
    first: u64,
    count: u64,
    weights: Vec<u32>,
    zones: Vec<u32>,
    is_reversed: bool,
}

/// The id of the host with this number. Ids are uneven, and need more than 32 bits.
pub(super) fn id(number: u64) -> HostId {
    HostId(number * number * 0x1234_5679)
}

impl Fleet {
    pub(super) fn hosts(&self) -> Vec<Host> {
        let settings = self.weights.iter().cycle().zip(self.zones.iter().cycle());
        let numbered = (self.first..self.first + self.count).zip(settings);
        let mut hosts: Vec<_> =
            numbered.map(|(at, (&weight, &zone))| Host { id: id(at), weight, zone }).collect();
        if self.is_reversed {
            hosts.reverse();
        }
        hosts
    }
}

pub(super) fn fleet() -> BoxedStrategy<Fleet> {
    let count = prop_oneof![7 => 0..9_u64, 2 => one_of(&[64, 65, 63, 66, 100, 260])];
    let weights = prop_oneof![
        3 => vec(1..7_u32, 1..4),
        2 => vec(0..4_u32, 1..5),
        2 => vec(one_of(&[1, 0, 99, 1_000, 1_021, 65_537, 1 << 20, 1 << 31, u32::MAX - 1, u32::MAX]), 1..5),
    ];
    (0..3_u64, count, weights, vec(one_of(&[0, 7, u32::MAX]), 1..4), any::<bool>())
        .prop_map(|(first, count, weights, zones, is_reversed)| Fleet {
            first,
            count,
            weights,
            zones,
            is_reversed,
        })
        .boxed()
}

pub(super) fn policy() -> BoxedStrategy<Policy> {
    let plain = [Policy::Random, Policy::RoundRobin, Policy::SmoothRoundRobin, Policy::TwoChoices];
    prop_oneof![
        4 => one_of(&plain),
        2 => Just(Policy::LeastRequests),
        2 => one_of(&[1, 333, 10_007, u32::MAX]).prop_map(|decay_ms| Policy::PeakEwma { decay_ms }),
        2 => (one_of(&[1, 3, 37, 64]), one_of(&[100, 101, 125, 300, u32::MAX]))
            .prop_map(|(points, bound)| Policy::Hash { points, bound }),
    ]
    .boxed()
}

/// A valid configuration.
pub(super) fn config() -> BoxedStrategy<Config> {
    let percent = || one_of(&[0, 1, 25, 33, 34, 50, 51, 67, 99, 100]);
    let ejection = (mostly(&[1, 2, 3], &[u32::MAX]), mostly(&[1, 2, 5], &[u32::MAX]), percent())
        .prop_map(|(failures, ticks, percent)| Ejection { failures, ticks, percent });
    let retries =
        (mostly(&[0, 1, 3], &[u32::MAX]), percent()).prop_map(|(burst, percent)| Retries { burst, percent });
    let near = (one_of(&[0, 7, u32::MAX]), percent())
        .prop_map(|(zone, threshold)| ZonePreference { zone, threshold });
    let panic = (percent(), one_of(&[Panic::Spread, Panic::Refuse]));
    let (slow_start, limit) = (mostly(&[0, 0, 1, 4, 7], &[3_600]), mostly(&[0, 0, 1, 3], &[u32::MAX]));
    (policy(), panic, slow_start, option::weighted(0.7, ejection), retries, limit, option::of(near))
        .prop_map(|(policy, (panic_threshold, panic), slow_start, ejection, retries, limit, near)| Config {
            policy,
            panic_threshold,
            panic,
            slow_start,
            ejection,
            retries,
            limit,
            near,
        })
        .boxed()
}

/// A configuration with one setting just out of range, and the kind of error that it causes.
pub(super) fn invalid_config() -> BoxedStrategy<(Config, Invalid)> {
    let spoil = |config: Config| {
        let percent = Invalid::Percent { what: "", percent: 101 };
        let ejecting = |failures, ticks, percent| Config {
            ejection: Some(Ejection { failures, ticks, percent }),
            ..config
        };
        let hashing = |points, bound| Config { policy: Policy::Hash { points, bound }, ..config };
        [
            (Config { panic_threshold: 101, ..config }, percent),
            (Config { retries: Retries { burst: 1, percent: 101 }, ..config }, percent),
            (Config { near: Some(ZonePreference { zone: 0, threshold: 101 }), ..config }, percent),
            (ejecting(1, 1, 101), percent),
            (ejecting(0, 1, 100), Invalid::Failures),
            (ejecting(1, 0, 100), Invalid::Ticks),
            (hashing(4_096, 99), Invalid::Bound { percent: 99 }),
            (hashing(0, 100), Invalid::Points { points: 0, most: 4_096 }),
            (hashing(4_097, 100), Invalid::Points { points: 4_097, most: 4_096 }),
            (Config { policy: Policy::PeakEwma { decay_ms: 0 }, ..config }, Invalid::Decay),
            (Config { slow_start: 3_601, ..config }, Invalid::SlowStart { ticks: 3_601, most: 3_600 }),
        ]
    };
    (config(), 0..11_usize).prop_map(move |(config, at)| spoil(config)[at]).boxed()
}

pub(super) fn random() -> BoxedStrategy<u64> {
    prop_oneof![12 => any::<u64>(), 1 => one_of(&[0, u64::MAX, u32::MAX.into(), 1 << 32])].boxed()
}

/// A sequence of random numbers that begins with `first`.
pub(super) fn randoms(first: u64) -> impl Iterator<Item = u64> {
    let next = |last: &u64| Some((last ^ (last >> 29)).wrapping_add(1).wrapping_mul(0x9E37_79B9_7F4A_7C15));
    std::iter::successors(Some(first), next)
}
