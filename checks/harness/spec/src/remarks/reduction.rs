//! The ways in which a search leaves out states.

use crate::Kind;
use std::fmt;

/// A way in which a search has left out states that no claim can tell from others.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Reduction {
    /// Messages that can have no more effect are dropped from the default network.
    DeadMessages,
    /// Their deliveries are omitted on another network. A run needs those steps back before it is shown.
    DeadDeliveries,
    /// Ignored messages stay in flight and none is lost, which omits steps of these kinds.
    Delays(Vec<Kind>),
    /// This many equal messages in flight stand for any greater number. That adds runs, and preserves cycles.
    MergedMessages(usize),
    /// A state is skipped if another is the same but has more messages.
    CoveredStates,
    /// One state stands for each class of symmetric ones.
    Symmetry,
    /// A reduction that the model declares, such as the `VIEW` of a TLA+ specification.
    Declared(String),
}

impl fmt::Display for Reduction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Reduction::DeadMessages => f.write_str("without dead messages"),
            Reduction::DeadDeliveries => f.write_str("without the deliveries of dead messages"),
            Reduction::Delays(_) => f.write_str("without steps that only delay a message"),
            Reduction::MergedMessages(copies) => {
                write!(f, "with equal messages merged from {copies} copies on")
            }
            Reduction::CoveredStates => f.write_str("without covered states"),
            Reduction::Symmetry => f.write_str("one for each symmetry class"),
            Reduction::Declared(name) => write!(f, "under {name}"),
        }
    }
}
