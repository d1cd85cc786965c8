//! What a search records about a step for the sake of fairness.
//!
//! * A step's *label* holds what fairness depends on, such as the kind and the owner of its action.
//! * An action's *owner* is the party that takes it, such as a node. Its *class* is its kind, its owner, and
//!   whether it is a fault.

use quorate_spec::Kind;
use quorate_spec::temporal::Atoms;

/// The properties of an action on which fairness depends.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Class {
    pub(crate) kind: Kind,
    pub(crate) is_fault: bool,
    pub(crate) owner: Option<u64>,
}

/// The properties of a step on which fairness depends.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Label {
    pub(crate) class: Class,
    /// The actions whose wait begins anew.
    pub(crate) postpones: Vec<Class>,
    /// Whether the action only counts as enabled, although no bound disables it.
    pub(crate) is_deferred: bool,
    /// The atoms of temporal formulas that are true of the step.
    pub(crate) atoms: Atoms,
}

/// The class of the stutter that temporal formulas allow in every state. As a fault, it is never forced.
const STUTTER: Class = Class { kind: Kind(""), is_fault: true, owner: None };

impl Label {
    pub(crate) fn stutter(atoms: Atoms) -> Label {
        Label { atoms, ..STUTTER.into() }
    }

    pub(crate) fn is_stutter(&self) -> bool {
        self.class == STUTTER
    }
}

impl From<Class> for Label {
    fn from(class: Class) -> Label {
        Label { class, postpones: Vec::new(), is_deferred: false, atoms: Atoms::default() }
    }
}
