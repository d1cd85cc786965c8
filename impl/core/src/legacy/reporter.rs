//! Connects a health check to the registry. It turns the check's notices into registry commands, and the
//! registry's records into requests to the check.
//!
//! **Superseded** by the health checks of [`node`](crate::node).

use super::{
    reaping::{Entry, Reap},
    registry::{Command, Name, Record},
};
use crate::balance::health::{HealthRequest, Incarnation, Notice};
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

/// Translates between one health check and the registry. Create a new reporter whenever the check starts.
///
/// ```
/// use quorate_core::balance::{
///     Reporter,
///     health::{Config, Health, Timer},
///     registry::{Command, Instance, Name, Registry},
/// };
/// use quorate_machine::{Driver, NodeId, Output, Replicated, RequestId};
///
/// let (mut registry, name) = (Registry::default(), Name::new("web", "web-1"));
/// let instance = Instance::new(name.clone(), "10.0.0.7", 80).check("http").into();
/// registry.apply(0, &Command::Register { instance, seen: 0 });
///
/// let (config, mut out) = (Config { reap_ms: 60_000, ..Config::default() }, Vec::new());
/// let mut check = Driver::<Health>::start(&config, NodeId(0), &(), &mut out);
/// let mut reporter = Reporter::new(name.clone(), "http");
/// check.request(RequestId(0), reporter.order(registry.instance(&name), 0), &mut out);
///
/// // The instance never passes, so it is removed after a minute.
/// check.timer(Timer::Reap, &mut out);
/// let commands = out.iter().filter_map(|output| match output {
///     Output::Publish(notice) => reporter.command(notice),
///     _ => None,
/// });
/// for (index, command) in (1..).zip(commands) {
///     registry.apply(index, &command);
/// }
/// assert_eq!(registry.instance(&name), None);
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Reporter {
    name: Name,
    check: SmolStr,
    /// The instance's incarnation number, as last sent to the health check.
    incarnation: Incarnation,
    /// The highest sequence number of a check result that this reporter has sent, or has seen in the registry.
    number: u64,
}

impl Reporter {
    /// The reporter for one check of an instance.
    pub fn new(name: Name, check: &str) -> Reporter {
        Reporter { name, check: check.into(), incarnation: Incarnation::default(), number: 0 }
    }

    /// Builds the request that passes the instance's current registry record to the health check. `probe` is
    /// as in [`HealthRequest::Registered`].
    ///
    /// Call it when the check starts, when the record changes, and when one of this reporter's commands has
    /// ended or was lost. If the registry has missed a status, the check then announces it again.
    pub fn order(&mut self, record: Option<&Record>, probe: u64) -> HealthRequest {
        let found = record.and_then(|record| {
            let at = record.instance.checks.iter().position(|check| *check == self.check)?;
            Some((record.incarnation, *record.checks.get(at)?))
        });
        let Some((incarnation, checked)) = found else { return HealthRequest::Removed(self.incarnation) };
        self.incarnation = incarnation;
        self.number = self.number.max(checked.number);
        HealthRequest::Registered { incarnation, status: checked.status, probe }
    }

    /// Like [`Reporter::command`], for the log of a [`ReapingStore`](super::reaping::ReapingStore). Its removals have no
    /// effect on an instance that has recovered in the meantime.
    pub fn entry(&mut self, notice: &Notice) -> Option<Entry> {
        let Notice::Reap(incarnation) = *notice else { return self.command(notice).map(Entry::Registry) };
        Some(Entry::Reap(Reap::new(self.name.clone(), incarnation, &self.check, self.number)))
    }

    /// Converts a notice of the health check into a registry command; `None` if the notice needs no command.
    ///
    /// Commands may arrive late and in any order, because none affects a later incarnation. An update that
    /// adds no check keeps the incarnation and its results. A removal is final, even if the instance recovers
    /// or gets such an update while the command is in flight. Its owner must then register it again.
    /// [`Reporter::entry`] avoids the first case.
    pub fn command(&mut self, notice: &Notice) -> Option<Command> {
        match *notice {
            Notice::Became { incarnation, status } => {
                self.number = self.number.saturating_add(1);
                let (name, check) = (self.name.clone(), self.check.clone());
                Some(Command::Report { name, incarnation, check, status, number: self.number })
            }
            Notice::Reap(incarnation) => {
                Some(Command::Deregister { name: self.name.clone(), incarnation: Some(incarnation) })
            }
            Notice::Counted(_) | Notice::Calm => None,
        }
    }
}
