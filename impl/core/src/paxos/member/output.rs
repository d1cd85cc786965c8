//! Turns the effects of the forwarder into those of the member.

use super::message::{Data, Message};
use super::{LogMessage, Member, Notice, Stop, Timer, Write};
use crate::paxos::forwarder::{self, ForwarderMessage};
use crate::paxos::server::{Command, Server};
use crate::paxos::{self, snapshot_threshold};
use quorate_machine::{Effect, Effects, Machine, NodeId, Replicated};
use serde::Serialize;
use std::mem;

pub(super) fn encoded_size(value: &impl Serialize) -> u64 {
    postcard::serialized_size(value).unwrap_or(0) as u64
}

impl<A: Replicated<Command: Stop>> Member<A> {
    /// `is_capture` says that the effects are those of writing a chunk of this member's own snapshot.
    pub(super) fn translate(&mut self, is_capture: bool, effects: &mut Effects<Self>) {
        let mut taken = mem::take(&mut self.effects);
        for effect in taken.drain() {
            match effect {
                Effect::Send { to, message } => self.send(to, message, effects),
                Effect::Persist(write) => {
                    self.measure_snapshot(&write);
                    effects.push(Effect::Persist(if is_capture {
                        Write::Compaction(write)
                    } else {
                        Write::Log(write)
                    }));
                }
                Effect::Barrier => effects.push(Effect::Barrier),
                Effect::Reply { id, response } => {
                    self.window.note_response(id);
                    effects.push(Effect::Reply { id, response });
                }
                Effect::Publish(notice) => effects.push(Effect::Publish(Notice::Server(notice))),
                Effect::SetTimer(kind) => effects.push(Effect::SetTimer(kind.into())),
                Effect::CancelTimer(kind) => effects.push(Effect::CancelTimer(kind.into())),
            }
        }
        self.effects = taken;
    }

    fn send(
        &mut self,
        to: NodeId,
        message: ForwarderMessage<LogMessage<A>, A::Command>,
        effects: &mut Effects<Self>,
    ) {
        match message {
            ForwarderMessage::Log(message) => self.send_log(to, message, effects),
            ForwarderMessage::Open(name) => effects.push(Effect::Send { to, message: Message::Open(name) }),
            ForwarderMessage::Opened { name, session } => {
                effects.push(Effect::Send { to, message: Message::Opened { name, session } })
            }
            ForwarderMessage::Forward { stamp, command } => {
                let configuration = self.history.entered;
                let ballot = self.replica().follows();
                if configuration == 0
                    || self.transit[usize::from(to.0)].admit_command(configuration, ballot, &stamp)
                {
                    effects.push(Effect::Send { to, message: Message::Forward { stamp, command } });
                }
            }
        }
    }

    fn send_log(&mut self, to: NodeId, mut message: LogMessage<A>, effects: &mut Effects<Self>) {
        let configuration = self.history.entered;
        if configuration == 0 {
            // A new disk must know this member's report before it counts this member as a witness.
            if let paxos::Message::Known { .. } = message {
                self.send_report(to, effects);
            }
            effects.push(Effect::Send { to, message: Message::Log(message) });
        } else if to == self.id() || self.admit(to, &mut message) {
            let cluster = self.history.cluster();
            let message = match self.evidence_for(to).map(Box::new) {
                Some(evidence) => Message::Compared { cluster, configuration, evidence, message },
                None => Message::Tagged { cluster, configuration, message },
            };
            effects.push(Effect::Send { to, message });
        }
    }

    /// Whether to send a message, which may be trimmed to what is not in transit.
    fn admit(&mut self, to: NodeId, message: &mut LogMessage<A>) -> bool {
        match message {
            // After configuration 0, only a stop entry admits a disk.
            paxos::Message::Introduce { .. } => false,
            // A disk without a vote ignores proposals, and fetches the entries once they are chosen.
            paxos::Message::Accept { .. } if self.lacks_vote(to) => false,
            _ if self.replica().is_push_to_observer(to, message) => true,
            _ => {
                let term = (self.history.entered, self.replica().promised());
                let is_stop = |entry: &Command<A::Command>| match entry {
                    Command::Execute { command, .. } => command.next().is_some(),
                    Command::Open => false,
                };
                self.transit[usize::from(to.0)].log.admit(term, message, is_stop)
            }
        }
    }

    /// Whether only a disk without a vote has lately reported under this id.
    fn lacks_vote(&self, node: NodeId) -> bool {
        let known = self.history.current().zip(self.survey.recent(node));
        known.is_some_and(|(current, report)| !current.admits(node, report.disk))
    }

    pub(super) fn send_markers(&mut self, effects: &mut Effects<Self>) {
        for (peer, transit) in self.survey.nodes().zip(&mut self.transit) {
            for data in [Data::Entries, Data::Chunks, Data::Commands] {
                if let Some(number) = transit.lane(data).take_marker() {
                    effects.send(peer, Message::Marker(data, number));
                }
            }
        }
    }

    fn measure_snapshot(&mut self, write: &<Server<A> as Machine>::Write) {
        if let paxos::Write::Chunk { at, chunk, .. } = write {
            let earlier = if *at == 0 { 0 } else { self.snapshot_bytes };
            self.snapshot_bytes = earlier + encoded_size(chunk);
        }
    }

    pub(super) fn space_snapshots(&mut self) {
        let weight = snapshot_threshold(self.snapshot_bytes, self.settings.snapshot_percent, 0);
        if self.settings.snapshot_percent > 0 {
            self.forwarder.server_mut().defer_snapshots(&self.settings.server, weight);
        }
    }
}

impl From<forwarder::Timer> for Timer {
    fn from(timer: forwarder::Timer) -> Timer {
        match timer {
            forwarder::Timer::Log(kind) => Timer::Log(kind),
            forwarder::Timer::Retry => Timer::Retry,
        }
    }
}
