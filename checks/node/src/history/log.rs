//! The chosen log, executed once and without snapshots.

use super::verdicts::{Mechanism, Verdicts};
use crate::client::{REGISTER, WriteId};
use crate::server::digest;
use quorate_core::lock::{SessionId, Zxid};
use quorate_core::node::{Entry, State};
use quorate_core::paxos::{Slot, Value};
use serde::Serialize;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Log {
    pub values: Vec<Value<Entry>>,
    #[serde(skip)]
    pub state: State,
    /// The digest of the state before each slot, and after the last.
    #[serde(skip)]
    digests: Vec<u64>,
    /// The writes that took effect, in order.
    pub(super) writes: Vec<(Zxid, WriteId)>,
    /// The sessions that are gone with all their ephemeral nodes, and since when.
    pub(super) gone: Vec<(Zxid, SessionId)>,
}

impl Default for Log {
    fn default() -> Log {
        let state = State::default();
        Log { values: Vec::new(), digests: vec![digest(&state)], state, writes: Vec::new(), gone: Vec::new() }
    }
}

impl Log {
    pub fn end(&self) -> Slot {
        self.state.applied()
    }

    pub(crate) fn value(&self, slot: Slot) -> Option<&Value<Entry>> {
        self.values.get(slot.0 as usize)
    }

    pub(super) fn digest_at(&self, upto: Slot) -> Option<u64> {
        self.digests.get(upto.0 as usize).copied()
    }

    /// The write whose value the register has at this zxid.
    pub(super) fn register_at(&self, zxid: Zxid) -> Option<(Zxid, WriteId)> {
        self.writes.iter().rev().find(|(written, _)| *written <= zxid).copied()
    }

    /// Executes the value of the next slot. Returns the write that it made take effect.
    pub(super) fn append(&mut self, value: &Value<Entry>, verdicts: &mut Verdicts) -> Option<WriteId> {
        let (before, state) = (self.state.clone(), &mut self.state);
        state.apply(value);
        self.values.push(value.clone());
        self.digests.push(digest(state));
        if *value == Value::Noop {
            verdicts.note(Mechanism::Hole);
        }
        if before.leader().is_some() && before.leader() != state.leader() {
            verdicts.note(Mechanism::Failover);
        }
        for (session, _) in before.tree().sessions().filter(|(id, _)| state.tree().session(*id).is_none()) {
            self.gone.push((state.zxid(), session));
            if before.session(session).is_none() {
                verdicts.note(Mechanism::Sweep);
            }
        }
        let register = state.tree().node(REGISTER).filter(|node| node.changed == state.zxid())?;
        let write = WriteId::decode(&register.data).expect("the register holds the name of a write");
        self.writes.push((register.changed, write));
        Some(write)
    }
}
