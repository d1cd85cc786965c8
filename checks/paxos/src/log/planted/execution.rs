//! Defects in the mechanisms other than agreement: observers, gaps in the log, compaction and reads.

use super::{Defect, Notes, Sent};
use crate::log::core::{Core, Part};
use quorate_core::paxos::quorum::Quorums;
use quorate_core::paxos::{Config, Message, ReplicaRole, Request, Response, Slot, Value};
use quorate_machine::{Input, NodeId};

pub(super) const FILE: (&str, &str) = (module_path!(), file!());

/// The observer counts as a voter, and the size of a quorum stays the same.
#[derive(Debug)]
pub struct P09Observer;

impl Defect for P09Observer {
    fn id(&self) -> &'static str {
        "P09-observer"
    }

    fn what(&self) -> &'static str {
        "an observer counts as a voter"
    }

    fn config(&self, config: &Config) -> Config {
        let replicas = config.replicas + config.observers;
        Config { replicas, observers: 0, quorums: Quorums::majority(config.replicas), ..*config }
    }
}

/// A new leader proposes the reported values again, but no no-ops for the slots between them.
#[derive(Debug)]
pub struct P17;

impl Defect for P17 {
    fn id(&self) -> &'static str {
        "P17"
    }

    fn what(&self) -> &'static str {
        "a new leader leaves holes in the log"
    }

    fn sends(&self, _: &Notes, _: &Core, to: NodeId, message: Message<u8, Part>) -> Option<Sent> {
        let fills = |values: &[Value<u8>]| values.contains(&Value::Noop);
        let is_kept_back = matches!(&message, Message::Accept { values, .. } if fills(values));
        (!is_kept_back).then_some((to, message))
    }
}

/// An acceptor that has compacted its log reports that it accepted nothing in the slots that it cut off.
#[derive(Debug)]
pub struct P21;

impl Defect for P21 {
    fn id(&self) -> &'static str {
        "P21"
    }

    fn what(&self) -> &'static str {
        "a compacted acceptor answers that nothing was accepted"
    }

    fn input(&self, notes: &mut Notes, replica: &mut Core, input: Input<Core>) -> Input<Core> {
        notes.from = None;
        match input {
            Input::Message { from: sender, message: Message::Prepare { ballot, from } } => {
                let kept = Slot(replica.durable().log.offset());
                notes.from = (from < kept).then_some(from);
                let message = Message::Prepare { ballot, from: from.max(kept) };
                Input::Message { from: sender, message }
            }
            input => input,
        }
    }

    fn sends(&self, notes: &Notes, _: &Core, to: NodeId, message: Message<u8, Part>) -> Option<Sent> {
        let message = match (message, notes.from) {
            (Message::Promise { ballot, first, accepted, more, .. }, Some(from)) => {
                let nothing = if accepted.is_empty() { 0 } else { first.since(from) };
                let accepted = (0..nothing).map(|_| None).chain(accepted).collect();
                Message::Promise { ballot, chosen: from, first: from, accepted, more }
            }
            (message, _) => message,
        };
        Some((to, message))
    }
}

/// A leader answers a read at once, with the index that it knows.
#[derive(Debug)]
pub struct P23;

impl Defect for P23 {
    fn id(&self) -> &'static str {
        "P23"
    }

    fn what(&self) -> &'static str {
        "a leader answers a read at once: it does not ask whether it still leads, nor wait for what it has to propose again"
    }

    fn answers(&self, replica: &Core, request: &Request<u8>) -> Option<Response> {
        let leads = replica.standing() == ReplicaRole::Leader;
        let is_read = *request == Request::Confirm;
        (leads && is_read).then(|| Response::Confirmed { index: replica.chosen() })
    }
}
