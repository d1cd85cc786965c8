//! Tests our health check against statements in Consul's documentation. Each test tries every sequence of
//! probe results up to some length.

use quorate_core::balance::health::{
    Config, Health, HealthRequest, INSTANCE, Incarnation, Notice, ProbeMessage, Source, Status, Timer,
};
use quorate_machine::{Driver, NodeId, Output, RequestId};

use Status::{Critical, Passing, Warning};

/// Every sequence of passing and failing results, up to this length.
fn sequences(longest: u32) -> impl Iterator<Item = Vec<Status>> {
    let of = |length: u32| {
        (0_u32..1 << length).map(move |bits| {
            (0..length).map(|at| if bits >> at & 1 == 1 { Passing } else { Critical }).collect()
        })
    };
    (1..=longest).flat_map(of)
}

/// Every pair of thresholds up to 3, without flap damping.
fn thresholds() -> impl Iterator<Item = Config> {
    (1..=3).flat_map(|failures| {
        (1..=3).map(move |successes| Config {
            failures,
            successes,
            warnings: failures,
            falls: 0,
            reap_ms: 60_000,
            ..Config::default()
        })
    })
}

/// The driver of a health check, and its latest outputs.
struct Check(Driver<Health>, Vec<Output<Health>>);

impl Check {
    fn of(config: &Config, status: Status) -> Check {
        let mut out = Vec::new();
        let mut driver = Driver::start(config, NodeId(0), &(), &mut out);
        let registered = HealthRequest::Registered { incarnation: Incarnation(1), status, probe: 0 };
        driver.request(RequestId(0), registered, &mut out);
        Check(driver, out)
    }

    fn status(&self) -> Option<Status> {
        self.0.machine().status()
    }

    /// The status after one more probe with this result.
    fn probe(&mut self, result: Status) -> Option<Status> {
        let Check(driver, out) = self;
        driver.timer(Timer::Next, out);
        let sent = out.drain(..).find_map(|output| match output {
            Output::Send { message: ProbeMessage::Probe(probe), .. } => Some(probe),
            _ => None,
        });
        driver.message(
            INSTANCE,
            ProbeMessage::Answer(sent.expect("expected a probe to be sent"), result),
            out,
        );
        self.status()
    }
}

/// Runs every sequence of results, and compares each status with `wanted(previous status, results so far)`.
fn compare(config: &Config, first: Status, wanted: impl Fn(Status, &[Status]) -> Status) {
    for results in sequences(8) {
        let (mut check, mut status) = (Check::of(config, first), first);
        for (at, result) in results.iter().enumerate() {
            status = wanted(status, &results[..=at]);
            assert_eq!(check.probe(*result), Some(status), "{config:?}: {:?}", &results[..=at]);
        }
    }
}

/// Whether the last `count` results all equal `result`.
fn ends_in(results: &[Status], count: u8, result: Status) -> bool {
    let last = results.len().checked_sub(count.into()).map(|from| &results[from..]);
    last.is_some_and(|last| last.iter().all(|one| *one == result))
}

fn as_consul(config: &Config, before: Status, results: &[Status]) -> Status {
    if ends_in(results, config.failures, Critical) {
        Critical
    } else if ends_in(results, config.successes, Passing) {
        Passing
    } else {
        before
    }
}

/// Consul, Health check configuration, success_before_passing: The number of consecutive successful results
/// required before the status becomes passing.
#[test]
fn a_critical_instance_passes_exactly_at_the_success_threshold() {
    thresholds().for_each(|config| {
        compare(&config, Critical, |before, results| as_consul(&config, before, results));
    });
}

/// Consul, Health check configuration, failures_before_critical: The number of consecutive unsuccessful
/// results required before the status becomes critical.
#[test]
fn a_passing_instance_becomes_critical_exactly_at_the_failure_threshold() {
    thresholds().for_each(|config| {
        compare(&config, Passing, |before, results| as_consul(&config, before, results));
    });
}

/// Consul, Health check configuration, failures_before_warning: The number of consecutive unsuccessful
/// results required before the status becomes warning.
#[test]
fn a_passing_instance_becomes_warning_exactly_at_the_warning_threshold() {
    for config in thresholds().filter(|config| config.failures == 3) {
        for warnings in 1..3 {
            let config = Config { warnings, successes: 1, ..config };
            let wanted = |before, results: &[Status]| match as_consul(&config, before, results) {
                Passing if ends_in(results, warnings, Critical) => Warning,
                status => status,
            };
            compare(&config, Passing, wanted);
        }
    }
}

/// Consul, Define health checks, TTL check: If the status is not updated within the time, the check is set to
/// critical.
#[test]
fn an_expired_ttl_makes_the_check_critical_at_once() {
    for config in thresholds().map(|config| Config { source: Source::Reports, ..config }) {
        for first in [Passing, Warning, Critical] {
            let mut check = Check::of(&config, first);
            check.0.timer(Timer::Deadline, &mut check.1);
            assert_eq!(check.status(), Some(Critical));
        }
    }
}

/// Consul, Define health checks, initial status: A registered check is critical at first, so that no instance
/// is used before it is known to be healthy.
#[test]
fn an_instance_is_critical_until_its_first_passing_result() {
    for config in thresholds() {
        let mut check = Check::of(&config, Critical);
        for _ in 0..10 {
            assert_eq!(check.probe(Critical), Some(Critical));
        }
    }
}

/// Consul, Health check configuration, deregister_critical_service_after: A service is deregistered if its
/// check is critical for longer than this.
///
/// The removal timer starts when an instance becomes critical, and is cancelled when it recovers.
#[test]
fn only_an_instance_that_stays_critical_is_removed() {
    for config in thresholds() {
        for results in sequences(6) {
            let mut check = Check::of(&config, Passing);
            let mut runs = false;
            for result in results {
                let before = check.status();
                let status = check.probe(result);
                runs |= check.1.contains(&Output::SetTimer(Timer::Reap));
                runs &= !check.1.contains(&Output::CancelTimer(Timer::Reap));
                assert_eq!(runs, status == Some(Critical), "{before:?} became {status:?}");
            }
            check.1.clear();
            check.0.timer(Timer::Reap, &mut check.1);
            assert_eq!(check.1.contains(&Output::Publish(Notice::Reap(Incarnation(1)))), runs);
        }
    }
}
