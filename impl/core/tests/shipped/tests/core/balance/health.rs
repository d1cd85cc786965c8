//! One test for each guarantee of a health check.

use quorate_core::balance::health::{
    Config, Health, HealthRequest, INSTANCE, Incarnation, Notice, Probe, ProbeMessage, ReportReply, Source,
    Status, Timer,
};
use quorate_machine::{Driver, NodeId, Output, RequestId};

struct Check {
    driver: Driver<Health>,
    out: Vec<Output<Health>>,
}

impl Check {
    /// A health check for an instance that is registered with `status`.
    fn of(config: &Config, status: Status) -> Check {
        let mut out = Vec::new();
        let driver = Driver::start(config, NodeId(0), &(), &mut out);
        let mut check = Check { driver, out };
        check.request(registered(1, status));
        check
    }

    fn request(&mut self, request: HealthRequest) {
        self.out.clear();
        self.driver.request(RequestId(0), request, &mut self.out);
    }

    fn timer(&mut self, timer: Timer) {
        self.out.clear();
        self.driver.timer(timer, &mut self.out);
    }

    /// Sends a probe, answers it with `result`, and returns the new status.
    fn probe(&mut self, result: Status) -> Option<Status> {
        self.timer(Timer::Next);
        let sent = self.out.iter().find_map(|output| match output {
            Output::Send { message: ProbeMessage::Probe(probe), .. } => Some(*probe),
            _ => None,
        });
        self.answer(sent.expect("expected a probe to be sent"), result);
        self.driver.machine().status()
    }

    fn answer(&mut self, probe: Probe, result: Status) {
        self.out.clear();
        self.driver.message(INSTANCE, ProbeMessage::Answer(probe, result), &mut self.out);
    }

    fn sets(&self, timer: Timer) -> bool {
        self.out.contains(&Output::SetTimer(timer))
    }
}

fn registered(incarnation: u64, status: Status) -> HealthRequest {
    HealthRequest::Registered { incarnation: Incarnation(incarnation), status, probe: 0 }
}

use Status::{Critical, Passing, Warning};

#[test]
fn a_ttl_report_restarts_the_deadline_for_the_next_report() {
    let config = Config { source: Source::Reports, ..Config::default() };
    let mut check = Check::of(&config, Critical);
    check.request(HealthRequest::Report(Incarnation(1), Passing));
    assert!(check.sets(Timer::Deadline), "a report must restart the deadline");
    assert!(check.out.contains(&Output::Reply { id: RequestId(0), response: ReportReply::Counted }));
    check.timer(Timer::Deadline);
    assert_eq!(
        check.driver.machine().status(),
        Some(Critical),
        "a missed report must count at once, whatever the thresholds"
    );
    check.request(HealthRequest::Report(Incarnation(2), Passing));
    assert!(check.out.contains(&Output::Reply { id: RequestId(0), response: ReportReply::Unknown }));
}

#[test]
fn a_failure_never_improves_the_status_and_a_warning_does_not_count_as_a_failure() {
    let mut check = Check::of(&Config { failures: 3, ..Config::default() }, Critical);
    assert_eq!(
        check.probe(Critical),
        Some(Critical),
        "a failure must not turn a critical instance into a warning"
    );
    assert_eq!([check.probe(Warning), check.probe(Passing)], [Some(Critical), Some(Passing)]);
    assert_eq!(check.probe(Warning), Some(Warning));
}

#[test]
fn a_flapping_instance_is_held_critical_until_it_is_stable() {
    let config = Config { failures: 1, successes: 1, falls: 2, ..Config::default() };
    let mut check = Check::of(&config, Passing);
    assert_eq!([check.probe(Critical), check.probe(Passing)], [Some(Critical), Some(Passing)]);
    assert_eq!(check.probe(Critical), Some(Critical));
    assert!(check.sets(Timer::Calm), "each failure must restart the timer that resets the flap count");
    assert_eq!(check.probe(Passing), Some(Critical), "after two flaps the instance must stay critical");
    assert!(check.driver.machine().is_held() && !check.sets(Timer::Calm));
    check.timer(Timer::Calm);
    assert_eq!(check.probe(Passing), Some(Passing));
}

/// An instance may have sent no report for hours. If it sends one good report just before `Timer::Calm`
/// fires, that report must not be enough to reset the flap count.
#[test]
fn the_flap_reset_timer_restarts_at_the_first_good_report_after_a_missed_one() {
    let config = Config { source: Source::Reports, falls: 1, ..Config::default() };
    let mut check = Check::of(&config, Passing);
    check.timer(Timer::Deadline);
    check.timer(Timer::Calm);
    check.request(HealthRequest::Report(Incarnation(1), Passing));
    assert!(check.sets(Timer::Calm) && check.driver.machine().is_held());
    check.request(HealthRequest::Report(Incarnation(1), Passing));
    assert!(!check.sets(Timer::Calm));
    check.timer(Timer::Calm);
    check.request(HealthRequest::Report(Incarnation(1), Passing));
    assert_eq!(check.driver.machine().status(), Some(Passing));
}

#[test]
fn a_restarted_check_keeps_the_status_and_ignores_old_probe_results() {
    let mut restarted = Check::of(&Config::default(), Critical);
    restarted.request(HealthRequest::Registered {
        incarnation: Incarnation(2),
        status: Passing,
        probe: 1_000,
    });
    assert_eq!(
        restarted.driver.machine().status(),
        Some(Passing),
        "the check must adopt the registry's status"
    );
    restarted.timer(Timer::Next);
    restarted.answer(Probe(1), Critical);
    assert_eq!(restarted.out, [], "probe 1 predates the restart and must be ignored");
}

#[test]
fn a_late_registered_request_does_not_restart_the_check_of_a_removed_instance() {
    let mut check = Check::of(&Config::default(), Passing);
    check.request(HealthRequest::Removed(Incarnation(1)));
    check.request(registered(1, Passing));
    assert_eq!((check.driver.machine().status(), check.out.len()), (None, 0));
    check.request(registered(2, Critical));
    assert!(check.sets(Timer::Next));
}

#[test]
fn the_deregistration_notice_repeats_until_the_instance_is_removed() {
    let mut check = Check::of(&Config { reap_ms: 1, ..Config::default() }, Critical);
    check.timer(Timer::Reap);
    assert!(check.out.contains(&Output::Publish(Notice::Reap(Incarnation(1)))) && check.sets(Timer::Reap));
}

#[test]
fn probe_delays_are_jittered_and_back_off_while_critical() {
    let config = Config { interval_ms: 1_000, ..Config::default() };
    let mut check = Check::of(&config, Critical);
    let delays = |check: &Check| {
        let health = check.driver.machine();
        (0..1_000_u64).map(|random| health.delay_ms(Timer::Next, random)).collect::<Vec<_>>()
    };
    let first = delays(&check);
    assert!((0..10).all(|tenth| first.iter().filter(|delay| **delay / 100 == tenth).count() == 100));
    check.probe(Passing);
    let later = delays(&check);
    assert_eq!((later.iter().min(), later.iter().max()), (Some(&875), Some(&1_125)));
    (0..9).for_each(|_| _ = check.probe(Critical));
    assert!(
        delays(&check).iter().all(|delay| (3_500..=4_500).contains(delay)),
        "the probe interval must grow fourfold while the instance is critical"
    );
}

#[test]
fn a_check_uses_at_most_400_bytes_and_200_after_shrink_to_fit() {
    let bytes = |is_shrunk: bool| {
        let mut kept = None;
        let heap = allocation_counter::measure(|| {
            // Measure a critical instance, because its check has the most timers armed.
            let mut check = Check::of(&Config { reap_ms: 1, ..Config::default() }, Passing);
            (0..3).for_each(|_| _ = check.probe(Critical));
            if is_shrunk {
                check.driver.shrink_to_fit();
            }
            kept = Some(check.driver);
        });
        size_of::<Driver<Health>>() as i64 + heap.bytes_current
    };
    let (shrunk, buffered) = (bytes(true), bytes(false));
    println!("{shrunk} bytes, and {buffered} with the driver's buffer");
    assert!(shrunk <= 200 && buffered <= 400);
}

#[test]
fn the_status_is_announced_again_if_the_registry_disagrees() {
    let mut check = Check::of(&Config::default(), Passing);
    check.request(registered(1, Passing));
    assert_eq!(check.out, [], "the check must not announce a status that the registry already has");
    // The registry now has a wrong status, because a report from before the check's restart arrived late.
    check.request(registered(1, Critical));
    let passing = Notice::Became { incarnation: Incarnation(1), status: Passing };
    assert_eq!(check.out, [Output::Publish(passing)]);
}

#[test]
fn a_recovered_instance_held_critical_by_flap_damping_is_not_deregistered() {
    let mut check = Check::of(&Config { falls: 1, reap_ms: 10, ..Config::default() }, Passing);
    check.probe(Critical);
    check.probe(Critical);
    assert_eq!(
        [Passing, Passing, Passing].map(|result| check.probe(result)),
        [Some(Critical); 3],
        "the instance must be held critical"
    );
    check.timer(Timer::Reap);
    assert_eq!(check.out, [Output::SetTimer(Timer::Reap)]);
}

#[test]
fn a_period_without_reports_does_not_reset_the_flap_count() {
    let config = Config { source: Source::Reports, falls: 1, ..Config::default() };
    let mut check = Check::of(&config, Passing);
    check.timer(Timer::Deadline);
    check.timer(Timer::Calm);
    check.request(HealthRequest::Report(Incarnation(1), Passing));
    assert_eq!(
        check.driver.machine().status(),
        Some(Critical),
        "a flapping instance that stops reporting must stay critical"
    );
    check.timer(Timer::Calm);
    check.request(HealthRequest::Report(Incarnation(1), Passing));
    assert_eq!(check.driver.machine().status(), Some(Passing));
}
