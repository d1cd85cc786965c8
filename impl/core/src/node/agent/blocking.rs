//! The state machine of a blocking query: which requests it makes, when it returns, and with which index.

use crate::catalog::Query;
use crate::node::catalog_message::{CatalogRequest, Consistency};

/// A client's blocking read, which waits for a change if the client already has the current result.
///
/// The calling program runs a loop: it sends [`request`](Self::request) to its node, renders the result as a
/// response `R`, and passes the response to [`receive`](Self::receive). The loop ends when `receive` returns
/// a value. A change that leaves the rendered response the same, for example because of a filter, does not
/// end the wait.
///
/// ```
/// use quorate_core::catalog::Query;
/// use quorate_core::node::{BlockingRead, Consistency};
///
/// let mut read = BlockingRead::new(Query::Services, Consistency::Default, 7);
/// assert_eq!(read.receive(7, "web"), None);
/// assert_eq!(read.receive(8, "web"), None);
/// assert_eq!(read.receive(9, "web, db"), Some((9, "web, db")));
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct BlockingRead<R> {
    query: Query,
    consistency: Consistency,
    /// The index of the newest result. Before the first result, it is the index that the client supplied.
    index: u64,
    /// The response that the client already has; `None` before the first result.
    known: Option<R>,
    is_watching: bool,
}

impl<R: PartialEq> BlockingRead<R> {
    /// Creates a read for a client that already has the result with the index `seen`. If `seen` is 0, the
    /// read returns its first result without blocking.
    pub fn new(query: Query, consistency: Consistency, seen: u64) -> BlockingRead<R> {
        BlockingRead { query, consistency, index: seen, known: None, is_watching: false }
    }

    /// The next request to send to the node. If the calling program has cached a response to this query,
    /// `cached` is that response's catalog index. Otherwise `cached` is 0.
    pub fn request(&self, cached: u64) -> CatalogRequest {
        let query = self.query.clone();
        if self.is_watching {
            CatalogRequest::Watch(query, self.consistency, self.index)
        } else {
            CatalogRequest::Read { query, consistency: self.consistency, seen: self.index, cached }
        }
    }

    /// Whether the next request is a watch, which waits for a change. Otherwise it is a plain read, which may
    /// wait for a quorum but never for a change.
    pub fn is_watching(&self) -> bool {
        self.is_watching
    }

    /// Handles the result of the last request. Returns the index and the response to send to the client, or
    /// `None` if the read must keep waiting.
    pub fn receive(&mut self, index: u64, response: R) -> Option<(u64, R)> {
        let is_new = match &self.known {
            Some(known) => *known != response,
            None => index > self.index,
        };
        if is_new {
            return Some((index, response));
        }

        // Watch from the index that the node returned, not from the client's. The client's index may be
        // higher than any that the cluster has issued, and a watch from such an index would miss changes.
        self.index = index;
        self.known = Some(response);
        self.is_watching = true;
        None
    }

    /// Records that the node has interrupted the watch. The next request is a plain read, which finds out
    /// whether the result has changed.
    pub fn interrupt(&mut self) {
        self.is_watching = false;
    }

    /// Ends the read because its wait time has run out. Returns the catalog index of the node's last reply,
    /// and the response that the client already has. Returns `None` if the read was not watching for changes,
    /// because that response may then be out of date.
    pub fn time_out(self) -> Option<(u64, R)> {
        if !self.is_watching {
            return None;
        }
        Some((self.index, self.known?))
    }
}
