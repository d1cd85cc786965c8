//! Judges the contents of the agent's replies, which the model `watchers` leaves out.

use super::findings::{Findings, Rule};
use crate::server::shell::{Step, Stimulus, Version, render};
use quorate_core::catalog::Catalog;
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency, Entry, State};
use quorate_core::paxos::Value;
use quorate_machine::{Connection, NodeId, Replicated};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Replies {
    pending: BTreeMap<(NodeId, Connection), Pending>,
    blocked: BTreeMap<(NodeId, Connection), Blocked>,
    /// The index of the newest acknowledged write.
    acknowledged: u64,
    /// For each server that has not been ready since its start: the newest catalog that it may have served before.
    remembered: BTreeMap<NodeId, Catalog>,
    pub(super) findings: Findings,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Pending {
    request: CatalogRequest,
    /// The reply must reflect the log up to this index.
    least: u64,
}

/// A blocking query, with the index and the response that its client has.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Blocked {
    index: u64,
    response: Option<u64>,
}

impl Replies {
    pub(super) fn crash(&mut self, server: NodeId) {
        self.pending.retain(|(at, _), _| *at != server);
        self.blocked.retain(|(at, _), _| *at != server);
        self.remembered.remove(&server);
    }

    /// Judges one step of a server. `log` has the chosen values.
    pub(super) fn follow(&mut self, server: NodeId, step: &Step, log: &[Value<Entry>]) {
        match &step.stimulus {
            Stimulus::Start(held) => self.start(server, step.newest().index as usize, held, log),
            Stimulus::Request(on, request) => self.receive(server, *on, request, step, log.len() as u64),
            Stimulus::Cancel(on) => self.cancel(server, *on, step),
            _ => {}
        }

        for (on, reply) in &step.replies {
            self.continue_blocked(server, *on, reply, step);
            self.answer(server, *on, reply, step);
        }

        if step.is_ready {
            self.remembered.remove(&server);
        }
        self.judge_unanswered(server, step);
    }

    fn start(&mut self, server: NodeId, executed: usize, held: &[Value<Entry>], log: &[Value<Entry>]) {
        let chosen = held.iter().zip(log.iter().skip(executed)).take_while(|(own, chosen)| own == chosen);

        let mut state = State::default();
        for value in log.iter().take(executed + chosen.count()) {
            state.apply(value);
        }
        self.remembered.insert(server, state.catalog().clone());
    }

    fn receive(&mut self, server: NodeId, on: Connection, request: &CatalogRequest, step: &Step, end: u64) {
        let (consistency, seen) = match request {
            CatalogRequest::Read { consistency, seen, .. } => (*consistency, *seen),
            CatalogRequest::Execute(reads, consistency) if reads.is_read_only() => (*consistency, 0),
            CatalogRequest::Execute(..) | CatalogRequest::Watch(..) => (Consistency::Stale, 0),
            _ => return,
        };

        let may_lag = match consistency {
            Consistency::Stale => true,
            Consistency::Default => step.leads && step.is_ready,
            _ => false,
        };
        let issued = if seen <= end { seen } else { 0 };
        let least = if may_lag { issued } else { issued.max(self.acknowledged) };
        self.pending.insert((server, on), Pending { request: request.clone(), least });

        if let Some(index) = step.blocks_at {
            self.blocked.insert((server, on), Blocked { index, response: None });
        }
        if let Some(blocked) = self.blocked.get(&(server, on)) {
            let is_right = match request {
                CatalogRequest::Watch(_, _, index) => *index == blocked.index && blocked.response.is_some(),
                _ => seen == blocked.index,
            };
            let why = || format!("a blocking query with index {} sends {request:?}", blocked.index);
            self.findings.judge(Rule::Blocking, is_right, why);
        }
    }

    fn cancel(&mut self, server: NodeId, on: Connection, step: &Step) {
        let pending = self.pending.remove(&(server, on));
        let Some(blocked) = self.blocked.remove(&(server, on)) else { return };

        let was_watching =
            pending.is_some_and(|pending| matches!(pending.request, CatalogRequest::Watch(..)));
        let expected = blocked.response.filter(|_| was_watching).map(|response| (blocked.index, response));
        self.expect_return(on, expected, step);
    }

    fn continue_blocked(&mut self, server: NodeId, on: Connection, reply: &CatalogReply, step: &Step) {
        let Some(blocked) = self.blocked.get_mut(&(server, on)) else { return };
        let CatalogReply::Found(index, found) = reply else { return };

        let response = render(found);
        let is_new = blocked.response.map_or(*index > blocked.index, |known| known != response);
        *blocked = Blocked { index: *index, response: Some(response) };
        if is_new {
            self.blocked.remove(&(server, on));
        }
        self.expect_return(on, is_new.then_some((*index, response)), step);
    }

    fn expect_return(&mut self, on: Connection, expected: Option<(u64, u64)>, step: &Step) {
        let found = step.returned.get(&on).copied();
        let text = |result| match result {
            Some((index, response)) => format!("response {response:x} with index {index}"),
            None => "no response".to_owned(),
        };
        let why = || format!("expected {} from a blocking query, found {}", text(expected), text(found));
        self.findings.judge(Rule::Blocking, found == expected, why);
    }

    fn answer(&mut self, server: NodeId, on: Connection, reply: &CatalogReply, step: &Step) {
        let Some(Pending { request, least }) = self.pending.remove(&(server, on)) else {
            let why = || format!("server {server} answers a request that is answered or cancelled");
            return self.findings.judge(Rule::Reply, false, why);
        };
        let wrong = || format!("server {server} answers {request:?} with {reply:?}");

        let is_right = match (&request, reply) {
            (_, CatalogReply::Unsupported(_)) => !step.newest().catalog.is_used(),
            (CatalogRequest::Watch(_, consistency, _), CatalogReply::Interrupted) => {
                *consistency != Consistency::Stale && !step.is_ready
            }
            (CatalogRequest::Execute(..), CatalogReply::Interrupted) => {
                step.versions.iter().any(|version| version.is_snapshot)
            }
            (CatalogRequest::Execute(write, _), CatalogReply::Executed(outcome)) if !write.is_read_only() => {
                // `apply` numbers its commands from 2.
                let entry = step.versions.windows(2).find(|pair| {
                    pair[1].own.as_ref() == Some(write)
                        && pair[0].catalog.clone().apply(pair[1].index - 2, write) == *outcome
                });
                self.acknowledged = self.acknowledged.max(entry.map_or(0, |pair| pair[1].index));
                entry.is_some()
            }
            _ => {
                let shown = step.versions.iter().rfind(|version| shows(&version.catalog, &request, reply));
                if let Some(version) = shown {
                    self.judge_age(server, &request, version, least);
                }
                shown.is_some()
            }
        };
        self.findings.judge(Rule::Reply, is_right, wrong);
    }

    fn judge_age(&mut self, server: NodeId, request: &CatalogRequest, shown: &Version, least: u64) {
        let index = shown.index;
        if least > 0 {
            let why =
                || format!("server {server} answers {request:?} as of index {index}, before index {least}");
            self.findings.judge(Rule::Recent, index >= least, why);
        }

        if let CatalogRequest::Read { query, .. } = request
            && let Some(earlier) = self.remembered.get(&server)
        {
            let had = earlier.index(query);
            let why = || {
                format!("server {server} answers {query:?} as of index {index}, but its disk has index {had}")
            };
            self.findings.judge(Rule::Remembered, index >= had, why);
        }
    }

    fn judge_unanswered(&mut self, server: NodeId, step: &Step) {
        let has_data = step.versions[0].catalog.is_used() && !self.remembered.contains_key(&server);

        for ((_, on), Pending { request, .. }) in self.pending.iter().filter(|((at, _), _)| *at == server) {
            let is_overdue = match request {
                CatalogRequest::Watch(_, consistency, _) => {
                    *consistency != Consistency::Stale && step.stimulus == Stimulus::Tick && !step.is_ready
                }
                CatalogRequest::Read { consistency: Consistency::Stale, seen, .. } => {
                    let is_new = matches!(&step.stimulus, Stimulus::Request(new, _) if new == on);
                    is_new && has_data && *seen <= step.versions[0].index
                }
                // A ready server proposes a write at once, or behind its own join.
                CatalogRequest::Execute(write, _) if !write.is_read_only() => {
                    has_data && step.is_ready && !step.has_proposals
                }
                _ => false,
            };
            self.findings
                .judge(Rule::Reply, !is_overdue, || format!("server {server} lets {request:?} wait"));
        }
    }
}

/// Whether this catalog gives the reply to a read.
fn shows(catalog: &Catalog, request: &CatalogRequest, reply: &CatalogReply) -> bool {
    match (request, reply) {
        (CatalogRequest::Read { query, cached, .. }, CatalogReply::Unchanged) => {
            catalog.index(query) == *cached
        }
        (
            CatalogRequest::Read { query, .. } | CatalogRequest::Watch(query, ..),
            CatalogReply::Found(index, found),
        ) => catalog.is_used() && catalog.index(query) == *index && catalog.query(query) == **found,
        (CatalogRequest::Execute(reads, _), CatalogReply::Executed(outcome)) => {
            catalog.clone().apply(0, reads) == *outcome
        }
        _ => false,
    }
}
