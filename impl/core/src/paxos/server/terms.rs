//! The entries that begin a leader's term, and what each entry adds to the hash of the log. Snapshots store that hash, so
//! never change how it is computed.

use super::clients::{ClientId, CommandId, Sequence};
use super::command::Command;
use crate::paxos::history::RunningHash;
use crate::paxos::message::Value;

/// The client of the entries that begin a term. It never has a session, so executing one changes no state.
const LEADER: ClientId = ClientId(u64::MAX - 1);

/// The id of the command with which a leader begins its term. A reverted disk can repeat a ballot, but not a `nonce`.
pub(in crate::paxos) fn term_stamp(nonce: u64) -> CommandId {
    CommandId { client: LEADER, sequence: Sequence(nonce), acknowledged: Sequence(0) }
}

#[inline(always)]
pub(super) fn begins_term<C>(value: &Value<Command<C>>) -> bool {
    matches!(value, Value::Command(Command::Execute { stamp, .. }) if stamp.client == LEADER)
}

/// Adds the value of the next slot to a hash.
pub(super) fn append<C>(hash: &mut RunningHash, value: &Value<Command<C>>) {
    match value {
        Value::Noop => hash.append(&[1], false),
        Value::Command(Command::Open) => hash.append(&[2], false),
        Value::Command(Command::Execute { stamp, .. }) => {
            let id = (u128::from(stamp.client.0) << 64) | u128::from(stamp.sequence.0);
            hash.append(&id.to_le_bytes(), begins_term(value));
        }
    }
}
