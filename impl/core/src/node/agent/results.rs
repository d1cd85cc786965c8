//! How long a check's result counts: a repeated report renews it in memory, and the failure of its node voids it.

use super::Agent;
use super::host::{Host, UNANSWERED};
use crate::catalog::{Check, Name, Operation, Query, SERVER_CHECK, Status, Timer};
use crate::node::catalog_message::{CatalogReply, CatalogRequest, Consistency};
use quorate_machine::{Connection, Replicated};
use smol_str::StrExt;

/// The output of a check whose result is void.
pub(super) const VOIDED: &str = "No result since the agent was reported as failed";

impl Agent {
    /// Takes a client's report for a TTL check of this node. Only one that changes something is proposed.
    pub(super) fn report(
        &mut self,
        connection: Connection,
        id: Name,
        status: Status,
        output: Name,
        host: &mut Host,
    ) {
        let node = self.member.node.name.clone();
        let timer = Timer::Ttl(node.to_ascii_lowercase_smolstr(), id.to_ascii_lowercase_smolstr());
        let stored = host.catalog.check(&node, &id);
        let is_repeated = stored.is_some_and(|check| check.status == status && check.output == output);

        if is_repeated && self.is_waiting_for(&timer) && self.is_settled(&id, host) {
            self.schedule(&timer, host);
            host.reply(connection, CatalogReply::Executed(Ok(Vec::new())));
            return;
        }

        let report = Operation::Report { node, check: id, defined: None, status, output };
        self.call(connection, CatalogRequest::Execute(vec![report].into(), Consistency::Default), host);
    }

    /// Whether the stored result of this check is the last one that the agent has taken.
    fn is_settled(&self, id: &str, host: &Host) -> bool {
        let is_report = |operation: &Operation| matches!(operation, Operation::Report { check, .. } if check.eq_ignore_ascii_case(id));
        let is_serving = host.heartbeats.is_ready() && !self.must_join && !self.is_joining;
        is_serving && self.held.is_empty() && !host.proposer.catalog_operations().any(is_report)
    }

    /// Precedes a server's join. If the server was reported as failed, nobody has run its checks for an unknown time.
    ///
    /// In format 0 a cluster behaves like its oldest release, so that the restarts of a rolling upgrade change no check.
    pub(super) fn void_results_if_failed(&mut self, host: &mut Host) {
        let own = host.catalog.check(&self.member.node.name, SERVER_CHECK);
        if host.state.format() >= 1 && own.is_some_and(|check| check.status == Status::Critical) {
            self.void_results(|_| true, host);
        }
    }

    /// Makes the checks that this agent runs critical until their next results, if `is_stale` selects them.
    pub(super) fn void_results(&mut self, is_stale: impl Fn(&Check) -> bool, host: &mut Host) {
        for (_, check) in host.catalog.query(&Query::NodeChecks(self.member.node.name.clone())).checks {
            if check.defined.is_none() || check.status == Status::Critical || !is_stale(&check) {
                continue;
            }

            self.monitors.forget_report(&check.id);
            let report = Operation::Report {
                node: check.node.clone(),
                check: check.id.clone(),
                defined: check.defined.filter(|_| check.definition.interval_ms > 0),
                status: Status::Critical,
                output: VOIDED.into(),
            };
            // One transaction for each, since the report for a check that is removed meanwhile is refused.
            host.propose(UNANSWERED, vec![report]);
        }
    }
}
