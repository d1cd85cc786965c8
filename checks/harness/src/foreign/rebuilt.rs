//! Copies a part of a foreign system whose type cannot be cloned, by replaying its inputs.
//!
//! Use this for a cluster whose nodes hide their state. Implement `Part` for a node, and `Foreign` for the whole
//! cluster, which holds the messages in flight and wraps each node in a `Rebuilt`:
//!
//! * `Foreign::project` returns the nodes' views, and a fingerprint of each `Rebuilt::identity`. That identity hashes
//!   the `Debug` text of the node's inputs, so the text must show every field.
//! * `Foreign::snapshot` calls `Rebuilt::copy` for each node. A copy replays its inputs only when that node is needed.
//!
//! If the links lose nothing, the inputs of the nodes determine which messages are in flight. Otherwise add those
//! messages to the projection. In the repository, `checks/tokio/crates/iroh-gossip/tests` has a whole check.

use super::state::History;
use crate::engine::fingerprint;
use std::cell::Cell;
use std::fmt::Debug;
use std::sync::Arc;

thread_local! {
    static IS_IDENTITY_READ: Cell<bool> = const { Cell::new(false) };
}

/// Whether this thread has called [`Rebuilt::identity`] since the last call of this function.
pub(super) fn take_identity_read() -> bool {
    IS_IDENTITY_READ.replace(false)
}

/// A deterministic part of a foreign system, for example one node of a cluster. Its state must depend only on its start
/// and on its inputs since then, in order.
pub trait Part: Sized + Send {
    /// The data it starts from: its configuration, and its disk after a crash.
    type Start: Debug + Send + Sync;
    /// An input.
    type Input: Debug + Send + Sync;
    /// The output for an input, for example the messages to send.
    type Output;
    /// The observable state of the system.
    type View: Send + Sync;

    /// Starts a new part.
    fn start(start: &Self::Start) -> Self;

    /// Handles an input.
    fn step(&mut self, input: &Self::Input) -> Self::Output;

    /// The visible state.
    fn view(&self) -> Self::View;
}

/// Makes a [`Part`] copyable. A copy shares the input history with the original, and is lazy: on its first new
/// input, it starts a new part and replays the history. Forking a system therefore replays only the part that
/// the next event affects.
pub struct Rebuilt<P: Part> {
    start: Arc<P::Start>,
    inputs: Option<Arc<History<Arc<P::Input>>>>,
    identity: u128,
    view: Arc<P::View>,
    running: Option<P>,
}

impl<P: Part> Rebuilt<P> {
    /// A part that starts from `start`.
    pub fn new(start: P::Start) -> Self {
        let part = P::start(&start);
        let identity = fingerprint(&format!("{start:?}"));
        let view = Arc::new(part.view());
        Rebuilt { start: Arc::new(start), inputs: None, identity, view, running: Some(part) }
    }

    /// Handles an input.
    pub fn step(&mut self, input: P::Input) -> P::Output {
        let input = Arc::new(input);
        let part = self.part();
        let output = part.step(&input);
        let view = Arc::new(part.view());
        self.identity = fingerprint(&(self.identity, format!("{input:?}")));
        self.view = view;
        self.inputs = Some(History::after(self.inputs.take(), input));
        output
    }

    /// The running part. If necessary, it is started first and its inputs are replayed. Do not mutate it:
    /// copies are rebuilt from the inputs, and would miss the change.
    pub fn part(&mut self) -> &mut P {
        let Rebuilt { start, inputs, running, .. } = self;
        running.get_or_insert_with(|| {
            let _silence = crate::logs::silence();
            let mut part = P::start(start);
            for input in History::oldest_first(inputs.as_ref()) {
                part.step(&input);
            }
            part
        })
    }

    /// The visible state, without running the part.
    pub fn view(&self) -> &P::View {
        &self.view
    }

    /// A fingerprint of the `Debug` text of the start data and of all inputs so far. If that text omits nothing, two
    /// parts with the same fingerprint are in the same state, so the fingerprint is a complete projection of the part.
    ///
    /// A complete search tests this on a [sample](super::sample_projection), and fails if it finds a difference.
    pub fn identity(&self) -> u128 {
        IS_IDENTITY_READ.set(true);
        self.identity
    }

    /// A lazy copy: its inputs are replayed only when it is needed.
    pub fn copy(&self) -> Self {
        Rebuilt {
            start: Arc::clone(&self.start),
            inputs: self.inputs.clone(),
            identity: self.identity,
            view: Arc::clone(&self.view),
            running: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A test part that keeps the sum and the count of its inputs.
    struct Sum(u64, u64);

    impl Part for Sum {
        type Start = u64;
        type Input = u64;
        type Output = u64;
        type View = u64;

        fn start(start: &u64) -> Self {
            Sum(*start, 0)
        }

        fn step(&mut self, input: &u64) -> u64 {
            *self = Sum(self.0 + input, self.1 + 1);
            self.0
        }

        fn view(&self) -> u64 {
            self.0
        }
    }

    #[test]
    fn a_copy_replays_the_inputs_and_then_diverges() {
        let mut sum: Rebuilt<Sum> = Rebuilt::new(5);
        sum.step(1);
        sum.step(2);
        let mut copy = sum.copy();
        assert!(copy.running.is_none());
        assert_eq!((*copy.view(), copy.identity()), (8, sum.identity()));
        assert_eq!((sum.step(10), copy.step(20)), (18, 28));
        assert_eq!((sum.part().1, copy.part().1), (3, 3));
        assert_ne!(copy.identity(), sum.identity());
    }

    #[test]
    fn the_identity_depends_on_the_start_data_and_the_order_of_inputs() {
        let inputs = |start: u64, inputs: [u64; 2]| {
            let mut sum: Rebuilt<Sum> = Rebuilt::new(start);
            inputs.into_iter().for_each(|input| assert!(sum.step(input) > 0));
            sum.identity()
        };
        assert_eq!(inputs(0, [1, 2]), inputs(0, [1, 2]));
        assert_ne!(inputs(0, [1, 2]), inputs(0, [2, 1]));
        assert_ne!(inputs(0, [1, 2]), inputs(1, [1, 2]));
    }
}
