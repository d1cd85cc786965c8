//! [`Context`]: the states in which an expression is evaluated.

use super::fault::{Cause, Fault, MAX_HEIGHT, Outcome};
use super::tables::{Cache, WORK_PER_EPOCH};
use crate::pool::{Held, Pool};
use crate::stack::on_large_stack;
use crate::value::{Sequence, Strings, Value};
use smallvec::SmallVec;
use std::cell::{Cell, RefCell};
use std::path::PathBuf;
use std::sync::atomic::AtomicUsize;
use std::sync::{Arc, Mutex};

thread_local! {
    static COUNTERS: Held<Counters> = const { Cell::new(None) };
}

/// What all evaluations of one specification share.
pub(crate) struct Evaluator {
    pub variables: Vec<&'static str>,
    pub strings: Arc<Strings>,
    /// The folder of the root module.
    pub(super) folder: PathBuf,
    /// The value of `TLCGet("stats")`, while a `POSTCONDITION` is evaluated.
    pub statistics: Mutex<Option<Value>>,
    /// The number of expressions whose inputs are known.
    pub(super) sites: AtomicUsize,
    counters: Pool<Counters>,
}

/// A state in which some variables have no value.
pub(crate) type Partial = Vec<Option<Value>>;

#[derive(Clone, Copy)]
pub(crate) struct Context<'a> {
    pub(super) evaluator: &'a Evaluator,
    pub(super) counters: &'a Counters,
    pub(super) current: Variables<'a>,
    pub(super) next: Variables<'a>,
    /// Differs between any two contexts of one evaluation that differ in a variable.
    pub(super) stamp: u64,
    /// Whether this is under a prime, so that `current` is the next state.
    pub(super) is_primed: bool,
    /// Whether the caller has another way, and prefers a failure to listing a large set.
    pub(super) is_tentative: bool,
    /// Whether this is the operand of an `ENABLED`, so that any next state will do.
    pub(super) is_enabling: bool,
    /// The number of instances around that `ENABLED`. `next` has their parameters too.
    pub(super) enabled_level: u8,
    /// The same for `current`, under a prime.
    pub(super) primed_level: u8,
}

/// What one thread keeps of its evaluations.
#[derive(Default)]
pub(super) struct Counters {
    stamps: Cell<u64>,
    /// Rises with each read of a variable that a walk may still assign. A value that did not raise it can be kept.
    pub(super) unstable_reads: Cell<u64>,
    pub(super) calls: Cell<u32>,
    pub(super) work: Cell<u64>,
    /// That in which the current evaluation began.
    pub(super) epoch: u32,
    pub(super) cache: RefCell<Cache>,
}

#[derive(Clone, Copy)]
pub(super) enum Variables<'a> {
    Absent,
    Whole(&'a [Value]),
    Assigned(&'a Assignments<'a>),
}

/// The values that a walk has given to variables so far. It is a list on the stack, so backtracking undoes nothing.
pub(super) struct Assignments<'a> {
    latest: &'a [(usize, &'a Value)],
    earlier: Option<&'a Assignments<'a>>,
    count: usize,
    /// Has the bit of each assigned variable. Beyond 64 variables, several share a bit.
    mask: u64,
}

impl<'a> Assignments<'a> {
    pub(super) const NONE: &'static Assignments<'static> =
        &Assignments { latest: &[], earlier: None, count: 0, mask: 0 };

    /// The variables must be unassigned, and distinct.
    #[inline]
    pub(super) fn and(&'a self, latest: &'a [(usize, &'a Value)]) -> Assignments<'a> {
        let mask = latest.iter().fold(self.mask, |mask, (variable, _)| mask | 1 << (variable % 64));
        Assignments { latest, earlier: Some(self), count: self.count + latest.len(), mask }
    }

    #[inline]
    fn pairs(&'a self) -> impl Iterator<Item = &'a (usize, &'a Value)> {
        std::iter::successors(Some(self), |link| link.earlier).flat_map(|link| link.latest)
    }
}

impl<'a> Variables<'a> {
    #[inline]
    pub(super) fn get(self, variable: usize) -> Option<&'a Value> {
        match self {
            Variables::Whole(values) => Some(&values[variable]),
            Variables::Assigned(assigned) if assigned.mask & 1 << (variable % 64) != 0 => {
                assigned.pairs().find(|(own, _)| *own == variable).map(|(_, value)| *value)
            }
            Variables::Assigned(_) | Variables::Absent => None,
        }
    }
}

impl Evaluator {
    pub(crate) fn new(variables: Vec<&'static str>, strings: Arc<Strings>, folder: PathBuf) -> Evaluator {
        Evaluator {
            variables,
            strings,
            folder,
            statistics: Mutex::default(),
            sites: AtomicUsize::new(0),
            counters: Pool::new(),
        }
    }

    /// Evaluates without a state: an assumption, or the walk of an initial predicate.
    pub(crate) fn without_state<T>(&self, work: impl FnOnce(&Context<'_>) -> T) -> T {
        self.run(Variables::Assigned(Assignments::NONE), Variables::Absent, work)
    }

    /// Evaluates a state predicate or a state function.
    pub(crate) fn in_single_state<T>(&self, state: &[Value], work: impl FnOnce(&Context<'_>) -> T) -> T {
        self.run(Variables::Whole(state), Variables::Absent, work)
    }

    /// Evaluates the walk of an action.
    pub(crate) fn in_state<T>(&self, state: &[Value], work: impl FnOnce(&Context<'_>) -> T) -> T {
        self.run(Variables::Whole(state), Variables::Assigned(Assignments::NONE), work)
    }

    pub(crate) fn in_step<T>(
        &self,
        state: &[Value],
        next: &[Value],
        work: impl FnOnce(&Context<'_>) -> T,
    ) -> T {
        self.run(Variables::Whole(state), Variables::Whole(next), work)
    }

    pub(crate) fn in_partial_step<T>(
        &self,
        state: &[Value],
        next: &Partial,
        work: impl FnOnce(&Context<'_>) -> T,
    ) -> T {
        let known = next.iter().enumerate().filter_map(|(variable, value)| Some((variable, value.as_ref()?)));
        let known = Vec::from_iter(known);
        self.run(Variables::Whole(state), Variables::Assigned(&Assignments::NONE.and(&known)), work)
    }

    fn run<T>(&self, current: Variables<'_>, next: Variables<'_>, work: impl FnOnce(&Context<'_>) -> T) -> T {
        self.counters.with(&COUNTERS, |counters| {
            counters.calls.set(0);
            // The last epoch is for the expressions that never wake.
            counters.epoch = (counters.work.get() / WORK_PER_EPOCH).min(u64::from(u32::MAX - 1)) as u32;

            let context = Context {
                evaluator: self,
                counters,
                current,
                next,
                stamp: 0,
                is_primed: false,
                is_tentative: false,
                is_enabling: false,
                enabled_level: 0,
                primed_level: 0,
            };
            on_large_stack(|| work(&context))
        })
    }
}

impl<'a> Context<'a> {
    #[inline]
    pub(super) fn variable(&self, variable: usize) -> Outcome<&'a Value> {
        if let Variables::Whole(values) = self.current {
            return Ok(&values[variable]);
        }
        self.note_unstable_read();
        self.current.get(variable).ok_or_else(|| {
            let name = self.evaluator.variables.get(variable).unwrap_or(&"it");
            let prime = if self.is_primed { "'" } else { "" };
            Fault::of(Cause::Unassigned, format!("fails: {name}{prime} is read where it has no value"))
        })
    }

    #[inline]
    pub(super) fn add_work(&self, units: u64) {
        self.counters.work.update(|work| work + units);
    }

    #[inline]
    pub(super) fn note_unstable_read(&self) {
        self.counters.unstable_reads.update(|reads| reads + 1);
    }

    /// The context under a prime.
    #[inline]
    pub(super) fn primed(&self) -> Outcome<Context<'a>> {
        if matches!(self.next, Variables::Absent) {
            return Err(Fault::new(if self.is_primed {
                "is primed twice"
            } else {
                "is primed outside an action"
            }));
        }
        self.note_unstable_read();
        let primed_level = self.enabled_level;
        Ok(Context { current: self.next, is_primed: true, primed_level, ..self.with_next(Variables::Absent) })
    }

    #[inline]
    pub(super) fn with_next(&self, next: Variables<'a>) -> Context<'a> {
        self.counters.stamps.update(|stamps| stamps + 1);
        Context { next, stamp: self.counters.stamps.get(), ..*self }
    }

    /// Whether a walk here finds initial states, and not steps.
    #[inline]
    pub(super) fn is_initial(&self) -> bool {
        matches!(self.next, Variables::Absent)
    }

    /// The state to which a walk assigns.
    #[inline]
    pub(super) fn target(&self) -> Variables<'a> {
        if self.is_initial() { self.current } else { self.next }
    }

    #[inline]
    pub(super) fn with_target(&self, assignments: &'a Assignments<'a>) -> Context<'a> {
        let target = Variables::Assigned(assignments);
        if self.is_initial() {
            return Context { current: target, ..self.with_next(Variables::Absent) };
        }
        self.with_next(target)
    }

    /// The assignments that a walk can extend, unless each variable has its value.
    #[inline]
    pub(super) fn unfinished(&self) -> Option<&'a Assignments<'a>> {
        match self.target() {
            Variables::Assigned(assigned)
                if assigned.count < self.evaluator.variables.len() || self.enabled_level > 0 =>
            {
                Some(assigned)
            }
            _ => None,
        }
    }

    /// Whether a walk of an action has given no variable a value yet.
    #[inline]
    pub(super) fn is_at_start(&self) -> bool {
        matches!(self.next, Variables::Assigned(assigned) if assigned.count == 0)
    }

    /// Whether a walk has assigned every variable of the state, and no parameter of an instance.
    pub(crate) fn has_whole_state(&self) -> bool {
        let count = self.evaluator.variables.len();
        let Variables::Assigned(assigned) = self.target() else { return true };
        assigned.count == count && assigned.pairs().all(|(variable, _)| *variable < count)
    }

    /// The values that a walk has assigned.
    pub(crate) fn partial_state(&self) -> Partial {
        (0..self.evaluator.variables.len()).map(|variable| self.target().get(variable).cloned()).collect()
    }

    /// The level of a successor, if the current state has one behind its variables.
    #[inline]
    pub(super) fn next_level(&self) -> Option<Value> {
        let Variables::Whole(values) = self.current else { return None };
        match values.get(self.evaluator.variables.len()) {
            Some(Value::Int(level)) => Some(Value::Int(level + 1)),
            _ => None,
        }
    }

    /// The state that a walk has reached.
    pub(crate) fn reached_state(&self) -> Outcome<Sequence> {
        let names = &self.evaluator.variables;
        let state = match self.target() {
            Variables::Whole(values) => Sequence::new(values.iter().cloned()),
            Variables::Assigned(assigned) if assigned.count == names.len() => {
                let level = self.next_level();
                let mut values: SmallVec<&Value, 32> =
                    std::iter::repeat_n(&Value::Bool(false), names.len()).collect();
                for (variable, value) in assigned.pairs() {
                    values[*variable] = value;
                }
                values.extend(&level);
                Sequence::new(values.iter().copied().cloned())
            }
            target => {
                let missing = (0..names.len()).filter(|variable| target.get(*variable).is_none());
                let missing = Vec::from_iter(missing.map(|variable| names[variable])).join(", ");
                return Err(Fault::of(Cause::Unassigned, format!("has not assigned a value to {missing}")));
            }
        };

        if state.height() > MAX_HEIGHT {
            return Err(Fault::new(format!("reaches a state with a value that is nested {MAX_HEIGHT} deep")));
        }
        Ok(state)
    }
}
