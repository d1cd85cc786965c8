//! Reloading the configuration of a running balancer.

use quorate_core::balance::{
    Change, Config, Ejection, Host, HostId, Members, Outcome, Pick, Picker, Policy, Publisher, Refused,
    Retries, open,
};

const RING: Policy = Policy::Hash { points: 16, bound: 100 };
const EWMA: Policy = Policy::PeakEwma { decay_ms: 10_000 };

fn with(policy: Policy) -> Config {
    Config { policy, ..Config::default() }
}

fn hosts() -> Change {
    Change::Hosts((0..4).map(|id| Host::new(id, 1)).collect())
}

fn balancer(config: Config) -> (Publisher, Picker) {
    let (mut publisher, picker) = open(config).expect("expected a valid configuration");
    publisher.publish(&[hosts()]);
    (publisher, picker)
}

fn picks(picker: &mut Picker) -> impl Iterator<Item = Pick> {
    (0..40_u64).map(|at| picker.pick(at.wrapping_mul(0x9E37_79B9_7F4A_7C15)).expect("expected hosts"))
}

#[test]
fn a_reloaded_balancer_picks_like_a_new_one_once_old_requests_end() {
    use Policy::{LeastRequests, Random, RoundRobin, SmoothRoundRobin, TwoChoices};
    let policies = [Random, RoundRobin, SmoothRoundRobin, LeastRequests, TwoChoices, EWMA, RING];
    let decisions = |picker: &mut Picker| {
        let held: Vec<_> = picks(picker).inspect(|pick| pick.took(100 << pick.host().0, 0)).collect();
        held.iter().map(|pick| (pick.host(), pick.why())).collect::<Vec<_>>()
    };
    for old in policies {
        for new in policies.into_iter().filter(|new| *new != old) {
            let (mut publisher, mut picker) = balancer(with(old));
            let earlier: Vec<_> = picks(&mut picker).collect();
            publisher.reload(with(new)).expect("expected a valid configuration");
            earlier.into_iter().for_each(|pick| pick.end(Outcome::Answered));
            assert_eq!(decisions(&mut picker), decisions(&mut balancer(with(new)).1), "{old:?} to {new:?}");
        }
    }
}

#[test]
fn the_hash_rings_load_bound_counts_requests_picked_before_a_policy_change() {
    let ((mut publisher, mut picker), mut held) = (balancer(with(RING)), Vec::new());
    let other = Policy::Hash { points: 8, bound: 100 };
    for policy in [RING, Policy::RoundRobin, Policy::LeastRequests, RING, other] {
        publisher.reload(with(policy)).expect("expected a valid configuration");
        held.extend(picks(&mut picker));
        let loads = [0, 1, 2, 3].map(|host| held.iter().filter(|pick| pick.host().0 == host).count());
        assert_eq!(loads, [held.len() / 4; 4], "{policy:?}");
    }
}

#[test]
fn a_host_readmitted_by_a_reload_loses_its_old_failures() {
    let (mut publisher, mut picker) = balancer(with(Policy::RoundRobin));
    let late: Vec<_> = picks(&mut picker).collect();
    publisher.publish(&[Change::Tick { failing: vec![HostId(0)] }]);
    drop(late);
    publisher.reload(Config { ejection: None, ..Config::default() }).expect("expected a valid configuration");
    assert_eq!(
        [0, 1].map(|host| publisher.load(HostId(host)).map(|load| load.failures())),
        [Some(0), Some(10)]
    );
}

#[test]
fn a_reload_keeps_latency_estimates_and_failure_counts() {
    let (mut publisher, mut picker) = balancer(with(EWMA));
    let pick = picker.pick(0).expect("expected hosts");
    let host = pick.host();
    pick.took(8_000, 0);
    pick.end(Outcome::Late);
    publisher.reload(with(Policy::PeakEwma { decay_ms: 16 })).expect("expected a valid configuration");
    let load = publisher.load(host).expect("expected the host to be configured");
    assert_eq!((load.failures(), load.cost(0), load.cost(16)), (1, 8_001, 4_001));
}

#[test]
fn a_reload_caps_the_retry_budget_and_never_refills_it() {
    let budget = |burst| Config { retries: Retries { burst, percent: 0 }, ..Config::default() };
    let (mut publisher, mut picker) = balancer(budget(10));
    publisher.reload(budget(2)).expect("expected a valid configuration");
    publisher.reload(budget(10)).expect("expected a valid configuration");
    assert_eq!((0..10).filter(|_| picker.retry(0, &[]).is_ok()).count(), 2);
    publisher
        .reload(Config { retries: Retries { burst: 1, percent: 100 }, ..budget(0) })
        .expect("expected a valid configuration");
    picks(&mut picker).for_each(drop);
    assert_eq!((0..10).filter(|_| picker.retry(0, &[]).is_ok()).count(), 1);
    picks(&mut picker).for_each(drop);
    publisher.reload(budget(0)).expect("expected a valid configuration");
    assert_eq!(picker.retry(0, &[]).err(), Some(Refused::Spent));
}

#[test]
fn an_invalid_configuration_changes_nothing() {
    let (mut publisher, _) = balancer(Config::default());
    assert!(publisher.reload(Config { panic_threshold: 101, ..with(RING) }).is_err());
    assert!(publisher.reload(Config { slow_start: u32::MAX, ..with(RING) }).is_err());
    assert_eq!(*publisher.members().config(), Config::default());
}

#[test]
fn ejections_and_slow_starts_continue_after_a_reload_within_its_new_limits() {
    let ejection = |(ticks, percent)| Some(Ejection { failures: 1, ticks, percent });
    let ejections = [(1, 50), (9, 50), (9, 25), (9, 0)].map(ejection).into_iter().chain([None]);
    let configs = ejections.flat_map(|ejection| {
        [0, 1, 4, 8].map(|slow_start| Config { ejection, slow_start, ..Config::default() })
    });
    for old in configs.clone() {
        let mut before = Members::new(old);
        before.apply(&hosts());
        before.apply(&Change::Health { host: HostId(0), is_healthy: false });
        for _ in 0..10 {
            before.apply(&Change::Tick { failing: vec![HostId(1), HostId(2)] });
            configs.clone().for_each(|new| compare(&before, new));
        }
    }
}

fn compare(before: &Members, new: Config) {
    let (old, mut after) = (*before.config(), before.clone());
    assert_eq!(after.reload(new), Ok(new != old));
    after.check_invariants();
    assert_eq!(after.ejected(), before.ejected().min(after.most_ejected()), "{before:?} to {new:?}");
    for ((_, was), (_, is)) in before.iter().zip(after.iter()) {
        assert_eq!(is.is_healthy, was.is_healthy);
        assert!(is.ejected <= was.ejected.min(new.ejection.map_or(0, |ejection| ejection.ticks)));
        let reached =
            (0..=new.slow_start).filter(|steps| steps * old.slow_start <= was.warmth * new.slow_start);
        assert_eq!(is.warmth, reached.max().filter(|_| was.is_up()).unwrap_or(0), "{before:?} to {new:?}");
    }
}
