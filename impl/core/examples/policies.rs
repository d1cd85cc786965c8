//! Compares the policies by client latency, in a simulated service with one slow host:
//! `cargo run --release -p quorate-core --example policies`
//!
//! Four pickers send 400,000 requests to 20 hosts, in virtual time. Each host serves one request at a time
//! and is 60 % utilised. Most requests take under a millisecond, and a few take a hundred times as long. One
//! host is 50 % slower.

use quorate_core::balance::{Change, Config, Host, HostId, Outcome, Pick, PickRequest, Policy, open};
use std::{cmp::Reverse, collections::BTreeMap, error::Error};

const REQUESTS: usize = 400_000;
const HOSTS: u64 = 20;
const LOAD: f64 = 0.6;
/// The mean service time of a healthy host, in microseconds.
const MEAN: f64 = 1_000.0;
const SLOW: HostId = HostId(0);
const CLIENTS: u64 = 1_000;

const POLICIES: [(&str, Policy); 7] = [
    ("random", Policy::Random),
    ("round robin", Policy::RoundRobin),
    ("smooth round robin", Policy::SmoothRoundRobin),
    ("hash, bounded loads", Policy::Hash { points: 64, bound: 125 }),
    ("peak EWMA", Policy::PeakEwma { decay_ms: 10_000 }),
    ("two choices", Policy::TwoChoices),
    ("least requests", Policy::LeastRequests),
];

/// SplitMix64, with a fixed seed so that every run and policy sees the same numbers.
struct Rng(u64);

impl Rng {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }

    /// A uniform number in (0, 1].
    fn uniform(&mut self) -> f64 {
        ((self.next() >> 11) + 1) as f64 / (1_u64 << 53) as f64
    }

    /// An exponentially distributed time between two arrivals.
    fn gap(&mut self, mean: f64) -> f64 {
        -mean * self.uniform().ln()
    }

    /// A heavy-tailed service time: Pareto with exponent 1.5, capped at a hundred times its mean.
    fn service(&mut self) -> f64 {
        (MEAN / 3.0 / self.uniform().powf(1.0 / 1.5)).min(100.0 * MEAN)
    }
}

/// A request that a host has not answered yet.
struct InFlight {
    pick: Pick,
    start_us: u64,
    end_us: u64,
}

impl InFlight {
    /// Reports the answer and its latency to the balancer.
    fn finish(self) {
        let latency_us = (self.end_us - self.start_us) as u32;
        let now_ms = (self.end_us / 1_000) as u32;
        self.pick.took(latency_us, now_ms);
        self.pick.end(Outcome::Answered);
    }
}

/// Simulates the service under this policy. Returns the latencies of all requests in microseconds, sorted.
fn latencies(policy: Policy) -> Result<Vec<u64>, Box<dyn Error>> {
    let config = Config { policy, ejection: None, ..Config::default() };
    let (mut publisher, first) = open(config)?;
    publisher.publish(&[Change::Hosts((0..HOSTS).map(|id| Host::new(id, 1)).collect())]);

    let mut pickers = [first.clone(), first.clone(), first.clone(), first];
    let mut rng = Rng(1);
    let mut now = 0.0;
    // The time at which each host will have served all its requests, in microseconds like `now`.
    let mut free_at = [0.0_f64; HOSTS as usize];
    let mut latencies = Vec::new();
    // Ordered by the time of the answer. The request's number breaks ties.
    let mut in_flight: BTreeMap<(u64, Reverse<usize>), InFlight> = BTreeMap::new();

    for number in 0..REQUESTS {
        now += rng.gap(MEAN / (HOSTS as f64 * LOAD));
        while let Some(earliest) = in_flight.first_entry()
            && earliest.get().end_us <= now as u64
        {
            earliest.remove().finish();
        }

        let random = rng.next();
        let client = rng.next() % CLIENTS;
        let client_hash = Rng(client).next();
        let request = PickRequest { random, key: client_hash, now_ms: (now / 1_000.0) as u32 };
        let pick = pickers[number % 4].pick(request)?;

        // The host serves the request after those that it already has.
        let slowdown = if pick.host() == SLOW { 1.5 } else { 1.0 };
        let host = pick.host().0 as usize;
        let end = free_at[host].max(now) + rng.service() * slowdown;
        free_at[host] = end;

        let end_us = end as u64;
        in_flight.insert((end_us, Reverse(number)), InFlight { pick, start_us: now as u64, end_us });
        latencies.push((end - now) as u64);
    }

    latencies.sort_unstable();
    Ok(latencies)
}

/// Draws a latency as a bar on a logarithmic scale: each character stands for a factor of 4/3.
fn bar(us: u64) -> String {
    let marks = (us.max(1) as f64 / MEAN * 2.0).log(4.0 / 3.0).max(1.0);
    "█".repeat(marks as usize)
}

fn main() -> Result<(), Box<dyn Error>> {
    println!("Latency in milliseconds: {REQUESTS} requests, {HOSTS} hosts, one of them slow.\n");
    println!("{:<20} {:>8} {:>8} {:>8}   p99 (log scale)", "", "p50", "p99", "p99.9");

    for (name, policy) in POLICIES {
        let latencies = latencies(policy)?;
        let quantile = |fraction: f64| latencies[(latencies.len() as f64 * fraction) as usize];
        let ms = |fraction| format!("{:.1}", quantile(fraction) as f64 / 1_000.0);
        println!("{name:<20} {:>8} {:>8} {:>8}   {}", ms(0.5), ms(0.99), ms(0.999), bar(quantile(0.99)));
    }
    Ok(())
}

#[test]
fn the_example_runs() {
    main().expect("expected the example to succeed");
}
