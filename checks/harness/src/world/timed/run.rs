//! One run: takes what the scheduler yields, and has the judge evaluate each tick and each step.

use super::clock::STEP_TIME;
use super::recording::{Frame, GAP, Tape};
use super::scheduler::{Happening, Scheduler};
use super::selection::Weight;
use super::timekeeper::{Occasion, Timekeeper, Violated};
use super::{Failure, Plan, Timed, TimedReport, faults};
use crate::steps::fingerprint::fingerprint;
use crate::trace::{NO_PANIC, from_debug, without_name};
use crate::user_code::guard::{hush, quietly};
use crate::world::scope::labels::diagram_message;
use crate::world::{Checkable, Event, Ghost, World};
use quorate_machine::NodeId;
use quorate_spec::{Diagram, Kind, Spec};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// The caches of a refinement are cleared once in this many states.
const FORGET_INTERVAL: u64 = 4_096;

/// By default, time advances by at most this much between two evaluations.
const POLL_PERIOD: Duration = Duration::from_millis(10);

impl<M: Checkable, G: Ghost<M>, S: Spec<State = World<M, G>, Action = Event<M>>> Timed<M, G, S> {
    /// Runs a plan, and writes it to `tape` if there is one.
    pub(super) fn run_recording(&self, plan: &Plan<M>, tape: Option<&mut Tape>) -> TimedReport {
        hush();
        // This rejects unknown nodes.
        self.describe(plan);

        let world = (self.world)(&self.model);
        let scope = world;
        let mut run = Run {
            timed: self,
            scheduler: Scheduler::new(world, &self.durations, plan),
            timekeeper: Timekeeper::new(&self.model, &self.deadlines, self.allowance.under(plan)),
            last_tick: Duration::ZERO,
            observed: vec![Duration::ZERO; scope.replicas.into()],
            readings: Vec::new(),
            machine_caveats: BTreeSet::new(),
            steps: 0,
            states: 0,
            tape,
        };
        let outcome = quietly(|| run.finish()).unwrap_or_else(|message| Err((NO_PANIC, message)));
        STEP_TIME.set(None);

        let at = run.scheduler.now;
        let failure = outcome.err().map(|(claim, reason)| Failure { seed: plan.seed, claim, at, reason });
        TimedReport {
            runs: 1,
            steps: run.steps,
            simulated: at,
            claims: run.timekeeper.into_tallies(),
            waivers: self.waivers.clone(),
            failures: failure.into_iter().collect(),
            ignored: self.ignored.clone(),
            requested_faults: self.requested_faults.clone(),
            planned_faults: faults::planned(plan),
            machine_caveats: run.machine_caveats,
            requests: run.scheduler.requests,
            faults: plan.faults().filter(|(span, _)| span.start <= plan.length).count() as u64,
            scope_has_requests: !scope.requests.is_empty() || scope.clients.is_some(),
        }
    }
}

/// One run in progress.
struct Run<'r, M: Checkable, G: Ghost<M>, S: Spec> {
    timed: &'r Timed<M, G, S>,
    scheduler: Scheduler<'r, M, G>,
    timekeeper: Timekeeper<'r, M, G, S>,
    last_tick: Duration,
    /// By node: the last reading of its clock that the ghost has observed.
    observed: Vec<Duration>,
    /// The readings of one tick. They are kept here to reuse the allocation.
    readings: Vec<(NodeId, Duration)>,
    machine_caveats: BTreeSet<&'static str>,
    steps: u64,
    /// The states that the model has seen, after steps and after ticks.
    states: u64,
    tape: Option<&'r mut Tape>,
}

impl<M: Checkable, G: Ghost<M>, S: Spec<State = World<M, G>, Action = Event<M>>> Run<'_, M, G, S> {
    fn finish(&mut self) -> Result<(), Violated> {
        let length = self.scheduler.plan.length;
        let polling = self.timed.polling;
        let mut poll = Duration::ZERO;
        self.record(Kind("init"), Diagram::default(), Weight::Effect);

        loop {
            let expiry = if polling.is_none() { self.timekeeper.next_expiry() } else { None };
            let happening = self.scheduler.advance(expiry.map_or(poll, |expiry| expiry.min(poll)));
            let now = self.scheduler.now;
            if now > self.last_tick {
                self.tick()?;
            }
            if let Some(happening) = happening {
                self.perform(happening)?;
                continue;
            }

            self.judge_deadlines(if polling.is_some() { Occasion::Poll } else { Occasion::EndOfInstant })?;
            if now == length {
                self.timekeeper.count_open_waits(now);
                return self.judge_rest();
            }
            if now == poll {
                poll = length.min(poll.saturating_add(polling.unwrap_or(POLL_PERIOD)));
            }
        }
    }

    /// Judges the last world, if that is an end of the scope.
    fn judge_rest(&mut self) -> Result<(), Violated> {
        let scope = (self.timed.world)(&self.timed.model);
        if !self.timekeeper.allowance.is_met(scope) || !self.scheduler.is_at_rest() {
            return Ok(());
        }

        let verdict = self.timekeeper.rest(&self.scheduler.world);
        if verdict.is_err() {
            let diagram = Diagram { label: "nothing is left to happen".to_owned(), ..Diagram::default() };
            self.record(Kind("end"), diagram, Weight::Effect);
        }
        verdict
    }

    /// Judges the world after time has advanced, since the next step may hide what time alone has broken.
    fn tick(&mut self) -> Result<(), Violated> {
        self.last_tick = self.scheduler.now;
        if self.timekeeper.has_claims() || self.timed.polling.is_none() {
            self.scheduler.show_clocks();
        }

        let verdict =
            self.observe_clocks().and_then(|()| self.timekeeper.claims(None, &self.scheduler.world));
        if let Err((id, _)) = verdict {
            self.timekeeper.mark_violated(id);
            let diagram = Diagram { label: "time passes".to_owned(), ..Diagram::default() };
            self.record(Kind("tick"), diagram, Weight::Effect);
            return verdict;
        }
        self.judge_deadlines(Occasion::WithinInstant)
    }

    /// Tells the ghost and the mapping the time. With a fixed period, that takes one round for each period.
    fn observe_clocks(&mut self) -> Result<(), Violated> {
        let Timed { model, check_tick, tick_period, .. } = self.timed;
        loop {
            self.readings.clear();
            for (observed, node) in self.observed.iter_mut().zip((0..).map(NodeId)) {
                let reading = self.scheduler.clock(node);
                let next = tick_period.map_or(reading, |period| observed.saturating_add(period));
                if next <= reading {
                    *observed = next;
                    self.readings.push((node, next));
                }
            }
            if self.readings.is_empty() {
                return Ok(());
            }

            let before = check_tick.map(|_| self.scheduler.world.clone());
            let World { ghost, follower, .. } = &mut self.scheduler.world;
            let ghost = ghost.make_mut();
            for (node, reading) in &self.readings {
                ghost.observe_tick(*node, *reading);
                if let Some(follower) = follower {
                    follower.make_mut().observe_tick(*node, *reading);
                }
            }

            if let Some((check, before)) = check_tick.zip(before) {
                check(model, &before, &self.readings, &self.scheduler.world)?;
                self.limit_caches();
            }
            if tick_period.is_none() {
                return Ok(());
            }
        }
    }

    fn perform(&mut self, happening: Happening<M>) -> Result<(), Violated> {
        match happening {
            Happening::Event(event) => self.step(&event)?,
            Happening::Begins(index) => self.record_incident(index, "fault", "from now on"),
            Happening::Ends(index) => self.record_incident(index, "heal", "no longer"),
            Happening::Silent => {}
        }
        self.judge_deadlines(Occasion::WithinInstant)
    }

    fn limit_caches(&mut self) {
        self.states += 1;
        if self.states.is_multiple_of(FORGET_INTERVAL) {
            self.timed.model.hooks().forget();
        }
    }

    fn step(&mut self, event: &Event<M>) -> Result<(), Violated> {
        let model = &self.timed.model;
        let replayed = event.node().filter(|_| M::IS_REPLAYED);
        if let Some(node) = replayed {
            STEP_TIME.set(Some(self.scheduler.clock(node)));
        }

        let is_recorded = self.tape.as_ref().is_some_and(|tape| tape.keeps_next());
        let before = (is_recorded || self.timekeeper.has_step_claims()).then(|| self.scheduler.world.clone());

        let shown = self.shown(event);
        self.timekeeper.allowance.spend((self.timed.world)(model), &self.scheduler.world, event);
        let logging = self.tape.as_ref().map(|tape| tape.logs.enter());
        let is_idle = self.scheduler.apply(event);
        drop(logging);
        self.steps += 1;
        self.limit_caches();

        let after = &self.scheduler.world;
        if let Some(machine) = replayed.and_then(|node| after.machine(node)) {
            self.machine_caveats.extend(machine.replay_caveats().into_iter().map(|(caveat, _)| caveat));
        }

        let verdict = self.timekeeper.claims(before.as_ref().map(|before| (before, event)), after);
        if self.tape.is_none() {
            return verdict;
        }

        let drawn = before.filter(|_| is_recorded).map(|before| model.picture(&before, event, after));
        let mut diagram = drawn.unwrap_or_default();
        if is_idle {
            // The incident is marked, and not each message that it loses.
            diagram.fault = None;
        }

        let weight = if !is_idle || verdict.is_err() {
            Weight::Effect
        } else if self.shown(event) != shown {
            Weight::Change
        } else {
            Weight::Idle
        };
        self.record(model.kind(event), diagram, weight);
        verdict
    }

    /// While recording: a hash of the user's summary, or else of the memory of the node that handles `event`.
    fn shown(&self, event: &Event<M>) -> Option<u128> {
        self.tape.as_ref()?;
        let world = &self.scheduler.world;
        match &self.timed.view {
            Some(view) => Some(fingerprint(&format!("{:?}", view(world)))),
            // The memory of an async node is the list of its inputs, which every step extends.
            None if M::IS_REPLAYED => None,
            None => Some(fingerprint(&world.machine(event.node()?))),
        }
    }

    fn judge_deadlines(&mut self, occasion: Occasion) -> Result<(), Violated> {
        if occasion == Occasion::Poll {
            self.scheduler.show_clocks();
        } else if self.timed.polling.is_some() || self.scheduler.world.is_starting() {
            return Ok(());
        }

        let verdict = self.timekeeper.deadlines(&self.scheduler, occasion);
        if verdict.is_err() {
            let diagram = Diagram { label: "the time is up".to_owned(), ..Diagram::default() };
            self.record(Kind("deadline"), diagram, Weight::Effect);
        }
        verdict
    }

    fn record_incident(&mut self, index: usize, kind: &'static str, prefix: &str) {
        let scope = (self.timed.world)(&self.timed.model);
        let (_, incident) = &self.scheduler.plan.incidents[index];
        let label = format!("{prefix}: {}", incident.describe(&|node| scope.name_of(node)));
        self.record(
            Kind(kind),
            Diagram { label, fault: Some(kind.to_owned()), ..Diagram::default() },
            Weight::Effect,
        );
    }

    fn record(&mut self, kind: Kind, diagram: Diagram, weight: Weight) {
        let Some(tape) = &mut self.tape else { return };
        let world = &self.scheduler.world;
        let time = self.scheduler.now;
        let logs = tape.logs.take();
        // A step that logs is worth showing. Effects are not enough, since an idle step sends too.
        let weight = if logs.iter().all(|line| line.is_effect) { weight } else { weight.min(Weight::Change) };

        let frame = |kind: Kind, diagram, is_idle, logs| {
            let state =
                self.timed.view.as_ref().map_or_else(|| from_debug(world), |view| from_debug(&view(world)));
            let state = Arc::new(without_name(state));
            let diagram = Diagram { kind: kind.to_string(), ..diagram };
            Frame { time, kind, diagram, is_idle, state, values: self.timekeeper.values.clone(), logs }
        };

        let is_kept = tape.keeps_next();
        tape.weights.push((time, weight));
        if is_kept {
            tape.push(frame(kind, diagram, weight == Weight::Idle, logs));
        } else if tape.keeps_next() {
            let scope = (self.timed.world)(&self.timed.model);
            let on_connections = world.connections().into_iter().flat_map(|open| open.messages());
            let in_flight = world.network.messages().iter().chain(on_connections);

            let diagram = tape.gap(in_flight.map(|sent| diagram_message(scope, sent)).collect());
            tape.push(frame(GAP, diagram, true, Vec::new()));
        }
    }
}
