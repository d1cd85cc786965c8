//! The clients' half of the lock's mapping: what a production client says and sends, as actions of the model `recipe`.
//!
//! Each arm of `follow_attempt` names an action (`take`), and records the phase that the client has really entered. The
//! check then takes that action in the model, which must allow it and reach the same phase. So a client that claims the
//! lock out of turn is a mismatch. `mod.rs` has the whole table.

use super::queue::{NO_NODE, Queue};
use crate::recipe::rules::{Findings, Rule};
use quorate_checks_node::client::locker::LockEvent;
use quorate_core::lock::Zxid;
use quorate_core::lock::client::Notice;
use quorate_machine::NodeId;
use quorate_model::lock::recipe::action::Action;
use quorate_model::lock::recipe::open::OpenAction;
use quorate_model::lock::recipe::state::{Client, Phase, Token};

impl Queue {
    /// Follows an event of the production client whose current attempt is `client` in the model.
    fn follow_attempt(&mut self, client: Client, event: &LockEvent, findings: &mut Findings) {
        let ticket = self.nodes.values().find(|ticket| ticket.client == client);
        let node = ticket.map_or(NO_NODE, |ticket| ticket.token);

        match (event, self.member(client).phase) {
            (LockEvent::Saw(zxid), _) => {
                let shown = self.zxids.partition_point(|entry| entry <= zxid);
                self.show(client, shown as u8);
            }
            // The client has reconnected without having seen its node, so the reply to its create was lost.
            (LockEvent::Told(Notice::Connected), Phase::Asked(_)) if self.state.view(client) <= node.0 => {
                self.take(Action::Lose(client));
                self.member(client).phase = Phase::Unsure;
                self.state.losses = self.state.losses.saturating_sub(1);
            }
            (LockEvent::Watches(path), _) => {
                let before = self.nodes.get(path).map_or(NO_NODE, |ticket| ticket.token);
                self.list(client, Phase::Waiting { node, before });
            }
            (LockEvent::Lists, Phase::Waiting { before, .. }) => {
                self.show_removal(client, before);
                self.take(Action::Notify(client));
                self.member(client).phase = Phase::Queued(node);
            }
            (LockEvent::Told(Notice::Holds(zxid)), phase) if phase != Phase::Holding(self.token(*zxid)) => {
                self.grant(client, node, *zxid, findings);
            }
            // A release that has deleted the node has finished the attempt already, so this is a mismatch.
            (LockEvent::Told(Notice::Free), _) if !self.revoked.contains(&node) => {
                self.member(client).phase = Phase::Done;
            }
            (LockEvent::Told(Notice::Free | Notice::Lost), _) => {
                self.show_removal(client, node);
                self.take(Action::Learn(client));
                self.member(client).phase = Phase::Lost;
            }
            _ => {}
        }
    }

    /// Follows an event of the production client `at`, which may have no node in the queue.
    pub(super) fn follow_client(&mut self, at: NodeId, event: &LockEvent, findings: &mut Findings) {
        let application = self.applications.entry(at).or_default();
        match *event {
            LockEvent::Saw(zxid) => {
                let seen = std::mem::replace(&mut application.seen, zxid);
                let why = || format!("a client gets a reply at zxid {} after one at {}", zxid.0, seen.0);
                findings.judge(Rule::Monotonic, seen <= zxid, why);
            }
            LockEvent::Releases => application.is_releasing = true,
            LockEvent::Told(Notice::Free | Notice::Lost) => application.is_releasing = false,
            _ => {}
        }

        if let Some(client) = self.attempt(at) {
            self.follow_attempt(client, event, findings);
        } else if let LockEvent::Told(Notice::Holds(Zxid(token))) = event {
            findings.judge(Rule::HolderHasNode, false, || {
                format!("a client without a node gets the token {token}")
            });
        }
    }

    /// Extends the client's view to this many entries.
    fn show(&mut self, client: Client, entries: u8) {
        let view = self.member(client).server;
        while self.state.view(client) < entries {
            self.take(Action::Apply(view));
            self.state.servers[usize::from(view.0)] += 1;
        }
    }

    /// Extends the client's view to the entry that removed the node, if there is one. Events and handshakes carry no zxid.
    fn show_removal(&mut self, client: Client, node: Token) {
        let mut later = node.0.saturating_add(1)..=self.state.end();
        if let Some(entries) = later.find(|entries| !self.state.exists(node, *entries)) {
            self.show(client, entries);
        }
    }

    /// The client has drawn this conclusion from a listing of the queue.
    fn list(&mut self, client: Client, conclusion: Phase) {
        let phase = std::mem::replace(&mut self.member(client).phase, conclusion);
        if phase == conclusion {
            return;
        }

        if phase == Phase::Unsure {
            self.actions.push(OpenAction::Find(client));
        }
        self.take(Action::List(client));
        self.member(client).seen = self.state.view(client);
    }

    /// The client, which has created `node`, reports that it holds the lock with the token `zxid`.
    fn grant(&mut self, client: Client, node: Token, zxid: Zxid, findings: &mut Findings) {
        let token = self.token(zxid);
        let state = &self.state;
        let fault = |fault| format!("attempt {} gets the lock with the token {}, {fault}", client.0, zxid.0);

        let has_node = token == node && state.exists(node, state.view(client));
        findings.judge(Rule::HolderHasNode, has_node, || fault("but has no such node"));

        if !state.has_ended(client, state.end()) {
            let is_first = state.queue(state.end()).all(|(other, _)| node <= other);
            findings.judge(Rule::Fifo, is_first, || fault("ahead of a client that has waited longer"));

            let is_greater = state.granted < Some(token);
            findings.judge(Rule::TokensGrow, is_greater, || fault("which is no greater than an earlier one"));
        }

        self.list(client, Phase::Holding(token));
        self.state.granted = self.state.granted.max(Some(token));
    }
}
