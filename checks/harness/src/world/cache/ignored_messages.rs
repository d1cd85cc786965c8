//! Remembers which messages a node ignores.
//!
//! A monotone network offers every message in every state, and most deliveries have no effect. Two bits in the
//! receiver's state answer that without a lookup in the step cache.

use std::hash::{Hash, Hasher};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// The answers for 64 messages with consecutive serial numbers.
#[derive(Default)]
struct Block {
    context: u64,
    /// The serial number of the first message, divided by 64.
    number: u64,
    /// One bit for each message whose delivery had an effect.
    effective: AtomicU64,
    /// One bit for each message whose delivery had no effect.
    idle: AtomicU64,
    rest: IdleMessages,
}

/// Whether each delivery that was tried in one node state had no effect. A clone is empty, and `Eq` and `Hash` ignore
/// the contents. A *context* stands for all that a delivery depends on besides the node and the message.
///
/// It is a list that only grows, so that readers need no lock.
#[derive(Default)]
pub(crate) struct IdleMessages(OnceLock<Box<Block>>);

impl IdleMessages {
    /// Whether the message with this serial number is ignored; `None` if its delivery was not tried.
    #[inline]
    pub(crate) fn get(&self, context: u64, serial: u64) -> Option<bool> {
        let mut blocks = std::iter::successors(self.0.get(), |block| block.rest.0.get());
        let block = blocks.find(|block| block.number == serial / 64 && block.context == context)?;
        let bit = 1 << (serial % 64);
        let is_idle = block.idle.load(Relaxed) & bit != 0;
        (is_idle || block.effective.load(Relaxed) & bit != 0).then_some(is_idle)
    }

    /// Records whether the delivery of the message with this serial number had no effect.
    pub(crate) fn set(&self, context: u64, serial: u64, is_idle: bool) {
        let number = serial / 64;
        let empty = || Box::new(Block { context, number, ..Block::default() });
        let mut block = self.0.get_or_init(empty);
        while block.number != number || block.context != context {
            block = block.rest.0.get_or_init(empty);
        }

        let bits = if is_idle { &block.idle } else { &block.effective };
        bits.fetch_or(1 << (serial % 64), Relaxed);
    }
}

/// Frees the blocks in a loop, since recursion could overflow the stack.
impl Drop for IdleMessages {
    fn drop(&mut self) {
        let mut next = self.0.take();
        while let Some(mut block) = next {
            next = block.rest.0.take();
        }
    }
}

impl Clone for IdleMessages {
    fn clone(&self) -> Self {
        IdleMessages::default()
    }
}

impl PartialEq for IdleMessages {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for IdleMessages {}

impl Hash for IdleMessages {
    #[inline]
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_belongs_to_one_context_and_one_message() {
        let messages = IdleMessages::default();
        let keys = || (0..2).flat_map(|context| (0..200).map(move |serial| (context, serial)));
        for (context, serial) in keys() {
            assert_eq!(messages.get(context, serial), None);
            messages.set(context, serial, serial % 3 == context);
        }
        assert!(keys().all(|(context, serial)| messages.get(context, serial) == Some(serial % 3 == context)));
        assert_eq!(messages.clone().get(0, 0), None, "a clone is about to become another state");
    }
}
