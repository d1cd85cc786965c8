//! The three nodes of the world: the production health check, the instance, and the production catalog.
//!
//! The catalog answers every message with the instance's record. The check also reads that record periodically,
//! because nothing else tells it that a command was lost.

use super::counters;
use crate::health::listing::{Command, Listing, Record};
use quorate_core::balance::health::{
    self, Config, Health, HealthRequest, INSTANCE, Incarnation, Notice, ProbeMessage, Status,
};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, RequestId};
use serde::{Deserialize, Serialize};

pub(super) const CHECK: NodeId = NodeId(0);
pub(super) const CATALOG: NodeId = NodeId(2);

/// The file that the traces of a defect link to.
pub(super) const FILE: &str = file!();

/// A planted livelock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) enum Defect {
    /// Successes restart the timer `Calm` too, so flap damping never ends.
    CalmRestarted,
    /// The check does not repeat a status that the catalog has missed.
    ReportedOnce,
    /// Each failure restarts the timer `Reap`, so it never fires.
    ReapRestarted,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Setup {
    pub(super) health: Config,
    pub(super) defect: Option<Defect>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Message {
    Probe(ProbeMessage),
    /// To the catalog: a request for the record.
    Read,
    /// To the catalog.
    Command(Command),
    /// From the catalog.
    Record(Option<Record>),
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Timer {
    Check(health::Timer),
    /// The check reads the record.
    Read,
    /// The instance fails if it is up, and recovers if it is down.
    FailOrRecover,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) enum Party {
    Check(Check),
    Instance { is_up: bool },
    Catalog(Listing),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct Check {
    health: Health,
    /// The last registration that the check has received.
    incarnation: Incarnation,
    defect: Option<Defect>,
}

impl Machine for Party {
    type Config = Setup;
    type Message = Message;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = Timer;

    #[inline]
    fn recover(setup: &Setup, id: NodeId, (): &()) -> Self {
        match id {
            CHECK => Party::Check(Check {
                health: Health::recover(&setup.health, id, &()),
                incarnation: Incarnation::default(),
                defect: setup.defect,
            }),
            INSTANCE => Party::Instance { is_up: true },
            _ => Party::Catalog(Listing::new()),
        }
    }

    #[inline]
    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match (self, input) {
            (Party::Check(check), input) => check.handle(input, effects),
            (Party::Instance { .. }, Input::Start) => effects.set_timer(Timer::FailOrRecover),
            (Party::Instance { is_up }, Input::Timer(timer)) => {
                *is_up = !*is_up;
                effects.set_timer(timer);
            }
            (
                Party::Instance { is_up },
                Input::Message { message: Message::Probe(ProbeMessage::Probe(probe)), .. },
            ) => {
                let status = if *is_up { Status::Passing } else { Status::Critical };
                effects.send(CHECK, Message::Probe(ProbeMessage::Answer(probe, status)));
            }
            (Party::Catalog(listing), Input::Message { message, .. }) => {
                if let Message::Command(command) = message {
                    listing.apply(command);
                }
                effects.send(CHECK, Message::Record(listing.record()));
            }
            (Party::Instance { .. } | Party::Catalog(_), _) => {}
        }
    }

    #[inline]
    fn persist((): &mut (), (): &()) {}

    #[inline]
    fn check_invariants(&self) {
        if let Party::Check(check) = self {
            check.health.check_invariants();
        }
    }
}

impl Check {
    #[inline]
    fn handle(&mut self, input: Input<Party>, effects: &mut Effects<Party>) {
        let input = match input {
            Input::Start | Input::Timer(Timer::Read) => {
                effects.set_timer(Timer::Read);
                return effects.send(CATALOG, Message::Read);
            }
            Input::Timer(Timer::Check(timer)) => Input::Timer(timer),
            Input::Message { from, message: Message::Probe(message) } => Input::Message { from, message },
            Input::Message { message: Message::Record(Some(record)), .. } => {
                self.incarnation = record.incarnation;
                Input::Request { id: RequestId(0), request: record.request() }
            }
            Input::Message { message: Message::Record(None), .. } => {
                Input::Request { id: RequestId(0), request: HealthRequest::Removed(self.incarnation) }
            }
            _ => return,
        };
        let is_muted = self.defect == Some(Defect::ReportedOnce) && matches!(input, Input::Request { .. });
        for effect in counters::step(&mut self.health, &input) {
            match effect {
                Effect::Send { to, message } => {
                    effects.push(Effect::Send { to, message: Message::Probe(message) })
                }
                Effect::SetTimer(timer) => effects.push(Effect::SetTimer(Timer::Check(timer))),
                Effect::CancelTimer(timer) => effects.push(Effect::CancelTimer(Timer::Check(timer))),
                Effect::Publish(notice) if !is_muted => self.report(notice, effects),
                Effect::Publish(_) | Effect::Reply { .. } | Effect::Persist(()) | Effect::Barrier => {}
            }
        }
    }

    #[inline]
    fn report(&self, notice: Notice, effects: &mut Effects<Party>) {
        if let Some(command) = Command::of(notice) {
            effects.send(CATALOG, Message::Command(command));
        }
        let is_critical = self.health.status() == Some(Status::Critical);
        match (self.defect, notice) {
            (Some(Defect::CalmRestarted), Notice::Counted(_)) if self.health.is_held() => {
                effects.set_timer(Timer::Check(health::Timer::Calm));
            }
            (Some(Defect::ReapRestarted), Notice::Counted(None | Some(Status::Critical))) if is_critical => {
                effects.set_timer(Timer::Check(health::Timer::Reap));
            }
            _ => {}
        }
    }
}

/// The label of a message in diagrams.
#[inline]
pub(super) fn label(message: &Message) -> String {
    match message {
        Message::Probe(ProbeMessage::Probe(_)) => "Probe".to_owned(),
        Message::Probe(ProbeMessage::Answer(_, status)) => format!("Answer: {status:?}"),
        Message::Read => "Read".to_owned(),
        Message::Command(Command::Report(_, status)) => format!("Report: {status:?}"),
        Message::Command(Command::Deregister(_)) => "Deregister".to_owned(),
        Message::Record(Some(record)) => format!("Record: {:?}", record.status),
        Message::Record(None) => "Record: none".to_owned(),
    }
}
