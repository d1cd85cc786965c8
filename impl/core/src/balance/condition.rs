//! From checks to health: combines the registry's checks with the balancer's own probes.

use super::health::{
    Config, Health, HealthRequest, INSTANCE, Incarnation, ProbeMessage, Source, Status, Timer,
};
use super::message::{Change, HostId};
use quorate_machine::{Driver, NodeId, Output, RequestId};
use std::{collections::BTreeMap, fmt};

/// A host that has answered a request stays a reserve until this many probes or clients have waited in vain.
const GRACE_PROBES: u8 = 5;

/// After a timeout, a host gets no copies for this many probes. They would renew the backlog that it has just cleared.
const COOLDOWN_PROBES: u8 = 10;

/// What checks say about a host, from best to worst. A host has the worst condition of its checks.
///
/// ```
/// use quorate_core::balance::Condition;
///
/// let agent = Condition::of_check("serfHealth", "critical", "Agent not live or unreachable");
/// let service = Condition::of_check("service:web", "passing", "200 OK");
/// assert_eq!(agent.max(service), Condition::AgentGone);
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[non_exhaustive]
pub enum Condition {
    /// Its checks pass.
    #[default]
    Passing,
    /// A check warns. The host counts as passing.
    Warning,
    /// The balancer's own check has no result yet. The host is used if none passes.
    Unprobed,
    /// The agent that checks the host is gone. Without a panic threshold, the host is used if none passes. With
    /// one, it counts as failing.
    AgentGone,
    /// A check fails. The host is used only in panic mode, unless none passes and it is merely too busy for probes.
    Failing,
    /// The host is draining, is in maintenance, or awaits the first result of a registered check. It is never used.
    Withheld,
}

impl Condition {
    /// The condition for one check in Consul's API. An unknown status counts as critical. A critical check without
    /// output has no result yet.
    pub fn of_check(id: &str, status: &str, output: &str) -> Condition {
        let is_maintenance = id == "_node_maintenance" || id.starts_with("_service_maintenance:");
        match status {
            "passing" => Condition::Passing,
            "warning" => Condition::Warning,
            _ if id == "serfHealth" => Condition::AgentGone,
            _ if is_maintenance || output.is_empty() => Condition::Withheld,
            _ => Condition::Failing,
        }
    }

    /// Whether the host is known to work.
    pub fn is_passing(self) -> bool {
        self <= Condition::Warning
    }

    /// Whether the host is used when no passing one is left.
    pub(super) fn is_reserve(self, panic_threshold: u32) -> bool {
        self == Condition::Unprobed || (self == Condition::AgentGone && panic_threshold == 0)
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Condition::Passing => "passing",
            Condition::Warning => "warning",
            Condition::Unprobed => "not yet probed",
            Condition::AgentGone => "its agent is gone",
            Condition::Failing => "its check fails",
            Condition::Withheld => "withheld",
        })
    }
}

/// The conditions of all hosts.
#[derive(Debug, Default)]
pub(super) struct Conditions {
    /// What the registry or the application says.
    listed: BTreeMap<HostId, Condition>,
    /// The settings of the balancer's own check, if it has one.
    check: Option<Config>,
    /// The checks that have a result.
    probed: BTreeMap<HostId, Probed>,
}

#[derive(Debug)]
struct Probed {
    machine: Driver<Health>,
    /// The latest result. `None` is a timeout.
    result: Option<Status>,
    /// Whether a probe has reported a failure, and the check has not passed since.
    is_sick: bool,
    /// What is left of [`GRACE_PROBES`].
    grace: u8,
    cooldown: u8,
}

impl Conditions {
    pub(super) fn list(&mut self, listed: BTreeMap<HostId, Condition>) {
        self.probed.retain(|host, _| listed.contains_key(host));
        self.listed = listed;
    }

    /// Replaces the check's settings. Hosts keep their status.
    pub(super) fn set_check(&mut self, check: Option<Config>) {
        let check = check.map(|check| Config { source: Source::Probes, falls: 0, reap_ms: 0, ..check });
        match check {
            _ if check == self.check => {}
            Some(check) => {
                for probed in self.probed.values_mut() {
                    probed.machine = start(&check, probed.status());
                }
            }
            None => self.probed.clear(),
        }
        self.check = check;
    }

    /// Counts the result of a probe. The first result decides alone, because there is no status to protect.
    pub(super) fn record(&mut self, host: HostId, result: Option<Status>) {
        if let Some(probed) = self.probed.get_mut(&host) {
            probed.count(result);
            probed.classify();
        } else if let Some(check) = &self.check
            && self.listed.contains_key(&host)
        {
            let machine = start(check, result.unwrap_or(Status::Critical));
            let is_sick = result == Some(Status::Critical);
            let cooldown = if result.is_none() { COOLDOWN_PROBES } else { 0 };
            self.probed.insert(host, Probed { machine, result, is_sick, grace: 0, cooldown });
        }
    }

    /// Records that a host has answered a request. Returns whether that has made it [busy](Self::is_busy).
    pub(super) fn record_answer(&mut self, host: HostId) -> bool {
        let Some(probed) = self.probed.get_mut(&host).filter(|probed| !probed.is_sick) else { return false };
        let was_given_up = probed.grace == 0 && probed.status() == Status::Critical;
        probed.grace = GRACE_PROBES;
        was_given_up
    }

    /// Records that a client has given up on a host. Returns whether the host has ceased to be busy.
    pub(super) fn record_departure(&mut self, host: HostId) -> bool {
        let is_busy = self.is_busy(host);
        let Some(probed) = self.probed.get_mut(&host).filter(|_| is_busy) else { return false };
        probed.grace -= 1;
        probed.grace == 0
    }

    pub(super) fn is_calm(&self, host: HostId) -> bool {
        self.probed.get(&host).is_none_or(|probed| probed.cooldown == 0)
    }

    /// Whether only timeouts fail the host's check, and it has answered a request shortly before them.
    pub(super) fn is_busy(&self, host: HostId) -> bool {
        self.probed.get(&host).is_some_and(|probed| probed.status() == Status::Critical && probed.grace > 0)
            && self.listed[&host] < Condition::Failing
    }

    /// A host's condition. A probe stands in for an agent that is gone, but overrules no check that fails.
    pub(super) fn get(&self, host: HostId) -> Option<Condition> {
        let listed = *self.listed.get(&host)?;
        Some(match self.probed.get(&host).map(Probed::status) {
            None if self.check.is_some() => listed.max(Condition::Unprobed),
            Some(Status::Critical) => listed.max(Condition::Failing),
            Some(_) if listed == Condition::AgentGone => Condition::Passing,
            _ => listed,
        })
    }

    pub(super) fn has_failed_last_probe(&self, host: HostId) -> bool {
        self.probed.get(&host).is_some_and(|probed| matches!(probed.result, None | Some(Status::Critical)))
    }

    /// Whether the host's check fails, its latest probe timed out, and that is not its first timeout since an answer.
    pub(super) fn is_hung(&self, host: HostId) -> bool {
        self.probed.get(&host).is_some_and(|probed| {
            probed.status() == Status::Critical && probed.result.is_none() && probed.grace + 1 < GRACE_PROBES
        })
    }

    /// The health and the draining state of every host.
    pub(super) fn changes(&self, panic_threshold: u32, has_weight: impl Fn(HostId) -> bool) -> Vec<Change> {
        let all = || self.listed.keys().filter_map(|host| Some((*host, self.get(*host)?)));
        let has_passing = all().any(|(host, condition)| condition.is_passing() && has_weight(host));

        let mut changes = Vec::new();
        for (host, condition) in all() {
            let is_needed = !has_passing && (condition.is_reserve(panic_threshold) || self.is_busy(host));
            changes.push(Change::Health { host, is_healthy: condition.is_passing() || is_needed });
            changes.push(Change::Drain { host, is_draining: condition == Condition::Withheld });
        }
        changes
    }
}

impl Probed {
    fn status(&self) -> Status {
        self.machine.machine().status().unwrap_or(Status::Critical)
    }

    /// Tells a sick host from a busy one, after a probe.
    fn classify(&mut self) {
        match self.result {
            Some(Status::Critical) => {
                self.is_sick = true;
                self.grace = 0;
            }
            Some(_) => self.is_sick &= self.status() == Status::Critical,
            None => self.grace = self.grace.saturating_sub(1),
        }
    }

    /// Takes the machine through one whole probe.
    fn count(&mut self, result: Option<Status>) {
        self.result = result;
        self.cooldown = if result.is_none() { COOLDOWN_PROBES } else { self.cooldown.saturating_sub(1) };
        let mut outputs = Vec::new();
        self.machine.timer(Timer::Next, &mut outputs);

        let probe = outputs.iter().find_map(|output| match output {
            Output::Send { message: ProbeMessage::Probe(probe), .. } => Some(*probe),
            _ => None,
        });
        match probe.zip(result) {
            Some((probe, status)) => {
                self.machine.message(INSTANCE, ProbeMessage::Answer(probe, status), &mut outputs)
            }
            None => self.machine.timer(Timer::Deadline, &mut outputs),
        }
    }
}

fn start(check: &Config, status: Status) -> Driver<Health> {
    let mut outputs = Vec::new();
    let mut machine = Driver::start(check, NodeId(0), &(), &mut outputs);
    let registered = HealthRequest::Registered { incarnation: Incarnation(1), status, probe: 0 };
    machine.request(RequestId(0), registered, &mut outputs);
    machine
}
