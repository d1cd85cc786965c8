//! The actions.

use super::state::Message;
use quorate_spec::Kind;
use serde::Serialize;

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Action {
    /// The leader proposes the reported values again, and no-ops for the holes.
    Recover,
    /// The client sends its command, for the first time or as a retry.
    Request,
    /// The leader repeats its first unchosen proposal.
    Resend,
    /// A message arrives.
    Deliver(Message),
    /// A message is lost.
    Lose(Message),
    /// The last follower crashes and stays down. The followers are interchangeable.
    Crash,
}

impl Action {
    /// The name by which reports and diagrams group this action.
    pub(super) fn kind(self) -> Kind {
        Kind(match self {
            Action::Recover => "Recover",
            Action::Request => "Request",
            Action::Resend => "Resend",
            Action::Deliver(_) => "Deliver",
            Action::Lose(_) => "Lose",
            Action::Crash => "Crash",
        })
    }
}
