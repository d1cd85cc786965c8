//! A health check on a simulated clock.

use proptest::{collection::vec, prelude::*};
use quorate_core::balance::health::{
    Config, Health, HealthRequest, INSTANCE, Incarnation, Notice, Probe, ProbeMessage, ReportReply, Source,
    Status::{self, Critical, Passing, Warning},
    Timer,
};
use quorate_core_tests::kinds;
use quorate_core_tests::strategies::{Kinds, check, mostly, one_of, reach, reach_if};
use quorate_machine::{Driver, NodeId, Output, RequestId};
use std::collections::BTreeMap;

const SITUATIONS: &[&str] =
    &["probes back off", "a flap is suppressed", "a late result is ignored", "a threshold of 255 is reached"];

kinds!(Source: Source::Probes, Source::Reports);
kinds!(Timer: Timer::Next, Timer::Deadline, Timer::Calm, Timer::Reap);
kinds!(ReportReply: ReportReply::Counted, ReportReply::Unknown);
kinds!(HealthRequest: HealthRequest::Registered { .. }, HealthRequest::Removed(_), HealthRequest::Report(..));
kinds!(Notice:
    Notice::Counted(None), Notice::Counted(Some(_)), Notice::Calm, Notice::Reap(_),
    Notice::Became { status: Passing, .. }, Notice::Became { status: Warning, .. },
    Notice::Became { status: Critical, .. },
);

/// `offset` is relative to the latest incarnation or probe.
#[derive(Clone, Copy, Debug)]
enum Step {
    Registered {
        offset: i64,
        status: Status,
    },
    Removed {
        offset: i64,
    },
    Report {
        offset: i64,
        status: Status,
    },
    Answer {
        offset: i64,
        status: Status,
    },
    /// The instance gives this result to the next `count` probes, or reports it so often.
    Behave {
        status: Status,
        count: u16,
    },
    /// Time passes until the next timer fires.
    Wait,
    Restart {
        status: Status,
    },
}

fn status() -> BoxedStrategy<Status> {
    one_of(&[Passing, Critical, Passing, Critical, Warning])
}

fn step() -> impl Strategy<Value = Step> {
    let offset = || one_of(&[0, 0, 1, -1]);
    let count = prop_oneof![150 => 1..5_u16, 1 => Just(260)];
    prop_oneof![
        2 => (offset(), status()).prop_map(|(offset, status)| Step::Registered { offset, status }),
        1 => offset().prop_map(|offset| Step::Removed { offset }),
        2 => (offset(), status()).prop_map(|(offset, status)| Step::Report { offset, status }),
        3 => (offset(), status()).prop_map(|(offset, status)| Step::Answer { offset, status }),
        14 => (status(), count).prop_map(|(status, count)| Step::Behave { status, count }),
        10 => Just(Step::Wait),
        1 => status().prop_map(|status| Step::Restart { status }),
    ]
}

fn config() -> impl Strategy<Value = Config> {
    let count = || mostly(&[1, 2, 3, 0], &[255]);
    let ms = || mostly(&[1_009, 170, 4_321, 13_007], &[0, 1, u32::MAX]);
    let times = (ms(), ms(), ms(), prop_oneof![1 => Just(0), 3 => ms()]);
    (one_of(&[Source::Probes, Source::Probes, Source::Reports]), [count(), count(), count(), count()], times)
        .prop_map(
            |(
                source,
                [failures, warnings, successes, falls],
                (interval_ms, timeout_ms, calm_ms, reap_ms),
            )| Config {
                source,
                failures,
                warnings,
                successes,
                falls,
                interval_ms,
                timeout_ms,
                calm_ms,
                reap_ms,
            },
        )
}

/// The reference model of one registration. It keeps every result, and the time at which each timer is due.
struct Model {
    config: Config,
    incarnation: Incarnation,
    status: Status,
    results: Vec<Status>,
    falls: usize,
    /// Whether the period without failures ended while the instance was failing.
    owes_calm: bool,
    due_ms: BTreeMap<Timer, u64>,
}

impl Model {
    fn new(config: Config, incarnation: Incarnation, status: Status, now_ms: u64) -> Model {
        let due_ms = BTreeMap::new();
        let mut model =
            Model { config, incarnation, status, results: Vec::new(), falls: 0, owes_calm: false, due_ms };
        model.arm(Timer::Deadline, config.source == Source::Reports, now_ms);
        model.arm(Timer::Reap, status == Critical && config.reap_ms > 0, now_ms);
        model
    }

    fn arm(&mut self, timer: Timer, condition: bool, now_ms: u64) {
        let ms = match timer {
            Timer::Next => unreachable!("the time of a probe is random"),
            Timer::Deadline => self.config.timeout_ms,
            Timer::Calm => self.config.calm_ms,
            Timer::Reap => self.config.reap_ms,
        };
        self.due_ms.extend(condition.then_some((timer, now_ms + u64::from(ms))));
    }

    /// Whether the last results, as many as a threshold demands, are all failures or all successes.
    fn has_streak(&self, threshold: u8, of_failures: bool) -> bool {
        let length = if self.config.source == Source::Reports { 1 } else { threshold.max(1).into() };
        let streak =
            self.results.iter().rev().take(length).take_while(|it| (**it == Critical) == of_failures);
        let is_reached = streak.count() == length;
        reach_if(is_reached && length == 255, "a threshold of 255 is reached");
        is_reached
    }

    fn count(&mut self, counted: Option<Status>, now_ms: u64) -> Vec<Notice> {
        let (Config { source, failures, warnings, successes, falls, reap_ms, .. }, before) =
            (self.config, self.status);
        let result = counted.unwrap_or(Critical);
        self.results.push(result);
        let is_held = falls > 0 && self.falls >= falls.into();
        reach_if(before == Critical && is_held && self.has_streak(successes, false), "a flap is suppressed");
        self.status = match (before, result) {
            (_, Critical) if self.has_streak(failures, true) => Critical,
            (Passing, Critical) if self.has_streak(warnings, true) => Warning,
            (Critical, _) if is_held => Critical,
            _ if self.has_streak(successes, false) => result,
            _ => before,
        };
        let has_fallen = self.status == Critical && before != Critical;
        self.falls += usize::from(has_fallen && falls > 0);
        self.due_ms
            .retain(|timer, _| *timer == Timer::Calm || (*timer == Timer::Reap && self.status == Critical));
        self.arm(Timer::Deadline, source == Source::Reports && counted.is_some(), now_ms);
        self.arm(Timer::Reap, has_fallen && reap_ms > 0, now_ms);
        let owes_calm = std::mem::take(&mut self.owes_calm);
        self.arm(Timer::Calm, self.falls > 0 && (result == Critical || owes_calm), now_ms);
        let became = Notice::Became { incarnation: self.incarnation, status: self.status };
        [Notice::Counted(counted)].into_iter().chain((self.status != before).then_some(became)).collect()
    }

    fn fire(&mut self, timer: Timer, now_ms: u64) -> Vec<Notice> {
        self.due_ms.remove(&timer);
        let notice = match timer {
            Timer::Deadline => return self.count(None, now_ms),
            Timer::Next => {
                self.arm(Timer::Deadline, true, now_ms);
                None
            }
            Timer::Calm => {
                self.owes_calm = self.results.last() == Some(&Critical);
                self.falls = if self.owes_calm { self.falls } else { 0 };
                (!self.owes_calm).then_some(Notice::Calm)
            }
            Timer::Reap => {
                self.arm(Timer::Reap, true, now_ms);
                (!self.has_streak(self.config.successes, false)).then_some(Notice::Reap(self.incarnation))
            }
        };
        Vec::from_iter(notice)
    }

    fn awaits_answer(&self) -> bool {
        self.config.source == Source::Probes && self.due_ms.contains_key(&Timer::Deadline)
    }
}

struct Run {
    config: Config,
    check: Driver<Health>,
    out: Vec<Output<Health>>,
    now_ms: u64,
    random: u64,
    due_ms: BTreeMap<Timer, u64>,
    /// The latest incarnation and probe.
    incarnation: u64,
    probe: u64,
    /// `None` while the instance is not registered.
    model: Option<Model>,
}

impl Run {
    fn new(config: Config, status: Status, random: u64) -> Run {
        reach(&config.source);
        let check = Driver::start_checked(&config, NodeId(0), &(), &mut Vec::new());
        let (out, due_ms) = (Vec::new(), BTreeMap::new());
        let mut run =
            Run { config, check, out, now_ms: 0, random, due_ms, incarnation: 40, probe: 9, model: None };
        run.perform(Step::Restart { status });
        run
    }

    fn perform(&mut self, step: Step) {
        let incarnation = |offset| Incarnation(self.incarnation.saturating_add_signed(offset));
        match step {
            Step::Registered { offset, status } => {
                self.request(HealthRequest::Registered {
                    incarnation: incarnation(offset),
                    status,
                    probe: 0,
                });
            }
            Step::Removed { offset } => self.request(HealthRequest::Removed(incarnation(offset))),
            Step::Report { offset, status } => {
                self.request(HealthRequest::Report(incarnation(offset), status))
            }
            Step::Answer { offset, status } => self.answer(offset, status),
            Step::Behave { status, count } => (0..count).for_each(|_| self.behave(status)),
            Step::Wait => self.wait(),
            Step::Restart { status } => {
                self.check = Driver::start_checked(&self.config, NodeId(0), &(), &mut self.out);
                self.due_ms.clear();
                self.incarnation -= 1;
                let incarnation = Incarnation(self.incarnation + 1);
                self.request(HealthRequest::Registered { incarnation, status, probe: self.probe + 1 });
            }
        }
    }

    fn behave(&mut self, status: Status) {
        // A short timer can fire any number of times before the next probe, so the wait is bounded.
        for _ in 0..4 {
            if self.due_ms.contains_key(&Timer::Next) {
                self.wait();
            }
        }
        let earliest_ms = self.due_ms.values().min().map_or(self.now_ms, |due_ms| *due_ms);
        self.now_ms += (earliest_ms - self.now_ms) / 3;
        match self.config.source {
            Source::Probes => self.answer(0, status),
            Source::Reports => self.request(HealthRequest::Report(Incarnation(self.incarnation), status)),
        }
    }

    fn request(&mut self, request: HealthRequest) {
        reach(&request);
        self.check.request(RequestId(0), request, &mut self.out);
        let mut notices = Vec::new();
        match request {
            HealthRequest::Registered { incarnation, status, .. } if incarnation.0 > self.incarnation => {
                self.incarnation = incarnation.0;
                self.model = Some(Model::new(self.config, incarnation, status, self.now_ms));
            }
            HealthRequest::Registered { incarnation, status, .. } => {
                let model =
                    self.model.as_ref().filter(|it| it.incarnation == incarnation && it.status != status);
                notices.extend(model.map(|model| Notice::Became { incarnation, status: model.status }));
            }
            HealthRequest::Removed(incarnation) if incarnation.0 >= self.incarnation => {
                (self.incarnation, self.model) = (incarnation.0, None);
            }
            HealthRequest::Removed(_) => {}
            HealthRequest::Report(incarnation, status) => {
                let model = self.model.as_mut().filter(|it| it.incarnation == incarnation);
                let model = model.filter(|_| self.config.source == Source::Reports);
                let response = if model.is_some() { ReportReply::Counted } else { ReportReply::Unknown };
                reach(&response);
                let reply = Output::Reply { id: RequestId(0), response };
                assert!(
                    self.out.contains(&reply),
                    "RB-S14: expected {response:?} for a report, got {:?}",
                    self.out
                );
                notices.extend(model.into_iter().flat_map(|model| model.count(Some(status), self.now_ms)));
            }
        }
        self.compare(&notices, false);
    }

    fn answer(&mut self, offset: i64, status: Status) {
        let probe = Probe(self.probe.saturating_add_signed(offset));
        self.check.message(INSTANCE, ProbeMessage::Answer(probe, status), &mut self.out);
        let model = self.model.as_mut().filter(|model| model.awaits_answer());
        reach_if(model.is_some() && offset < 0, "a late result is ignored");
        let notices = model.filter(|_| offset == 0).map(|model| model.count(Some(status), self.now_ms));
        self.compare(&notices.unwrap_or_default(), false);
    }

    fn wait(&mut self) {
        let Some((&timer, &due_ms)) = self.due_ms.iter().min_by_key(|(_, due_ms)| **due_ms) else { return };
        reach(&timer);
        self.now_ms = due_ms;
        self.due_ms.remove(&timer);
        self.check.timer(timer, &mut self.out);
        let notices = self.model.as_mut().expect("only a registered check has timers").fire(timer, due_ms);
        self.compare(&notices, timer == Timer::Next);
    }

    /// Performs the check's outputs, and compares them and its state with the model.
    fn compare(&mut self, expected: &[Notice], sends_probe: bool) {
        let (mut notices, mut probes) = (Vec::new(), 0);
        for output in std::mem::take(&mut self.out) {
            match output {
                Output::SetTimer(timer) => self.set(timer),
                Output::CancelTimer(timer) => _ = self.due_ms.remove(&timer),
                Output::Publish(notice) => notices.push(notice),
                Output::Send { to: INSTANCE, message: ProbeMessage::Probe(Probe(probe)) } => {
                    assert!(
                        probe > self.probe,
                        "RB-S14: a probe's id is new; {probe} follows {}",
                        self.probe
                    );
                    (self.probe, probes) = (probe, probes + 1);
                }
                Output::Reply { .. } => {}
                other => panic!("a check has no output {other:?}"),
            }
        }
        let status = self.model.as_ref().map(|model| model.status);
        assert_eq!(
            self.check.machine().status(),
            status,
            "RB-S12, RB-S14, RB-S16: the status follows the thresholds"
        );
        assert_eq!(notices, expected, "RB-S12, RB-S15: a check announces its results, changes and removal");
        assert_eq!(probes, usize::from(sends_probe), "a check sends one probe in each interval");
        notices.iter().for_each(reach);
        let mut due_ms = self.due_ms.clone();
        let is_between_probes =
            self.model.as_ref().is_some_and(|it| it.config.source == Source::Probes && !it.awaits_answer());
        assert_eq!(due_ms.remove(&Timer::Next).is_some(), is_between_probes, "RB-L1: a check keeps probing");
        let expected = self.model.as_ref().map(|model| model.due_ms.clone()).unwrap_or_default();
        assert_eq!(due_ms, expected, "RB-S14-ttl, RB-S15, RB-L4: each timer runs for its configured time");
    }

    fn set(&mut self, timer: Timer) {
        self.random = self.random.wrapping_mul(0x9E37_79B9_7F4A_7C15).wrapping_add(1);
        let ms = self.check.machine().delay_ms(timer, self.random);
        self.due_ms.insert(timer, self.now_ms + ms);
        let Some(model) = self.model.as_ref().filter(|_| timer == Timer::Next) else { return };
        let interval = u64::from(self.config.interval_ms.max(1));
        let longest = if model.status == Critical { 4 * interval } else { interval };
        let has_stayed_critical =
            self.config.failures.checked_add(4).is_some_and(|it| model.has_streak(it, true));
        reach_if(has_stayed_critical, "probes back off");
        let shortest = if has_stayed_critical { longest } else { interval };
        let range = if model.results.is_empty() {
            0..=interval
        } else {
            shortest - shortest / 8..=longest + longest.div_ceil(8)
        };
        assert!(range.contains(&ms), "jitter: the next probe is due in {range:?} ms, got {ms}");
    }
}

#[test]
fn a_health_check_behaves_like_its_model() {
    let required = [Source::ALL, Timer::ALL, ReportReply::ALL, HealthRequest::ALL, Notice::ALL, SITUATIONS];
    check(
        400,
        &required,
        (config(), status(), any::<u64>(), vec(step(), 0..50)),
        |(config, status, random, steps)| {
            let mut run = Run::new(config, status, random);
            steps.into_iter().for_each(|step| run.perform(step));
        },
    );
}
