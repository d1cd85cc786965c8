//! Lets the layer above halt a server at a stop entry, and continue it in the next instance of Paxos.

use super::{Command, LogOf, Server};
use crate::paxos::quorum::Quorums;
use crate::paxos::{Config, Notice, Slot, Value};
use quorate_machine::{Effect, Effects, Replicated};
use std::mem;

impl<A: Replicated> Server<A> {
    /// The replica, and the list for its effects. [`Server::perform_until`] must follow.
    pub(in crate::paxos) fn replica_mut(&mut self) -> (&mut LogOf<A>, &mut Effects<LogOf<A>>) {
        (&mut self.replica, &mut self.effects)
    }

    /// Processes the replica's effects, but executes nothing after the first command for which `stop` returns a value.
    /// Returns that value. [`Server::succeed`] must then follow before the next input.
    pub(in crate::paxos) fn perform_until<T>(
        &mut self,
        stop: impl Fn(&A::Command) -> Option<T>,
        effects: &mut Effects<Self>,
    ) -> Option<T> {
        let found = self.effects.as_slice().iter().find_map(|effect| {
            let Effect::Publish(Notice::Chosen { first, values }) = effect else { return None };
            values.iter().enumerate().find_map(|(index, value)| match value {
                Value::Command(Command::Execute { command, .. }) => {
                    Some((first.after(index + 1), stop(command)?))
                }
                _ => None,
            })
        });

        if let Some((upto, _)) = found {
            self.withhold_from(upto);
        }
        self.perform(effects);
        found.map(|(_, value)| value)
    }

    /// Removes the slots from `upto` on from the replica's announcements.
    fn withhold_from(&mut self, upto: Slot) {
        for effect in mem::take(&mut self.effects).drain() {
            match effect {
                Effect::Publish(Notice::Chosen { first, .. }) if first >= upto => {}
                Effect::Publish(Notice::Chosen { first, values }) => {
                    let kept = values.len().min(upto.since(first) as usize);
                    self.effects
                        .push(Effect::Publish(Notice::Chosen { first, values: values.part(0..kept) }));
                }
                other => self.effects.push(other),
            }
        }
    }

    /// Continues after the executed slots, in an instance with these quorums. [`Server::perform_until`] must follow.
    pub(in crate::paxos) fn succeed(&mut self, quorums: Quorums, admitted: bool) {
        // The snapshot may be large, so it is moved and not copied.
        let snapshot = self.replica.durable.snapshot.take();
        let disk = self.replica.durable.successor(self.executor.applied, admitted);
        let config = Config { quorums, ..self.replica.config };
        self.replica.succeed(&config, self.replica.id, &disk, &mut self.effects);
        self.replica.durable.snapshot = snapshot;

        // The new disk lacks the chunks that were captured so far.
        if let Some(capture) = &mut self.capture {
            capture.at = 0;
        }
    }
}
