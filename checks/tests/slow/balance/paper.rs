//! Statements from the literature on load balancing, tested on the production code. Where there are few
//! enough inputs, a test tries all of them.

mod consul;
mod lifeguard;

use quorate_core::balance::{
    Candidate, Change, Config, Decay, Draw, Ejection, Host, HostId, Latency, Members, Panic, Policy, Refused,
    Ring, Schedule, SkipReason, Snapshot, decide,
};

/// The state that a test gives a host.
#[derive(Clone, Copy, PartialEq, Debug)]
enum State {
    Up,
    Unhealthy,
    Draining,
    Weightless,
}

const STATES: [State; 4] = [State::Up, State::Unhealthy, State::Draining, State::Weightless];

/// Every combination of states, for up to `max_hosts` hosts.
fn combinations(max_hosts: usize) -> Vec<Vec<State>> {
    let mut all = vec![Vec::new()];
    let mut from = 0;
    for _ in 0..max_hosts {
        let to = all.len();
        for at in from..to {
            for state in STATES {
                let longer = all[at].iter().copied().chain([state]).collect();
                all.push(longer);
            }
        }
        from = to;
    }
    all
}

fn members(config: Config, states: &[State]) -> Members {
    let mut members = Members::new(config);
    let weight = |state: &State| u32::from(*state != State::Weightless);
    let hosts = (0..).zip(states).map(|(id, state)| Host::new(id, weight(state)));
    members.apply(&Change::Hosts(hosts.collect()));
    for (id, state) in (0..).zip(states) {
        let host = HostId(id);
        members.apply(&Change::Health { host, is_healthy: *state != State::Unhealthy });
        members.apply(&Change::Drain { host, is_draining: *state == State::Draining });
    }
    members
}

fn equal(hosts: u64) -> Vec<Host> {
    (0..hosts).map(|id| Host::new(id, 1)).collect()
}

fn snapshot(members: &Members) -> Snapshot {
    Snapshot::of(members, |_| ())
}

/// Envoy, Panic threshold: If the percentage of available hosts falls below the threshold, Envoy disregards
/// health status and balances among all.
///
/// Tries all 5,461 combinations of up to 6 hosts, with 5 thresholds and both panic policies.
#[test]
fn panic_mode_begins_below_the_threshold_and_uses_all_hosts() {
    for states in combinations(6) {
        let of = |wanted| states.iter().filter(|state| **state == wanted).count();
        let (up, down) = (of(State::Up), of(State::Unhealthy));
        for (threshold, panic) in
            [0, 1, 50, 67, 100].into_iter().flat_map(|at| [(at, Panic::Spread), (at, Panic::Refuse)])
        {
            let config = Config { panic_threshold: threshold, panic, ..Config::default() };
            let shown = snapshot(&members(config, &states));
            let is_panic = (up as f64) < (up + down) as f64 * f64::from(threshold) / 100.0;
            let (hosts, refusal) = match (is_panic, panic) {
                (true, Panic::Spread) => (up + down, None),
                (true, Panic::Refuse) => (0, Some(if up > 0 { Refused::Panic } else { Refused::AllDown })),
                (false, _) if up > 0 => (up, None),
                (false, _) => (0, Some(if down > 0 { Refused::AllDown } else { Refused::NoHosts })),
            };
            let found = (shown.is_panic, shown.hosts.len(), shown.refusal());
            assert_eq!(found, (is_panic, hosts, refusal), "{states:?}, {threshold} percent, {panic:?}");
            for (id, _) in (0..).zip(&states) {
                let is_listed = shown.hosts.iter().any(|host| host.id == HostId(id));
                assert_eq!(shown.explain(HostId(id)).is_ok(), is_listed, "{states:?}: host {id}");
            }
        }
    }
}

/// Envoy, Panic threshold: It is possible to set the panic threshold to 0, which disables panic mode.
#[test]
fn a_threshold_of_zero_disables_panic_mode() {
    let config = Config { panic_threshold: 0, ..Config::default() };
    let shown = snapshot(&members(config, &[State::Unhealthy]));
    assert_eq!((shown.is_panic, shown.refusal()), (false, Some(Refused::AllDown)));
    assert_eq!(shown.explain(HostId(0)), Err(SkipReason::Unhealthy));
}

/// Envoy, Outlier detection: The number of ejected hosts is limited by max_ejection_percent.
///
/// Tries every subset of failing hosts, in every combination of states of up to 6 hosts.
#[test]
fn ejections_stay_within_the_limit_whichever_hosts_fail() {
    for percent in [0, 10, 34, 50, 100] {
        let ejection = Some(Ejection { failures: 1, ticks: 2, percent });
        let config = Config { ejection, ..Config::default() };
        for states in combinations(6) {
            let before = members(config, &states);
            for failing in 0_u64..1 << states.len() {
                let mut members = before.clone();
                let failing = (0..states.len() as u64).filter(|host| failing >> host & 1 == 1).map(HostId);
                members.apply(&Change::Tick { failing: failing.collect() });
                let (ejected, (_, up)) = (members.ejected(), members.available());
                assert!(
                    ejected * 100 <= states.len() * percent as usize,
                    "{states:?}: expected at most {percent} percent of the hosts to be ejected, got {ejected} hosts"
                );
                assert!(ejected == 0 || up > 0, "{states:?}: all are ejected");
            }
        }
    }
}

/// Envoy, Outlier detection: An ejected host is brought back into service after its ejection time.
#[test]
fn an_ejected_host_returns_after_its_ejection_time() {
    let ejection = Some(Ejection { failures: 1, ticks: 3, percent: 50 });
    let mut members = Members::new(Config { ejection, ..Config::default() });
    members.apply(&Change::Hosts(equal(2)));
    members.apply(&Change::Tick { failing: vec![HostId(0)] });
    for ticks in [3, 2, 1] {
        assert_eq!(snapshot(&members).explain(HostId(0)), Err(SkipReason::Ejected { ticks }));
        members.apply(&Change::Tick { failing: Vec::new() });
    }
    assert!(snapshot(&members).explain(HostId(0)).is_ok());
}

/// Envoy, Slow start mode: Traffic to a host that has become healthy is increased progressively.
#[test]
fn slow_start_raises_a_recovered_hosts_weight_in_steps() {
    let mut members = Members::new(Config { slow_start: 3, ..Config::default() });
    members.apply(&Change::Hosts(equal(2)));
    let tick = Change::Tick { failing: Vec::new() };
    for _ in 0..5 {
        members.apply(&tick);
    }
    for is_healthy in [false, true] {
        members.apply(&Change::Health { host: HostId(1), is_healthy });
    }
    for step in [1, 2, 3, 4, 4] {
        let weights: Vec<u64> = snapshot(&members).hosts.iter().map(|host| host.weight).collect();
        assert_eq!(weights, [4, step]);
        members.apply(&tick);
    }
}

/// nginx, 52327e0627f4: For weights 5, 1, 1 it produces a a b a c a a.
#[test]
fn smooth_round_robin_matches_nginx() {
    let turns = Schedule::new(&[5, 1, 1]);
    let cycle: Vec<usize> = (0..turns.cycle()).map(|turn| turns.host(turn)).collect();
    assert_eq!(cycle, [0, 0, 1, 0, 2, 0, 0]);
}

/// nginx, 52327e0627f4: The distribution over a cycle is exactly that of the weights.
///
/// If a cycle of smooth round robin is too long to store as a list, the balancer computes it by strides
/// instead.
#[test]
fn smooth_round_robin_matches_the_weights_exactly_over_a_long_cycle() {
    for weights in [vec![1_000_003, 2, 999_983, 17], (1..=2_000).collect::<Vec<u64>>()] {
        let turns = Schedule::new(&weights);
        assert!(
            matches!(turns, Schedule::Strided { .. }),
            "expected a strided schedule for {} picks",
            turns.cycle()
        );
        let (mut had, mut turn, total) = (vec![0_u64; weights.len()], 0, turns.cycle());
        let mut ahead = 0.0_f64;
        for taken in 1..=total {
            let host = turns.host(turn);
            had[host] += 1;
            ahead = ahead.max(had[host] as f64 - taken as f64 * weights[host] as f64 / total as f64);
            turn = turns.after(turn);
        }
        assert_eq!(had, weights, "the picks of one cycle differ from the weights");
        println!("{} hosts: at most {ahead:.2} picks ahead in a cycle of {total}", weights.len());
        assert!(ahead < 6.0, "a host is {ahead:.2} picks ahead of its share, expected fewer than 6");
    }
}

/// Mirrokni et al., 1: No server has more than its share of the load, times 1 + epsilon, rounded up.
///
/// The requests never end, and use only three keys, so they all prefer the same few hosts.
#[test]
fn consistent_hashing_keeps_every_host_within_its_load_bound() {
    let policy = Policy::Hash { points: 32, bound: 125 };
    let mut members = Members::new(Config { policy, ..Config::default() });
    members.apply(&Change::Hosts(vec![Host::new(0, 1), Host::new(1, 2), Host::new(2, 1)]));
    let (shown, mut loads) = (snapshot(&members), [0_u64; 3]);
    for all in 0..4_000 {
        let draw = Draw { key: all % 3, all, ..Draw::default() };
        let cost = |host: &Candidate| loads[host.id.0 as usize];
        let index = decide(&shown, &draw, cost).expect("expected hosts").index;
        loads[index] += 1;
        let max = ((all + 1) as f64 * 1.25 * [0.25, 0.5, 0.25][index]).ceil();
        assert!(loads[index] as f64 <= max, "host {index} has {} of {}, limit {max}", loads[index], all + 1);
    }
}

/// Mirrokni et al., 1: Few clients move when a server is removed.
#[test]
fn only_the_keys_of_a_removed_host_move() {
    let ring = |hosts: &[u64]| Ring::new(hosts.iter().map(|id| (HostId(*id), 1)), 64, 100_000);
    let (before, after) = (ring(&[0, 1, 2, 3]), ring(&[0, 1, 3]));
    let idle = |_| (0, 1);
    let mut moved = 0;
    for key in 0..10_000 {
        let (was, is) = (before.host(key, 0, idle).0, [0, 1, 3][after.host(key, 0, idle).0]);
        moved += u64::from(was != is);
        assert!(was == is || was == 2, "key {key} moved from {was} to {is}");
    }
    assert!((1_000..5_000).contains(&moved), "{moved} keys of 10,000 moved");
}

/// Finagle, PeakEwma: It reacts quickly to a latency spike, and cautiously to a recovery.
#[test]
fn a_latency_spike_raises_the_estimate_at_once_and_then_decays() {
    let decay = Decay::new(10).expect("expected a positive decay time");
    let fast = Latency::default().after(1_000, 0, decay);
    let slow = fast.after(50_000, 1, decay);
    assert_eq!(slow.at(1, decay), 50_000, "a peak counts at once");
    let recovering = slow.after(1_000, 2, decay);
    assert!((40_000..50_000).contains(&recovering.us), "{recovering:?}");
    assert!(slow.at(11, decay).abs_diff(25_000) <= 1, "half of the peak should be left after the decay time");
    assert_eq!(Latency::from_word(slow.to_word()), slow);
}

/// Mitzenmacher, The Power of Two Choices, 1: With n hosts and n requests, the busiest host has about ln n /
/// ln ln n if each is placed at random, and ln ln n / ln 2 if each goes to the less busy one of two.
///
/// Theory predicts a maximum load of ln n / ln ln n = 4.7 for random picks, and ln ln n / ln 2 = 3.5 for two
/// choices, each up to a constant. Here n = 100,000 requests that never end.
#[test]
fn a_second_choice_greatly_lowers_the_maximum_load() {
    let busiest = |policy| {
        let mut members = Members::new(Config { policy, ..Config::default() });
        members.apply(&Change::Hosts(equal(100_000)));
        let (shown, mut loads) = (snapshot(&members), vec![0_u64; 100_000]);
        let mut random = 1_u64;
        for _ in 0..100_000 {
            // Knuth's MMIX generator; its high bits are the most random ones.
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            let draw = Draw { random: random ^ random >> 32, ..Draw::default() };
            let cost = |host: &Candidate| loads[host.id.0 as usize];
            let index = decide(&shown, &draw, cost).expect("expected hosts").index;
            loads[index] += 1;
        }
        loads.into_iter().max()
    };
    let (random, two) = (busiest(Policy::Random), busiest(Policy::TwoChoices));
    println!("the busiest of 100,000 hosts has {random:?} requests, and {two:?} with a second choice");
    assert!(two <= Some(4) && random >= Some(6));
}
