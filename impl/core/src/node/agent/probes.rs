//! Runs the HTTP, TCP and gRPC checks of this node. Each check has a [`Health`] machine that decides its
//! status, and only changed results are written to the log.
//!
//! A *monitor* is a check together with its `Health` machine. It has two timers: `Timer::Next` starts the
//! next probe, and `Timer::Calm` ends flap damping. `Host` is the agent's view of its node.

use super::Agent;
use super::host::{Host, UNANSWERED};
use super::results::VOIDED;
use crate::balance::health::{self, Health, HealthRequest, INSTANCE, Incarnation, ProbeMessage, Timer};
use crate::catalog::{Check, Definition, Name, Operation, Query, Status};
use crate::node::Notice;
use crate::node::catalog_message::Probe;
use crate::node::deadlines::Deadlines;
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated, RequestId};
use serde::{Deserialize, Serialize};
use smol_str::StrExt;
use std::collections::BTreeMap;
use std::hash::BuildHasher;
use std::sync::Arc;

/// The minimum interval between two log entries for a check's output, while the check's status stays the
/// same. Many services include a timestamp, so their output changes with every probe.
pub(super) const OUTPUT_INTERVAL_MS: u64 = 300_000;

/// The running checks, by their ids in lower case.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Monitors {
    running: BTreeMap<Name, Monitor>,
    timers: Deadlines<(Name, Timer)>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Monitor {
    /// The check, as currently stored in the catalog.
    check: Arc<Check>,
    health: Health,
    /// The probe that is in flight.
    awaited: Option<health::Probe>,
    /// The status that the agent last proposed to the log for this check, and the tick of that proposal. The
    /// proposal may not be executed yet.
    reported: Option<(Status, u64)>,
}

impl Monitors {
    /// Forgets which status was last proposed for the check `id`. As a result, `update_monitor` assumes that
    /// the next status change in the catalog did not come from the check's probes, and restarts the check's
    /// monitor with the new status.
    pub(super) fn forget_report(&mut self, id: &str) {
        if let Some(monitor) = self.running.get_mut(&id.to_ascii_lowercase_smolstr()) {
            monitor.reported = None;
        }
    }

    /// For each running check: its id, its status according to its probes, and whether the agent has proposed
    /// a result for it to the log.
    pub(super) fn statuses(&self) -> impl Iterator<Item = (&Name, Status, bool)> {
        let running = self.running.iter();
        running.filter_map(|(id, monitor)| Some((id, monitor.health.status()?, monitor.reported.is_some())))
    }
}

/// Translates a check's definition into the settings of its health machine.
fn health_config(definition: &Definition) -> health::Config {
    let saturate = |ms: u64| u32::try_from(ms).unwrap_or(u32::MAX);
    health::Config {
        failures: definition.failures,
        // A `warnings` threshold of 0 means "never warn". The `Health` machine never warns if its warning
        // threshold equals its failure threshold.
        warnings: if definition.warnings == 0 { definition.failures } else { definition.warnings },
        successes: definition.successes,
        falls: definition.flaps,
        interval_ms: saturate(definition.interval_ms),
        calm_ms: saturate(definition.damping_ms),
        ..health::Config::default()
    }
}

impl Agent {
    /// Starts, restarts or stops monitors, so that they match the checks that the catalog lists for this
    /// node.
    pub(super) fn reload_monitors(&mut self, host: &mut Host) {
        let listed = host.catalog.query(&Query::NodeChecks(self.member.node.name.clone())).checks;
        let mut ids: Vec<Name> = listed.iter().map(|(_, check)| check.id.clone()).collect();
        ids.extend(self.monitors.running.keys().cloned());

        for id in &ids {
            self.update_monitor(id, host);
        }
    }

    /// Starts, restarts or stops a check's monitor, to match the check's definition in the catalog.
    pub(super) fn update_monitor(&mut self, id: &str, host: &mut Host) {
        let id = id.to_ascii_lowercase_smolstr();
        let check = host.catalog.check(&self.member.node.name, &id);
        // Probe only a check that this agent runs (`defined` is set) and that has an interval.
        let check = check.filter(|check| check.defined.is_some() && check.definition.interval_ms > 0);

        // Keep the running monitor unless the check's definition has changed, or something other than this
        // monitor has changed the check's status. The latter is the case if the status changes while
        // `reported` is `None`: either the change was proposed before the server restarted, or the agent has
        // invalidated an old result. A new monitor then counts successes and failures from the new status.
        if let Some(check) = check
            && let Some(monitor) = self.monitors.running.get_mut(&id)
            && check.defined == monitor.check.defined
            && (monitor.reported.is_some() || check.status == monitor.check.status)
        {
            monitor.check = Arc::clone(check);
            return;
        }

        self.monitors.running.remove(&id);
        for timer in [Timer::Next, Timer::Calm] {
            self.monitors.timers.remove(&(id.clone(), timer));
        }

        if let Some(check) = check {
            self.start_monitor(&id, check, host);
        }
    }

    /// Creates the monitor of a check, starting from the check's status in the catalog, and schedules its
    /// first probe.
    fn start_monitor(&mut self, id: &Name, check: &Arc<Check>, host: &mut Host) {
        // A health machine ignores its node id, and has no durable state.
        let unused_node_id = NodeId(0);
        let health = Health::recover(&health_config(&check.definition), unused_node_id, &());
        let monitor = Monitor { check: Arc::clone(check), health, awaited: None, reported: None };
        self.monitors.running.insert(id.clone(), monitor);

        // Start the probe ids at the current clock value, so that a late result for an earlier monitor of
        // this check cannot match a new probe. The earlier monitor started at an earlier clock value and sent
        // at most one probe per tick, so its ids are lower.
        let request = HealthRequest::Registered {
            // The `Health` machine accepts a registration only with a higher incarnation than its own, which
            // starts at 0. Each machine here is registered once, so 1 is enough.
            incarnation: Incarnation(1),
            status: check.status,
            probe: self.clock,
        };
        // A registration has no reply, so its request id does not matter.
        self.step_monitor(id, Input::Request { id: RequestId(0), request }, host);

        // If the check is critical only because its last result was invalidated, probe at the next tick
        // instead of waiting for the interval.
        // Do the same for a healthy check that the node finds while it starts or catches up. Otherwise a
        // server that keeps restarting would never notice a dead instance.
        let may_be_outdated = !host.heartbeats.is_ready() && check.status != Status::Critical;
        if check.output == VOIDED || may_be_outdated {
            self.monitors.timers.set((id.clone(), Timer::Next), self.clock + 1);
        }
    }

    /// Makes every check that is not critical run its probe at the next tick.
    pub(super) fn probe_healthy_checks(&mut self) {
        for (id, monitor) in &self.monitors.running {
            if monitor.check.status != Status::Critical {
                self.monitors.timers.set((id.clone(), Timer::Next), self.clock + 1);
            }
        }
    }

    /// Fires the monitors' timers that are due.
    pub(super) fn run_monitors(&mut self, host: &mut Host) {
        while let Some(due) = self.monitors.timers.first_due(self.clock) {
            self.monitors.timers.remove(&due);
            let (id, timer) = due;
            self.step_monitor(&id, Input::Timer(timer), host);
        }
    }

    /// Passes a probe's result to the check's monitor, if the monitor is waiting for that probe. Proposes a
    /// report if the check's status or output has changed.
    pub(super) fn handle_probe_result(
        &mut self,
        probe: &Probe,
        result: Status,
        output: Name,
        host: &mut Host,
    ) {
        let id = probe.check.id.to_ascii_lowercase_smolstr();
        let Some(monitor) = self.monitors.running.get_mut(&id) else { return };
        if monitor.awaited != Some(probe.number) {
            return;
        }
        monitor.awaited = None;

        let message = ProbeMessage::Answer(probe.number, result);
        self.step_monitor(&id, Input::Message { from: INSTANCE, message }, host);
        let Some(Monitor { check, health, reported, .. }) = self.monitors.running.get_mut(&id) else {
            return;
        };

        let status = health.status().unwrap_or(check.status);
        let has_changed = status != check.status || reported.is_some_and(|(last, _)| last != status);
        // Store a probe's output only if the probe's result matches the check's status. The status changes
        // only after enough consecutive successes or failures. Until then the result can differ from the
        // status, and the output would then contradict the status.
        let has_new_output = status == result && output != check.output;
        let is_output_due =
            reported.is_none_or(|(_, tick)| tick + host.ticks(OUTPUT_INTERVAL_MS) <= self.clock);

        if has_changed || (has_new_output && is_output_due) {
            *reported = Some((status, self.clock));
            let node = check.node.clone();
            let defined = check.defined;
            host.propose(UNANSWERED, vec![Operation::Report { node, check: id, defined, status, output }]);
        }
    }

    /// Passes an input to a check's health machine, and carries out its effects.
    ///
    /// The machine's timers for probe timeouts and for deregistration are ignored: the calling program
    /// enforces probe timeouts, and the catalog deregisters instances.
    fn step_monitor(&mut self, id: &Name, input: Input<Health>, host: &mut Host) {
        let Some(Monitor { check, health, awaited, .. }) = self.monitors.running.get_mut(id) else { return };
        let mut effects = Effects::default();
        let is_registration = matches!(input, Input::Request { .. });
        health.handle(input, &mut effects);

        // The node has no random generator, so a hash supplies the jitter.
        let random = foldhash::quality::FixedState::default().hash_one((&check.node, id, self.clock));
        for effect in effects.drain() {
            match effect {
                Effect::Send { message: ProbeMessage::Probe(number), .. } => {
                    *awaited = Some(number);
                    host.effects.publish(Notice::Probe(Probe { check: Arc::clone(check), number }));
                }
                Effect::SetTimer(timer @ (Timer::Next | Timer::Calm)) => {
                    // The delay between two probes is normally the check's exact interval. The health machine
                    // computes a different delay in three cases: before the first probe, for a check that
                    // backs off, and for flap damping.
                    let is_steady = timer == Timer::Next && !is_registration && !check.definition.backs_off;
                    let ms =
                        if is_steady { check.definition.interval_ms } else { health.delay_ms(timer, random) };
                    self.monitors.timers.set((id.clone(), timer), self.clock.saturating_add(host.ticks(ms)));
                }
                _ => {}
            }
        }
    }
}
