//! The history of a run: the registry's view, the check's inputs, and the check's announcements.

use super::machine::Party;
use quorate::world::{Ghost, Observation};
use quorate_core::balance::health::{HealthRequest, Incarnation, Notice, Probe, ProbeMessage, Status};
use quorate_machine::NodeId;
use serde::Serialize;

/// The history of one health check and its instance.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct History {
    /// The latest registration in the registry, with its status (`None` after a removal). A restart of the
    /// check does not reset this field.
    pub registry: (Incarnation, Option<Status>),
    /// The latest registration that the check has received since it started.
    pub told: Incarnation,
    /// The instance's status according to the check's announcements.
    pub status: Option<Status>,
    /// The number of probes sent, and the last probe.
    pub probes: (u8, Probe),
    /// Whether the check waits for the result of the last probe.
    pub is_awaited: bool,
    /// The instance's answer to the last probe.
    pub answer: Option<Status>,
    /// Every result that the check has recorded for this registration, each with the instance's status
    /// afterwards.
    pub results: Vec<(Status, Status)>,
    /// How often the instance has become critical since flap damping was last reset.
    pub falls: u8,
    /// While the instance is critical, the length that `results` had when the instance became critical.
    pub critical_since: Option<u8>,
    /// Whether the check has requested the instance's removal.
    pub is_reaped: bool,
}

impl History {
    /// Resets the fields that mirror the check's state, because the check now tracks the registration `told`.
    fn begin(&mut self, told: Incarnation, status: Option<Status>) {
        let (registry, probes, answer) = (self.registry, self.probes, self.answer);
        let critical_since = (status == Some(Status::Critical)).then_some(0);
        *self = History { registry, told, status, probes, answer, critical_since, ..History::default() };
    }

    fn record_request(&mut self, request: &HealthRequest) {
        match *request {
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

    fn record_notice(&mut self, notice: &Notice) {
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
                // The check announces its status again if the registry has a different one. Such a repeat is
                // not a status change.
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
            Observation::Requested { request, .. } => self.record_request(request),
            Observation::Published(notice) => self.record_notice(notice),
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
