//! One health check, which probes an instance or waits for its reports, and decides its status.
//!
//! The registry stores every instance's status, so that all servers agree on it. One server runs the check.
//! The check receives the registry's state ([`HealthRequest::Registered`]) and announces status changes
//! ([`Notice::Became`]).
//!
//! * **Thresholds.** Consecutive failures make an instance critical, and consecutive successes make it
//!   recover. The thresholds apply from the first result: a new instance is critical until it has passed.
//! * **Flapping.** An instance that repeatedly becomes critical is held critical until it stops failing for a
//!   while.
//! * **Late results.** A result counts only if it answers the probe in flight. Results of an earlier probe,
//!   of an earlier registration, or from before a server restart are ignored.
//! * **Removal.** An instance that stays critical for [`Config::reap_ms`] is deregistered ([`Notice::Reap`]).
//! * **Jitter.** Checks that start together spread their first probes over one interval ([`Health::delay_ms`]).
//! * **Memory.** A check with its driver takes at most 200 bytes if
//!   [`Driver::shrink_to_fit`](quorate_machine::Driver::shrink_to_fit) is called after each input, and at
//!   most 400 otherwise.
//!
//! Sources: Consul's documentation of health checks; consul#10256 and consul-esm#315 (thresholds that do not
//! hold for the first result, or count twice); consul#2890 (flapping); envoy#4132 (first probes all at once).
//!
//! ```
//! use quorate_core::balance::health::{Config, Health, INSTANCE, Incarnation, Notice, HealthRequest, Status, Timer, ProbeMessage};
//! use quorate_machine::{Driver, NodeId, Output, RequestId};
//!
//! let config = Config { failures: 2, successes: 1, ..Config::default() };
//! let mut out = Vec::new();
//! let mut check = Driver::<Health>::start(&config, NodeId(0), &(), &mut out);
//! let registered = HealthRequest::Registered { incarnation: Incarnation(1), status: Status::Critical, probe: 0 };
//! check.request(RequestId(0), registered, &mut out);
//!
//! // The I/O shell sends the probe and passes the result back.
//! check.timer(Timer::Next, &mut out);
//! let Some(Output::Send { to: INSTANCE, message: ProbeMessage::Probe(probe) }) =
//!     out.iter().find(|output| matches!(output, Output::Send { .. }))
//! else {
//!     panic!("a probe is sent")
//! };
//! let answer = ProbeMessage::Answer(*probe, Status::Passing);
//! check.message(INSTANCE, answer, &mut out);
//! let passing = Notice::Became { incarnation: Incarnation(1), status: Status::Passing };
//! assert!(out.contains(&Output::Publish(passing)));
//! ```

mod message;

pub use message::{
    Config, HealthRequest, INSTANCE, Incarnation, Notice, Probe, ProbeMessage, ReportReply, Source, Status,
    Timer,
};

use quorate_machine::{Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};

/// The health check of one instance. Nothing is persisted: the registry has the status, and counters restart
/// at 0.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Health {
    config: Config,
    /// The latest registration that the check knows of.
    incarnation: Incarnation,
    /// `None` if the instance is not registered.
    status: Option<Status>,
    /// The id of the last probe that was sent.
    probe: Probe,
    /// Whether the last probe still awaits its result.
    is_awaited: bool,
    /// Whether the instance has not been probed since it was registered.
    is_new: bool,
    /// The number of consecutive successes. It is 0 whenever the count of consecutive failures, `failed`, is not.
    good: u8,
    failed: u8,
    /// The flap count: how often the instance has become critical since the last reset.
    falls: u8,
    /// Whether [`Timer::Calm`] fired while the instance was failing. If so, the next result restarts that timer.
    is_restless: bool,
}

impl Health {
    /// The status of the instance; `None` if it is not registered.
    pub fn status(&self) -> Option<Status> {
        self.status
    }

    /// Whether the instance is held critical because it has flapped too often.
    pub fn is_held(&self) -> bool {
        self.config.falls > 0 && self.falls >= self.config.falls && self.status == Some(Status::Critical)
    }

    /// The duration to set for `timer`, in milliseconds. Pass a fresh random number each time.
    ///
    /// The first probe comes at a random point of the first interval. Later probes have a jitter of an eighth
    /// of the interval in either direction. The interval grows up to fourfold while an instance stays
    /// critical.
    pub fn delay_ms(&self, timer: Timer, random: u64) -> u64 {
        let interval = u64::from(self.config.interval_ms.max(1));
        match timer {
            Timer::Next if self.is_new => random % interval,
            Timer::Next => {
                let failures_while_critical = self.failed.saturating_sub(self.config.failures.max(1));
                let backed_off = interval << failures_while_critical.min(2);
                let jitter = random % (backed_off / 4 + 1);
                backed_off - backed_off / 8 + jitter
            }
            Timer::Deadline => self.config.timeout_ms.into(),
            Timer::Calm => self.config.calm_ms.into(),
            Timer::Reap => self.config.reap_ms.into(),
        }
    }

    /// Takes the registry's view of the instance. A new incarnation restarts the check.
    fn register(
        &mut self,
        incarnation: Incarnation,
        status: Status,
        probe: u64,
        effects: &mut Effects<Self>,
    ) {
        // A registration that is not newer restarts nothing.
        if incarnation <= self.incarnation {
            // If the registry has another status for this incarnation, it has missed a notice. Repeat that.
            if incarnation == self.incarnation
                && let Some(current) = self.status
                && current != status
            {
                effects.publish(Notice::Became { incarnation, status: current });
            }
            return;
        }

        self.stop(effects);
        // Probe ids never fall, so a late result for an earlier registration matches no new probe.
        let probe = Probe(self.probe.0.max(probe));
        *self =
            Health { incarnation, status: Some(status), probe, is_new: true, ..Health::new(&self.config) };

        effects.set_timer(match self.config.source {
            Source::Probes => Timer::Next,
            Source::Reports => Timer::Deadline,
        });
        if status == Status::Critical {
            self.arm_reap_timer(effects);
        }
    }

    /// A check whose instance is not registered yet.
    fn new(config: &Config) -> Health {
        Health {
            config: *config,
            incarnation: Incarnation::default(),
            status: None,
            probe: Probe::default(),
            is_awaited: false,
            is_new: false,
            good: 0,
            failed: 0,
            falls: 0,
            is_restless: false,
        }
    }

    /// Marks the instance as not registered, abandons the probe in flight, and cancels all timers.
    fn stop(&mut self, effects: &mut Effects<Self>) {
        self.status = None;
        self.is_awaited = false;
        for timer in [Timer::Next, Timer::Deadline, Timer::Calm, Timer::Reap] {
            effects.cancel_timer(timer);
        }
    }

    fn arm_reap_timer(&self, effects: &mut Effects<Self>) {
        if self.config.reap_ms > 0 {
            effects.set_timer(Timer::Reap);
        }
    }

    /// Sends the next probe and starts its timeout, unless the instance is not registered or a probe is in flight.
    fn probe(&mut self, effects: &mut Effects<Self>) {
        if self.status.is_some() && !self.is_awaited {
            self.probe.0 += 1;
            self.is_awaited = true;
            self.is_new = false;
            effects.send(INSTANCE, ProbeMessage::Probe(self.probe));
            effects.set_timer(Timer::Deadline);
        }
    }

    /// Counts a probe result or a report towards the thresholds, and updates the status. `None` is a timeout.
    fn count(&mut self, result: Option<Status>, effects: &mut Effects<Self>) {
        let Some(before) = self.status else { return };
        effects.publish(Notice::Counted(result));

        let result = result.unwrap_or(Status::Critical);
        let has_failed = result == Status::Critical;
        // `good` and `failed` count consecutive results.
        if has_failed {
            self.good = 0;
            self.failed = self.failed.saturating_add(1);
        } else {
            self.good = self.good.saturating_add(1);
            self.failed = 0;
        }

        let status = self.next_status(before, result);
        if status != before {
            self.status = Some(status);
            effects.publish(Notice::Became { incarnation: self.incarnation, status });
            if status == Status::Critical {
                self.falls = self.falls.saturating_add(1);
                self.arm_reap_timer(effects);
            } else if before == Status::Critical {
                effects.cancel_timer(Timer::Reap);
            }
        }

        // The flap count is reset only after a whole period without failures.
        // `falls` counts the changes to critical. `is_restless` means that the last period ended while the instance
        // was failing.
        let counts_flaps = self.falls > 0 && self.config.falls > 0;
        if counts_flaps && (has_failed || self.is_restless) {
            self.is_restless = false;
            effects.set_timer(Timer::Calm);
        }
    }

    /// The instance's new status, given its previous status and a result that is already in the counters.
    fn next_status(&self, before: Status, result: Status) -> Status {
        let Config { source, failures, warnings, successes, .. } = self.config;
        // An instance's own report takes effect at once.
        let threshold = |threshold: u8| if source == Source::Reports { 1 } else { threshold.max(1) };

        // `failed` and `good` count consecutive results. `is_held` means that flap damping keeps the instance
        // critical.
        if self.failed >= threshold(failures) {
            Status::Critical
        } else if self.failed >= threshold(warnings) && before == Status::Passing {
            Status::Warning
        } else if self.good >= threshold(successes) && !self.is_held() {
            result
        } else {
            before
        }
    }

    /// Whether the instance has had enough consecutive successes to recover. Flap damping may still keep it critical.
    fn has_recovered(&self) -> bool {
        let needed = match self.config.source {
            Source::Reports => 1,
            Source::Probes => self.config.successes.max(1),
        };
        self.good >= needed
    }

    fn end_probe(&mut self, effects: &mut Effects<Self>) {
        self.is_awaited = false;
        effects.cancel_timer(Timer::Deadline);
    }

    /// Handles a timer: sends a probe, counts a timeout as a failure, resets the flap count, or asks for deregistration.
    fn on_timer(&mut self, timer: Timer, effects: &mut Effects<Self>) {
        match timer {
            Timer::Next => self.probe(effects),
            Timer::Deadline => {
                self.is_awaited = false;
                self.count(None, effects);
                if self.status.is_some() && self.config.source == Source::Probes {
                    effects.set_timer(Timer::Next);
                }
            }
            // The last result was a failure, so the instance is not stable yet. The next result restarts the
            // timer.
            Timer::Calm if self.failed > 0 => self.is_restless = true,
            Timer::Calm => {
                self.falls = 0;
                effects.publish(Notice::Calm);
            }
            // The `Reap` notice repeats until the registry removes the instance. It is not sent for an
            // instance that has recovered and is critical only because of flap damping.
            Timer::Reap if self.status == Some(Status::Critical) => {
                if !self.has_recovered() {
                    effects.publish(Notice::Reap(self.incarnation));
                }
                self.arm_reap_timer(effects);
            }
            Timer::Reap => {}
        }
    }
}

impl Machine for Health {
    type Config = Config;
    type Message = ProbeMessage;
    type Write = ();
    type Durable = ();
    type Request = HealthRequest;
    type Response = ReportReply;
    type Notice = Notice;
    type TimerKind = Timer;

    fn recover(config: &Config, _: NodeId, (): &()) -> Self {
        Health::new(config)
    }

    /// Dispatches an input. Requests about an earlier registration, and results of an earlier probe, change nothing.
    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { request: HealthRequest::Registered { incarnation, status, probe }, .. } => {
                self.register(incarnation, status, probe, effects);
            }
            Input::Request { request: HealthRequest::Removed(incarnation), .. } => {
                if incarnation >= self.incarnation {
                    self.incarnation = incarnation;
                    self.stop(effects);
                }
            }
            Input::Request { id, request: HealthRequest::Report(incarnation, status) } => {
                let is_known = self.status.is_some() && incarnation == self.incarnation;
                if is_known && self.config.source == Source::Reports {
                    self.count(Some(status), effects);
                    effects.set_timer(Timer::Deadline);
                    effects.reply(id, ReportReply::Counted);
                } else {
                    effects.reply(id, ReportReply::Unknown);
                }
            }
            Input::Message { message: ProbeMessage::Answer(probe, status), .. } => {
                if self.is_awaited && probe == self.probe {
                    self.end_probe(effects);
                    self.count(Some(status), effects);
                    effects.set_timer(Timer::Next);
                }
            }
            Input::Timer(timer) => self.on_timer(timer, effects),
            // A `Probe` message is addressed to the instance, so the check ignores it.
            Input::Start | Input::Message { message: ProbeMessage::Probe(_), .. } => {}
        }
    }

    fn persist((): &mut (), (): &()) {}

    fn check_invariants(&self) {
        let Health { good, failed, is_awaited, status, .. } = self;
        assert!(
            *good == 0 || *failed == 0,
            "{good} consecutive successes and {failed} consecutive failures at once"
        );
        assert!(!is_awaited || status.is_some(), "a probe is in flight for an unregistered instance");
    }
}
