//! The balancer's defaults in each scenario, in simulated time.

use quorate_tower::{Policy, core::Config};
use quorate_traffic::{
    Scenario, Simulated, finder, least_connections, perfect_health_checks, scenarios, simulate,
};

const PEAK_EWMA: Policy = Policy::PeakEwma { decay_ms: 10_000 };

/// A p99 varies with the arrivals, so the seed is fixed unless `QUORATE_SEED` gives another.
fn seed() -> u64 {
    std::env::var("QUORATE_SEED").map_or(0, |seed| seed.parse().unwrap())
}

fn under(policy: Policy, scenario: Scenario) -> Simulated {
    let seed = seed();
    let run = simulate(&scenario, Config { policy, ..Config::without_panic() }, seed);
    let results = &run.results;
    println!(
        "QUORATE_SEED={seed}, {policy:?}: p99 {} ms, {} % failed",
        results.p99_ms(),
        results.failed_percent()
    );
    run
}

fn by_default(scenario: Scenario) -> Simulated {
    under(quorate_tower::Config::default().balancer.policy, scenario)
}

/// Each host's share of the requests from this second on, as a multiple of an equal share.
fn shares(run: &Simulated, second: u64) -> Vec<f64> {
    let counts = || run.hosts.iter().map(|host| host.requests_from(second) as f64);
    let equal = counts().sum::<f64>() / run.hosts.len() as f64;
    counts().map(|count| count / equal).collect()
}

#[test]
fn a_url_that_fails_everywhere_ejects_nobody() {
    for policy in [Policy::ADAPTIVE, Policy::RoundRobin, Policy::Hash { points: 256, bound: 150 }] {
        let run = under(policy, scenarios::BAD_URL);
        assert!(!run.has_ejected);
        assert_eq!(run.results.failed, 0);
    }
}

#[test]
fn all_capacity_returns_after_a_burst() {
    let run = by_default(scenarios::AFTER_BURST);
    assert!(!run.has_ejected);
    assert!(run.results.failed_percent() < 1.0);
}

#[test]
fn a_slow_get_takes_its_own_time_and_runs_twice() {
    let run = by_default(scenarios::SLOW_GET);
    assert_eq!(run.results.p99_ms(), 10_000.0);
    assert_eq!(run.hosts.iter().map(|host| host.requests_from(0)).sum::<usize>(), 2);
}

#[test]
fn hosts_that_are_too_busy_for_probes_keep_serving() {
    assert_eq!(by_default(scenarios::BUSY_HOSTS).results.failed, 0);
}

#[test]
fn a_host_that_answers_429_attracts_nothing_and_is_not_ejected() {
    for policy in [Policy::ADAPTIVE, Policy::TwoChoices, PEAK_EWMA] {
        let run = under(policy, scenarios::THROTTLING);
        assert!(!run.has_ejected);
        assert!((0.01..0.25).contains(&shares(&run, 30)[0]), "{:?}", shares(&run, 30));
    }
}

#[test]
fn round_robin_takes_no_costs() {
    let run = under(Policy::RoundRobin, scenarios::THROTTLING);
    assert!(shares(&run, 0).iter().all(|share| (0.99..1.01).contains(share)));
}

#[test]
fn a_host_returns_after_one_slow_request() {
    for policy in [Policy::ADAPTIVE, PEAK_EWMA] {
        let shares = shares(&under(policy, scenarios::LATENCY_PEAK), 15);
        assert!(shares.iter().all(|share| *share > 0.4), "{shares:?}");
    }
}

#[test]
fn the_default_halves_the_p99_of_least_requests_with_a_slow_host_and_matches_it_otherwise() {
    use scenarios::{BAD_URL, SHARED_HOSTS, SINGLE_WORKERS, SLOW_HOST};
    for (scenario, factor) in [(SLOW_HOST, 0.5), (SINGLE_WORKERS, 1.1), (SHARED_HOSTS, 1.1), (BAD_URL, 1.1)] {
        let plain = under(Policy::LeastRequests, scenario).results.p99_ms();
        assert!(by_default(scenario).results.p99_ms() <= factor * plain, "{}", scenario.name);
    }
    assert!(by_default(SLOW_HOST).results.p99_ms() <= 0.5 * least_connections(&SLOW_HOST, seed()).p99_ms());
}

#[test]
fn a_host_that_answers_500_costs_under_two_percent() {
    for scenario in [scenarios::BROKEN_HOST, scenarios::FLAPPING_HOST, scenarios::QUIET_BROKEN_HOST] {
        assert!(by_default(scenario).results.failed_percent() < 2.0, "{}", scenario.name);
    }
    assert!(under(Policy::RoundRobin, scenarios::BROKEN_HOST).results.failed_percent() < 2.0);
}

#[test]
fn a_host_that_answers_507_costs_under_two_percent() {
    assert!(by_default(scenarios::FULL_HOST).results.failed_percent() < 2.0);
}

#[test]
fn a_light_host_relieves_a_slow_heavy_one() {
    let plain = least_connections(&scenarios::SLOW_HEAVY_HOST, seed()).failed_percent();
    for policy in [Policy::ADAPTIVE, Policy::TwoChoices, PEAK_EWMA] {
        let failed = under(policy, scenarios::SLOW_HEAVY_HOST).results.failed_percent();
        assert!(failed <= plain + 1.0, "{policy:?}, against {plain} % with the reference");
    }
}

#[test]
fn a_canary_beside_a_sound_host_keeps_its_share() {
    let percent = 50.0 * shares(&by_default(scenarios::SOUND_CANARY), 0)[1];
    assert!((3.5..6.5).contains(&percent), "{percent} %");
}

#[test]
fn a_host_that_fails_some_requests_gets_under_half_its_share() {
    assert!(shares(&by_default(scenarios::FLAKY_HOST), 0)[0] < 0.5);
}

#[test]
fn a_hung_host_costs_no_get() {
    for policy in [Policy::ADAPTIVE, Policy::RoundRobin] {
        assert_eq!(under(policy, scenarios::HUNG_HOST).results.failed, 0);
    }
}

#[test]
fn no_request_fails_once_hosts_have_recovered_or_their_checks_have_failed() {
    use scenarios::{PARTLY_HUNG, RESTART, ROLLING_ERRORS, STAGGERED_RECOVERY};
    for scenario in [RESTART, STAGGERED_RECOVERY, ROLLING_ERRORS, PARTLY_HUNG] {
        assert_eq!(by_default(scenario).results.failed, 0, "{}", scenario.name);
    }
}

/// The first hosts to recover cannot carry the load, so requests queue there. Plain least connections has no such
/// backlog, because it sends the excess to the broken hosts, where it fails.
#[test]
fn the_backlog_of_a_staggered_recovery_is_no_longer_than_with_perfect_health_checks() {
    let perfect = perfect_health_checks(&scenarios::STAGGERED_RECOVERY, seed());
    assert_eq!(perfect.failed, 0);

    let bound = perfect.p99_ms();
    assert!(by_default(scenarios::STAGGERED_RECOVERY).results.p99_ms() <= bound, "{bound} ms");
}

#[test]
fn long_polls_do_not_prolong_the_effect_of_a_slow_host() {
    let plain = least_connections(&scenarios::LONG_POLLS, seed()).p99_ms();
    assert!(by_default(scenarios::LONG_POLLS).results.p99_ms() <= 1.25 * plain, "{plain} ms");
}

#[test]
fn quick_client_errors_leave_a_host_its_share_and_eject_nobody() {
    for (scenario, percent) in
        [(scenarios::REJECTING_CANARY, 4.0..6.0), (scenarios::REJECTING_HOST, 45.0..55.0)]
    {
        let run = by_default(scenario);
        assert!(!run.has_ejected);
        assert!(percent.contains(&run.results.failed_percent()), "{}", scenario.name);
    }
}

/// In the first two, a quiet host recovers. In the third, copies of reads could prolong a backlog that delays probes.
/// In the fourth, seven balancers must each notice the end of a restart.
#[test]
fn drawn_scenarios_that_need_a_particular_rule_pass() {
    for seed in [3_794_268_381, 3_794_268_481, 10_636, 996] {
        let verdict = finder::check(&Scenario::draw(seed), seed);
        assert!(verdict.violation.is_none(), "{seed}: {verdict:?}");
    }
}
