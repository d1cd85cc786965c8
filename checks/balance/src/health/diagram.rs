//! The explorer's view of a run: the instance's status as its check sees it, and labels for messages and
//! requests.

use super::{
    history::History,
    machine::{CHECK, Party},
};
use quorate::{
    trace::Mark,
    world::{Event, Scope, World},
};
use quorate_core::balance::health::{HealthRequest, ProbeMessage, Status};

/// The intervals on the explorer's timeline that begin or end with this step.
pub fn marks(
    _: &Scope<Party, History>,
    _: &World<Party, History>,
    _: &Event<Party>,
    after: &World<Party, History>,
) -> Vec<Mark> {
    let health = after.node(CHECK).driver().and_then(|driver| driver.machine().health());
    let what = health.and_then(|health| {
        let held = if health.is_held() { "held " } else { "" };
        Some(format!("{held}{}", label(health.status()?)))
    });
    vec![Mark::Becomes { actor: "check0".to_owned(), what }]
}

/// The label of a message.
pub fn called(message: &ProbeMessage) -> String {
    match message {
        ProbeMessage::Probe(probe) => format!("probe {}", probe.0),
        ProbeMessage::Answer(probe, status) => format!("answer {}: {}", probe.0, label(*status)),
    }
}

/// The label of a request in the explorer. It is a verb phrase that completes "the check is asked to ...".
pub fn asked(request: &HealthRequest) -> String {
    match request {
        HealthRequest::Registered { incarnation, status, .. } => {
            format!("check registration {}, {}", incarnation.0, label(*status))
        }
        HealthRequest::Removed(incarnation) => format!("forget registration {}", incarnation.0),
        HealthRequest::Report(incarnation, status) => {
            format!("take a report of registration {}: {}", incarnation.0, label(*status))
        }
    }
}

pub(crate) fn label(status: Status) -> &'static str {
    match status {
        Status::Passing => "passing",
        Status::Warning => "in warning",
        Status::Critical => "critical",
    }
}
