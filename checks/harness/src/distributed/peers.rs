//! One process's share of a check, and the processes with which it shares the check.

use serde::{Serialize, de::DeserializeOwned};
use std::cell::Cell;
use std::rc::Rc;

/// The processes that run one check together. Each of them makes the same call.
pub trait Peers {
    /// The index of this process. Process 0 is the coordinator, which reports the results.
    fn index(&self) -> usize;
    /// Takes part in a search.
    fn search(&self, share: &mut dyn SearchShare) -> Ending;
    /// Records why the coordinator runs the check alone.
    fn decline(&self, reason: &str);
}

/// How the processes ended their work on a check.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Ending {
    /// The share holds the result.
    Finished,
    /// The coordinator must run the check again, alone.
    Declined,
    /// A process was lost. The text names it.
    Lost(String),
}

/// What follows a level of a search. All processes reach the same decision.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Next {
    /// Examine the next level without moving states. The tests of `Hash` and of determinism then cover the same first
    /// states as in one process.
    Stay,
    /// Balance the next level, and examine it.
    Balance,
    /// The search is over.
    End,
    /// A reduction was refuted: call [`SearchShare::learn`], and begin again.
    Restart,
    /// A state could not be rebuilt from its path.
    Diverged,
}

/// One process's share of a breadth-first search.
///
/// A *path* identifies a state in every process: the index of an initial state, then the index of each action. The
/// states of a level are ordered by path. Each process has a contiguous range of them, and process 0 the first.
pub trait SearchShare {
    /// Begins the search. Returns the fingerprint and the index of each distinct initial state.
    fn begin(&mut self) -> Vec<(u128, u32)>;
    /// Keeps the states of the level that begins, so that the next one can use [`SearchShare::push_children`].
    fn retain(&mut self);
    /// Takes the next state that this process retained in the previous level, and queues its successors by `actions`.
    fn push_children(&mut self, actions: &[u32]);
    /// Queues the state at `path`, whose first `shared` elements are those of the previous call.
    fn push_path(&mut self, shared: usize, path: &[u32]);
    /// Examines the queued states, and returns the successors that may be new. Each has its fingerprint, and a word
    /// with the parent's index in this share of the level (high half) and the action's index (low half).
    /// `stored` is the number of states of the next level that this process has stored so far.
    fn visit(&mut self, stored: u64) -> &[(u128, u64)];
    /// Whether a limit or an interrupt has cut the search.
    fn is_halted(&self) -> bool;
    /// The ascending indices of the states of this level whose paths the summary needs.
    fn marked(&self) -> Vec<u32>;
    /// Ends the level. `paths` lead to the marked states, and this process was the first to reach `found` states.
    /// `checksum` is the wrapping sum of the fingerprints that it had stored for the level that ends.
    fn summary(&mut self, paths: Vec<Vec<u32>>, found: u64, checksum: u128) -> Vec<u8>;
    /// Adds the summaries of all processes, in order.
    fn merge(&mut self, summaries: &[Vec<u8>]) -> Next;
    /// After [`Next::End`]: the results of this process's tests of the search's assumptions.
    fn flaws(&mut self) -> Vec<u8>;
    /// Adds the flaws of all processes. Returns [`Next::End`] or [`Next::Restart`].
    fn merge_flaws(&mut self, flaws: &[Vec<u8>]) -> Next;
    /// Searches alone until the reduction is refuted, so that every process corrects it in the same way. Returns
    /// whether another attempt is useful.
    fn learn(&mut self) -> bool;
}

thread_local! {
    // `Context` and `Options` are exhaustive public types, so they cannot carry this.
    static OFFERED: Cell<Option<Rc<dyn Peers>>> = const { Cell::new(None) };
}

/// Offers `peers` to the next search on this thread.
pub(crate) fn offer_peers(peers: Rc<dyn Peers>) {
    OFFERED.set(Some(peers));
}

/// Takes the offer, so that a nested search runs alone.
pub(crate) fn take_peers() -> Option<Rc<dyn Peers>> {
    OFFERED.take()
}

pub(crate) fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("expected numbers and text to serialise")
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> T {
    postcard::from_bytes(bytes).expect("expected a message from the same build")
}
