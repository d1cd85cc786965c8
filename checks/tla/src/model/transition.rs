//! [`Transition`]: a step of a search.

use crate::error::or_stop;
use crate::program::{Program, Successor};
use crate::value::Sequence;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, OnceLock};

/// A step in a search of a [`Tla`](crate::Tla). It prints as the action with its arguments, such as `Take(c1)`. Further
/// successors by the same call are numbered, as in `Take(c1) #2`.
#[derive(Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Transition {
    pub(super) step: Step,
}

/// Two steps are equal if their labels are, even if they leave different states.
#[derive(Clone)]
pub(super) struct Step {
    pub expansion: Arc<Expansion>,
    pub index: usize,
}

/// All steps from one state. Its transitions share it, so taking one evaluates nothing again.
pub(super) struct Expansion {
    pub program: Arc<Program>,
    pub from: Sequence,
    pub successors: Vec<Successor>,
    /// Their identities, if they have been computed in order to sort them.
    pub identities: Vec<Sequence>,
    /// Only a step that is shown or compared needs its label.
    pub labels: OnceLock<Vec<Arc<str>>>,
}

impl Expansion {
    pub(super) fn labels(&self) -> &[Arc<str>] {
        self.labels.get_or_init(|| or_stop(self.program.labels(&self.from, &self.successors)))
    }
}

impl Step {
    pub(super) fn successor(&self) -> &Successor {
        &self.expansion.successors[self.index]
    }

    pub(super) fn label(&self) -> &str {
        &self.expansion.labels()[self.index]
    }
}

impl PartialEq for Step {
    fn eq(&self, other: &Step) -> bool {
        self.label() == other.label()
    }
}

impl Eq for Step {}

impl Hash for Step {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.label().hash(hasher);
    }
}

impl fmt::Debug for Transition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.step.label())
    }
}
