//! The history of the catalog's clients, timers and probes. A scope has at most one key, one timer and one probed check.

use super::verdicts::{Rule, Verdicts};
use crate::server::Notice;
use quorate_core::catalog::{Catalog, Query};
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency, Entry, Message};
use quorate_core::paxos::Value;
use quorate_flat::{Map, Set};
use quorate_machine::{Connection, NodeId, Replicated};
use serde::Serialize;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(crate) struct Agents {
    pub(crate) pending: Map<Connection, Pending>,
    /// The index of the newest acknowledged write.
    acknowledged: u64,
    /// The writes that were requested, and the catalog's entries other than joins.
    pub(crate) writes: u8,
    pub(crate) entries: u8,
    /// The ticks of each server since the entry that started or renewed the timer.
    ticks: [u64; 3],
    /// Whether any client has made a request, and whether one was refused because of an older release.
    pub(crate) is_requested: bool,
    pub(crate) has_refused: bool,
    /// The peers that are known to read the catalog's entries.
    pub(crate) supporting: Set<NodeId>,
    /// The first server that stored an entry or a chunk of the catalog.
    pub(crate) first_writer: Option<NodeId>,
}

/// An unanswered request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(crate) enum Pending {
    Write,
    /// A read whose index must be at least this one, by this rule.
    Read(Rule, u64),
    /// A watch at this server for an index above this one.
    Watch(NodeId, u64),
}

impl Agents {
    pub(super) fn note(&mut self, server: NodeId, notice: &Notice, verdicts: &mut Verdicts) {
        match notice {
            Notice::Received(Message::CatalogCall(on, request)) => self.receive(server, *on, request),
            Notice::Answered(Message::CatalogReply(on, reply)) => self.answer(*on, reply, verdicts),
            Notice::Supports(peer) => _ = self.supporting.insert(*peer),
            Notice::Tick => self.ticks[usize::from(server.0)] += 1,
            _ => {}
        }
    }

    fn receive(&mut self, server: NodeId, on: Connection, request: &CatalogRequest) {
        let pending = match request {
            CatalogRequest::Execute(transaction, _) if !transaction.is_read_only() => Pending::Write,
            // No client can have seen an index before some reply has shown it.
            CatalogRequest::Read { consistency: Consistency::Stale, seen, .. } => {
                Pending::Read(Rule::Index, self.acknowledged.min(*seen))
            }
            CatalogRequest::Execute(..) | CatalogRequest::Read { .. } => {
                Pending::Read(Rule::Fresh, self.acknowledged)
            }
            CatalogRequest::Watch(_, _, index) => Pending::Watch(server, *index),
            _ => return,
        };
        self.is_requested = true;
        self.writes += u8::from(pending == Pending::Write);
        self.pending.insert(on, pending);
    }

    fn answer(&mut self, on: Connection, reply: &CatalogReply, verdicts: &mut Verdicts) {
        self.has_refused |= matches!(reply, CatalogReply::Unsupported(_));
        let index = match reply {
            CatalogReply::Found(index, found) => {
                found.entries.first().map_or(0, |it| it.indexes.modified.min(*index))
            }
            CatalogReply::Executed(Ok(records)) => records.first().map_or(0, |(_, it)| it.indexes().modified),
            _ => 0,
        };
        let (rule, least) = match self.pending.remove(&on).expect("a request has one reply") {
            Pending::Write => return self.acknowledged = self.acknowledged.max(index),
            Pending::Read(_, 0) => return,
            Pending::Read(rule, least) => (rule, least),
            Pending::Watch(_, after) => (Rule::Wake, after + 1),
        };
        verdicts.judge(rule, index >= least, || {
            format!("expected at least index {least} in the reply on {on}, found {index}")
        });
    }

    /// Judges a newly chosen entry. Its contents are private, so they are read from its text.
    pub(super) fn execute(
        &mut self,
        value: &Value<Entry>,
        before: &Catalog,
        after: &Catalog,
        verdicts: &mut Verdicts,
    ) {
        let text = format!("{value:?}");
        self.entries += u8::from(text.contains("Catalog(") && !text.contains("Join("));
        match (before.countdowns().next(), after.countdowns().next()) {
            (Some(it), None) => {
                // A tick is a millisecond, and the first one may follow the start at once.
                let ms = self.ticks.into_iter().fold(1, u64::max) - 1;
                let why = || format!("a timer of {} ms elapses {ms} ms after its last start", it.ms);
                verdicts.judge(Rule::Timer, ms >= it.ms, why);
            }
            (None, Some(_)) => self.ticks = [0; 3],
            _ if text.contains("Renew(") || text.contains("Report {") => self.ticks = [0; 3],
            _ => {}
        }
        // The output of a probe's first result is the URL that it probed.
        for (_, new) in
            after.query(&Query::Checks).checks.iter().filter(|(_, it)| it.definition.interval_ms > 0)
        {
            if before
                .check(&new.node, &new.id)
                .is_some_and(|old| (old.status, &old.output) != (new.status, &new.output))
            {
                let why =
                    || format!("the check of {} stores the result '{}'", new.definition.http, new.output);
                verdicts.judge(Rule::Probe, new.output == new.definition.http, why);
            }
        }
    }
}
