//! Statistical tests of the random policies. Each test runs on fixed seeds and on a fresh one, and a failure
//! prints its seed. The bounds are six standard deviations wide, so a correct policy misses one of them about
//! twice in a billion runs.

use quorate_core::balance::{Change, Config, Draw, Host, Members, Policy, Snapshot, decide};
use std::hash::{BuildHasher, RandomState};

/// Three fixed seeds, and a fresh one.
fn seeds() -> [u64; 4] {
    [0, 7, 0x5EED, RandomState::new().hash_one(0)]
}

/// SplitMix64.
struct Numbers {
    state: u64,
}

impl Numbers {
    fn new(seed: u64) -> Numbers {
        Numbers { state: seed }
    }

    fn next(&mut self) -> u64 {
        self.state = self.state.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.state ^ (self.state >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }
}

fn snapshot(policy: Policy, weights: &[u32]) -> Snapshot {
    let mut members = Members::new(Config { policy, ..Config::default() });
    let hosts = (0..).zip(weights).map(|(id, weight)| Host::new(id, *weight));
    members.apply(&Change::Hosts(hosts.collect()));
    Snapshot::of(&members, |_| ())
}

/// Asserts that `happened` successes in `of` trials are within six standard deviations of the expected
/// number, if each trial succeeds with `probability`.
fn assert_likely(seed: u64, what: &str, happened: u64, of: u64, probability: f64) {
    let (expected, of) = (of as f64 * probability, of as f64);
    let deviation = (of * probability * (1.0 - probability)).sqrt();
    let away = (happened as f64 - expected) / deviation;
    assert!(
        away.abs() < 6.0,
        "seed {seed:#x}: {what} occurred {happened} times, {away:.1} deviations from the expected {expected:.0}"
    );
}

#[test]
fn random_picks_are_in_proportion_to_the_weights() {
    for seed in seeds() {
        let weights = [1, 2, 5, 0, 8];
        let (snapshot, mut numbers) = (snapshot(Policy::Random, &weights), Numbers::new(seed));
        let (picks, mut picked) = (200_000, [0_u64; 5]);
        for _ in 0..picks {
            let decision = decide(&snapshot, &Draw { random: numbers.next(), ..Draw::default() }, |_| 1);
            let index = decision.expect("expected hosts").index;
            picked[snapshot.hosts[index].id.0 as usize] += 1;
        }
        for (host, weight) in weights.into_iter().enumerate().filter(|(_, weight)| *weight > 0) {
            assert_likely(seed, &format!("host {host}"), picked[host], picks, f64::from(weight) / 16.0);
        }
        assert_eq!(picked[3], 0, "a host of weight 0 was picked");
    }
}

#[test]
fn every_pair_of_hosts_is_compared_equally_often() {
    for seed in seeds() {
        let (snapshot, mut numbers) = (snapshot(Policy::TwoChoices, &[1; 5]), Numbers::new(seed));
        let (picks, mut pairs) = (200_000, [[0_u64; 5]; 5]);
        for _ in 0..picks {
            let mut compared = Vec::new();
            decide(&snapshot, &Draw { random: numbers.next(), ..Draw::default() }, |host| {
                compared.push(host.id.0 as usize);
                1
            });
            let [first, second] = compared[..] else { panic!("compared {compared:?}") };
            pairs[first][second] += 1;
        }
        for (first, second) in (0..5).flat_map(|first| (0..5).map(move |second| (first, second))) {
            if first == second {
                assert_eq!(pairs[first][second], 0, "host {first} was compared with itself");
            } else {
                let what = format!("{first} before {second}");
                assert_likely(seed, &what, pairs[first][second], picks, 1.0 / 20.0);
            }
        }
    }
}

/// Places n requests that never end on n hosts. By Mitzenmacher (2001), section 1, the busiest host gets
/// about log n / log log n of them with random picks, and about log log n / log 2 with two choices. With
/// 10,000 hosts that is about 7, against 3 or 4.
#[test]
fn two_choices_lower_the_maximum_load_below_random_picks() {
    for seed in seeds() {
        let hosts = 10_000;
        let busiest = |policy| {
            let (snapshot, mut numbers) = (snapshot(policy, &vec![1; hosts]), Numbers::new(seed));
            let mut loads = vec![0_u64; hosts];
            for _ in 0..hosts {
                let draw = Draw { random: numbers.next(), ..Draw::default() };
                let decision = decide(&snapshot, &draw, |host| loads[host.id.0 as usize]);
                loads[decision.expect("expected hosts").index] += 1;
            }
            loads.into_iter().max().unwrap_or(0)
        };
        let (chance, choices) = (busiest(Policy::Random), busiest(Policy::TwoChoices));
        assert!(
            chance >= 5 && choices <= 5 && choices < chance,
            "seed {seed:#x}: maximum load {chance} at random, {choices} with two choices"
        );
    }
}
