//! The server's side of a host's *updates*, which carry only what has changed since the host's last update or inventory.
//!
//! An update names the version of the host's records on which it builds, and its reply gives the next version. If anybody else has
//! written those records in between, the reply gives none, and the host sends its whole inventory.

use super::Agent;
use super::host::Host;
use super::hosts::report_alive;
use crate::catalog::{HostChanges, Key, Name, Outcome, Query};
use crate::node::catalog_message::CatalogReply;
use crate::node::entry::Command;
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The updates that are proposed but not yet executed. A host has at most one.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Updates {
    hosts: BTreeMap<Connection, Name>,
    /// For each topic of those hosts: the index of the first entry that has changed it since the proposal.
    first_changes: BTreeMap<Key, Option<u64>>,
}

/// The topics that together cover a host's records.
fn topics(host: &Name) -> [Key; 2] {
    [Query::Node(host.clone()).topic(), Query::NodeChecks(host.clone()).topic()]
}

impl Updates {
    pub(super) fn note_change(&mut self, topic: &Key, index: u64) {
        if let Some(first) = self.first_changes.get_mut(topic) {
            first.get_or_insert(index);
        }
    }

    /// Assumes that every host has changed, because a snapshot has replaced the entries that would tell.
    pub(super) fn note_unknown_changes(&mut self) {
        for first in self.first_changes.values_mut() {
            *first = Some(0);
        }
    }

    /// Forgets a connection's update. Returns its host, and the index of the first entry that has changed that host.
    pub(super) fn remove(&mut self, connection: Connection) -> Option<(Name, Option<u64>)> {
        let host = self.hosts.remove(&connection)?;
        let first_change = topics(&host).iter().filter_map(|topic| self.first_changes.remove(topic)?).min();
        Some((host, first_change))
    }
}

impl Agent {
    /// Proposes a host's changes if its records have the `version` that it expects.
    pub(super) fn begin_update(
        &mut self,
        connection: Connection,
        node: Name,
        id: &str,
        version: u64,
        changes: &HostChanges,
        host: &mut Host,
    ) {
        let topics = topics(&node);
        let is_current = host.catalog.host_status(&node, id).is_ok()
            && host.catalog.host_version(&node) == Some(version)
            && !self.updates.first_changes.contains_key(&topics[0]);
        let transaction = if is_current { host.catalog.update_of(&node, changes) } else { None };
        let Some(transaction) = transaction else {
            host.reply(connection, CatalogReply::HostVersion(None));
            return;
        };

        let command = Command::Catalog(transaction);
        if !self.refuse_growth(connection, &command, host) {
            self.updates.first_changes.extend(topics.map(|topic| (topic, None)));
            self.updates.hosts.insert(connection, node);
            host.proposer.propose(connection, command);
        }
    }
}

/// The reply to an update whose entry has just been executed, or skipped by a snapshot.
pub(super) fn finish(
    node: &str,
    first_change: Option<u64>,
    outcome: Option<Outcome>,
    host: &mut Host,
) -> CatalogReply {
    let Some(outcome) = outcome else { return CatalogReply::Interrupted };

    // An update stands for a heartbeat. Unlike an inventory, it does not restart the host's timer through the log.
    report_alive(node, host);

    let is_only_change = outcome.is_ok() && first_change.is_none_or(|index| index == host.index);
    CatalogReply::HostVersion(host.catalog.host_version(node).filter(|_| is_only_change))
}
