//! A replicated log as the service above it sees it.

use crate::{Effect, Effects, Machine, Replicated};

/// A machine that agrees with others on one log, and applies that log to its own copy of a state machine.
///
/// A service contains one, whatever agrees beneath: it hands on what concerns the log, does what the log wants done, and reads
/// [`Agreed::state`]. So a service that was searched on a small log runs on a real one.
///
/// The contract:
///
/// 1. A command takes effect at most once, however often it is proposed under one name, and every outcome is that of the first
///    time.
/// 2. What an entry changed is announced ([`Agreed::news`]) before its proposer is answered, and in the order of the log. An entry
///    that changed nothing need not be announced.
/// 3. After [`Outcome::Lost`] nobody knows yet what became of the command. The service proposes it again, under the same name.
pub trait Agreed: Machine {
    /// The state machine.
    type State: Replicated;

    /// The request to execute a command once. `client` is never used by another proposer, nor by another life of this one; it
    /// numbers its commands from 0.
    fn propose(client: u64, sequence: u64, command: <Self::State as Replicated>::Command) -> Self::Request;

    /// The fate of a command that was proposed.
    fn outcome(response: Self::Response) -> Outcome<<Self::State as Replicated>::Output>;

    /// The meaning of an announcement for the service, if it has one.
    fn news(notice: &Self::Notice) -> Option<LogEvent<'_, <Self::State as Replicated>::Change>>;

    /// The state after every entry before [`Agreed::applied`].
    fn state(&self) -> &Self::State;

    /// Every entry before this one is applied.
    fn applied(&self) -> u64;

    /// A number that no other disk of this server has; 0 if the log keeps no track of its disks. Whoever names commands puts it into the
    /// names: a server that has lost its disk begins to count anew.
    fn disk(&self) -> u64 {
        0
    }

    /// May an entry be shown to clients as soon as it is applied here? It may if the log cannot lose it any more, as after the vote
    /// of a quorum. If not, messages to clients wait for the disk of this server.
    fn is_safe_when_applied(&self) -> bool;
}

/// Hands on what a service wants done, so that no client is shown an entry that the log may still lose.
///
/// `is_safe` is [`Agreed::is_safe_when_applied`]. Lines for clients keep their order: either none of them waits for the disk, or all
/// of them do.
pub fn release<S: Machine>(
    mut wanted: Effects<S>,
    is_safe: bool,
    is_for_clients: impl Fn(&S::Message) -> bool,
    effects: &mut Effects<S>,
) {
    let is_line =
        |effect: &Effect<S>| matches!(effect, Effect::Send { message, .. } if is_for_clients(message));
    let (lines, rest): (Vec<_>, Vec<_>) = wanted.drain().partition(is_line);
    let (first, last) = if is_safe { (lines, rest) } else { (rest, lines) };
    first.into_iter().for_each(|effect| effects.push(effect));
    if !is_safe && !last.is_empty() {
        effects.barrier();
    }
    last.into_iter().for_each(|effect| effects.push(effect));
}

/// The fate of a command. `O` is its output.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Outcome<O> {
    /// It took effect, now or earlier.
    Done {
        /// Its place in the log.
        index: u64,
        /// The output that it had then.
        output: O,
    },
    /// Nobody knows yet. It may have taken effect, and may yet.
    Lost,
    /// Nobody will ever know: the proposer was forgotten.
    Refused,
}

/// News of the log. `C` is a change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogEvent<'n, C> {
    /// An entry was applied.
    Applied {
        /// Its place.
        index: u64,
        /// Its changes, in order.
        changes: &'n [C],
    },
    /// The state was replaced by a later one. What the entries in between changed is never announced here.
    Installed {
        /// Every entry before this one is in the state.
        index: u64,
    },
}
