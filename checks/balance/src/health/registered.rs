//! A model that composes the production health check and the production catalog.
//!
//! A run has two phases. In the first, anything may happen a bounded number of times: passing and failing
//! results, timers, restarts, lost commands and a new registration. Commands arrive in any order. In the
//! second phase the instance stays up or stays down, and time passes in rounds. A round has one result, and
//! each timer that runs through the whole round fires in it. Commands arrive before the next round. These
//! rounds are the fairness assumption under which RB-L1 and RB-L4 are evaluated at the end of a run.
//!
//! A probe and its answer are one step here. The world of `health/machine.rs` covers late answers.

mod reason;

use super::listing::{Command, Listing, Record};
use super::scopes::config;
use crate::PROTOCOL;
use quorate::check::Search;
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate_core::balance::health::{
    Health, HealthRequest, INSTANCE, Incarnation, ProbeMessage, Source, Status, Timer,
};
use quorate_flat::Set;
use quorate_machine::{Driver, NodeId, Output, RequestId};
use quorate_spec::{Claims, Kind, Spec, Tier};
use serde::{Serialize, Serializer};
use stateright::Model;

/// Registers a search for each source of results.
#[inline]
pub(crate) fn register(registry: &mut Registry) {
    for (source, name, says) in [
        (Source::Probes, "probes", "a probing check and the catalog, until the instance stays up or down"),
        (Source::Reports, "reports", "a TTL check and the catalog, until the instance stays up or down"),
    ] {
        let search = Search::new(PROTOCOL, "registered", Registered(source), Form::serde());
        registry
            .add(search.scope(name, says).bound("scope", Registered(source).bounds()).in_tier(Tier::Full));
    }
}

/// The number of rounds in the second phase of a run. Two rounds reach a success or failure threshold. In the
/// third, flap damping ends or the instance is removed.
const ROUNDS: u8 = 3;

/// The model: the catalog, and one instance whose health check uses this source (probes or TTL reports).
#[derive(Clone, Debug)]
struct Registered(Source);

impl Registered {
    /// The number of events in the first phase of a run, not counting deliveries of commands and updates. A
    /// TTL check needs fewer events, because it has no thresholds.
    #[inline]
    fn events(&self) -> u8 {
        if self.0 == Source::Probes { 5 } else { 4 }
    }
}

/// The state of the check and the catalog.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct State {
    #[serde(serialize_with = "with_timers")]
    check: Driver<Health>,
    listing: Listing,
    /// The commands in flight, sorted.
    sent: Vec<Sent>,
    /// The last registration that the check has received.
    told: Incarnation,
    /// Whether the check must read the record again, because the record has changed or a command has ended.
    is_owed: bool,
    /// Whether the instance has sent a report since the TTL deadline timer was last set.
    is_renewed: bool,
    /// The health of the instance in the second phase; `None` in the first.
    stays: Option<Status>,
    /// Whether the removal of the current registration was requested in the first phase.
    is_given_up: bool,
    /// The number of events left in the first phase, or of rounds left in the second.
    left: u8,
    /// The events that must still happen in the current round.
    due: Set<Event>,
}

/// A command in flight.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
struct Sent {
    command: Command,
    /// The registration that the check was tracking when it sent the command.
    about: Incarnation,
    /// Whether the check still waits for the command's outcome. A restart of the check clears this flag.
    is_awaited: bool,
}

/// One step of the check, the catalog or their environment.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
enum Event {
    /// The instance answers a probe as passing, or sends a passing TTL report.
    Pass,
    /// The instance is silent until the deadline.
    Fail,
    /// The flap-damping timer or the removal timer fires.
    Fire(Timer),
    /// The server of the check restarts.
    Restart,
    /// The owner removes the instance and registers it again.
    Replace,
    /// Drops the in-flight command at this index.
    Lose(usize),
    /// Applies the in-flight command at this index to the catalog.
    Apply(usize),
    /// The check receives the catalog's current record.
    Tell,
    /// Starts the second phase of the run, in which the instance's health stays at this status.
    Settle(Status),
    /// The next round begins.
    Round,
}

#[inline]
fn start(source: Source) -> Driver<Health> {
    Driver::start_checked(&config(source), NodeId(0), &(), &mut Vec::new())
}

fn with_timers<S: Serializer>(check: &Driver<Health>, serializer: S) -> Result<S::Ok, S::Error> {
    (check.machine(), check.armed()).serialize(serializer)
}

impl State {
    #[inline]
    fn record(&self) -> Option<Record> {
        self.listing.record()
    }

    /// Changes the catalog. A change to the record wakes the check, which watches it.
    #[inline]
    fn write(&mut self, change: impl FnOnce(&mut Listing)) {
        let before = self.record();
        change(&mut self.listing);
        self.is_owed |= self.record() != before;
    }

    #[inline]
    fn tell(&mut self) {
        let request = self.record().map_or(HealthRequest::Removed(self.told), Record::request);
        self.told = self.record().map_or(self.told, |record| record.incarnation);
        self.is_owed = false;
        self.drive(|check, out| check.request(RequestId(0), request, out));
    }

    /// Gives the check an input and applies its outputs. Returns the message that it sends to the instance,
    /// if any.
    #[inline]
    fn drive(
        &mut self,
        input: impl FnOnce(&mut Driver<Health>, &mut Vec<Output<Health>>),
    ) -> Option<ProbeMessage> {
        let (mut outputs, mut sent_message) = (Vec::new(), None);
        input(&mut self.check, &mut outputs);
        for output in outputs {
            match output {
                Output::SetTimer(timer) | Output::CancelTimer(timer) => {
                    self.due.remove(&Event::Fire(timer));
                    self.is_renewed &= timer != Timer::Deadline;
                }
                Output::Send { message, .. } => sent_message = Some(message),
                Output::Publish(notice) => {
                    let sent = |command| Sent { command, about: self.told, is_awaited: true };
                    self.sent.extend(Command::of(notice).map(sent));
                }
                _ => {}
            }
        }
        sent_message
    }

    #[inline]
    fn fire(&mut self, timer: Timer) -> Option<ProbeMessage> {
        self.drive(|check, out| check.timer(timer, out))
    }

    #[inline]
    fn pass(&mut self, source: Source) {
        if source == Source::Reports {
            self.is_renewed = self.check.machine().status().is_some();
            let request = HealthRequest::Report(self.told, Status::Passing);
            self.drive(|check, out| check.request(RequestId(0), request, out));
        } else if let Some(ProbeMessage::Probe(probe)) = self.fire(Timer::Next) {
            self.drive(|check, out| {
                check.message(INSTANCE, ProbeMessage::Answer(probe, Status::Passing), out)
            });
        }
    }

    #[inline]
    fn restart(&mut self, source: Source) {
        self.check = start(source);
        self.sent.iter_mut().for_each(|sent| sent.is_awaited = false);
        self.tell();
    }

    #[inline]
    fn settle(&mut self, status: Status) {
        let mut removals = self.sent.iter().filter(|sent| matches!(sent.command, Command::Deregister(_)));
        self.is_given_up =
            self.record().is_none_or(|record| removals.any(|sent| sent.about == record.incarnation));
        (self.stays, self.left) = (Some(status), ROUNDS);
    }

    #[inline]
    fn begin_round(&mut self) {
        let is_up = self.stays == Some(Status::Passing);
        self.due = self.timers().chain([if is_up { Event::Pass } else { Event::Fail }]).collect();
        self.left -= 1;
        // RB-L1 assumes that the removal period is long enough for the instance to reach the success
        // threshold, so the removal timer may fire only in the last round.
        if is_up && self.left > 0 {
            self.due.remove(&Event::Fire(Timer::Reap));
        }
    }

    /// One `Fire` event for each of the flap-damping and removal timers that is armed.
    #[inline]
    fn timers(&self) -> impl Iterator<Item = Event> {
        [Timer::Calm, Timer::Reap]
            .into_iter()
            .filter(|timer| self.check.armed().contains(timer))
            .map(Event::Fire)
    }
}

impl Model for Registered {
    type State = State;
    type Action = Event;

    #[inline]
    fn init_states(&self) -> Vec<State> {
        let mut state = State {
            check: start(self.0),
            listing: Listing::new(),
            sent: Vec::new(),
            told: Incarnation::default(),
            is_owed: false,
            is_renewed: false,
            stays: None,
            is_given_up: false,
            left: self.events(),
            due: Set::new(),
        };
        state.tell();
        vec![state]
    }

    #[inline]
    fn actions(&self, state: &State, events: &mut Vec<Event>) {
        events.extend((0..state.sent.len()).map(Event::Apply));
        events.extend(state.is_owed.then_some(Event::Tell));
        events.extend(state.due.iter());
        if state.stays.is_some() {
            let is_quiet = state.sent.is_empty() && !state.is_owed && state.due.is_empty();
            events.extend((is_quiet && state.left > 0).then_some(Event::Round));
            return;
        }
        events.extend([Status::Passing, Status::Critical].map(Event::Settle));
        if state.left > 0 {
            events.extend([Event::Pass, Event::Fail, Event::Restart, Event::Replace]);
            events.extend(state.timers().chain((0..state.sent.len()).map(Event::Lose)));
        }
    }

    #[inline]
    fn next_state(&self, state: &State, event: Event) -> Option<State> {
        let mut next = state.clone();
        next.due.remove(&event);
        if state.stays.is_none() && !matches!(event, Event::Apply(_) | Event::Tell | Event::Settle(_)) {
            next.left -= 1;
        }
        match event {
            Event::Pass => next.pass(self.0),
            Event::Fail => {
                next.fire(Timer::Next);
                next.fire(Timer::Deadline);
            }
            Event::Fire(timer) => _ = next.fire(timer),
            Event::Restart => next.restart(self.0),
            Event::Replace => next.write(Listing::replace),
            Event::Lose(at) => next.is_owed |= next.sent.remove(at).is_awaited,
            Event::Apply(at) => {
                next.write(|listing| listing.apply(state.sent[at].command));
                next.is_owed |= next.sent.remove(at).is_awaited;
            }
            Event::Tell => next.tell(),
            Event::Settle(status) => next.settle(status),
            Event::Round => next.begin_round(),
        }
        next.sent.sort();
        Some(next)
    }
}

impl Spec for Registered {
    #[inline]
    fn runs_code(&self) -> bool {
        true
    }

    #[inline]
    fn bounds(&self) -> String {
        format!("1 instance, {} events of any kind, then {ROUNDS} fair rounds", self.events())
    }

    #[inline]
    fn kinds(&self) -> Vec<Kind> {
        ["Result", "Fire", "Restart", "Replace", "Lose", "Apply", "Tell", "Settle", "Round"].map(Kind).into()
    }

    #[inline]
    fn kind(&self, event: &Event) -> Kind {
        Kind(match event {
            Event::Pass | Event::Fail => "Result",
            Event::Fire(_) => "Fire",
            Event::Restart => "Restart",
            Event::Replace => "Replace",
            Event::Lose(_) => "Lose",
            Event::Apply(_) => "Apply",
            Event::Tell => "Tell",
            Event::Settle(_) => "Settle",
            Event::Round => "Round",
        })
    }

    #[inline]
    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .at_end(
                "RB-L1",
                "readmission: an instance that stays healthy is eventually passing in the registry",
                is_admitted,
            )
            .because(reason::is_settled)
            .when(|_, state| state.stays == Some(Status::Passing) && !state.is_given_up)
            .at_end(
                "RB-L4",
                "reaping: the registry eventually removes an instance that stays down",
                is_reaped,
            )
            .because(reason::is_settled)
            .when(|_, state| state.stays == Some(Status::Critical))
            .always_step(
                "RB-S14-command",
                "a late command of a check does not affect a later incarnation",
                keeps_the_record,
            )
            .because(reason::keeps_the_record)
            .when_step(is_late);
        if self.0 == Source::Reports {
            claims
                .always_step(
                    "RB-S14-ttl",
                    "a deadline from before the last report has no effect",
                    keeps_the_status,
                )
                .because(reason::keeps_the_status)
                .when_step(|_, before, event, _| {
                    *event == Event::Fail && before.check.machine().status() == Some(Status::Passing)
                });
        }
    }
}

/// RB-L1: the instance is passing in the catalog. The claim does not apply if removal was requested before
/// the instance recovered. Compare haproxy#1234 and consul-esm#101.
#[inline]
fn is_admitted(_: &Registered, state: &State) -> bool {
    state.record().is_some_and(|record| record.status == Status::Passing)
}

/// RB-L4: the catalog has removed the instance, as with Consul's `deregister_critical_service_after`.
#[inline]
fn is_reaped(_: &Registered, state: &State) -> bool {
    state.record().is_none()
}

/// RB-S14 for commands: a late command leaves the catalog unchanged.
#[inline]
fn keeps_the_record(_: &Registered, before: &State, _: &Event, after: &State) -> bool {
    before.listing == after.listing
}

/// RB-S14 for timers: a TTL deadline that was set before the last report leaves the status unchanged. Compare
/// consul#4742.
#[inline]
fn keeps_the_status(_: &Registered, before: &State, _: &Event, after: &State) -> bool {
    !before.is_renewed || before.check.machine().status() == after.check.machine().status()
}

#[inline]
fn is_late(_: &Registered, before: &State, event: &Event, _: &State) -> bool {
    let Event::Apply(at) = event else { return false };
    before.record().is_some_and(|record| record.incarnation > before.sent[*at].about)
}
