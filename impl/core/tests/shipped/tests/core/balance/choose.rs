//! The thread-safe balancer, tested through its public API.

use allocation_counter::measure;
use quorate_core::balance::{
    Change, Config, Draw, Ejection, Host, HostId, Invalid, Members, Outcome, PickReason, PickRequest, Picker,
    Policy, Publisher, Refused, Retries, Schedule, Snapshot, ZonePreference, decide, open,
};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

fn balancer(config: Config, hosts: u64) -> (Publisher, Picker) {
    let (mut publisher, picker) = open(config).expect("expected a valid configuration");
    publisher.publish(&[Change::Hosts((0..hosts).map(|id| Host::new(id, 1 + id as u32 % 3)).collect())]);
    (publisher, picker)
}

const POLICIES: [Policy; 7] = [
    Policy::Random,
    Policy::RoundRobin,
    Policy::SmoothRoundRobin,
    Policy::LeastRequests,
    Policy::TwoChoices,
    Policy::PeakEwma { decay_ms: 10_000 },
    Policy::Hash { points: 16, bound: 125 },
];

#[test]
fn a_pick_allocates_nothing_and_every_policy_uses_every_host() {
    for policy in POLICIES {
        let (publisher, mut picker) = balancer(Config { policy, ..Config::default() }, 10);
        picker.peek(0).expect("expected hosts");
        let (mut picked, mut random) = ([0; 10], 1_u64);
        let allocated = measure(|| {
            for key in 0..2_000 {
                random =
                    random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
                let pick = picker.pick(PickRequest { random, key, now_ms: 0 }).expect("expected hosts");
                picked[pick.host().0 as usize] += 1;
                pick.took(1_000, 0);
                pick.end(Outcome::Answered);
            }
        });
        assert_eq!(allocated.count_total, 0, "{policy:?}");
        assert!(picked.iter().all(|picks| *picks > 0), "{policy:?}: {picked:?}");
        let in_flight = |host| publisher.load(HostId(host)).map(|load| load.in_flight());
        assert!((0..10).all(|host| in_flight(host) == Some(0)), "{policy:?}: expected no requests in flight");
    }
}

#[test]
fn a_host_that_never_answers_is_ejected_and_readmitted_with_slow_start() {
    let ejection = Some(Ejection { failures: 3, ticks: 2, percent: 50 });
    let config = Config { policy: Policy::RoundRobin, slow_start: 4, ejection, ..Config::default() };
    let (mut publisher, mut picker) = balancer(config, 2);
    for _ in 0..4 {
        publisher.tick();
    }
    for _ in 0..6 {
        let pick = picker.pick(0).expect("expected hosts");
        // Picks of host 0 are dropped without an outcome, as if their clients had timed out.
        if pick.host() == HostId(1) {
            pick.end(Outcome::Answered);
        }
    }
    assert!(publisher.tick(), "the tick must eject the failing host");
    let why = picker.snapshot().explain(HostId(0)).expect_err("expected the host to be ejected");
    assert_eq!(why.to_string(), "it is ejected for 2 more ticks");
    assert!((0..4).all(|_| picker.peek(0) == Ok(HostId(1))));
    publisher.tick();
    publisher.tick();
    assert_eq!(
        picker.snapshot().explain(HostId(0)).map(|host| host.weight),
        Ok(1),
        "slow start begins at a fifth of the weight"
    );
    publisher.tick();
    assert_eq!(
        picker.snapshot().explain(HostId(0)).map(|host| host.weight),
        Ok(2),
        "old failures must not eject the host again"
    );
}

#[test]
fn a_pick_dropped_during_a_panic_is_not_counted_as_a_host_failure() {
    let (publisher, mut picker) = balancer(Config::default(), 1);
    let panicked = catch_unwind(AssertUnwindSafe(|| {
        let _pick = picker.pick(0).expect("expected a host");
        panic!("a bug in the caller");
    }));
    assert!(panicked.is_err());
    let load = publisher.load(HostId(0)).expect("expected the host to be configured");
    assert_eq!((load.in_flight(), load.failures()), (0, 0));
}

#[test]
fn by_default_no_pick_goes_to_a_host_that_is_down() {
    let (mut publisher, mut picker) = balancer(Config::default(), 3);
    publisher.publish(&[0, 2].map(|id| Change::Health { host: HostId(id), is_healthy: false }));
    for step in 0..300 {
        assert_eq!(picker.peek(u64::MAX / 300 * step), Ok(HostId(1)));
    }

    publisher.publish(&[Change::Health { host: HostId(1), is_healthy: false }]);
    assert_eq!(picker.peek(0), Err(Refused::AllDown));
}

#[test]
fn a_new_configuration_keeps_health_and_counters() {
    let (mut publisher, mut picker) = balancer(Config { panic_threshold: 0, ..Config::default() }, 3);
    publisher.publish(&[
        Change::Health { host: HostId(0), is_healthy: false },
        Change::Drain { host: HostId(2), is_draining: true },
    ]);
    let pick = picker.pick(0).expect("expected one host to be eligible");
    assert_eq!((pick.host(), pick.why()), (HostId(1), PickReason::Only));
    publisher.publish(&[Change::Hosts(vec![Host::new(0, 7), Host::new(1, 7), Host::new(2, 7)])]);
    assert_eq!(publisher.load(HostId(1)).map(|load| load.in_flight()), Some(1));
    assert_eq!(picker.peek(0), Ok(HostId(1)), "host 0 must stay unhealthy and host 2 draining");
    publisher.publish(&[Change::Hosts(vec![Host::new(0, 7)])]);
    assert_eq!(picker.peek(0), Err(Refused::AllDown));
    pick.end(Outcome::Answered); // Ending a pick whose host was removed must not panic.
    publisher.publish(&[Change::Hosts(Vec::new())]);
    assert_eq!(picker.peek(0), Err(Refused::NoHosts));
}

#[test]
fn peak_ewma_avoids_a_host_that_was_slow_once() {
    let (_publisher, mut picker) = balancer(Config { policy: POLICIES[5], ..Config::default() }, 2);
    let request = |random| PickRequest { random, now_ms: 1, ..PickRequest::default() };
    let slow = picker.pick(request(0)).expect("expected hosts");
    let host = slow.host();
    slow.took(900_000, 1);
    slow.end(Outcome::Answered);
    assert!((0..8).all(|part| picker.peek(request(part << 29)).is_ok_and(|picked| picked != host)));
}

#[test]
fn invalid_configurations_are_rejected() {
    let refused = |config: Config| open(config).err();
    let policy = |policy| Config { policy, ..Config::default() };
    for points in [0, 4_097, u32::MAX] {
        assert_eq!(
            refused(policy(Policy::Hash { points, bound: 125 })),
            Some(Invalid::Points { points, most: 4_096 })
        );
    }
    assert_eq!(refused(policy(Policy::PeakEwma { decay_ms: 0 })), Some(Invalid::Decay));
    let full = refused(policy(Policy::Hash { points: 1, bound: 99 }));
    assert_eq!(full, Some(Invalid::Bound { percent: 99 }));
    let above = refused(Config { panic_threshold: 101, ..Config::default() });
    assert_eq!(above, Some(Invalid::Percent { what: "panic_threshold", percent: 101 }));
    let eager = Some(Ejection { failures: 0, ticks: 1, percent: 50 });
    assert_eq!(refused(Config { ejection: eager, ..Config::default() }), Some(Invalid::Failures));
    let brief = Some(Ejection { failures: 1, ticks: 0, percent: 50 });
    assert_eq!(refused(Config { ejection: brief, ..Config::default() }), Some(Invalid::Ticks));
}

/// Tries every policy with every set of already tried hosts, and with many random numbers.
#[test]
fn a_retry_picks_an_untried_host_if_there_is_one() {
    let without_bound = Retries { burst: u32::MAX, percent: 0 };
    for policy in POLICIES {
        let (_publisher, mut picker) =
            balancer(Config { policy, retries: without_bound, ..Config::default() }, 5);
        for failed in 1_u64..32 {
            let tried: Vec<HostId> = (0..5).filter(|host| failed >> host & 1 == 1).map(HostId).collect();
            for random in (0..40_u64).map(|number| number.wrapping_mul(0x9E37_79B9_7F4A_7C15)) {
                let found = picker.retry(random, &tried).map(|pick| pick.host());
                match found {
                    Ok(host) => assert!(!tried.contains(&host), "{policy:?}: {host:?} after {tried:?}"),
                    Err(why) => assert_eq!((why, tried.len()), (Refused::Tried, 5), "{policy:?}"),
                }
            }
        }
    }
}

#[test]
fn retries_of_all_threads_stay_within_one_budget() {
    let retries = Retries { burst: 2, percent: 50 };
    let (_publisher, mut first) = balancer(Config { retries, ..Config::default() }, 3);
    let mut second = first.clone();
    let retry = |picker: &mut Picker| picker.retry(0, &[HostId(1)]).map(|pick| pick.host());
    assert!(retry(&mut first).is_ok() && retry(&mut second).is_ok());
    assert_eq!(retry(&mut first), Err(Refused::Spent), "the burst of two retries is spent");
    drop([first.pick(0), first.pick(0), second.pick(0)]);
    assert!(retry(&mut first).is_ok(), "three requests earn one and a half retries");
    assert_eq!(retry(&mut second), Err(Refused::Spent), "only half a retry is left");
}

/// While no request is in flight, all hosts have the same cost, so only their weights can decide.
#[test]
fn idle_hosts_get_requests_in_proportion_to_their_weights() {
    for policy in [Policy::TwoChoices, Policy::LeastRequests] {
        let (mut publisher, mut picker) =
            open(Config { policy, ..Config::default() }).expect("expected a valid configuration");
        publisher.publish(&[Change::Hosts(vec![Host::new(1, 99), Host::new(2, 1)])]);
        let draws = (0..10_000_u64).map(|number| number.wrapping_mul(0x9E37_79B9_7F4A_7C15));
        let light =
            draws.filter(|random| picker.pick(*random).expect("expected a host").host() == HostId(2)).count();
        assert!((50..300).contains(&light), "{policy:?}: expected about 100 of 10,000 picks, got {light}");
    }
}

/// Starts the comparison at every host, with costs from 0 to 2^37, which is more than any real host has.
#[test]
fn least_requests_picks_the_lowest_cost_among_equal_weights() {
    let mut members = Members::new(Config { policy: Policy::LeastRequests, ..Config::default() });
    members.apply(&Change::Hosts((0..4).map(|id| Host::new(id, 3)).collect()));
    let snapshot = Snapshot::of(&members, |_| ());
    let choices = [0, 1, 2, 1 << 37];
    for costs in (0..256_usize).map(|number| [0, 2, 4, 6].map(|shift| choices[number >> shift & 3])) {
        for random in (0..8).map(|eighth| eighth << 61 | eighth << 29) {
            let draw = Draw { random, ..Draw::default() };
            let decide = |costs: [u64; 4]| decide(&snapshot, &draw, |host| costs[host.id.0 as usize]);
            let best = decide(costs).expect("expected a host").index;
            let times =
                |one: usize, other: usize| u128::from(costs[one]) * u128::from(snapshot.hosts[other].weight);
            assert!(
                (0..4).all(|other| times(best, other) <= times(other, best)),
                "expected the lowest cost per weight, got index {best} of {costs:?}"
            );
            assert!(decide([u64::MAX; 4]).expect("expected a host").index < 4);
        }
    }
}

/// Covers each code path for comparing hosts: few and many hosts, and weights with and without a small common multiple.
/// The property tests cover different weights, between which chance may decide.
#[test]
fn a_pick_compares_distinct_hosts_and_takes_the_least_loaded() {
    let sizes = [2, 3, 5, 6, 64, 65, 300];
    for (count, base) in sizes.into_iter().flat_map(|count| [(count, 1), (count, 2_000_003)]) {
        let all = if count <= Policy::EXACT { count } else { Policy::SAMPLE };
        for (policy, compared) in [(Policy::LeastRequests, all), (Policy::TwoChoices, 2)] {
            let mut members = Members::new(Config { policy, ..Config::default() });
            members.apply(&Change::Hosts((0..count as u32).map(|id| Host::new(id.into(), base)).collect()));
            let snapshot = Snapshot::of(&members, |_| ());
            for random in (0..200_u64).map(|number| number.wrapping_mul(0x9E37_79B9_7F4A_7C15)) {
                let mut read = BTreeMap::new();
                let decision = decide(&snapshot, &Draw { random, ..Draw::default() }, |host| {
                    let cost = random.rotate_left(host.id.0 as u32) % 23;
                    assert_eq!(read.insert(host.id.0 as usize, (cost, host.weight)), None);
                    cost
                });
                let (cost, weight) = read[&decision.expect("expected a host").index];
                assert_eq!(read.len(), compared, "hosts compared by {policy:?} among {count}");
                assert!(
                    read.values().all(|other| cost * other.1 <= other.0 * weight),
                    "expected the lowest cost per weight among {read:?}, got {decision:?}"
                );
            }
        }
    }
}

#[test]
fn more_pickers_do_not_enlarge_the_retry_budget() {
    let retries = Retries { burst: 2, percent: 50 };
    let (_publisher, first) = balancer(Config { retries, ..Config::default() }, 3);
    let mut all: Vec<Picker> = (0..100).map(|_| first.clone()).collect();
    for picker in &mut all {
        (0..4).for_each(|random| picker.pick(random).expect("expected a host").end(Outcome::Answered));
    }
    let granted = all.iter_mut().filter_map(|picker| picker.retry(0, &[HostId(1)]).ok()).count();
    assert_eq!(granted, 2);
}

#[test]
fn peak_ewma_picks_a_slow_host_again_after_its_peak_decays() {
    let policy = Policy::PeakEwma { decay_ms: 10_000 };
    let (_publisher, mut picker) = balancer(Config { policy, ..Config::default() }, 2);
    let (first, second) =
        (picker.pick(0).expect("expected a host"), picker.pick(0).expect("expected a host"));
    assert_ne!(first.host(), second.host());
    let failed = first.host();
    first.took(5_000_000, 0);
    second.took(1_000, 300_000);
    first.end(Outcome::Answered);
    second.end(Outcome::Answered);
    let request = PickRequest { random: 1 << 40, now_ms: 300_000, ..PickRequest::default() };
    assert_eq!(picker.peek(request), Ok(failed), "the peak must have decayed after five minutes");
}

#[test]
fn twenty_thousand_hosts_can_fail_in_one_batch() {
    let (mut publisher, mut picker) = balancer(Config { panic_threshold: 0, ..Config::default() }, 20_000);
    let down: Vec<Change> =
        (0..20_000).map(|id| Change::Health { host: HostId(id), is_healthy: false }).collect();
    assert!(publisher.publish(&down));
    assert_eq!(picker.pick(0).map(|pick| pick.host()), Err(Refused::AllDown));
}

/// There are two zones of three hosts. Covers every set of failed hosts, with each zone threshold that
/// behaves differently.
#[test]
fn requests_stay_in_the_preferred_zone_while_enough_of_its_hosts_are_up() {
    for (down, threshold) in (0_u64..64).flat_map(|down| [0, 34, 67, 100].map(|threshold| (down, threshold)))
    {
        let near = Some(ZonePreference { zone: 1, threshold });
        let (mut publisher, mut picker) = open(Config { near, panic_threshold: 0, ..Config::default() })
            .expect("expected a valid configuration");
        let host = |id| Host { zone: 1 + id as u32 / 3, ..Host::new(id, 1) };
        publisher.publish(&[Change::Hosts((0..6).map(host).collect())]);
        let is_up = |id: u64| down >> id & 1 == 0;
        let fall = |id| Change::Health { host: HostId(id), is_healthy: false };
        publisher.publish(&(0..6).filter(|id| !is_up(*id)).map(fall).collect::<Vec<_>>());
        let up_there = (0..3).filter(|id| is_up(*id)).count() as u32;
        let stays = up_there > 0 && up_there * 100 >= 3 * threshold;
        let wanted = (0..6).filter(|id| is_up(*id) && (!stays || *id < 3)).map(HostId);
        let found = picker.snapshot().hosts.iter().map(|candidate| candidate.id);
        assert!(
            found.eq(wanted),
            "wrong eligible hosts with {down:06b} down and a threshold of {threshold} percent"
        );
    }
}

#[test]
fn no_host_has_more_requests_than_its_limit() {
    for policy in POLICIES {
        let (_publisher, mut picker) = balancer(Config { policy, limit: 2, ..Config::default() }, 4);
        let picks: Vec<_> = (0..8)
            .map(|number: u64| picker.pick(number << 60).expect("some host should be below its limit"))
            .collect();
        for host in (0..4).map(HostId) {
            assert_eq!(picks.iter().filter(|pick| pick.host() == host).count(), 2, "{policy:?}");
        }
        assert_eq!(picker.pick(0).map(|pick| pick.host()), Err(Refused::Full), "{policy:?}");
        drop(picks);
        assert!(picker.pick(0).is_ok(), "{policy:?}: ended requests must free their hosts");
    }
}

/// One host is in the preferred zone, and two are outside it.
#[test]
fn a_request_leaves_the_preferred_zone_if_no_host_there_is_available() {
    let near = Some(ZonePreference { zone: 1, threshold: 50 });
    for policy in POLICIES {
        let config = Config { policy, near, limit: 2, ..Config::default() };
        let (mut publisher, mut picker) = open(config).expect("expected a valid configuration");
        let host = |id| Host { zone: 1 + u32::from(id > 0), ..Host::new(id, 1) };
        publisher.publish(&[Change::Hosts((0..3).map(host).collect())]);
        assert_eq!(picker.retry(7, &[]).map(|pick| pick.host()), Ok(HostId(0)), "{policy:?}");
        assert!(
            picker.retry(7, &[HostId(0)]).is_ok_and(|pick| pick.host() > HostId(0)),
            "{policy:?}: a retry must leave the zone once its only host has been tried"
        );
        assert_eq!(picker.retry(7, &[0, 1, 2].map(HostId)).map(|pick| pick.host()), Err(Refused::Tried));
        let picks: Vec<HostId> = {
            let running: Vec<_> = (0..6_u64)
                .map(|random| picker.pick(random << 60).expect("some host should be below its limit"))
                .collect();
            running.iter().map(|pick| pick.host()).collect()
        };
        assert_eq!(picks[..2], [HostId(0); 2], "{policy:?}");
        assert!(
            picks[2..].iter().all(|host| *host > HostId(0)),
            "{policy:?}: requests must leave a full zone, got {picks:?}"
        );
    }
}

#[test]
fn a_recovered_host_is_not_ejected_for_earlier_failures() {
    let (mut publisher, mut picker) = balancer(Config { policy: Policy::RoundRobin, ..Config::default() }, 4);
    let health = |is_healthy| Change::Health { host: HostId(1), is_healthy };
    for random in 0..40_u64 {
        let pick = picker.pick(random).expect("expected hosts");
        let outcome = if pick.host() == HostId(1) { Outcome::Failed } else { Outcome::Answered };
        pick.end(outcome);
    }
    publisher.publish(&[health(false)]);
    publisher.publish(&[health(true)]);
    publisher.tick();
    assert_eq!(publisher.members().ejected(), 0);
}

/// nginx keeps a running weight for each host. `Schedule` keeps only one for all hosts of equal weight, but
/// must pick the same hosts.
#[test]
fn smooth_round_robin_matches_nginx_when_hosts_share_weights() {
    let small = (0..4_u64.pow(6)).map(|code| (0..6).map(|host| 1 + (code >> (2 * host)) % 4).collect());
    for weights in small.chain([(0..2_000).map(|host| 1 + host * host % 7).collect::<Vec<u64>>()]) {
        let (schedule, mut credits) = (Schedule::new(&weights), vec![0; weights.len()]);
        let total = weights.iter().sum::<u64>() as i64;
        for turn in 0..schedule.cycle() {
            credits.iter_mut().zip(&weights).for_each(|(credit, weight)| *credit += *weight as i64);
            let host = (0..weights.len()).min_by_key(|host| -credits[*host]).expect("expected hosts");
            credits[host] -= total;
            assert_eq!(schedule.host(turn), host, "turn {turn} of {weights:?}");
        }
    }
}

#[test]
fn a_retry_does_not_advance_the_round_robin_schedule() {
    for (policy, shares) in [(Policy::RoundRobin, [30, 30]), (Policy::SmoothRoundRobin, [20, 40])] {
        let (_publisher, mut picker) = balancer(Config { policy, ..Config::default() }, 2);
        let mut first_attempts = [0; 2];
        for _ in 0..60 {
            let host = picker.pick(0).expect("expected hosts").host();
            first_attempts[host.0 as usize] += 1;
            if host == HostId(0) {
                drop(picker.retry(0, &[host]));
            }
        }
        assert_eq!(first_attempts, shares, "{policy:?}");
    }
}

#[test]
fn ejections_grow_to_ten_times_the_first_and_are_forgotten_after_as_long() {
    let (mut publisher, _) = balancer(Config::default(), 2);
    let mut eject_after = |ticks_up: u32| {
        (0..ticks_up).for_each(|_| _ = publisher.tick());
        publisher.publish(&[Change::Tick { failing: vec![HostId(0)] }]);
        publisher.reload(Config::default()).expect("expected a valid configuration");
        std::iter::repeat_with(|| publisher.tick()).take_while(|is_ejected| *is_ejected).count()
    };
    assert_eq!([0; 11].map(&mut eject_after), [30, 60, 90, 120, 150, 180, 210, 240, 270, 300, 300]);
    assert_eq!([290, 300].map(&mut eject_after), [300, 30]);
}

#[test]
fn an_answer_before_the_tick_does_not_undo_a_long_run_of_failures() {
    for (failures, ejected) in [(4, 0), (50, 1)] {
        let (mut publisher, mut picker) = balancer(Config::default(), 2);
        for outcome in std::iter::repeat_n(Outcome::Failed, failures).chain([Outcome::Answered]) {
            picker.redirect(0, &[HostId(1)]).expect("expected host 0").end(outcome);
        }

        publisher.tick();
        assert_eq!(publisher.members().ejected(), ejected);
    }
}
