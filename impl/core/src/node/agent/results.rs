//! The lifetime of check results. If a client reports an unchanged result, the check's TTL restarts without a
//! log entry. Results are invalidated when their catalog node is marked as failed.

use super::Agent;
use super::host::{Host, UNANSWERED};
use crate::catalog::{Check, Name, Operation, Query, SERVER_CHECK, Status, Timer};
use crate::node::catalog_message::{CatalogReply, CatalogRequest, Consistency};
use quorate_machine::{Connection, Replicated};
use smol_str::StrExt;

/// The output that is stored for a check whose result was invalidated.
pub(super) const VOIDED: &str = "No result since the agent was reported as failed";

impl Agent {
    /// Handles a client's result for a TTL check of this node. A result that equals the stored one normally
    /// just restarts the TTL in memory. Any other result is proposed to the log.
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

    /// Whether the catalog is certain to hold the latest result of the check `id`. That requires that this
    /// server is ready and registered in the catalog, and that no newer result can be queued or in flight.
    fn is_settled(&self, id: &str, host: &Host) -> bool {
        let is_report = |operation: &Operation| matches!(operation, Operation::Report { check, .. } if check.eq_ignore_ascii_case(id));
        let is_serving = host.heartbeats.is_ready() && !self.must_join && !self.is_joining;
        is_serving && self.held.is_empty() && !host.proposer.catalog_operations().any(is_report)
    }

    /// Invalidates this server's check results if the catalog lists the server as failed, because its checks
    /// have then not run for an unknown time. Called before the server rejoins the catalog.
    ///
    /// Does nothing while the cluster uses log format 0, because some members may then run a release that
    /// does not invalidate results. This way, restarting the servers for a rolling upgrade does not change
    /// the status of any check.
    pub(super) fn void_results_if_failed(&mut self, host: &mut Host) {
        let own = host.catalog.check(&self.member.node.name, SERVER_CHECK);
        if host.state.format() >= 1 && own.is_some_and(|check| check.status == Status::Critical) {
            self.void_results(|_| true, host);
        }
    }

    /// Invalidates the results of this agent's checks that `is_stale` selects. Each selected check is
    /// critical until its next result.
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
            // Propose each report in its own transaction. The report for a check that was removed meanwhile
            // is refused, and must not abort the other reports.
            host.propose(UNANSWERED, vec![report]);
        }
    }
}
