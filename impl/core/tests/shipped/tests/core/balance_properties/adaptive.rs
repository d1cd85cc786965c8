//! The adaptive policy avoids a host that is slow or fails, and no other. By default, an ejection is brief.

use proptest::collection::vec;
use quorate_core::balance::{Change, Config, Dispatcher, Ejection, Ending, Host, HostId, Policy};
use quorate_core_tests::strategies::{check, one_of};
use std::time::Duration;

const TICKS: u32 = 12;

/// Sends requests one at a time, and returns the first host's share of them, where 1 is a fair share.
///
/// The other hosts answer after each of `latencies_ms` in turn. The first takes `slowdown` times as long, and
/// ends each attempt with `ending`.
fn share_of_first(hosts: u64, latencies_ms: &[u64], slowdown: u64, ending: Ending) -> f64 {
    let mut dispatcher = Dispatcher::new(Config { ejection: None, ..Config::without_panic() }).unwrap();
    let all: Vec<Host> = (1..=hosts).map(|id| Host::new(id, 1)).collect();
    let first = all[0].id;
    dispatcher.publisher().publish(&[Change::Hosts(all)]);

    let mut picks = 0;
    for tick in 0..TICKS {
        for (turn, ms) in (0..hosts).cycle().zip(latencies_ms.repeat(hosts as usize)) {
            // The low 32 bits select the host that wins a tie.
            let random = ((2 * turn + 1) << 31) / hosts;
            let attempt = dispatcher.assign(random.into(), &[], |_| true).unwrap();
            let is_first = attempt.host() == first;
            picks += u32::from(is_first);

            let (ending, ms) = if is_first { (ending, ms * slowdown) } else { (Ending::Answered, ms) };
            dispatcher.report_timed(&attempt, ending, Duration::from_millis(ms), tick * 1_000);
        }
        dispatcher.publisher().tick();
    }

    f64::from(picks) / f64::from(TICKS) / latencies_ms.len() as f64
}

#[test]
fn a_host_with_latencies_like_the_others_keeps_its_share() {
    check(50, &[], (2..8u64, vec(20..40u64, 10..30)), |(hosts, latencies_ms)| {
        for ending in [Ending::Answered, Ending::Rejected] {
            let share = share_of_first(hosts, &latencies_ms, 1, ending);
            assert!((0.99..1.01).contains(&share), "a share of {share}");
        }
    });
}

#[test]
fn a_much_slower_host_loses_most_of_its_share() {
    check(50, &[], (2..8u64, vec(20..40u64, 10..30), 10..100u64), |(hosts, latencies_ms, slowdown)| {
        let share = share_of_first(hosts, &latencies_ms, slowdown, Ending::Answered);
        assert!(share < 0.25, "a share of {share}");
    });
}

#[test]
fn a_host_that_fails_at_once_loses_most_of_its_share() {
    let endings = one_of(&[Ending::Throttled, Ending::ServerError, Ending::Unreached]);
    check(50, &[], (2..8u64, vec(20..40u64, 10..30), endings), |(hosts, latencies_ms, ending)| {
        let share = share_of_first(hosts, &latencies_ms, 0, ending);
        assert!(share < 0.25, "a share of {share}");
    });
}

#[test]
fn a_failed_connection_is_a_cost_only_if_it_delays_its_request() {
    for (ms, has_cost) in [(1, false), (2_000, true)] {
        let mut dispatcher = Dispatcher::new(Config::without_panic()).unwrap();
        dispatcher.publisher().publish(&[Change::Hosts(vec![Host::new(0, 1), Host::new(1, 1)])]);

        for (id, ending, ms) in [(1, Ending::Answered, 20), (0, Ending::Unreached, ms)].repeat(10) {
            let attempt = dispatcher.assign(id.into(), &[], |host| host == HostId(id)).unwrap();
            dispatcher.report_timed(&attempt, ending, Duration::from_millis(ms), 0);
            dispatcher.publisher().tick();
        }
        assert_eq!(dispatcher.publisher().load(HostId(0)).unwrap().cost(0) > 0, has_cost);
    }
}

/// Lets host 0 fail while the others answer. Returns how many ticks each of its first three ejections lasts.
fn ejection_ticks(config: Config, hosts: u64, ending: Ending) -> [usize; 3] {
    let mut dispatcher = Dispatcher::new(config).unwrap();
    dispatcher.publisher().publish(&[Change::Hosts((0..hosts).map(|id| Host::new(id, 1)).collect())]);

    [(); 3].map(|()| {
        for id in (0..hosts).cycle().take(5 * hosts as usize) {
            if let Ok(attempt) = dispatcher.assign(id.into(), &[], |host| host == HostId(id)) {
                dispatcher.report(&attempt, if id == 0 { ending } else { Ending::Answered });
            }
        }
        // A tick changes something only while a host is ejected.
        (0..1_000).take_while(|_| dispatcher.publisher().tick()).count()
    })
}

#[test]
fn an_outlier_returns_after_one_tick_by_default_and_explicit_settings_lengthen_its_ejections() {
    let endings = one_of(&[Ending::InternalError, Ending::ServerError, Ending::Unreached, Ending::TimedOut]);
    check(50, &[], (2..8u64, endings, 1..40u32), |(hosts, ending, ticks)| {
        let default = Config::without_panic();
        let automatic = default.ejection.unwrap();
        let with = |ejection| Config { ejection: Some(ejection), ..default };

        for (config, expected) in [
            (default, [1, 1, 1]),
            (Config { policy: Policy::RoundRobin, ..default }, [1, 2, 3]),
            (with(Ejection { ticks, ..automatic }), [1, 2, 3].map(|count| count * ticks as usize)),
            (with(Ejection { failures: 5, ..automatic }), [30, 60, 90]),
        ] {
            assert_eq!(ejection_ticks(config, hosts, ending), expected, "{config:?}");
        }
    });
}
