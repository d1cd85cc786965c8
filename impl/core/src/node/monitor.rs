//! Read-only views of a node's client connections. The calling program uses them to schedule reads and to
//! answer operators' queries.

use super::Node;
use super::client::{ClientRequest, Read};
use crate::lock::SessionId;
use quorate_machine::Connection;

/// The assumed size of one list item in bytes, excluding its string.
const ITEM_BYTES: u64 = 32;
/// The assumed size of one access list entry, in bytes.
const GRANT_BYTES: u64 = 128;
/// The size of a list with up to this many items is estimated by adding up all the items. The size of a
/// longer list is extrapolated from its first item.
const MEASURED_ITEMS: u32 = 512;

impl Node {
    /// Estimates the bytes that a read would copy or visit in the current state. Returns 0 for any request
    /// that is not a read.
    pub fn read_weight(&self, connection: Connection, request: &ClientRequest) -> u64 {
        match request {
            ClientRequest::Read { read, path, .. } => self.weight_of(connection, *read, path).unwrap_or(0),
            ClientRequest::MultiRead(reads) => {
                let mut weight = 0;
                for (read, path) in reads {
                    weight += ITEM_BYTES + self.weight_of(connection, *read, path).unwrap_or(0);
                    if weight > self.config.multi_read_bytes {
                        break;
                    }
                }
                weight
            }
            _ => 0,
        }
    }

    fn weight_of(&self, connection: Connection, read: Read, path: &str) -> Option<u64> {
        let tree = self.state.tree();

        Some(match read {
            Read::Exists => 0,
            Read::Data => tree.node(path)?.data.len() as u64,
            Read::Acl => tree.node(path)?.acl.len() as u64 * GRANT_BYTES,
            Read::Children => {
                let lengths = tree.children(path).map(|(child, _)| child.name().len());
                list_weight(tree.node(path)?.children, lengths)
            }
            // Use the size of the whole tree as an upper bound, because the subtree's size is unknown without
            // walking it.
            Read::Descendants => tree.node_count() as u64 * ITEM_BYTES,
            Read::Ephemerals => {
                let session = self.frontend.clients.get(&connection)?.reader()?.session;
                let lengths = tree.ephemerals(session).map(|path| path.as_str().len());
                list_weight(tree.session(session)?.ephemerals, lengths)
            }
        })
    }

    /// Whether a read on this connection would wait for the handshake, or for an earlier request.
    pub fn would_queue_read(&self, connection: Connection) -> bool {
        let Some(client) = self.frontend.clients.get(&connection) else { return false };
        client.reader().is_none() || !client.begun.is_empty()
    }

    /// The session and the path of every watch on this node.
    pub fn watched_paths(&self) -> Vec<(SessionId, String)> {
        let mut watched = Vec::new();
        for (connection, client) in &self.frontend.clients {
            let Some(caller) = client.reader() else { continue };
            for (path, _) in self.frontend.watches.of(*connection) {
                watched.push((caller.session, path.to_owned()));
            }
        }
        watched
    }

    /// The milliseconds until the session expires if its client stays idle. Returns `None` on a follower,
    /// because only the leader tracks expiry.
    pub fn expires_in_ms(&self, session: SessionId) -> Option<u64> {
        let deadline = self.term.as_ref()?.sessions.get(&session)?;
        Some(deadline.saturating_sub(self.now) * u64::from(self.config.tick_ms))
    }

    /// Whether the node is writing a snapshot.
    pub fn is_taking_snapshot(&self) -> bool {
        self.capture.is_some()
    }

    /// The number of `sync` requests and catalog reads that are waiting for the leader to confirm a heartbeat
    /// from this node.
    pub fn pending_syncs(&self) -> usize {
        self.heartbeats.syncs.len()
    }
}

/// The estimated size in bytes of a list of `count` strings with the given lengths.
fn list_weight(count: u32, lengths: impl Iterator<Item = usize>) -> u64 {
    let mut weights = lengths.map(|length| ITEM_BYTES + length as u64);
    if count <= MEASURED_ITEMS { weights.sum() } else { u64::from(count) * weights.next().unwrap_or(0) }
}
