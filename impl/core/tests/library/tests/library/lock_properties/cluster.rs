//! Several servers on one log. The test decides when a proposal is committed, and how far behind each server is.

use crate::lock::server::{Message, Proposal, Server};
use quorate_core::lock::{Entry, Service, ServiceOutput};
use quorate_core_tests::lock::judge::{Pair, chunks};
use quorate_core_tests::lock::model::Model;
use quorate_core_tests::runner::{Record, Verdict};
use quorate_machine::Replicated;

/// The committed entries, with the model's state after each.
pub(crate) struct History {
    pub(crate) entries: Vec<(Proposal, ServiceOutput)>,
    /// The states, by zxid.
    pub(crate) states: Vec<Model>,
}

pub(crate) struct Cluster<'r> {
    record: &'r Record,
    pub(crate) servers: Vec<Server>,
    /// The state after the whole log.
    pub(crate) tip: Pair,
    pub(crate) history: History,
    /// The proposals that are not committed, oldest first. They outlive their connections and their servers.
    pub(crate) uncommitted: Vec<Proposal>,
    /// The messages that servers have sent.
    pub(crate) sent: Vec<Message>,
}

impl<'r> Cluster<'r> {
    pub(crate) fn new(record: &'r Record, servers: usize) -> Self {
        record.log(format_args!("{servers} servers"));
        Cluster {
            record,
            servers: vec![Server::default(); servers],
            tip: Pair::new(),
            history: History { entries: Vec::new(), states: vec![Model::new()] },
            uncommitted: Vec::new(),
            sent: Vec::new(),
        }
    }

    /// Appends an entry that no client awaits.
    pub(crate) fn append(&mut self, entry: Entry) -> Verdict {
        self.commit(Proposal { entry, origin: None })
    }

    pub(crate) fn commit(&mut self, proposal: Proposal) -> Verdict {
        let output = self.tip.apply(self.record, &proposal.entry)?;
        self.history.entries.push((proposal, output));
        self.history.states.push(self.tip.model.clone());
        Ok(())
    }

    /// The number of committed entries that a server has not applied.
    pub(crate) fn lag(&self, server: usize) -> usize {
        self.history.entries.len() - self.servers[server].applied as usize
    }

    /// Lets a server apply its next `count` entries.
    pub(crate) fn advance(&mut self, server: usize, count: usize) {
        let applied = self.servers[server].applied as usize;
        for (proposal, _) in &self.history.entries[applied..applied + count] {
            self.servers[server].apply(proposal);
        }
        if count > 0 {
            self.record.log(format_args!("server {server} reaches zxid {}", applied + count));
        }
        self.collect(server);
    }

    /// Restarts a server from a snapshot of the whole log.
    pub(crate) fn restart(&mut self, server: usize) {
        self.record.log(format_args!("server {server} restarts"));
        let service = Service::restore(&chunks(&self.tip.service)).expect("a snapshot restores");
        self.servers[server] = Server::restored(service, self.history.entries.len() as u64);
    }

    /// Gives a server a client's message.
    pub(crate) fn send(&mut self, server: usize, message: Message) {
        self.record.log(format_args!("server {server} gets {message:?}"));
        self.servers[server].receive(message);
        self.collect(server);
    }

    /// Takes a server's outputs.
    pub(crate) fn collect(&mut self, server: usize) {
        for message in self.servers[server].sent.drain(..) {
            self.record.log(format_args!("    server {server} sends {message:?}"));
            self.sent.push(message);
        }
        self.uncommitted.append(&mut self.servers[server].proposed);
    }
}
