//! `--trace-events`: records what the shell does, for `quorate validate`. `checks/server/recorded/src/lib.rs` lists the events.
//!
//! An event is in the file before its effect leaves the process, so a kill loses no cause of another server's event.
//! A kind of message, record or entry that the models do not know is recorded without its details.

mod digest;
mod file;
mod log;
mod tree;

pub(crate) use file::EventFile;

use crate::storage::Identity;
use anyhow::Result;
use digest::{Digests, kind_of};
use quorate_core::node::{ClientRequest, ConnectResponse, Durable, Entry, Message, Node, Notice, State};
use quorate_core::paxos::{self, Slot};
use quorate_machine::{Connection, NodeId};
use serde_json::{Value, json};
use std::collections::VecDeque;
use std::path::Path;

/// The engine's part of the recording.
pub(crate) struct Recorder {
    file: EventFile,
    digests: Digests,
    node: NodeId,
    /// A copy of the replicated state. The node does not say what an entry did, so this executes it again.
    state: State,
    /// The node answers before it announces the entries that it has executed. These replies wait for them, each with its zxid.
    replies: VecDeque<(u64, Value)>,
}

impl Recorder {
    /// Opens the file, and records what the server has recovered from its disk.
    pub(crate) fn start(path: &Path, identity: &Identity, durable: &Durable) -> Result<Recorder> {
        let digests = Digests::new(&identity.cluster);
        let file = EventFile::open(path, digests)?;
        file.append(&log::start(digests, identity, durable));

        Ok(Recorder { file, digests, node: identity.node, state: State::default(), replies: VecDeque::new() })
    }

    /// The file, for the storage thread.
    pub(crate) fn file(&self) -> EventFile {
        self.file.clone()
    }

    /// Catches up with a node that has restored a snapshot. Call it between inputs.
    pub(crate) fn follow(&mut self, node: &Node) {
        if self.state.applied() != node.state().applied() {
            self.state = node.state().clone();
        }

        // A reply that still waits claims an entry that the node has not executed.
        for (_, event) in self.replies.drain(..) {
            self.file.append(&event);
        }
    }

    pub(crate) fn receive(&mut self, node: &Node, from: NodeId, message: &Message) {
        self.follow(node);
        // These pass from shell to shell, and are no output of a node.
        if message.vitals().is_some() {
            return;
        }

        let id = self.digests.of(&(from, self.node, message));
        self.file.append(
            &json!({ "action": "Receive", "message": kind_of(message), "from": from.0, "receive": id }),
        );
    }

    pub(crate) fn send(&self, to: NodeId, message: &Message) {
        let mut event = log::contents(self.digests, message);
        event["action"] = "Send".into();
        event["message"] = kind_of(message).into();
        event["to"] = to.0.into();
        event["send"] = self.digests.of(&(self.node, to, message)).into();
        self.file.append(&event);
    }

    /// Records a message from a ZooKeeper client, if it is a request.
    pub(crate) fn request(&self, message: &Message) {
        let Message::Call { on, xid, request } = message else { return };
        let mut event = json!({ "action": "Request", "connection": number(*on), "xid": xid });

        match request {
            ClientRequest::Write(operation) => {
                event["write"] = self.digests.of(std::slice::from_ref(operation)).into()
            }
            ClientRequest::Multi(operations) => event["write"] = self.digests.of(operations).into(),
            ClientRequest::Read { path, .. } => event["read"] = self.digests.path(path).into(),
            ClientRequest::Ping => event["is_ping"] = true.into(),
            _ => {}
        }
        self.file.append(&event);
    }

    /// Records a message to any client.
    pub(crate) fn reply(&mut self, connection: Connection, message: &Message) {
        let (zxid, mut event) = match message {
            Message::Reply { xid, zxid, body, .. } => {
                let mut event = tree::reply(self.digests, body);
                event["action"] = "Reply".into();
                event["xid"] = (*xid).into();
                event["zxid"] = zxid.0.into();
                (zxid.0, event)
            }
            Message::Connected(_, ConnectResponse::Open { session, .. }) => {
                (session.0, json!({ "action": "Connect", "session": session.0 }))
            }
            _ => (0, json!({ "action": "Notify", "message": kind_of(message) })),
        };

        event["connection"] = number(connection).into();
        self.replies.push_back((zxid, event));
        self.release_replies();
    }

    pub(crate) fn notice(&mut self, notice: &Notice) {
        match notice {
            Notice::Log(paxos::Notice::Chosen { first, values }) => {
                for (index, value) in values.iter().enumerate() {
                    self.execute(first.after(index), value);
                }
            }
            Notice::Log(paxos::Notice::Installed { upto }) => {
                self.file.append(&json!({ "action": "Install", "upto": upto.0 }));
            }
            _ => {}
        }
    }

    /// Records an executed entry. Directly after a snapshot its effect is unknown, but it was recorded when it was first executed.
    fn execute(&mut self, slot: Slot, value: &paxos::Value<Entry>) {
        let mut event =
            json!({ "action": "Execute", "slot": slot.0, "value": log::value(self.digests, value) });

        if self.state.applied() == slot {
            let configuration = self.state.configuration();
            event["tree"] = tree::execute(self.digests, &mut self.state, value);

            if let Some(next) = self.state.membership().filter(|next| next.number() > configuration) {
                event["voters"] =
                    next.voters().map(|voter| json!({ "node": voter.node.0, "disk": voter.disk })).collect();
            }
        }

        self.file.append(&event);
        self.release_replies();
    }

    fn release_replies(&mut self) {
        let executed = self.state.zxid().0;
        while let Some((_, event)) = self.replies.pop_front_if(|(zxid, _)| *zxid <= executed) {
            self.file.append(&event);
        }
    }
}

fn number(connection: Connection) -> String {
    format!("{}.{}", connection.client.0, connection.number)
}
