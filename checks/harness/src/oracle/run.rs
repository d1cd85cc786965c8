//! Records what the code does in one run.
//!
//! An `Input::Start` is a node's first start if nothing was reported of that node before. As in a search, the model
//! must allow what `map_input` names for it, while an action for `Observation::Restarted` is skipped if the model
//! refuses it.

use super::ends::Ends;
use super::judge::{Entry, Log, Timing, judge};
use super::lock;
use super::observer::{Observer, visible, writes};
use super::receipt::{InnerRun, Receipt};
use super::report::{Totals, hint};
use super::witness::Witness;
use crate::refine::{Describes, Specification};
use crate::user_code::guard::panic_message;
use crate::validate::Rules;
use crate::world::Observation;
use quorate_machine::{Input, Machine, NodeId, Output};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::panic::{self, AssertUnwindSafe};
use std::sync::{Arc, Mutex, Weak};
use std::thread;

/// One execution of the code under an [`Oracle`](super::Oracle). Clone it for each thread.
pub struct OracleRun<S: Specification>(pub(super) Arc<Shared<S>>);

pub(super) struct Shared<S: Specification> {
    rules: Arc<Rules<S>>,
    totals: Arc<Mutex<Totals>>,
    /// Set if the run is part of a simulation.
    receipt: Option<Receipt>,
    observer: Mutex<Observer>,
    pub(super) recording: Mutex<Recording<S>>,
}

pub(super) struct Recording<S: Specification> {
    pub(super) log: Log<S>,
    clock: u64,
    /// The states that the model may be in. They are unknown from the first call on, because the order is then open.
    pub(super) states: Option<Vec<S::State>>,
    /// The index of the last entry that each caller has completed.
    pub(super) latest: BTreeMap<String, usize>,
    /// The callers of the calls that have no outcome yet, by their start times.
    pub(super) open: BTreeMap<u64, String>,
    /// The time of the last judgement, and how far it went.
    judged: Option<(u64, Stage)>,
}

/// Whether a judgement includes the `at_end` claims.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    /// The run may still go on, or something has cut it short.
    Unfinished,
    Finished,
}

impl<S: Specification> Recording<S> {
    pub(super) fn tick(&mut self) -> u64 {
        self.clock += 1;
        self.clock
    }
}

impl<S: Specification> OracleRun<S> {
    pub(super) fn new(rules: Arc<Rules<S>>, totals: Arc<Mutex<Totals>>) -> Self {
        lock(&totals).count_run(Receipt::current().is_some());
        let recording = Recording {
            log: Log { entries: Vec::new(), joins: Vec::new() },
            clock: 0,
            states: Some(rules.model.init_states()),
            latest: BTreeMap::new(),
            open: BTreeMap::new(),
            judged: None,
        };
        let receipt = Receipt::current();
        let observer = Observer::new(Arc::clone(&lock(&totals).consulted));
        let run = OracleRun(Arc::new(Shared {
            rules,
            totals,
            receipt,
            observer: Mutex::new(observer),
            recording: Mutex::new(recording),
        }));
        run.report_to_simulation();
        run
    }

    fn report_to_simulation(&self) {
        let Some(receipt) = &self.0.receipt else { return };
        if lock(&self.0.totals).is_outside_simulation {
            return;
        }

        let run = self.downgrade();
        let judge = Box::new(move || {
            if let Some(run) = run.upgrade() {
                run.judge_quietly();
            }
        });
        let totals = Arc::clone(&self.0.totals);
        receipt.follow(InnerRun { judge, conclude: Box::new(move || lock(&totals).conclude()) });
    }

    pub(super) fn downgrade(&self) -> Weak<Shared<S>> {
        Arc::downgrade(&self.0)
    }

    /// Reports that the code takes `action` now.
    ///
    /// # Panics
    /// If the model refuses the action, or a claim breaks. In a run that has calls, [`OracleRun::finish`] panics instead.
    #[track_caller]
    pub fn take(&self, action: S::Action) {
        self.take_as("the code", Witness::new(action));
    }

    /// Like [`OracleRun::take`], for the actions that the mapping names for `seen`, if any.
    #[track_caller]
    pub fn observe<M: Machine>(&self, at: NodeId, seen: &Observation<M>)
    where
        S: Describes<M>,
    {
        if let Some(step) = self.0.observing(|observer, model| observer.observation(model, at, seen)) {
            self.take_as(format_args!("node {at}"), step);
        }
    }

    /// Like [`OracleRun::observe`], for an input that node `at` is about to handle. Only a mapping that reads inputs or
    /// requests needs this.
    #[track_caller]
    pub fn input<M: Machine>(&self, at: NodeId, input: &Input<M>)
    where
        S: Describes<M>,
    {
        if let Some(step) = self.0.observing(|observer, model| observer.input(model, at, input)) {
            self.take_as(format_args!("node {at}"), step);
        }
    }

    /// Observes the messages, replies and notices among the `outputs` of a driver. It skips their writes, which are not
    /// durable yet: see [`OracleRun::synced`]. Pass inputs to [`OracleRun::input`], and crashes to [`OracleRun::observe`].
    #[track_caller]
    pub fn outputs<M: Machine>(&self, at: NodeId, outputs: &[Output<M>])
    where
        S: Describes<M>,
    {
        self.0.observing(|observer, model| observer.skip_writes(model, at, outputs));
        for seen in visible(outputs) {
            self.observe(at, &seen);
        }
    }

    /// Like [`OracleRun::outputs`], and then reports that the writes among `outputs` are synced.
    ///
    /// Call this before [`Driver::persisted`](quorate_machine::Driver::persisted), and again with the outputs which that
    /// releases. A reply that does not wait for its write is then observed before the write.
    #[track_caller]
    pub fn synced<M: Machine>(&self, at: NodeId, outputs: &[Output<M>])
    where
        S: Describes<M>,
    {
        for seen in visible(outputs).chain(writes(outputs)) {
            self.observe(at, &seen);
        }
    }

    /// Reports that all threads have synchronised, as by a join. Every call that has returned precedes every later one.
    pub fn joined(&self) {
        let mut recording = lock(&self.0.recording);
        let now = recording.tick();
        recording.log.joins.push(now);
    }

    /// Judges the run. Dropping its last clone does the same.
    ///
    /// # Panics
    /// If the model allows no order of the calls, or if a call has no outcome. Also if a million partial orders do not
    /// decide the question, or if every allowed order leaves an `at_end` claim false: see
    /// [`Oracle::waive`](super::Oracle::waive).
    #[track_caller]
    pub fn finish(&self) {
        self.0.finish();
    }

    #[track_caller]
    fn take_as(&self, actor: impl Display, witness: Witness<S>) {
        let mut recording = lock(&self.0.recording);

        let mut is_refused = false;
        if let Some(states) = &mut recording.states {
            let allowed = states.iter().flat_map(|state| witness.attempts(&self.0.rules, state)).flatten();
            *states = self.0.keeping_panics(|| allowed.map(|allowed| allowed.state).collect());
            is_refused = states.is_empty();
        }

        let start = recording.tick();
        let end = Some(recording.tick());
        let caller = actor.to_string();
        recording.log.entries.push(Entry {
            caller,
            witness,
            start,
            end,
            after: None,
            timing: Timing::RealTime,
            place: panic::Location::caller(),
        });
        drop(recording);

        if is_refused {
            self.finish();
        }
    }
}

impl<S: Specification> Clone for OracleRun<S> {
    fn clone(&self) -> Self {
        OracleRun(Arc::clone(&self.0))
    }
}

impl<S: Specification> Shared<S> {
    /// Calls the mapping through the observer.
    pub(super) fn observing<T>(&self, observe: impl FnOnce(&mut Observer, &S) -> T) -> T {
        self.keeping_panics(|| observe(&mut lock(&self.observer), &self.rules.model))
    }

    /// Calls the model or the mapping. If that panics, the run cannot be judged, which is a failure.
    fn keeping_panics<T>(&self, call: impl FnOnce() -> T) -> T {
        panic::catch_unwind(AssertUnwindSafe(call)).unwrap_or_else(|payload| {
            let mut totals = lock(&self.totals);
            let message =
                totals.fail(format!("the model or its mapping panics: {}", panic_message(&*payload)));
            totals.keep(message, self.receipt.clone());
            drop(totals);
            panic::resume_unwind(payload)
        })
    }

    pub(super) fn has_open_calls(&self) -> bool {
        !lock(&self.recording).open.is_empty()
    }

    fn is_judged(&self, stage: Stage) -> bool {
        let recording = lock(&self.recording);
        recording.judged >= Some((recording.clock, stage))
    }

    #[track_caller]
    fn finish(&self) {
        if let Err(message) = self.keeping_panics(|| self.verdict(Stage::Finished)) {
            panic!("{message}");
        }
    }

    /// Judges a run that was not finished, where a panic would abort or be lost. The oracle keeps a failure.
    pub(super) fn judge_quietly(&self) {
        // An earlier failure usually is the cause of this one, and must not be replaced by it.
        let has_failed =
            self.receipt.as_ref().is_some_and(Receipt::is_signed) || lock(&self.totals).has_unreceived();
        if !has_failed && !self.is_judged(Stage::Unfinished) {
            let _ = panic::catch_unwind(AssertUnwindSafe(|| {
                self.keeping_panics(|| self.verdict(Stage::Unfinished))
            }));
        }
    }

    fn verdict(&self, stage: Stage) -> Result<(), String> {
        if self.receipt.is_some() || Receipt::current().is_some() {
            return self.judge(stage, false);
        }

        // The stack of a loom thread is too small for a search and a trace.
        let joined = thread::scope(|scope| scope.spawn(|| self.judge(stage, true)).join());
        joined.unwrap_or_else(|payload| panic::resume_unwind(payload))
    }

    fn judge(&self, stage: Stage, writes_trace: bool) -> Result<(), String> {
        let reported = lock(&self.observer).reported;
        let excluded = lock(&self.observer).excluded.clone();
        let mut recording = lock(&self.recording);
        let mut totals = lock(&self.totals);
        recording.judged = Some((recording.clock, Stage::Finished));
        totals.reported.add(reported);

        let waived = totals.waived.clone();
        let has_ends = !self.rules.ends.is_empty() || !self.rules.liveness.is_empty();
        let ends = Ends { rules: &self.rules, waived: &waived, excluded: &excluded };
        let ends = (has_ends && stage == Stage::Finished).then_some(&ends);

        let message = if let Some(caller) = recording.open.values().next() {
            totals.fail(format!("a call of {caller} has no outcome: end it with `returned` or `abandoned`"))
        } else if let Err(failure) = judge(&self.rules, &recording.log, ends, &mut totals.taken) {
            totals.report(failure, writes_trace) + &hint(&totals.reported.omissions())
        } else {
            // Only a run that has passed so far, and has claims left, needs another judgement when it is finished.
            if has_ends {
                recording.judged = Some((recording.clock, stage));
            }
            return Ok(());
        };

        totals.keep(message.clone(), self.receipt.clone());
        Err(message)
    }
}

impl<S: Specification> Drop for Shared<S> {
    fn drop(&mut self) {
        if thread::panicking() {
            self.judge_quietly();
        } else if !self.is_judged(Stage::Finished) {
            self.finish();
        }
        // Outputs for which the mapping names nothing leave a run judged, but may have skipped a write.
        let reported = lock(&self.observer).reported;
        lock(&self.totals).reported.add(reported);
    }
}
