//! The interface between a replicated log and the service that runs on it.

use crate::{Effect, Effects, Machine, Replicated};

/// A machine that agrees with its peers on one log, and applies that log to its own copy of a state machine.
///
/// A service embeds an `Agreed` machine without depending on the consensus protocol. The service forwards the
/// log's inputs, performs the log's effects, and reads [`Agreed::state`]. So a service that was model-checked
/// on a simplified log runs unchanged on a real one.
///
/// The contract:
///
/// 1. A command takes effect at most once, however often it is proposed with the same client and sequence
///    number. Every retry gets the outcome of the first execution.
/// 2. The changes of an entry are published ([`Agreed::news`]) in log order, and before its proposer gets a
///    reply. An entry that changed nothing need not be published.
/// 3. After [`Outcome::Lost`] the command's outcome is still unknown. The service proposes it again, with the
///    same client and sequence number.
pub trait Agreed: Machine {
    /// The state machine.
    type State: Replicated;

    /// Builds the request to execute a command once. `client` must be unique to one incarnation of one
    /// proposer. `sequence` counts that proposer's commands from 0.
    fn propose(client: u64, sequence: u64, command: <Self::State as Replicated>::Command) -> Self::Request;

    /// Converts a response of the log into the outcome of the proposed command.
    fn outcome(response: Self::Response) -> Outcome<<Self::State as Replicated>::Output>;

    /// Converts a notice of the log into an event for the service; `None` if the notice does not concern it.
    fn news(notice: &Self::Notice) -> Option<LogEvent<'_, <Self::State as Replicated>::Change>>;

    /// The state machine, after applying every entry before [`Agreed::applied`].
    fn state(&self) -> &Self::State;

    /// The index of the first entry that is not yet applied.
    fn applied(&self) -> u64;

    /// An id that distinguishes this server's current disk from its earlier ones; 0 if the log does not track
    /// disks. A proposer includes it in its client id, because incarnation numbers restart after a disk is lost.
    fn disk(&self) -> u64 {
        0
    }

    /// Whether clients may see an entry as soon as this server has applied it. Return true if an applied
    /// entry can no longer be lost, for example because a quorum has it on disk. If false, messages to
    /// clients wait until this server's own writes are durable.
    fn is_safe_when_applied(&self) -> bool;
}

/// Moves a service's effects from `wanted` to `effects`. If the log could still lose an applied entry, the
/// messages to clients are placed behind a barrier, so that they wait for the disk.
///
/// `is_safe` is [`Agreed::is_safe_when_applied`]. Messages to clients keep their order: either all of them
/// wait for the disk, or none does.
pub fn release<S: Machine>(
    mut wanted: Effects<S>,
    is_safe: bool,
    is_for_clients: impl Fn(&S::Message) -> bool,
    effects: &mut Effects<S>,
) {
    let is_to_client =
        |effect: &Effect<S>| matches!(effect, Effect::Send { message, .. } if is_for_clients(message));
    let (to_clients, rest): (Vec<_>, Vec<_>) = wanted.drain().partition(is_to_client);
    let (first, last) = if is_safe { (to_clients, rest) } else { (rest, to_clients) };
    for effect in first {
        effects.push(effect);
    }

    if !is_safe && !last.is_empty() {
        effects.barrier();
    }
    for effect in last {
        effects.push(effect);
    }
}

/// The outcome of a proposed command. `O` is its output.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Outcome<O> {
    /// The command took effect, in this attempt or an earlier one.
    Done {
        /// The command's index in the log.
        index: u64,
        /// The output of the first execution.
        output: O,
    },
    /// The outcome is not known yet. The command may have taken effect, or may still do so.
    Lost,
    /// The outcome will never be known, because the log has forgotten the proposer's session.
    Refused,
}

/// An event that the log reports to its service. `C` is a change of the state machine.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogEvent<'n, C> {
    /// An entry was applied.
    Applied {
        /// The entry's index in the log.
        index: u64,
        /// Its changes, in order.
        changes: &'n [C],
    },
    /// A snapshot replaced the state. The changes of the skipped entries are never published on this replica.
    Installed {
        /// The state reflects every entry before this index.
        index: u64,
    },
}
