//! The servers' half of the lock's mapping: each chosen entry, as actions of the model `recipe`.
//!
//! An entry is judged by what it has changed in the tree. A new znode in the queue is a `Create`, a deleted one a
//! `Release`, the end of its session an `Expire`, and new data of the guarded resource a `Write`. The model must allow
//! each action (`take`), and reach the same log. `mod.rs` has the whole table.

use super::queue::{Queue, Ticket};
use crate::recipe::rules::{Findings, Rule};
use crate::recipe::versions::{Version, parent};
use quorate_checks_node::client::tree_action::Target;
use quorate_core::lock::{Change, Zxid};
use quorate_machine::NodeId;
use quorate_model::lock::recipe::action::Action;
use quorate_model::lock::recipe::open::OpenAction;
use quorate_model::lock::recipe::state::{Client, Entry, Member, Phase, Server, Token};

impl Queue {
    /// Follows the entry `zxid`, which has led to `version`.
    pub(super) fn follow_entry(&mut self, zxid: Zxid, version: &Version, findings: &mut Findings) {
        let ended = self.nodes.values().filter(|ticket| !version.open_sessions.contains(&ticket.session));
        for ticket in ended.copied().collect::<Vec<_>>() {
            if self.state.exists(ticket.token, self.state.end()) {
                self.expire(zxid, ticket.client);
            }
        }

        let folder = Target::Lock.path();
        for changed in &version.changes {
            match &changed.change {
                Change::Created(path) if parent(path) == folder => self.create(zxid, path, version, findings),
                Change::Deleted(path) => self.delete(zxid, path, findings),
                Change::Data(path) if path == folder => self.write(version, findings),
                _ => {}
            }
        }

        self.owners.retain(|session, _| version.open_sessions.contains(session));
    }

    fn append(&mut self, zxid: Zxid, entry: Entry) {
        self.zxids.push(zxid);
        self.state.log.push(entry);
        self.state.servers[0] = self.state.end();
    }

    fn expire(&mut self, zxid: Zxid, client: Client) {
        self.take(Action::Expire(client));
        self.append(zxid, Entry::End(client));
        self.state.expiries = self.state.expiries.saturating_sub(1);
    }

    fn create(&mut self, zxid: Zxid, path: &str, version: &Version, findings: &mut Findings) {
        for earlier in self.nodes.keys() {
            let why = || format!("{path} is created after {earlier}");
            findings.judge(Rule::Sequence, sequence_number(earlier) < sequence_number(path), why);
        }

        let session = version.tree.node(path).and_then(|node| node.stat().owner).unwrap_or_default();
        let Some(application) = self.owners.get(&session).copied() else {
            findings.judge(Rule::Ephemerals, false, || format!("{path} belongs to no open session"));
            return;
        };

        let client = self.attempt(application).unwrap_or_else(|| self.join(application));
        let token = Token(self.state.end());
        self.take(Action::Create(client));
        self.append(zxid, Entry::Create(client));
        self.member(client).phase = Phase::Asked(token);
        self.nodes.insert(path.to_owned(), Ticket { token, client, session, application });
    }

    /// Begins an attempt. It inherits the view of the application's previous one.
    fn join(&mut self, application: NodeId) -> Client {
        let client = Client(self.state.clients.len() as u8);
        let view = match self.applications.entry(application).or_default().client.replace(client) {
            Some(previous) => self.member(previous).server,
            None => {
                self.state.servers.push(0);
                Server(self.state.servers.len() as u8 - 1)
            }
        };

        self.actions.push(OpenAction::Join(view));
        self.state.clients.push(Member { phase: Phase::Idle, server: view, seen: 0 });
        client
    }

    fn delete(&mut self, zxid: Zxid, path: &str, findings: &mut Findings) {
        let Some(&Ticket { token, client, application, .. }) = self.nodes.get(path) else { return };
        if self.state.has_ended(client, self.state.end()) {
            return;
        }
        if self.revoked.contains(&token) {
            self.expire(zxid, client);
            return;
        }

        self.append(zxid, Entry::Delete(token));
        let is_wanted = self.applications[&application].is_releasing;
        let why = || format!("{path} is deleted, but its owner has a session and has not released it");
        findings.judge(Rule::OwnRelease, is_wanted, why);
        if !is_wanted {
            return;
        }

        match std::mem::replace(&mut self.member(client).phase, Phase::Done) {
            Phase::Holding(_) => self.take(Action::Release(client)),
            _ => self.actions.push(OpenAction::Withdraw(client)),
        }
    }

    /// The guarded resource has accepted a write, whose data is the writer's token.
    fn write(&mut self, version: &Version, findings: &mut Findings) {
        let bytes = version.tree.node(Target::Lock.path()).and_then(|node| node.data[..].try_into().ok());
        let written = bytes.map_or(0, u64::from_be_bytes);
        let token = self.token(Zxid(written));

        let previous = self.state.accepted.replace(token);
        let why = || format!("a write with the token {written} takes effect after one with a greater token");
        findings.judge(Rule::Fencing, previous <= Some(token), why);

        if previous != Some(token)
            && let Some(&Entry::Create(client)) = self.state.log.get(usize::from(token.0))
        {
            self.take(Action::Write(client));
        }
    }
}

fn sequence_number(path: &str) -> Option<u64> {
    path.rsplit('_').next()?.parse().ok()
}
