//! The actions. Each names its node first.

use super::entry::Entry;
use super::state::Vote;
use quorate_spec::Kind;
use serde::Serialize;

/// One step.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Action {
    /// A voter promises not to vote below this ballot in its configuration.
    Promise(usize, u64),
    /// A voter votes in its configuration.
    Vote(usize, Vote),
    /// A node executes this entry in this slot.
    Execute(usize, usize, Entry),
    /// A node leaves its configuration for this later one.
    Enter(usize, usize),
    /// A node loses its disk, and starts on an empty one.
    Wipe(usize),
}

impl Action {
    /// The node that takes the step.
    pub(super) fn node(&self) -> usize {
        let (Action::Promise(node, _)
        | Action::Vote(node, _)
        | Action::Execute(node, ..)
        | Action::Enter(node, _)
        | Action::Wipe(node)) = self;
        *node
    }

    /// The name by which reports and diagrams group this action.
    pub(super) fn kind(&self) -> Kind {
        Kind(match self {
            Action::Promise(..) => "Promise",
            Action::Vote(..) => "Vote",
            Action::Execute(..) => "Execute",
            Action::Enter(..) => "Enter",
            Action::Wipe(_) => "Wipe",
        })
    }
}
