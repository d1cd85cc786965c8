//! Dead messages: those that can have no effect on their receiver any more.
//!
//! A search drops dead messages, because worlds that differ only in them behave alike. In small scopes the
//! harness derives which messages are dead. Where the core has too many local states for that, the harness
//! uses the predicate in this file, which describes the correct core. The search does not trust the
//! predicate: it delivers each dropped message to the core under test, in every local state that the core
//! reaches later, and stops using the predicate once a message has an effect.

use crate::log::core::Part;
use crate::log::machine::Wrapped;
use quorate::world::{Envelope, Node};
use quorate_core::paxos::{Ballot, Message, Replica, ReplicaRole};
use quorate_machine::Plain;

/// Whether the receiver, a bare replica, will never react to this message again.
pub fn dead(node: &Node<Wrapped>, crashes: u8, envelope: &Envelope<Message<u8, Part>>) -> bool {
    let Some(driver) = node.driver() else { return false };
    is_dead(driver.machine().inner(), node.durable().promised, crashes, &envelope.message)
}

/// Whether `replica` will never react to the message again. It may crash up to `crashes` more times, and `promised` is the
/// promise on its disk.
///
/// If `Config::rejects` is on, a message with a low ballot gets a `Reject`, so a low ballot does not make it
/// dead.
pub fn is_dead<C: Plain, S: Plain>(
    replica: &Replica<C, S>,
    promised: Ballot,
    crashes: u8,
    message: &Message<C, S>,
) -> bool {
    // A crash erases the memory, so only the disk counts while the replica may still crash.
    let is_silent = !replica.config().rejects;
    let outbid = |ballot: &Ballot| is_silent && promised > *ballot;
    let keeps_memory = crashes == 0;
    let heard = replica.promised().max(replica.heard());
    match message {
        // A ballot belongs to one incarnation. A replica that has stopped campaigning or leading at a ballot
        // never resumes.
        Message::Promise { ballot, .. } => {
            replica.standing() != ReplicaRole::Candidate || replica.promised() != *ballot
        }
        Message::Accepted { ballot, upto } => {
            replica.standing() != ReplicaRole::Leader
                || replica.promised() != *ballot
                // With per-peer windows, the message also reports the sender's progress. With the quorum
                // check, it shows that the sender is alive.
                || (!replica.config().quorum_check
                    && replica.config().peer_window == 0
                    && *upto <= replica.chosen())
        }
        Message::Prepare { ballot, .. } | Message::Accept { ballot, .. } => outbid(ballot),
        Message::Commit { ballot, chosen } => {
            // The message may reveal a leader other than the one that this replica follows.
            let is_new_leader =
                [replica.promised(), replica.heard()].contains(ballot) && *ballot != replica.follows();
            let is_known = *ballot <= heard && *chosen <= replica.chosen() && !is_new_leader;
            outbid(ballot) || (keeps_memory && is_known)
        }
        Message::Learn { chosen, .. } => keeps_memory && *chosen <= replica.chosen(),
        Message::Snapshot { upto, .. } => keeps_memory && *upto <= replica.chosen(),
        Message::Alive { ballot, .. } => {
            replica.standing() != ReplicaRole::Leader || replica.promised() != *ballot
        }
        // A replica asks for pre-votes for a ballot above its promise.
        Message::PreVote { ballot, .. } => is_silent && promised >= *ballot,
        Message::PreGrant { ballot } => promised >= *ballot,
        Message::TimeoutNow { ballot } | Message::Probe { ballot, .. } => outbid(ballot),
        // An admitted replica does not introduce itself again, unless it loses its disk.
        Message::Known { .. } => crashes == 0 && replica.durable().may_vote(),
        Message::Introduce { .. } => false,
        // The receiver may learn more slots later, and would then send a longer reply.
        Message::CatchUp { .. } | Message::Fetch { .. } => false,
        Message::Reject { promised: other } => promised >= *other || (keeps_memory && heard >= *other),
    }
}
