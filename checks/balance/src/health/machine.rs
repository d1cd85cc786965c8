//! The health check and its instance, as the two nodes of a world.

use super::planted::{Planted, Setup};
use quorate::{world::Role, wrapper::Wrapper};
use quorate_core::balance::health::{
    self, Health, HealthRequest, INSTANCE, Notice, Probe, ProbeMessage, ReportReply, Status,
};
use quorate_machine::{Effect, Effects, Input, Labelled, Machine, NodeId};
use serde::{Deserialize, Serialize};

/// The production health check, wrapped in a layer that can inject a planted defect.
pub type Core = Wrapper<Health, Planted>;

/// The id of the node that runs the health check.
pub const CHECK: NodeId = NodeId(0);

/// The timers of the check and of the instance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// A timer of the check.
    Check(health::Timer),
    /// The instance answers the last probe with this status.
    Answer(Status),
}

/// A node of the world: the check or its instance.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Party {
    /// The check.
    Check(Core),
    /// The instance.
    Instance(Instance),
}

/// An instance that answers each probe at most once, with any status, at any time.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Instance {
    /// The last probe that the instance has received.
    last: Probe,
    /// Whether the instance has yet to answer the last probe.
    owes: bool,
}

/// The role of node `id`. Only the check gets requests, and only the check can crash.
pub fn role(_: &Setup, id: NodeId) -> Role {
    match id {
        CHECK => Role { name: "check", ..Role::REPLICA },
        _ => Role { name: "instance", is_asked: false, crashes: false, ..Role::CLIENT },
    }
}

impl Party {
    /// The production health check on this node; `None` if this node is the instance.
    pub fn health(&self) -> Option<&Health> {
        match self {
            Party::Check(check) => Some(check.inner()),
            Party::Instance(_) => None,
        }
    }
}

impl Machine for Party {
    type Config = Setup;
    type Message = ProbeMessage;
    type Write = ();
    type Durable = ();
    type Request = HealthRequest;
    type Response = ReportReply;
    type Notice = Notice;
    type TimerKind = Timer;

    fn recover(setup: &Setup, id: NodeId, (): &()) -> Self {
        match id {
            CHECK => Party::Check(Core::recover(setup, id, &())),
            _ => Party::Instance(Instance::default()),
        }
    }

    fn trace_label(item: Labelled<'_, Self>, _: &dyn Fn(NodeId) -> String) -> Option<String> {
        let Labelled::Timer(timer) = item else { return None };
        Some(match timer {
            Timer::Check(health::Timer::Next) => "the next probe is due".to_owned(),
            Timer::Check(health::Timer::Deadline) => "the deadline for a result passes".to_owned(),
            Timer::Check(health::Timer::Calm) => "a period without failures ends".to_owned(),
            Timer::Check(health::Timer::Reap) => "the time limit for a critical instance passes".to_owned(),
            Timer::Answer(status) => format!("answers the last probe with {status:?}"),
        })
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match self {
            Party::Check(check) => {
                let Some(input) = inward(input) else { return };
                let mut inside = Effects::default();
                check.handle(input, &mut inside);
                inside.drain().for_each(|effect| outward(effect, effects));
            }
            Party::Instance(instance) => instance.take(&input, effects),
        }
    }

    fn persist((): &mut (), (): &()) {}

    fn check_invariants(&self) {
        if let Party::Check(check) = self {
            check.check_invariants();
        }
    }
}

impl Instance {
    fn take(&mut self, input: &Input<Party>, effects: &mut Effects<Party>) {
        match input {
            Input::Message { message: ProbeMessage::Probe(probe), .. } if *probe > self.last => {
                *self = Instance { last: *probe, owes: true };
                ANSWERS.into_iter().for_each(|answer| effects.set_timer(answer));
            }
            Input::Timer(Timer::Answer(status)) => {
                self.owes = false;
                effects.send(CHECK, ProbeMessage::Answer(self.last, *status));
                ANSWERS.into_iter().for_each(|answer| effects.cancel_timer(answer));
            }
            _ => {}
        }
    }
}

const ANSWERS: [Timer; 3] =
    [Timer::Answer(Status::Passing), Timer::Answer(Status::Warning), Timer::Answer(Status::Critical)];

fn inward(input: Input<Party>) -> Option<Input<Core>> {
    Some(match input {
        Input::Start => Input::Start,
        Input::Message { from, message } => Input::Message { from, message },
        Input::Timer(Timer::Check(timer)) => Input::Timer(timer),
        Input::Timer(Timer::Answer(_)) => return None,
        Input::Request { id, request } => Input::Request { id, request },
    })
}

fn outward(effect: Effect<Core>, effects: &mut Effects<Party>) {
    match effect {
        Effect::Send { to, message } => {
            assert_eq!(to, INSTANCE, "the check must send only to its instance");
            effects.push(Effect::Send { to, message });
        }
        Effect::Reply { id, response } => effects.push(Effect::Reply { id, response }),
        Effect::Publish(notice) => effects.push(Effect::Publish(notice)),
        Effect::SetTimer(timer) => effects.push(Effect::SetTimer(Timer::Check(timer))),
        Effect::CancelTimer(timer) => effects.push(Effect::CancelTimer(Timer::Check(timer))),
        Effect::Persist(()) | Effect::Barrier => {}
    }
}
