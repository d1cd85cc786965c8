//! The promises of a health check to its users, with a test for each.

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
    /// A check of an instance that the registry has as `status`.
    fn of(config: &Config, status: Status) -> Check {
        let mut out = Vec::new();
        let driver = Driver::start(config, NodeId(0), &(), &mut out);
        let mut check = Check { driver, out };
        check.order(registered(1, status));
        check
    }

    fn order(&mut self, order: HealthRequest) {
        self.out.clear();
        self.driver.request(RequestId(0), order, &mut self.out);
    }

    fn timer(&mut self, timer: Timer) {
        self.out.clear();
        self.driver.timer(timer, &mut self.out);
    }

    /// Probes the instance, and hands over the result.
    fn probe(&mut self, result: Status) -> Option<Status> {
        self.timer(Timer::Next);
        let sent = self.out.iter().find_map(|output| match output {
            Output::Send { message: ProbeMessage::Probe(probe), .. } => Some(*probe),
            _ => None,
        });
        self.answer(sent.expect("a probe is sent"), result);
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
fn a_report_begins_the_time_for_the_next_one_anew() {
    let config = Config { source: Source::Reports, ..Config::default() };
    let mut check = Check::of(&config, Critical);
    check.order(HealthRequest::Report(Incarnation(1), Passing));
    assert!(check.sets(Timer::Deadline), "the old timer would be over too early");
    assert!(check.out.contains(&Output::Reply { id: RequestId(0), response: ReportReply::Counted }));
    check.timer(Timer::Deadline);
    assert_eq!(
        check.driver.machine().status(),
        Some(Critical),
        "silence counts at once, whatever the thresholds"
    );
    check.order(HealthRequest::Report(Incarnation(2), Passing));
    assert!(check.out.contains(&Output::Reply { id: RequestId(0), response: ReportReply::Unknown }));
}

#[test]
fn a_failure_never_improves_the_status_and_a_warning_is_no_failure() {
    let mut check = Check::of(&Config { failures: 3, ..Config::default() }, Critical);
    assert_eq!(
        check.probe(Critical),
        Some(Critical),
        "although one failure is a warning for a passing instance"
    );
    assert_eq!([check.probe(Warning), check.probe(Passing)], [Some(Critical), Some(Passing)]);
    assert_eq!(check.probe(Warning), Some(Warning));
}

#[test]
fn an_instance_that_flaps_is_held_until_it_was_calm() {
    let config = Config { failures: 1, successes: 1, falls: 2, ..Config::default() };
    let mut check = Check::of(&config, Passing);
    assert_eq!([check.probe(Critical), check.probe(Passing)], [Some(Critical), Some(Passing)]);
    assert_eq!(check.probe(Critical), Some(Critical));
    assert!(check.sets(Timer::Calm), "each failure begins the time anew");
    assert_eq!(check.probe(Passing), Some(Critical), "it has fallen twice");
    assert!(check.driver.machine().is_held() && !check.sets(Timer::Calm));
    check.timer(Timer::Calm);
    assert_eq!(check.probe(Passing), Some(Passing));
}

/// It may have been silent for hours, and the first report comes just before the timer fires again.
#[test]
fn a_time_of_calm_begins_with_the_first_good_report_after_a_silence() {
    let config = Config { source: Source::Reports, falls: 1, ..Config::default() };
    let mut check = Check::of(&config, Passing);
    check.timer(Timer::Deadline);
    check.timer(Timer::Calm);
    check.order(HealthRequest::Report(Incarnation(1), Passing));
    assert!(check.sets(Timer::Calm) && check.driver.machine().is_held());
    check.order(HealthRequest::Report(Incarnation(1), Passing));
    assert!(!check.sets(Timer::Calm));
    check.timer(Timer::Calm);
    check.order(HealthRequest::Report(Incarnation(1), Passing));
    assert_eq!(check.driver.machine().status(), Some(Passing));
}

#[test]
fn a_restarted_check_keeps_the_status_and_ignores_answers_to_its_earlier_life() {
    let mut anew = Check::of(&Config::default(), Critical);
    anew.order(HealthRequest::Registered { incarnation: Incarnation(2), status: Passing, probe: 1_000 });
    assert_eq!(anew.driver.machine().status(), Some(Passing), "it passes on what the registry has");
    anew.timer(Timer::Next);
    anew.answer(Probe(1), Critical);
    assert_eq!(anew.out, [], "probe 1 was of the earlier life");
}

#[test]
fn a_registration_that_has_ended_is_left_alone() {
    let mut check = Check::of(&Config::default(), Passing);
    check.order(HealthRequest::Removed(Incarnation(1)));
    check.order(registered(1, Passing));
    assert_eq!((check.driver.machine().status(), check.out.len()), (None, 0));
    check.order(registered(2, Critical));
    assert!(check.sets(Timer::Next));
}

#[test]
fn removal_is_asked_for_again_until_it_is_done() {
    let mut check = Check::of(&Config { reap_ms: 1, ..Config::default() }, Critical);
    check.timer(Timer::Reap);
    assert!(check.out.contains(&Output::Publish(Notice::Reap(Incarnation(1)))) && check.sets(Timer::Reap));
}

#[test]
fn first_probes_spread_over_the_whole_interval_and_later_ones_stay_apart() {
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
    assert!(delays(&check).iter().all(|delay| (3_500..=4_500).contains(delay)), "four times more rarely");
}

#[test]
fn a_check_is_small_with_its_heap() {
    let bytes = |is_shrunk: bool| {
        let mut kept = None;
        let heap = allocation_counter::measure(|| {
            // An instance that has fallen has the most timers.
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
fn a_registry_that_has_another_status_is_told_again() {
    let mut check = Check::of(&Config::default(), Passing);
    check.order(registered(1, Passing));
    assert_eq!(check.out, [], "both agree");
    // A report of the check's earlier life has arrived after all.
    check.order(registered(1, Critical));
    let passing = Notice::Became { incarnation: Incarnation(1), status: Passing };
    assert_eq!(check.out, [Output::Publish(passing)]);
}

#[test]
fn an_instance_that_is_well_and_only_held_is_not_removed() {
    let mut check = Check::of(&Config { falls: 1, reap_ms: 10, ..Config::default() }, Passing);
    check.probe(Critical);
    check.probe(Critical);
    assert_eq!(
        [Passing, Passing, Passing].map(|result| check.probe(result)),
        [Some(Critical); 3],
        "it is held"
    );
    check.timer(Timer::Reap);
    assert_eq!(check.out, [Output::SetTimer(Timer::Reap)]);
}

#[test]
fn silence_is_not_calm() {
    let config = Config { source: Source::Reports, falls: 1, ..Config::default() };
    let mut check = Check::of(&config, Passing);
    check.timer(Timer::Deadline);
    check.timer(Timer::Calm);
    check.order(HealthRequest::Report(Incarnation(1), Passing));
    assert_eq!(check.driver.machine().status(), Some(Critical), "it was silent all the time");
    check.timer(Timer::Calm);
    check.order(HealthRequest::Report(Incarnation(1), Passing));
    assert_eq!(check.driver.machine().status(), Some(Passing));
}
