//! Records one call of a run.

use super::judge::{Entry, Timing};
use super::observer::{visible, writes};
use super::{OracleRun, Witness, lock};
use crate::refine::{Describes, Specification};
use crate::world::Observation;
use quorate_machine::{Input, Machine, NodeId, Output, RequestId};
use std::fmt::Display;
use std::panic;
use std::sync::Mutex;

/// A call that has begun: see [`OracleRun::call`]. Report its outcome as soon as it has returned.
#[must_use = "a call without an outcome fails the run"]
pub struct Call<S: Specification> {
    run: OracleRun<S>,
    caller: String,
    start: u64,
    after: Option<usize>,
    timing: Timing,
    /// The steps that precede those of the outcome. The box and the mutex keep a call `Unpin` and `UnwindSafe`.
    steps: Box<Mutex<Vec<Witness<S>>>>,
}

impl<S: Specification> OracleRun<S> {
    /// Reports that `caller` begins a call that promises to take effect between now and its return.
    pub fn call(&self, caller: impl Display) -> Call<S> {
        self.begin(caller.to_string(), Timing::RealTime)
    }

    /// Reports that `caller` begins a call that promises no real-time order, such as a read of an atomic variable. It is
    /// ordered only with the other calls of the same caller, and by [`OracleRun::joined`].
    pub fn relaxed_call(&self, caller: impl Display) -> Call<S> {
        self.begin(caller.to_string(), Timing::Relaxed)
    }

    fn begin(&self, caller: String, timing: Timing) -> Call<S> {
        let mut recording = lock(&self.0.recording);
        recording.states = None;
        let start = recording.tick();
        let after = recording.latest.get(&caller).copied();
        recording.open.insert(start, caller.clone());
        Call { run: self.clone(), caller, start, after, timing, steps: Box::default() }
    }
}

impl<S: Specification> Call<S> {
    /// Like [`OracleRun::input`], for an input that this call gives to node `at`.
    pub fn input<M: Machine>(&mut self, at: NodeId, input: &Input<M>)
    where
        S: Describes<M>,
    {
        lock(&self.steps).extend(self.run.0.observing(|observer, model| observer.input(model, at, input)));
    }

    /// Like [`OracleRun::synced`], for outputs that this call has caused. If its reply is among them, end the call with
    /// `returned_as([])`.
    pub fn synced<M: Machine>(&mut self, at: NodeId, outputs: &[Output<M>])
    where
        S: Describes<M>,
    {
        for seen in visible(outputs).chain(writes(outputs)) {
            lock(&self.steps)
                .extend(self.run.0.observing(|observer, model| observer.observation(model, at, &seen)));
        }
    }

    /// The call has returned, and stands for `action`. Build the action from the result that the code returned.
    #[track_caller]
    pub fn returned(self, action: S::Action) {
        self.returned_as([Witness::new(action)]);
    }

    /// The call has returned the `response` of node `at`, and stands for the actions that the mapping names for that reply.
    #[track_caller]
    pub fn replied<M: Machine>(self, at: NodeId, id: RequestId, response: M::Response)
    where
        S: Describes<M>,
    {
        let seen = Observation::Replied { id, response };
        let step = self.run.0.observing(|observer, model| observer.observation(model, at, &seen));
        self.returned_as(step);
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
    fn end(self, last_steps: Vec<Witness<S>>, has_returned: bool) {
        let Call { run, caller, start, mut after, timing, steps } = self;
        let mut recording = lock(&run.0.recording);
        recording.open.remove(&start);
        let end = has_returned.then_some(recording.tick());

        let place = panic::Location::caller();
        let steps = std::mem::take(&mut *lock(&steps));
        for witness in steps.into_iter().chain(last_steps) {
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
