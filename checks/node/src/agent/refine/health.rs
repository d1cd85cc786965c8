//! Checks refine `health`, at two levels.
//!
//! * The *monitor* of a probed check, on its server, is an instance with the check's thresholds.
//! * The *stored* check, in the log, is an instance that takes reports: from its monitor, or from a client with a TTL.

use super::event::{self, Appended, Event};
use super::family::{Family, Instance, Instances, Move, Part, Recorder};
use crate::agent::findings::{Findings, Rule};
use crate::disk::Disk;
use crate::history::{History, Observer, Party};
use crate::server::shell::{Step, Stimulus};
use quorate::world::Observation;
use quorate_core::catalog::{self, Catalog, Name, Operation, Query, Timer};
use quorate_core::node::{CatalogRequest, Probe};
use quorate_machine::{NodeId, Replicated};
use quorate_model::balance::health::Check;
use quorate_model::balance::health::action::Action;
use quorate_model::balance::health::state::{State, Status};
use quorate_spec::{Kind, Spec};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const REMOVE: Action = Action::Remove { incarnation: 1 };

/// The model counts in bytes, so a long history is cut to this many results. No threshold of a scope is higher.
const KEPT_RESULTS: usize = 8;

impl Part for Check {
    const KINDS: &[&str] = &["Register", "Remove", "Restart", "Probe", "Count", "Calm", "Reap"];

    fn kind_of(action: &Action) -> Kind {
        Check::probing().kind(action)
    }

    fn why_refused(&self, state: &State, action: &Action) -> Option<String> {
        let property = if *action == Action::Reap { "RB-S15" } else { "RB-S14" };
        Some(format!("{} ({property})", self.refusal(state, action)?))
    }

    fn why_different(&self, expected: &State, found: &State) -> Option<String> {
        Some(format!("{} (RB-S12)", self.difference(expected, found)?))
    }
}

fn status(status: catalog::Status) -> Status {
    match status {
        catalog::Status::Passing => Status::Passing,
        catalog::Status::Warning => Status::Warning,
        catalog::Status::Critical => Status::Critical,
    }
}

fn id_of(check: &catalog::Check) -> Name {
    check.id.to_ascii_lowercase().into()
}

/// The checks of a query that a server runs.
fn defined(catalog: &Catalog, query: &Query) -> impl Iterator<Item = Arc<catalog::Check>> + use<> {
    catalog.query(query).checks.into_iter().map(|(_, check)| check).filter(|check| check.defined.is_some())
}

fn stored_name(check: &catalog::Check) -> Name {
    format!("the stored check {} of node {}", id_of(check), check.node).into()
}

fn monitor_name(server: NodeId, id: &str) -> Name {
    format!("the monitor of {id} at server {server}").into()
}

impl Recorder<Check> {
    fn register(&mut self, name: &Name, model: Check, check: &catalog::Check) {
        self.begin(name, model, State::default());
        self.take(name, Action::Register { incarnation: 1, status: status(check.status) });
    }

    fn count(&mut self, name: &Name, probe: Option<u8>, result: Status) {
        self.take(name, Action::Count { probe, result });
        if self.state(name).results.len() < 2 * KEPT_RESULTS {
            return;
        }

        let Instance { model, mut state } = self.instances[name].clone();
        state.results.drain(..KEPT_RESULTS);
        state.critical_since = state.critical_since.map(|since| since.saturating_sub(KEPT_RESULTS as u8));
        state.sent = 0;
        self.begin(name, model, state);
    }
}

/// What the model leaves out of a monitor: time.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Monitor {
    name: Name,
    check: Arc<catalog::Check>,
    awaited: Option<Probe>,
    /// The ticks since the last result, or since the start.
    idle: u64,
    /// The ticks until the damping period ends.
    calm_in: Option<u64>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(in crate::agent) struct Checks {
    recorder: Recorder<Check>,
    monitors: BTreeMap<(NodeId, Name), Monitor>,
    pub(in crate::agent) findings: Findings,
}

impl Observer for Checks {
    type Model = Family<Check>;

    const NAME: &'static str = "health";

    fn concerns(seen: &Observation<Party>) -> bool {
        event::concerns(seen)
    }

    fn observe(&mut self, at: NodeId, seen: &Observation<Party>, history: &History) -> Vec<Move<Check>> {
        match event::event(seen, history) {
            Some(Event::Append(entry)) => self.append(&entry),
            Some(Event::Step(step)) => self.step(at, step),
            Some(Event::Crash) => {
                for (_, monitor) in self.monitors.extract_if(.., |(server, _), _| *server == at) {
                    self.recorder.end(&monitor.name, Action::Restart);
                }
            }
            None => {}
        }
        std::mem::take(&mut self.recorder.moves)
    }

    fn abstraction(&self, _: &[&(Disk, ())], _: &History) -> Instances<Check> {
        self.recorder.instances.clone()
    }
}

impl Checks {
    fn append(&mut self, entry: &Appended) {
        let after = entry.after.catalog();

        for old in defined(entry.before.catalog(), &Query::Checks) {
            let name = stored_name(&old);
            self.execute(&name, &old, entry);

            match after.check(&old.node, &old.id) {
                Some(new) if new.defined.is_some() && new.indexes.created == old.indexes.created => {
                    self.recorder.state(&name).status = Some(status(new.status));
                }
                _ => self.recorder.end(&name, REMOVE),
            }
        }

        for new in defined(after, &Query::Checks) {
            let name = stored_name(&new);
            if !self.recorder.instances.contains_key(&name) {
                self.recorder.register(&name, Check { falls: 0, ..Check::reporting() }, &new);
            }
        }
    }

    /// Maps the operations of an entry on one stored check. An outdated one has no action, so it must have no effect.
    fn execute(&mut self, name: &Name, stored: &catalog::Check, entry: &Appended) {
        let is_stored = |node: &str, id: &str| node == stored.node && id.eq_ignore_ascii_case(&stored.id);
        let runs_since = |timer| entry.before.catalog().countdown(timer).map(|countdown| countdown.since);

        for operation in entry.operations {
            match operation {
                Operation::Define(check) if is_stored(&check.node, &check.id) => {
                    self.recorder
                        .take(name, Action::Register { incarnation: 1, status: status(check.status) });
                }
                Operation::Report { node, check, defined, status: result, .. } if is_stored(node, check) => {
                    let is_probed = stored.definition.interval_ms > 0;
                    if *defined == stored.defined.filter(|_| is_probed) {
                        self.recorder.count(name, None, status(*result));
                    }
                }
                Operation::Elapse(timer, since) if runs_since(timer) == Some(*since) => match timer {
                    Timer::Ttl(node, id) if is_stored(node, id) => {
                        let deadline = self.recorder.state(name).results.len() as u8;
                        self.recorder.count(name, Some(deadline), Status::Critical);
                    }
                    Timer::Critical(node, id) if is_stored(node, id) => {
                        self.recorder.take(name, Action::Reap)
                    }
                    _ => {}
                },
                _ => {}
            }
        }
    }

    fn step(&mut self, server: NodeId, step: &Step) {
        for (_, monitor) in self.monitors.iter_mut().filter(|((at, _), _)| *at == server) {
            if step.counts_tick() {
                monitor.tick(&mut self.recorder);
            }
            if let Stimulus::Request(_, CatalogRequest::Probed(probe, result, _)) = &step.stimulus {
                monitor.count(probe, status(*result), &mut self.recorder);
            }
        }

        for probe in &step.probes {
            self.probe(server, probe);
        }

        let is_start = matches!(step.stimulus, Stimulus::Start(_));
        let mut reported = step.before.reported.clone();
        for version in &step.versions[usize::from(!is_start)..] {
            self.follow_catalog(server, &version.catalog, &mut reported);
        }

        // A server that voids its results forgets its reports, so its monitors go by the stored status again.
        for id in reported.difference(&step.after.reported) {
            if let Some(monitor) = self.monitors.get_mut(&(server, id.clone()))
                && let Some(stored) = step.newest().catalog.check(&monitor.check.node, id)
            {
                monitor.check = Arc::clone(stored);
            }
        }
        self.compare(server, step);
    }

    fn probe(&mut self, server: NodeId, probe: &Probe) {
        let id = id_of(probe.check());
        self.recorder.take(&monitor_name(server, &id), Action::Probe);
        let Some(monitor) = self.monitors.get_mut(&(server, id)) else { return };

        let Monitor { name, idle, check, .. } = &*monitor;
        let (least, _) = monitor.pause(self.recorder.state(name));
        self.findings
            .judge(Rule::Pace, *idle >= least, || format!("{name} probes after {idle} of {least} ticks"));

        let is_current = probe.check().definition == check.definition;
        self.findings.judge(Rule::Pace, is_current, || format!("{name} probes by an earlier definition"));

        monitor.awaited = Some(probe.clone());
        monitor.idle = 0;
    }

    /// Starts and ends monitors. `reported` has those that have proposed a report.
    fn follow_catalog(&mut self, server: NodeId, catalog: &Catalog, reported: &mut BTreeSet<Name>) {
        let node = Name::from(server.to_string());

        // A status that is not the monitor's own comes from before a restart, and the thresholds count from it.
        let is_kept = |id: &Name, old: &catalog::Check| {
            let new = catalog.check(&node, id);
            new.is_some_and(|new| {
                new.defined == old.defined && (new.status == old.status || reported.contains(id))
            })
        };
        let ended =
            self.monitors.extract_if(.., |(at, id), monitor| *at == server && !is_kept(id, &monitor.check));
        for ((_, id), monitor) in Vec::from_iter(ended) {
            reported.remove(&id);
            self.recorder.end(&monitor.name, REMOVE);
        }

        for check in
            defined(catalog, &Query::NodeChecks(node)).filter(|check| check.definition.interval_ms > 0)
        {
            let id = id_of(&check);
            let name = monitor_name(server, &id);
            self.monitors
                .entry((server, id))
                .or_insert_with(|| Monitor::start(name, check, &mut self.recorder));
        }
    }

    /// Takes each monitor's status from the agent, and judges what is overdue.
    fn compare(&mut self, server: NodeId, step: &Step) {
        for ((_, id), monitor) in self.monitors.iter().filter(|((at, _), _)| *at == server) {
            let Monitor { name, idle, check, .. } = monitor;
            let own = step.after.monitors.get(id).copied();
            let state = self.recorder.state(name);
            state.status = own.map(status);

            let (_, most) = monitor.pause(state);
            self.findings
                .judge(Rule::Pace, *idle < most, || format!("{name} has not probed for {idle} ticks"));

            let stored = step.newest().catalog.check(&check.node, id).map(|check| check.status);
            let why = || format!("{name} has the status {own:?}, but leaves {stored:?} in the catalog");
            self.findings.judge(Rule::Stored, step.has_proposals || stored == own, why);
        }
    }
}

impl Monitor {
    fn start(name: Name, check: Arc<catalog::Check>, recorder: &mut Recorder<Check>) -> Monitor {
        let definition = &check.definition;
        let model = Check {
            failures: definition.failures.max(1),
            warnings: if definition.warnings == 0 { u8::MAX } else { definition.warnings },
            successes: definition.successes.max(1),
            falls: definition.flaps,
            ..Check::probing()
        };

        recorder.register(&name, model, &check);
        Monitor { name, check, awaited: None, idle: 0, calm_in: None }
    }

    fn tick(&mut self, recorder: &mut Recorder<Check>) {
        if self.awaited.is_none() {
            self.idle += 1;
        }

        let Some(ticks) = self.calm_in.take() else { return };
        if ticks > 1 {
            self.calm_in = Some(ticks - 1);
        } else if recorder.state(&self.name).ends_in(1, false) {
            recorder.take(&self.name, Action::Calm);
        }
    }

    /// Counts a result if it is that of the probe in flight.
    fn count(&mut self, probe: &Probe, result: Status, recorder: &mut Recorder<Check>) {
        if self.awaited.take_if(|awaited| awaited == probe).is_none() {
            return;
        }

        let number = recorder.state(&self.name).sent;
        recorder.count(&self.name, Some(number), result);

        if recorder.state(&self.name).falls > 0 && (result == Status::Critical || self.calm_in.is_none()) {
            self.calm_in = Some(self.check.definition.damping_ms);
        }
    }

    /// The least and the most ticks before the next probe.
    fn pause(&self, state: &State) -> (u64, u64) {
        let definition = &self.check.definition;
        let interval = definition.interval_ms;
        if state.results.is_empty() {
            return (1, interval);
        }
        if !definition.backs_off {
            return (interval, interval);
        }

        let doublings = (1..=2).filter(|more| state.ends_in(definition.failures.max(1) + more, true)).count();
        let longer = interval << doublings;
        (longer - longer / 8, longer + longer.div_ceil(8))
    }
}
