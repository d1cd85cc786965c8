//! The loop of a blocking query: which requests it makes, when it returns, and with which index.

use crate::catalog::Query;
use crate::node::catalog_message::{CatalogRequest, Consistency};

/// A client's read, which waits for a change if the client already has the result.
///
/// The program sends [`request`](Self::request) to its node, renders the result as a response `R`, and passes that to
/// [`receive`](Self::receive), until the read returns. A change that the rendering filters out does not end the wait.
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
    /// The client's index at first, and then that of the newest result.
    index: u64,
    /// The response that the client already has; `None` before the first result.
    known: Option<R>,
    is_watching: bool,
}

impl<R: PartialEq> BlockingRead<R> {
    /// A read by a client that has the result with the index `seen`. With 0, the first result is returned.
    pub fn new(query: Query, consistency: Consistency, seen: u64) -> BlockingRead<R> {
        BlockingRead { query, consistency, index: seen, known: None, is_watching: false }
    }

    /// The next request. `cached` is the index of a response that the program has kept, or 0.
    pub fn request(&self, cached: u64) -> CatalogRequest {
        let query = self.query.clone();
        if self.is_watching {
            CatalogRequest::Watch(query, self.consistency, self.index)
        } else {
            CatalogRequest::Read { query, consistency: self.consistency, seen: self.index, cached }
        }
    }

    /// Whether that request waits for a change. Otherwise it waits at most for a quorum.
    pub fn is_watching(&self) -> bool {
        self.is_watching
    }

    /// Takes the result of the request. Returns the index and the response for the client, unless the read goes on.
    pub fn receive(&mut self, index: u64, response: R) -> Option<(u64, R)> {
        let is_new = match &self.known {
            Some(known) => *known != response,
            None => index > self.index,
        };
        if is_new {
            return Some((index, response));
        }

        // This also replaces an index that the cluster never issued.
        self.index = index;
        self.known = Some(response);
        self.is_watching = true;
        None
    }

    /// Records that the node has interrupted the watch. A plain read then decides.
    pub fn interrupt(&mut self) {
        self.is_watching = false;
    }

    /// Ends the read at its deadline, and returns the unchanged response; `None` if the node could not confirm it.
    pub fn time_out(self) -> Option<(u64, R)> {
        if !self.is_watching {
            return None;
        }
        Some((self.index, self.known?))
    }
}
