//! The observations that concern the agent.

use crate::history::{History, Party};
use crate::server::Notice;
use crate::server::shell::Step;
use quorate::world::{Member, Observation};
use quorate_core::catalog::{Countdown, Operation};
use quorate_core::node::State;
use quorate_machine::Replicated;

pub(super) enum Event<'e> {
    Step(&'e Step),
    Append(Box<Appended<'e>>),
    Crash,
}

/// A newly chosen entry.
pub(super) struct Appended<'e> {
    pub(super) before: &'e State,
    pub(super) after: State,
    /// The operations of its transaction; none if that is refused.
    pub(super) operations: &'e [Operation],
}

impl Appended<'_> {
    /// Whether the entry has ended this countdown by its expiry.
    pub(super) fn elapses(&self, countdown: &Countdown) -> bool {
        // Among several operations, an outdated expiry may stand beside the one that has cancelled its timer.
        let is_expiry = |operation: &Operation| match operation {
            Operation::Elapse(timer, since) => {
                *timer == countdown.timer && (*since == countdown.since || self.operations.len() == 1)
            }
            _ => false,
        };
        self.operations.iter().any(is_expiry) && self.after.catalog().countdown(&countdown.timer).is_none()
    }
}

pub(super) fn concerns(seen: &Observation<Party>) -> bool {
    matches!(
        seen,
        Observation::Crashed | Observation::Published(Member::Server(Notice::Agent(_) | Notice::Chosen(..)))
    )
}

pub(super) fn event<'e>(seen: &'e Observation<Party>, history: &'e History) -> Option<Event<'e>> {
    match seen {
        Observation::Crashed => Some(Event::Crash),
        Observation::Published(Member::Server(Notice::Agent(step))) => Some(Event::Step(step)),
        Observation::Published(Member::Server(Notice::Chosen(slot, values)))
            if *slot == history.log.end() =>
        {
            let before = &history.log.state;
            let mut after = before.clone();
            after.apply(&values[0]);

            let operations = match before.transaction_of(&values[0]) {
                Some((_, transaction)) if before.catalog().clone().apply(slot.0, transaction).is_ok() => {
                    &transaction.operations[..]
                }
                _ => &[],
            };
            Some(Event::Append(Box::new(Appended { before, after, operations })))
        }
        _ => None,
    }
}
