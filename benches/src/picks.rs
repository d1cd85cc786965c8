//! Benchmarks of load-balancer picks.

use crate::clock::{Lap, lap, race};
use quorate_core::balance::{Change, Config, Host, Outcome, PickRequest, Picker, Policy, Publisher, open};
use std::hint::black_box;

/// The balancing policies to measure, as pairs of a name and a policy.
///
/// `adaptive` is the default of the tower layer and the proxy.
pub const POLICIES: [(&str, Policy); 8] = [
    ("adaptive (default)", Policy::ADAPTIVE),
    ("random", Policy::Random),
    ("round robin", Policy::RoundRobin),
    ("smooth round robin", Policy::SmoothRoundRobin),
    ("least requests", Policy::LeastRequests),
    ("two choices", Policy::TwoChoices),
    ("peak EWMA", Policy::PeakEwma { decay_ms: 10_000 }),
    ("hash with bounded loads", Policy::Hash { points: 16, bound: 125 }),
];

/// A balancer of hosts with weights from 1 to 3.
pub fn balancer(policy: Policy, hosts: u64) -> (Publisher, Picker) {
    let (mut publisher, mut picker) =
        open(Config { policy, ..Config::default() }).expect("expected a valid configuration");
    publisher.publish(&[Change::Hosts((0..hosts).map(|id| Host::new(id, 1 + id as u32 % 3)).collect())]);
    if let Policy::PeakEwma { .. } = policy {
        // Give the hosts latency samples: hosts without any are cheaper to compare than those of a running
        // service.
        let mut state = 0;
        for _ in 0..4 * hosts {
            let pick = picker.pick(ask(&mut state)).expect("expected hosts");
            pick.took(1_000 + (state >> 54) as u32, 0);
            pick.end(Outcome::Answered);
        }
    }
    (publisher, picker)
}

/// A pick request whose random number and key are the next SplitMix64 output.
pub fn ask(state: &mut u64) -> PickRequest {
    *state = state.wrapping_add(0x9E37_79B9_7F4A_7C15);
    let mixed = (*state ^ (*state >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let random = mixed ^ (mixed >> 27);
    PickRequest { random, key: random, now_ms: (*state >> 49) as u32 }
}

/// A tracked pick: picks a host, counts the request as in flight, and ends it immediately.
pub fn send(picker: &mut Picker, state: &mut u64) {
    let pick = picker.pick(ask(state)).expect("expected hosts");
    black_box(pick.host());
    pick.end(Outcome::Answered);
}

/// A peek: picks a host without counting a request.
pub fn name(picker: &mut Picker, state: &mut u64) {
    assert!(black_box(picker.peek(ask(state))).is_ok());
}

/// The numbers of hosts at which picks are measured.
pub const HOSTS: [u64; 3] = [10, 1_000, 100_000];

/// The number of picks in one round of a measurement.
pub const PICKS: u64 = 200_000;

/// A workload that calls `pick` on a balancer of `hosts` hosts.
pub fn picking(policy: Policy, hosts: u64, pick: impl Fn(&mut Picker, &mut u64) + 'static) -> Lap<'static> {
    let ((_, mut picker), mut state) = (balancer(policy, hosts), 1);
    lap(move || pick(&mut picker, &mut state))
}

/// Another project's balancer: its name, and a function that builds its workload for a given number of hosts.
pub type Peer = (&'static str, fn(u64) -> Lap<'static>);

/// Prints the time of a pick for each of our policies and each other project's balancer. Ratios are relative
/// to the fastest of those other balancers.
pub fn table<const N: usize>(sizes: [u64; N], peers: &[Peer]) {
    let columns = sizes.map(|hosts| {
        let ours = POLICIES
            .iter()
            .flat_map(|(_, policy)| [picking(*policy, hosts, name), picking(*policy, hosts, send)]);
        let times = race(PICKS, ours.chain(peers.iter().map(|(_, peer)| peer(hosts))).collect());
        let (ours, theirs) = times.split_at(2 * POLICIES.len());
        let fastest = theirs.iter().copied().fold(f64::INFINITY, f64::min);
        let shown = |time: &f64| format!("{time:.0} ({:.2}×)", time / fastest);
        let ours = ours.chunks(2).map(|pair| format!("{}, {}", shown(&pair[0]), shown(&pair[1])));
        ours.chain(theirs.iter().map(shown)).collect::<Vec<_>>()
    });
    let heads = sizes.map(|hosts| format!("{hosts} hosts")).join(" | ");
    println!("| ns per pick for quorate's policies: peek, tracked | {heads} |\n|---|{}", "--:|".repeat(N));
    let names = POLICIES.iter().map(|(name, _)| name).chain(peers.iter().map(|(name, _)| name));
    for (row, name) in names.enumerate() {
        println!("| {name} | {} |", columns.each_ref().map(|cells| cells[row].as_str()).join(" | "));
    }
}
