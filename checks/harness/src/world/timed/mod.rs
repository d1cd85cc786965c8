//! Timed runs: links have latencies, syncs take time, timers have durations, and faults come and go by a [`Plan`].
//!
//! Time only decides which event of the world comes next, so the world's claims and mappings apply as they are. A
//! [`Deadline`] adds a claim about time. The plan takes the place of the scope's requests, budgets and bound.
//! Each kind of fault that the scope has must be in some plan.
//! The exact rules follow the example.
//!
//! ```
//! use quorate::prelude::*;
//! use quorate::world::timed::{Deadline, Incident, Plan, Timed};
//! use std::time::Duration;
//!
#![doc = include_str!("../../../snippets/tickets.rs")]
//!
//! let second = Duration::from_secs(1);
//! let prompt = Deadline::<Tickets, Issued>::new("prompt", "a ticket is issued within 1 s", second, |at| {
//!     if at.world.ghost().0.is_empty() { Err("there is no ticket".to_owned()) } else { Ok(()) }
//! });
//! let timed = Timed::new(World::of::<Tickets>(1).ghost::<Issued>()).deadline(prompt);
//!
//! let mut plan = Plan::new(0, 5 * second);
//! plan.request(second / 2, NodeId(0), Take);
//! assert!(timed.run(&plan).is_green());
//!
//! plan.add(Duration::ZERO, 3 * second, Incident::SlowDisks(vec![NodeId(0)], 2 * second));
//! assert_eq!(timed.run(&plan).failures[0].at, second);
//! ```
//!
//! # Rules of a timed run
//!
//! **Scope.** Requests and faults come only from the plan, and no message is duplicated. The result names the bounds
//! that it ignored, such as budgets of timers and the losses of the default network. If the scope has requests and no
//! run gets one, the check fails. It also fails if the scope has a kind of fault that no plan contains:
//!
//! | the scope has | some plan needs |
//! |---|---|
//! | crashes | a `Crash` or a `Restore`; a `Wipe` if they lose the disk |
//! | losses, on a lossy or FIFO network | a `Loss` |
//! | link failures | a `Loss` or a `Stall` |
//! | partitions | a `Loss` or a `Stall`, in both directions |
//! | duplicates, cuts of connections, or crashes between outputs | no plan has these, so remove them from the scope |
//!
//! **Ties.** Events of one instant happen in the order in which they were first scheduled. A run first schedules the
//! nodes' starts, by id, and then the start and the end of each incident, in plan order. A request is scheduled when
//! its incident starts. A step schedules its messages, its timers, and then a sync unless one is running. A sync
//! releases the barriers from before its start; if no barrier waits, it covers all writes. A `Drift` reschedules timers
//! in the order of their kinds.
//!
//! **Messages.** A message that is sent during a `Loss` is lost at once. Any other departs when the active `Stall`s
//! end. It is due after its latency plus the `SlowLinks` at its sending, and on a FIFO link not before its predecessor.
//! Then:
//!
//! 1. It is lost if it is due during a `Loss`. If it is due during a `Stall`, it is due again when that ends, and on a
//!    FIFO link the messages behind it wait as long.
//! 2. While its receiver is up and paused, it waits there, as do timers, syncs and requests.
//! 3. It is lost if the receiver is down, whereas a request waits. On a FIFO link, it is also lost if a crash of the
//!    receiver has started since its sending, and it does not delay the messages sent after that start.
//!
//! **Ticks.** Time jumps to the next step (losing a message is one), start or end of an incident, expiry of a wait, or
//! *poll*. Polls are at each multiple of 10 ms, and at the run's end. Each jump is a *tick*, which precedes the events
//! of its instant, and calls `witness_tick` and `observe_tick` for every node. With `.ticks(period)`, they are called
//! once for each multiple of `period` that a clock has reached, as in a search.
//!
//! **Claims.** Once all nodes have started, claims and then deadlines are evaluated after each tick, step, and start or
//! end of an incident. Step claims see only steps. The first violation ends the run.
//!
//! **Ends.** `at_end` and liveness claims are evaluated if the run is at an end when its time is over: nothing is
//! scheduled, no incident is in force, the plan has sent exactly the scope's requests, and its faults are within the
//! scope's budgets.
//!
//! **Deadlines.** A *wait* starts when an evaluation finds the `when` condition true and the goal unmet, and lasts
//! until one does not. It expires after the deadline's limit, and is a violation if it is still open after all events
//! of that instant. With a limit of zero, any wait is a violation at once. The result notes waits that are open at the
//! end, and deadlines that never waited. If every wait of a deadline is open at the end, the check fails: the plans are
//! too short.
//!
//! **Polling.** `.polling(period)` replaces the 10 ms. Deadlines are then evaluated only at polls, after the events of
//! that instant, and expiries cause no tick. A wait is measured up to the last poll that finds it open, and is a
//! violation once that length reaches the limit.

mod clock;
mod deadline;
mod faults;
mod ignored;
mod in_place;

mod plan;
mod recording;
mod report;
mod rest;
mod run;
mod scheduler;
mod selection;
mod timekeeper;

#[doc(hidden)]
pub use clock::step_time;
pub use deadline::{Deadline, Moment};
pub use plan::{Incident, Plan, Route};
pub use report::{Failure, Tally, TimedReport};

use super::{Checkable, Event, Ghost, Scope, World};
use crate::judge::{Evidence, Waivers};
use crate::logs::{self, Logs};
use crate::steps::random::Random;
use crate::trace::panic::Panic;
use crate::trace::{CheckInfo, INCIDENTS, PANIC, Trace, excerpts};
use faults::Fault;
use quorate_machine::NodeId;
use quorate_spec::{Remarks, Spec};
use recording::{Frame, Recording, Tape};
use scheduler::Durations;
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::ops::Range;
use std::time::Duration;
use timekeeper::{Timekeeper, Violated};

/// The kind of check that the trace of a timed run names.
pub(crate) const TRACE_KIND: &str = "timed";

type View<M, G> = Box<dyn Fn(&World<M, G>) -> Box<dyn Debug> + Send + Sync>;

/// Checks a tick, given the world before it, the new readings of the clocks, and the world after it.
type CheckTick<M, G, S> = fn(&S, &World<M, G>, &[(NodeId, Duration)], &World<M, G>) -> Result<(), Violated>;

/// A world with durations and deadlines. `S` has the claims: the world itself, or its [refinement](Timed::refining).
#[must_use]
pub struct Timed<M: Checkable, G: Ghost<M> = (), S = Scope<M, G>> {
    pub(crate) model: S,
    world: fn(&S) -> &Scope<M, G>,
    /// What the model says about the runs so far.
    remarks: fn(&S) -> Remarks,
    waivers: Waivers,
    check_tick: Option<CheckTick<M, G, S>>,
    allowance: rest::Allowance,
    ignored: Vec<&'static str>,
    requested_faults: BTreeSet<Fault>,
    durations: Durations<M>,
    deadlines: Vec<Deadline<M, G>>,
    polling: Option<Duration>,
    tick_period: Option<Duration>,
    view: Option<View<M, G>>,
}

impl<M: Checkable, G: Ghost<M>> Timed<M, G> {
    /// Messages take 0.1 to 1 ms, and syncs 1 to 5 ms. Machines may read their clocks, and ask for choices.
    pub fn new(world: Scope<M, G>) -> Self {
        let durations = Durations {
            latency: Duration::from_micros(100)..Duration::from_millis(1),
            sync: Duration::from_millis(1)..Duration::from_millis(5),
            timer: |_, kind, _| panic!("the timer {kind:?} has no duration: add `.timers(…)`"),
            is_fifo: world.is_fifo(),
        };
        Timed {
            ignored: ignored::bounds(&world),
            requested_faults: faults::requested(&world),
            allowance: rest::Allowance::of(&world),
            model: world.for_timed_runs(),
            world: |world| world,
            remarks: |_| Remarks::default(),
            waivers: Waivers::default(),
            check_tick: None,
            durations,
            deadlines: Vec::new(),
            polling: None,
            tick_period: None,
            view: None,
        }
    }

    /// Takes the claims from a model around the world.
    pub(crate) fn wrapped<S>(
        self,
        wrap: impl FnOnce(Scope<M, G>) -> S,
        world: fn(&S) -> &Scope<M, G>,
        remarks: fn(&S) -> Remarks,
        check_tick: CheckTick<M, G, S>,
    ) -> Timed<M, G, S> {
        let Timed {
            model,
            waivers,
            ignored,
            requested_faults,
            allowance,
            durations,
            deadlines,
            polling,
            tick_period,
            view,
            ..
        } = self;
        let check_tick = Some(check_tick);
        Timed {
            model: wrap(model),
            world,
            remarks,
            waivers,
            check_tick,
            ignored,
            requested_faults,
            allowance,
            durations,
            deadlines,
            polling,
            tick_period,
            view,
        }
    }
}

impl<M: Checkable, G: Ghost<M>, S: Spec<State = World<M, G>, Action = Event<M>>> Timed<M, G, S> {
    /// Sets the time that a message takes. Messages overtake each other, except on connections and FIFO links.
    pub fn latency(mut self, range: Range<Duration>) -> Self {
        self.durations.latency = range;
        self
    }

    /// Sets the time that a sync takes.
    pub fn syncs(mut self, range: Range<Duration>) -> Self {
        self.durations.sync = range;
        self
    }

    /// Sets the duration of a timer on its node's clock. The function gets the machine after the step that has set the timer.
    pub fn timers(mut self, duration: fn(&M, M::TimerKind, &mut Random) -> Duration) -> Self {
        self.durations.timer = duration;
        self
    }

    /// Adds a claim about time.
    pub fn deadline(mut self, deadline: Deadline<M, G>) -> Self {
        self.deadlines.push(deadline);
        self
    }

    /// Evaluates deadlines only once in each period. That is faster, but misses what comes and goes in between.
    ///
    /// # Panics
    /// If the period is zero.
    pub fn polling(self, period: Duration) -> Self {
        assert!(!period.is_zero(), "the polling period must be above zero");
        Timed { polling: Some(period), ..self }
    }

    /// Tells the ghost and the mapping of each multiple of `period` that a clock has reached, as a search with
    /// a [`Clock`](super::Clock) does. By default they get the exact readings whenever time advances.
    ///
    /// # Panics
    /// If the period is zero.
    pub fn ticks(self, period: Duration) -> Self {
        assert!(!period.is_zero(), "the period of ticks must be above zero");
        Timed { tick_period: Some(period), ..self }
    }

    /// Lets the runs pass although they have the [gap](crate::judge::Gap) of this name. The result prints `reason`.
    pub fn waive(mut self, name: &str, reason: &str) -> Self {
        self.waivers.add(name, reason);
        self
    }

    pub(crate) fn waivers(&self) -> &Waivers {
        &self.waivers
    }

    /// The evidence of all runs since the model was prepared, which `report` sums up.
    pub(crate) fn evidence(&self, report: &TimedReport) -> Evidence {
        let mut evidence = report.evidence();
        evidence.remarks.merge((self.remarks)(&self.model));
        evidence
    }

    /// The claims and the deadlines.
    pub(crate) fn claims(&self) -> Vec<Tally> {
        Timekeeper::new(&self.model, &self.deadlines, self.allowance).into_tallies()
    }

    /// Makes traces show this summary instead of the whole world.
    pub fn showing<V: Debug + 'static>(self, view: fn(&World<M, G>) -> V) -> Self {
        Timed { view: Some(Box::new(move |world| Box::new(view(world)))), ..self }
    }

    /// Runs a plan to its end, or to the first violation or panic.
    ///
    /// # Panics
    /// If the plan names a node that the world does not have, or two claims have the same id.
    pub fn run(&self, plan: &Plan<M>) -> TimedReport {
        let _silence = logs::silence();
        self.run_recording(plan, None)
    }

    /// A plan that violates the same claim, and no longer does if any one incident is removed. A plan that passes stays as it is.
    pub fn shorten(&self, plan: &Plan<M>) -> Plan<M> {
        let mut plan = plan.clone();
        let Some(mut failure) = self.run(&plan).failures.pop() else { return plan };

        // Large groups go first. Single incidents are tried until none can go.
        let mut group = plan.incidents.len();
        loop {
            plan.incidents.retain(|(span, _)| span.start <= failure.at);
            let count = plan.incidents.len();
            group = (group / 2).max(1);

            for start in (0..count).step_by(group).rev() {
                let mut shorter = plan.clone();
                shorter.incidents.drain(start..plan.incidents.len().min(start + group));
                if let Some(again) = self.run(&shorter).failures.pop_if(|again| again.claim == failure.claim)
                {
                    plan = shorter;
                    failure = again;
                }
            }
            if group == 1 && plan.incidents.len() == count {
                return plan;
            }
        }
    }

    /// The incidents of a plan in words, one on each line.
    ///
    /// # Panics
    /// If the plan names a node that the world does not have.
    pub fn describe(&self, plan: &Plan<M>) -> Vec<String> {
        let scope = (self.world)(&self.model);
        plan.lines(&|node| {
            assert!(
                node.0 < scope.replicas,
                "the plan names node {node}, but ids are below {}",
                scope.replicas
            );
            scope.name_of(node)
        })
    }

    /// A plan's run, for the explorer. It has every fault, and up to 10,000 steps. Idle stretches are left out first,
    /// and then the steps that are furthest from a fault and from the end.
    ///
    /// # Panics
    /// If two runs of the plan differ.
    pub fn trace(&self, plan: &Plan<M>) -> Trace {
        let _silence = logs::silence();
        let mut report = self.run(plan);

        // Logging can change a run, as when a field's `Debug` panics. The trace then has no logs.
        let mut logged = None;
        logs::capture(&mut || logged = self.frames(plan, &report));
        let Some(frames) = logged.or_else(|| self.frames(plan, &report)) else {
            panic!("the machine is not deterministic: two runs of seed {} differ", plan.seed);
        };

        let world = (self.world)(&self.model);
        let about = CheckInfo {
            kind: TRACE_KIND.to_owned(),
            model: world.name.to_owned(),
            says: self.describe(plan).join("; "),
            engine: "quorate timed run".to_owned(),
            expect: "holds".to_owned(),
            seed: Some(plan.seed.to_string()),
            ..CheckInfo::default()
        };

        let actors = super::report::diagram::actors(world);
        let mut trace =
            Recording { frames, actors, claims: report.claims, failure: report.failures.pop() }.trace(about);
        if let Some(harness) = &mut trace.harness {
            let spans = plan.spans(report.simulated, &|node| world.name_of(node));
            harness.extra.insert(INCIDENTS.to_owned(), spans);
            if harness.check.panic.is_some() {
                Panic::of(&mut || drop(self.run_recording(plan, None))).add_to(harness);
                harness.extra[PANIC]["time"] = (report.simulated.as_nanos() as u64).into();
                excerpts::add(&mut trace);
            }
        }
        trace
    }

    /// Runs a plan once to select its frames, and once to record them; `None` unless both runs give `expected`.
    fn frames(&self, plan: &Plan<M>, expected: &TimedReport) -> Option<Vec<Frame>> {
        let record = |is_kept| {
            let mut tape = Tape::new(Logs::current(), is_kept);
            // Claims and diagrams repeat the machines' steps.
            let _silence = logs::silence();
            let report = self.run_recording(plan, Some(&mut tape));
            // A step that panics leaves its lines behind.
            tape.logs.take();
            (report == *expected).then_some(tape)
        };

        let landmarks = plan.faults().flat_map(|(span, _)| [span.start, span.end]).collect();
        let is_kept = selection::select(&record(Vec::new())?.weights, landmarks);
        Some(record(is_kept)?.frames)
    }
}
