//! The history of a run: the registry, what the check was told and what it has announced.

use super::machine::Party;
use quorate::world::{Ghost, Observation};
use quorate_core::balance::health::{HealthRequest, Incarnation, Notice, Probe, ProbeMessage, Status};
use quorate_machine::NodeId;
use serde::Serialize;

/// The history.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct History {
    /// The latest registration, with its status; `None`: it has ended. The registry remembers this over a restart of the check.
    pub registry: (Incarnation, Option<Status>),
    /// The latest registration that the check was told of since it started.
    pub told: Incarnation,
    /// The status by the check's announcements.
    pub status: Option<Status>,
    /// The number of probes, and the last one.
    pub probes: (u8, Probe),
    /// The check waits for a result of the last probe.
    pub is_awaited: bool,
    /// The instance's answer to the last probe.
    pub answer: Option<Status>,
    /// Every result that counted since the registration, and the status after it.
    pub results: Vec<(Status, Status)>,
    /// How often the instance became critical since the last calm.
    pub falls: u8,
    /// While it is critical: the number of results when that began.
    pub critical_since: Option<u8>,
    /// Its removal was asked for.
    pub is_reaped: bool,
}

impl History {
    /// The check begins anew, with this registration.
    fn begin(&mut self, told: Incarnation, status: Option<Status>) {
        let (registry, probes, answer) = (self.registry, self.probes, self.answer);
        let critical_since = (status == Some(Status::Critical)).then_some(0);
        *self = History { registry, told, status, probes, answer, critical_since, ..History::default() };
    }

    fn hear(&mut self, order: &HealthRequest) {
        match *order {
            HealthRequest::Registered { incarnation, status, .. } => {
                if incarnation > self.registry.0 {
                    self.registry = (incarnation, Some(status));
                }
                if incarnation > self.told {
                    self.begin(incarnation, Some(status));
                }
            }
            HealthRequest::Removed(incarnation) => {
                if incarnation >= self.registry.0 {
                    self.registry = (incarnation, None);
                }
                if incarnation >= self.told {
                    self.begin(incarnation, None);
                }
            }
            HealthRequest::Report(..) => {}
        }
    }

    fn learn(&mut self, notice: &Notice) {
        match *notice {
            Notice::Counted(result) => {
                self.is_awaited = false;
                let status = self.status.unwrap_or(Status::Critical);
                self.results.push((result.unwrap_or(Status::Critical), status));
            }
            Notice::Became { incarnation, status } => {
                if let Some(last) = self.results.last_mut() {
                    last.1 = status;
                }
                if self.registry.0 == incarnation {
                    self.registry.1 = Some(status);
                }
                // Said again, because the registry had another one.
                if self.status.replace(status) == Some(status) {
                    return;
                }
                if status == Status::Critical {
                    self.falls += 1;
                    self.critical_since = Some(self.results.len() as u8);
                } else {
                    self.critical_since = None;
                }
            }
            Notice::Calm => self.falls = 0,
            Notice::Reap(_) => self.is_reaped = true,
        }
    }
}

impl Ghost<Party> for History {
    fn observe(&mut self, _: NodeId, seen: &Observation<Party>) {
        match seen {
            Observation::Requested { request, .. } => self.hear(request),
            Observation::Published(notice) => self.learn(notice),
            Observation::Sent { message: ProbeMessage::Probe(probe), .. } => {
                self.probes = (self.probes.0 + 1, *probe);
                (self.is_awaited, self.answer) = (true, None);
            }
            Observation::Sent { message: ProbeMessage::Answer(probe, status), .. }
                if *probe == self.probes.1 =>
            {
                self.answer = Some(*status);
            }
            Observation::Crashed => self.begin(Incarnation::default(), None),
            _ => {}
        }
    }
}

#[doc(hidden)]
pub use crate::renamed::health_history::*;
