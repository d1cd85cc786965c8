//! The records in a replica's directory.
//!
//! Format 1 has the state and the writes of a plain Paxos replica. Format 2 begins with the first stop entry. Its
//! checkpoint has the member's `History` as a further record, and a write may be the byte [`SUCCESSION`] followed by a
//! `Succession`. Such writes precede the first checkpoint of format 2, so a log with the header of format 1
//! may end in some.
//!
//! Format 3 begins with the hash of the log. An entry may be `Entry::Term`, and a snapshot ends in `ServerChunk::Hash`. The
//! checkpoint has the member's `Audit` as a third record, and a write may be the byte [`AUDIT`] followed by an `Audit`.
//! Likewise, a log with an earlier header may end in these.

use super::service::Service;
use crate::storage::Layout;
use quorate_core::paxos;
use quorate_core::paxos::member::{Audit, Durable, Write};
use quorate_machine::{Plain, Replicated};
use quorate_wire::log::{BatchBuffer, ReadError, decode};

/// No write of Paxos begins with these bytes.
const SUCCESSION: u8 = 0x7f;
const AUDIT: u8 = 0x7e;

pub(super) fn layout<A: Replicated>() -> Layout<Service<A>> {
    Layout {
        version,
        push_state: |state, batch| {
            push_log(&state.log, batch);
            if version(state) >= 2 {
                batch.push(&state.history);
            }
            if version(state) >= 3 {
                batch.push(&state.audit);
            }
        },
        decode_state: |(offset, log), further| {
            if let Some(&(offset, _)) = further.get(2) {
                return Err(ReadError::UnknownRecord { offset });
            }

            let mut durable = Durable::default();
            durable.log = decode(offset, log)?;
            if let Some(&(offset, history)) = further.first() {
                durable.history = decode(offset, history)?;
            }
            if let Some(&(offset, audit)) = further.get(1) {
                durable.audit = decode(offset, audit)?;
            }
            Ok(durable)
        },
        // Commands and the chunks of peers are decoded before they reach the log.
        is_unverified: |write| matches!(write, Write::Compaction(_)),
        push_write: |write, batch| match write {
            Write::Log(write) => batch.push(write),
            // Commits would wait behind the chunks, and the next checkpoint would write them all again.
            Write::Compaction(_) => {}
            Write::Audit(audit) => batch.push(&(AUDIT, audit)),
            Write::Succession(record) => batch.push(&(SUCCESSION, record)),
            _ => unreachable!("the core has a kind of write that the directory has no record for"),
        },
        decode_write: |(offset, bytes)| match bytes {
            [SUCCESSION, record @ ..] => decode(offset, record).map(Write::Succession),
            [AUDIT, record @ ..] => decode(offset, record).map(Write::Audit),
            _ => decode(offset, bytes).map(Write::Log),
        },
    }
}

/// Leaves out an unfinished snapshot of slots that are chosen here. It could double the checkpoint, and a restart can take
/// it again.
fn push_log<C: Plain, S: Plain>(state: &paxos::Durable<C, S>, batch: &mut BatchBuffer) {
    let paxos::Durable { epoch, admitted, known, incarnation, promised, log, chosen, snapshot, partial } =
        state;
    let received = partial.as_ref().filter(|partial| partial.upto > *chosen);
    batch.push(&(epoch, admitted, known, incarnation, promised, log, chosen, snapshot, received));
}

fn version<C, S>(state: &Durable<C, S>) -> u32 {
    match state.audit {
        Audit::Off if state.history.chosen.is_empty() => 1,
        Audit::Off => 2,
        _ => 3,
    }
}
