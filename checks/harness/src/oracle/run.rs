//! Records what the code does in one run.

use super::judge::{Entry, Log, Timing, judge};
use super::report::Totals;
use super::witness::Witness;
use super::{STAYS_ON_THREAD, lock};
use crate::refine::{Describes, Specification};
use crate::validate::Rules;
use crate::world::Observation;
use quorate_machine::{Machine, NodeId, Output, RequestId};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::{Arc, Mutex};
use std::{panic, thread};

/// One execution of the code under an [`Oracle`](super::Oracle). Clone it for each thread.
pub struct Run<S: Specification>(Arc<Shared<S>>);

struct Shared<S: Specification> {
    rules: Arc<Rules<S>>,
    totals: Arc<Mutex<Totals>>,
    recording: Mutex<Recording<S>>,
}

struct Recording<S: Specification> {
    log: Log<S>,
    clock: u64,
    /// The states that the model may be in. They are unknown from the first call on, because the order is then open.
    states: Option<Vec<S::State>>,
    /// The index of the last entry that each caller has completed.
    latest: BTreeMap<String, usize>,
    /// The callers of the calls that have no outcome yet, by their start times.
    open: BTreeMap<u64, String>,
    /// The time of the last judgement.
    judged: Option<u64>,
}

impl<S: Specification> Recording<S> {
    fn tick(&mut self) -> u64 {
        self.clock += 1;
        self.clock
    }
}

impl<S: Specification> Run<S> {
    pub(super) fn new(rules: Arc<Rules<S>>, totals: Arc<Mutex<Totals>>) -> Self {
        lock(&totals).runs += 1;
        let recording = Recording {
            log: Log { entries: Vec::new(), joins: Vec::new() },
            clock: 0,
            states: Some(rules.model.init_states()),
            latest: BTreeMap::new(),
            open: BTreeMap::new(),
            judged: None,
        };
        Run(Arc::new(Shared { rules, totals, recording: Mutex::new(recording) }))
    }

    /// Reports that the code takes `action` now.
    ///
    /// # Panics
    /// If the model refuses the action, or a claim breaks. In a run that has calls, [`Run::finish`] panics instead.
    #[track_caller]
    pub fn take(&self, action: S::Action) {
        self.take_as("the code", action);
    }

    /// Like [`Run::take`], for the action that the mapping names for `seen`, if any.
    #[track_caller]
    pub fn observe<M: Machine>(&self, at: NodeId, seen: &Observation<M>)
    where
        S: Describes<M>,
    {
        if let Some(action) = self.0.rules.model.action(at, seen) {
            self.take_as(format_args!("node {at}"), action);
        }
    }

    /// Observes the messages, replies and notices among the `outputs` of a driver. Requests, syncs and crashes are not
    /// outputs, so pass those to [`Run::observe`] if the mapping uses them.
    #[track_caller]
    pub fn outputs<M: Machine>(&self, at: NodeId, outputs: &[Output<M>])
    where
        S: Describes<M>,
    {
        for output in outputs {
            let seen = match output {
                Output::Send { to, message } => Observation::Sent { to: *to, message: message.clone() },
                Output::Reply { id, response } => {
                    Observation::Replied { id: *id, response: response.clone() }
                }
                Output::Publish(notice) => Observation::Published(notice.clone()),
                Output::Write(_) | Output::SetTimer(_) | Output::CancelTimer(_) => continue,
            };
            self.observe(at, &seen);
        }
    }

    /// Reports that `caller` begins a call that promises to take effect between now and its return.
    pub fn call(&self, caller: impl Display) -> Call<S> {
        lock(&self.0.recording).states = None;
        self.begin(caller.to_string(), Timing::RealTime)
    }

    /// Reports that `caller` begins a call that promises no real-time order, such as a read of an atomic variable. It is
    /// ordered only with the other calls of the same caller, and by [`Run::joined`].
    pub fn relaxed_call(&self, caller: impl Display) -> Call<S> {
        Call { timing: Timing::Relaxed, ..self.call(caller) }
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
    /// decide the question.
    #[track_caller]
    pub fn finish(&self) {
        self.0.finish();
    }

    fn begin(&self, caller: String, timing: Timing) -> Call<S> {
        let mut recording = lock(&self.0.recording);
        let start = recording.tick();
        let after = recording.latest.get(&caller).copied();
        recording.open.insert(start, caller.clone());
        Call { run: self.clone(), caller, start, after, timing }
    }

    #[track_caller]
    fn take_as(&self, actor: impl Display, action: S::Action) {
        let witness = Witness::new(action);
        let mut recording = lock(&self.0.recording);

        let mut is_refused = false;
        if let Some(states) = &mut recording.states {
            let allowed = states.iter().flat_map(|state| witness.attempts(&self.0.rules, state)).flatten();
            *states = allowed.map(|allowed| allowed.state).collect();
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

impl<S: Specification> Clone for Run<S> {
    fn clone(&self) -> Self {
        Run(Arc::clone(&self.0))
    }
}

impl<S: Specification> Shared<S> {
    #[track_caller]
    fn finish(&self) {
        let verdict = if STAYS_ON_THREAD.get() {
            self.verdict(false)
        } else {
            // The stack of a loom thread is too small for a search and a trace.
            let joined = thread::scope(|scope| scope.spawn(|| self.verdict(true)).join());
            joined.unwrap_or_else(|payload| panic::resume_unwind(payload))
        };

        if let Err(message) = verdict {
            panic!("{message}");
        }
    }

    fn verdict(&self, writes_trace: bool) -> Result<(), String> {
        let mut recording = lock(&self.recording);
        let mut totals = lock(&self.totals);
        recording.judged = Some(recording.clock);

        if let Some(caller) = recording.open.values().next() {
            return Err(totals
                .fail(format!("a call of {caller} has no outcome: end it with `returned` or `abandoned`")));
        }
        judge(&self.rules, &recording.log, &mut totals.taken)
            .map_err(|failure| totals.report(failure, writes_trace))
    }
}

impl<S: Specification> Drop for Shared<S> {
    fn drop(&mut self) {
        let recording = lock(&self.recording);
        let is_judged = recording.judged == Some(recording.clock);
        drop(recording);

        if !is_judged && !thread::panicking() {
            self.finish();
        }
    }
}

/// A call that has begun: see [`Run::call`]. Report its outcome as soon as it has returned.
#[must_use = "a call without an outcome fails the run"]
pub struct Call<S: Specification> {
    run: Run<S>,
    caller: String,
    start: u64,
    after: Option<usize>,
    timing: Timing,
}

impl<S: Specification> Call<S> {
    /// The call has returned, and stands for `action`. Build the action from the result that the code returned.
    #[track_caller]
    pub fn returned(self, action: S::Action) {
        self.returned_as([Witness::new(action)]);
    }

    /// The call has returned the `response` of node `at`, and stands for the action that the mapping names for that reply.
    #[track_caller]
    pub fn replied<M: Machine>(self, at: NodeId, id: RequestId, response: M::Response)
    where
        S: Describes<M>,
    {
        let action = self.run.0.rules.model.action(at, &Observation::Replied { id, response });
        self.returned_as(action.map(Witness::new));
    }

    /// The call has returned, and stands for these steps in this order. Steps of other calls may come between them.
    #[track_caller]
    pub fn returned_as(self, steps: impl IntoIterator<Item = Witness<S>>) {
        self.end(Vec::from_iter(steps), true);
    }

    /// The caller has given up. Any prefix of these steps may have taken effect, or may do so later.
    #[track_caller]
    pub fn abandoned(self, steps: impl IntoIterator<Item = Witness<S>>) {
        self.end(Vec::from_iter(steps), false);
    }

    #[track_caller]
    fn end(self, steps: Vec<Witness<S>>, has_returned: bool) {
        let Call { run, caller, start, mut after, timing } = self;
        let mut recording = lock(&run.0.recording);
        recording.open.remove(&start);
        let end = has_returned.then_some(recording.tick());

        let place = panic::Location::caller();
        for witness in steps {
            let index = recording.log.entries.len();
            recording.log.entries.push(Entry {
                caller: caller.clone(),
                witness,
                start,
                end,
                after,
                timing,
                place,
            });
            after = Some(index);
            if has_returned {
                recording.latest.insert(caller.clone(), index);
            }
        }
    }
}
