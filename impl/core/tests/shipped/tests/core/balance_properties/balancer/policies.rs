//! What each policy must choose, for any weights and loads.

use super::inputs::{self, randoms};
use proptest::{collection::vec, prelude::*};
use quorate_core::balance::{
    Change, Config, Decay, Decision, Draw, Host, HostId, Latency, Members, PickReason, Policy, Snapshot,
    decide, decide_again,
};
use quorate_core_tests::kinds;
use quorate_core_tests::strategies::{Kinds, check, mostly, one_of, reach, reach_if};
use std::collections::BTreeSet;

pub(super) const SITUATIONS: &[&str] =
    &["least requests compares 64 hosts", "least requests samples 65 hosts", "the ring skips a host"];

kinds!(PickReason:
    PickReason::Only, PickReason::Chance, PickReason::Turn, PickReason::Least { .. }, PickReason::Sampled { .. },
    PickReason::Room, PickReason::Ring { .. },
);

/// Whether one cost is lower than another relative to the weights, with and without the new request.
pub(super) fn is_lower((cost, weight): (u64, u64), (other, other_weight): (u64, u64)) -> bool {
    let scaled = |cost: u64, new: u128, weight: u64| (u128::from(cost) + new) * u128::from(weight);
    [0, 1].into_iter().all(|new| scaled(cost, new, other_weight) < scaled(other, new, weight))
}

/// Makes a decision in a snapshot that has hosts, and judges it by the costs that it read.
pub(super) fn judge<L>(
    policy: Policy,
    from: &Snapshot<L>,
    draw: &Draw,
    cost: impl Fn(HostId) -> u64,
) -> Decision {
    let (count, mut compared) = (from.hosts.len(), Vec::new());
    let decision = decide(from, draw, |host| {
        compared.push((host.id, (cost(host.id), host.weight)));
        cost(host.id)
    });
    let decision = decision.expect("RB-S3: a pick returns a host whenever one is eligible");
    let chosen = &from.hosts[decision.index];
    let own = (cost(chosen.id), chosen.weight);
    let cost32 = u32::try_from(own.0).unwrap_or(u32::MAX);
    let (size, reason) = match policy {
        _ if count == 1 => (0, PickReason::Only),
        Policy::Random => (0, PickReason::Chance),
        Policy::RoundRobin | Policy::SmoothRoundRobin => (0, PickReason::Turn),
        Policy::LeastRequests if count <= 64 => (count, PickReason::Least { cost: cost32 }),
        Policy::LeastRequests => (5, PickReason::Sampled { of: 5, cost: cost32 }),
        _ if count == 2 && !matches!(policy, Policy::Hash { .. }) => (2, PickReason::Least { cost: cost32 }),
        Policy::TwoChoices | Policy::PeakEwma { .. } => (2, PickReason::Sampled { of: 2, cost: cost32 }),
        Policy::Hash { bound, .. } => (0, judge_ring(from, draw, decision, bound, &cost)),
    };
    if size > 0 {
        reach_if(size == 64, "least requests compares 64 hosts");
        reach_if(size == 5 && count == 65, "least requests samples 65 hosts");
        let distinct: BTreeSet<_> = compared.iter().map(|(id, _)| *id).collect();
        assert_eq!(
            [compared.len(), distinct.len()],
            [size; 2],
            "RB-S8: {policy:?} compares distinct hosts of {count}"
        );
        assert!(distinct.contains(&chosen.id), "RB-S8: a pick takes one of the hosts that it compared");
        let first = from.hosts[decide(from, draw, |_| 0).expect("there are hosts").index].id;
        judge_comparison(&compared, first, chosen.id);
    }
    assert_eq!(decision.why, reason, "a pick reports how it was made");
    decision
}

/// The first host keeps the request, unless a best one of the others has a lower load for its weight. A lead of
/// `weight of the first / lighter weight²` always wins; with equal weights that is one request.
fn judge_comparison(compared: &[(HostId, (u64, u64))], first: HostId, chosen: HostId) {
    let load = |(cost, weight): (u64, u64), new: f64| (cost as f64 + new) / weight as f64;
    let (own, others): (Vec<_>, Vec<_>) = compared.iter().copied().partition(|(id, _)| *id == first);
    let best = others.iter().map(|(_, other)| load(*other, 1.0)).fold(f64::INFINITY, f64::min);
    let is_right = others.iter().filter(|(_, other)| load(*other, 1.0) == best).any(|&(rival, other)| {
        let ((cost, weight), wide) = (own[0].1, i128::from);
        let lead = (wide(cost) * wide(other.1) - wide(other.0) * wide(weight)) as f64 / other.1 as f64;
        let probability = lead * (weight.min(other.1) as f64 / weight as f64).powi(2);
        (chosen == rival && probability > 0.0) || (chosen == first && probability < 0.999_99)
    });
    assert!(is_right, "RB-S8: a pick follows the loads, but took {chosen:?} of {compared:?}, from {first:?}");
}

fn judge_ring<L>(
    from: &Snapshot<L>,
    draw: &Draw,
    made: Decision,
    bound: u32,
    load: impl Fn(HostId) -> u64,
) -> PickReason {
    let total: u128 = from.hosts.iter().map(|host| u128::from(host.weight)).sum();
    let has_room = |index: usize| {
        let (host, all) = (&from.hosts[index], u128::from(draw.all) + 1);
        u128::from(load(host.id)) < (u128::from(bound) * all * u128::from(host.weight)).div_ceil(100 * total)
    };
    let idle =
        decide(from, &Draw { key: draw.key, ..Draw::default() }, |_| 0).expect("there are hosts").index;
    assert!(has_room(made.index), "bounded loads: the ring takes no host above {bound} % of its share");
    assert!(
        made.index == idle || !has_room(idle),
        "consistent hashing: a key leaves only an overloaded host"
    );
    reach_if(made.index != idle, "the ring skips a host");
    match made.why {
        PickReason::Ring { passed } if made.index != idle => PickReason::Ring { passed: passed.max(1) },
        _ => PickReason::Ring { passed: 0 },
    }
}

/// The number of picks that each host gets in a cycle of a round robin.
pub(super) fn turns(policy: Policy, weights: impl Iterator<Item = u64>) -> Vec<u64> {
    fn divisor(one: u64, other: u64) -> u64 {
        if other == 0 { one } else { divisor(other, one % other) }
    }
    let weights: Vec<_> =
        weights.map(|weight| if policy == Policy::RoundRobin { 1 } else { weight }).collect();
    let divisor = weights.iter().copied().fold(0, divisor);
    weights.iter().map(|weight| weight / divisor).collect()
}

fn snapshot(policy: Policy, hosts: &[Host]) -> Snapshot {
    let mut members = Members::new(Config { policy, ..Config::default() });
    members.apply(&Change::Hosts(hosts.to_vec()));
    Snapshot::of(&members, |_| ())
}

/// Follows the schedule for one cycle, or for the beginning of a long one.
fn judge_schedule(policy: Policy, from: &Snapshot, first: u64) {
    let expected = turns(policy, from.hosts.iter().map(|host| host.weight));
    let cycle: u64 = expected.iter().sum();
    assert_eq!(from.cycle(), cycle, "RB-S7: a cycle has a turn for each unit of weight");
    let (mut picks, mut turn, length) = (vec![0; expected.len()], first % cycle, cycle.min(1_200));
    for _ in 0..length {
        picks[decide(from, &Draw { turn, ..Draw::default() }, |_| 0).expect("there are hosts").index] += 1;
        turn = from.after(turn);
    }
    if length == cycle {
        assert_eq!(
            (&picks, turn),
            (&expected, first % cycle),
            "RB-S7: a full cycle matches the weights exactly"
        );
    }
    if cycle <= 200 {
        let mut picks = vec![0; expected.len()];
        for turn in 0..cycle {
            let host = decide(from, &Draw { turn, ..Draw::default() }, |_| 0).expect("there are hosts").index;
            let is_due = picks[host] * cycle < (turn + 1) * expected[host];
            assert!(is_due, "RB-S7: no host is a whole pick ahead of its share; {host} is at turn {turn}");
            picks[host] += 1;
        }
    }
    reach_if(length < cycle, "a cycle is too long to follow");
    for (picks, turns) in picks.iter().zip(expected) {
        let share = length as f64 * turns as f64 / cycle as f64;
        assert!(
            (*picks as f64 - share).abs() < 16.0,
            "RB-S7: turns are spread evenly; {picks} for a share of {share}"
        );
    }
}

/// Picks among idle hosts, with random numbers that are spread evenly over their range.
fn judge_shares(policy: Policy, from: &Snapshot) {
    let (draws, total) = (1_024, from.hosts.iter().map(|host| host.weight).sum::<u64>());
    let mut picks = vec![0_u64; from.hosts.len()];
    for at in 0..draws {
        let half = (at << 32) / draws;
        let draw = Draw { random: half << 32 | half, ..Draw::default() };
        picks[decide(from, &draw, |_| 0).expect("there are hosts").index] += 1;
    }
    for (picks, host) in picks.iter().zip(&from.hosts) {
        let share = draws as f64 * host.weight as f64 / total as f64;
        assert!(
            (*picks as f64 - share).abs() < 2.0,
            "RB-L2: {policy:?} gives an idle host {share} picks, got {picks}"
        );
    }
}

/// Sweeps both halves of the random number, if the hosts are few and their weights small.
fn judge_pairs(from: &Snapshot) {
    let (count, total) = (from.hosts.len(), from.hosts.iter().map(|host| host.weight).sum::<u64>());
    if count < 2 || total > 24 {
        return;
    }
    let mut pairs = BTreeSet::new();
    for at in 0..32 * 32 {
        let mut pair = BTreeSet::new();
        decide(from, &Draw { random: (at / 32) << 59 | (at % 32) << 27, ..Draw::default() }, |host| {
            pair.insert(host.id);
            0
        });
        pairs.insert(pair);
    }
    assert_eq!(pairs.len(), count * (count - 1) / 2, "RB-S8: two choices can compare every pair of hosts");
}

fn judge_owners(policy: Policy, from: &Snapshot, hosts: &[Host], first: u64) {
    let owner = |from: &Snapshot, key| {
        decide(from, &Draw { key, ..Draw::default() }, |_| 0).map(|it| from.hosts[it.index].id)
    };
    let is_even = from.hosts.len() <= 8 && from.hosts.iter().all(|host| host.weight == from.hosts[0].weight);
    if is_even && matches!(policy, Policy::Hash { points: 32.., .. }) {
        let owners: BTreeSet<_> = (0..500).map(|key| owner(from, first.wrapping_add(key))).collect();
        assert_eq!(owners.len(), from.hosts.len(), "RB-L2: the ring spreads keys over all hosts");
        reach_if(owners.len() > 1, "the ring spreads keys");
    }
    let removed = owner(from, first);
    let rest: Vec<_> = hosts.iter().rev().copied().filter(|host| Some(host.id) != removed).collect();
    let smaller = snapshot(policy, &rest);
    for key in randoms(first).take(40).filter(|key| owner(from, *key) != removed) {
        assert_eq!(
            owner(&smaller, key),
            owner(from, key),
            "consistent hashing: only a removed host's keys move"
        );
    }
}

fn judge_retry(from: &Snapshot, draw: &Draw, first: Decision, more: usize, cost: impl Fn(HostId) -> u64) {
    let tried: Vec<_> =
        from.hosts.iter().cycle().skip(first.index).take(1 + more).map(|host| host.id).collect();
    let others: Vec<_> = from.hosts.iter().filter(|host| !tried.contains(&host.id)).collect();
    let again = decide_again(from, draw, &tried, |host| cost(host.id)).map(|it| &from.hosts[it.index]);
    assert_eq!(
        again.is_some(),
        !others.is_empty(),
        "RB-S3: a retry gets a host whenever an untried one is eligible"
    );
    let Some(again) = again else { return };
    assert!(!tried.contains(&again.id), "RB-S10: a retry goes to a different host");
    let better =
        others.iter().filter(|it| is_lower((cost(it.id), it.weight), (cost(again.id), again.weight)));
    assert!(
        better.count() <= others.len().saturating_sub(8),
        "RB-S8: a retry takes the least loaded of 8 others"
    );
}

#[test]
fn each_policy_chooses_as_documented() {
    let costs = vec(mostly(&[0, 1, 2, 3, 5, 8], &[1_000, 1 << 20, u32::MAX.into()]), 1..12);
    let inputs = (inputs::policy(), inputs::fleet(), costs, inputs::random());
    let required = [Policy::ALL, SITUATIONS, &["a cycle is too long to follow", "the ring spreads keys"]];
    check(1_200, &required, inputs, |(policy, fleet, costs, first)| {
        reach(&policy);
        let hosts = fleet.hosts();
        let from = snapshot(policy, &hosts);
        assert!(
            from.hosts.iter().all(|host| host.weight > 0),
            "RB-S6: a host with weight zero is never picked"
        );
        if from.hosts.is_empty() {
            return assert_eq!(decide(&from, &Draw::default(), |_| 0), None, "RB-S3: no host, no pick");
        }
        let cost = |host: HostId| costs[(host.0 % 101) as usize % costs.len()];
        let all = from.hosts.iter().map(|host| cost(host.id)).sum();
        for (more, random) in randoms(first).take(8).enumerate() {
            let draw = Draw { random, turn: random % from.cycle().max(1), key: !random, all };
            judge_retry(&from, &draw, judge(policy, &from, &draw, cost), more, cost);
        }
        match policy {
            Policy::RoundRobin | Policy::SmoothRoundRobin => judge_schedule(policy, &from, first),
            Policy::Hash { .. } => judge_owners(policy, &from, &hosts, first),
            Policy::LeastRequests if (9..=64).contains(&from.hosts.len()) => {}
            _ => judge_shares(policy, &from),
        }
        if matches!(policy, Policy::TwoChoices | Policy::PeakEwma { .. }) {
            judge_pairs(&from);
        }
    });
}

#[test]
fn a_latency_estimate_rises_at_once_and_halves_with_each_half_life() {
    let us = || prop_oneof![any::<u32>(), 0..100_000_u32, Just(u32::MAX)];
    let half_life_ms = one_of(&[1, 3, 333, 10_007, 3_600_001, u32::MAX]);
    let at_ms = prop_oneof![any::<u32>(), one_of(&[0, u32::MAX])];
    check(
        1_000,
        &[],
        (us(), us(), at_ms, half_life_ms, 0..4_000_u64),
        |(us, sample, at_ms, half_life_ms, percent)| {
            let (estimate, decay) = (Latency { us, at_ms }, Decay::new(half_life_ms).expect("it is not 0"));
            let age_ms = (u64::from(half_life_ms) * percent / 100).min(1 << 31) as u32;
            let now_ms = at_ms.wrapping_add(age_ms);
            let halvings = f64::from(age_ms) / f64::from(half_life_ms);
            let expected = f64::from(us) / halvings.floor().exp2() * (1.0 - halvings.fract() / 2.0);
            let actual = estimate.at(now_ms, decay);
            assert!(
                (f64::from(actual) - expected).abs() <= 2.0 + expected / 1e4,
                "peak EWMA: expected {expected}, got {actual}"
            );
            assert_eq!(
                estimate.at(at_ms.wrapping_sub(59_999), decay),
                us,
                "peak EWMA: a clock may be a minute behind"
            );
            let after = estimate.after(sample, now_ms, decay).at(now_ms, decay);
            assert!(
                (sample.max(actual)..=sample.max(us)).contains(&after),
                "peak EWMA: a slow answer counts at once, and a fast one slowly; {actual} became {after}"
            );
        },
    );
}
