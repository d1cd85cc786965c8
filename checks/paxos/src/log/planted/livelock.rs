//! Defects that keep the replicas busy forever, without progress.

use super::{Defect, Notes, Sent};
use crate::log::core::{Core, Part};
use quorate_core::paxos::{Message, Slot};
use quorate_machine::{Input, NodeId};

pub(super) const FILE: (&str, &str) = (module_path!(), file!());

/// A replica acknowledges a proposal only when it votes for it, and not when it receives the proposal again.
#[derive(Debug)]
pub struct P31;

impl Defect for P31 {
    fn id(&self) -> &'static str {
        "P31"
    }

    fn what(&self) -> &'static str {
        "a repeated proposal is not acknowledged again"
    }

    fn input(&self, notes: &mut Notes, replica: &mut Core, input: Input<Core>) -> Input<Core> {
        notes.from = match &input {
            Input::Message { message: Message::Accept { ballot, first, .. }, .. } => {
                replica.durable().entry(*first).filter(|vote| vote.ballot == *ballot).map(|_| *first)
            }
            _ => None,
        };
        input
    }

    fn sends(&self, notes: &Notes, _: &Core, to: NodeId, message: Message<u8, Part>) -> Option<Sent> {
        let is_repeated = notes.from.is_some() && matches!(message, Message::Accepted { .. });
        (!is_repeated).then_some((to, message))
    }
}

/// A replica answers each round of probes only once, so a read waits forever if the answers are lost.
#[derive(Debug)]
pub struct P33;

impl Defect for P33 {
    fn id(&self) -> &'static str {
        "P33"
    }

    fn what(&self) -> &'static str {
        "a repeated probe for a read is not answered again"
    }

    fn input(&self, notes: &mut Notes, _: &mut Core, input: Input<Core>) -> Input<Core> {
        // `from` holds the last round that was answered. A repeated probe is treated as round 0, which confirms no read.
        let Input::Message { from, message: Message::Probe { ballot, round } } = input else { return input };
        let is_repeated = notes.from.replace(Slot(round)) == Some(Slot(round));
        Input::Message {
            from,
            message: Message::Probe { ballot, round: if is_repeated { 0 } else { round } },
        }
    }
}

/// A replica sends no snapshot to a member that needs compacted slots.
#[derive(Debug)]
pub struct P35;

impl Defect for P35 {
    fn id(&self) -> &'static str {
        "P35"
    }

    fn what(&self) -> &'static str {
        "a replica that needs compacted slots is not sent a snapshot"
    }

    fn sends(&self, _: &Notes, _: &Core, to: NodeId, message: Message<u8, Part>) -> Option<Sent> {
        (!matches!(message, Message::Snapshot { .. })).then_some((to, message))
    }
}

/// The sender of a snapshot ignores which chunk was requested, and starts again with the first.
#[derive(Debug)]
pub struct P37;

impl Defect for P37 {
    fn id(&self) -> &'static str {
        "P37"
    }

    fn what(&self) -> &'static str {
        "every request for a chunk starts the snapshot transfer again"
    }

    fn input(&self, _: &mut Notes, _: &mut Core, mut input: Input<Core>) -> Input<Core> {
        if let Input::Message { message: Message::Fetch { at, .. }, .. } = &mut input {
            *at = 0;
        }
        input
    }
}

/// A replica that knows a leader grants no pre-vote, even after that leader has fallen silent.
#[derive(Debug)]
pub struct P43;

impl Defect for P43 {
    fn id(&self) -> &'static str {
        "P43"
    }

    fn what(&self) -> &'static str {
        "a follower refuses pre-votes although its leader is gone"
    }

    fn sends(&self, _: &Notes, replica: &Core, to: NodeId, message: Message<u8, Part>) -> Option<Sent> {
        let is_refused = replica.leader().is_some() && matches!(message, Message::PreGrant { .. });
        (!is_refused).then_some((to, message))
    }
}

/// A leader that has compacted its log proposes nothing to a peer that has reported no progress. If the peer has
/// installed the snapshot and its report is lost, it lacks no chosen slot, and never reports again.
#[derive(Debug)]
pub(in crate::log) struct P45;

impl P45 {
    pub(in crate::log) const WHAT: &str =
        "no proposal is resent to a replica whose report of a snapshot is lost";
}

impl Defect for P45 {
    fn id(&self) -> &'static str {
        "P45"
    }

    fn what(&self) -> &'static str {
        P45::WHAT
    }

    fn input(&self, notes: &mut Notes, replica: &mut Core, input: Input<Core>) -> Input<Core> {
        // `counted` holds the peers that have reported the first slot, or are sent it from the log.
        if let Input::Message { from, message } = &input {
            let has_first_slot = match message {
                Message::Accepted { .. } => true,
                Message::CatchUp { from: first } => first.0 >= replica.durable().log.offset(),
                _ => false,
            };
            if has_first_slot {
                notes.counted.insert(*from);
            }
        }
        input
    }

    fn sends(&self, notes: &Notes, replica: &Core, to: NodeId, message: Message<u8, Part>) -> Option<Sent> {
        let is_behind = replica.durable().log.offset() > 0 && !notes.counted.contains(&to);
        (!is_behind || !matches!(message, Message::Accept { .. })).then_some((to, message))
    }
}
