//! The records in a replica's directory.
//!
//! Format 1 has the state and the writes of a plain Paxos replica. Format 2 begins with the first stop entry. Its
//! checkpoint has the member's `History` as a further record, and a write may be the byte [`SUCCESSION`] followed by a
//! `Succession`. Such writes precede the first checkpoint of format 2, so a log with the header of format 1
//! may end in some.

use super::service::Service;
use crate::storage::Layout;
use quorate_core::paxos::member::{Durable, History, Write};
use quorate_log::{ReadError, decode};
use quorate_machine::Replicated;

/// No write of Paxos begins with this byte.
const SUCCESSION: u8 = 0x7f;

pub(super) fn layout<A: Replicated>() -> Layout<Service<A>> {
    Layout {
        version: |state| if state.history.chosen.is_empty() { 1 } else { 2 },
        push_state: |state, batch| {
            batch.push(&state.log);
            if !state.history.chosen.is_empty() {
                batch.push(&state.history);
            }
        },
        decode_state: |(offset, log), further| {
            let history = match *further {
                [] => History::default(),
                [(offset, history)] => decode(offset, history)?,
                [_, (offset, _), ..] => return Err(ReadError::UnknownRecord { offset }),
            };
            let mut durable = Durable::default();
            durable.log = decode(offset, log)?;
            durable.history = history;
            Ok(durable)
        },
        // Commands and the chunks of peers are decoded before they reach the log.
        is_unverified: |write| matches!(write, Write::Compaction(_)),
        push_write: |write, batch| match write {
            Write::Log(write) => batch.push(write),
            // Commits would wait behind the chunks, and the next checkpoint would write them all again.
            Write::Compaction(_) => {}
            Write::Succession(record) => batch.push(&(SUCCESSION, record)),
            _ => unreachable!("the core has a kind of write that the directory has no record for"),
        },
        decode_write: |(offset, bytes)| match bytes {
            [SUCCESSION, record @ ..] => decode(offset, record).map(Write::Succession),
            _ => decode(offset, bytes).map(Write::Log),
        },
    }
}
