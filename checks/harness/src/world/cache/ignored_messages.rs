//! Remembers which messages a node ignores.
//!
//! A monotone network offers every message in every state, and most deliveries have no effect. Two bits in the
//! receiver's state answer that without a lookup in the step cache.

use std::hash::{Hash, Hasher};
use std::sync::{PoisonError, RwLock};

/// The answers for 64 messages with consecutive serial numbers.
struct Block {
    context: u64,
    /// The serial number of the first message, divided by 64.
    number: u64,
    /// One bit for each message whose delivery was tried.
    known: u64,
    /// One bit for each message whose delivery had no effect.
    idle: u64,
}

/// Whether each delivery that was tried in one node state had no effect. A clone is empty, and `Eq` and `Hash` ignore
/// the contents. A *context* stands for all that a delivery depends on besides the node and the message.
#[derive(Default)]
pub(crate) struct IdleMessages(RwLock<Vec<Block>>);

impl IdleMessages {
    /// Whether the message with this serial number is ignored; `None` if its delivery was not tried.
    pub(crate) fn get(&self, context: u64, serial: u64) -> Option<bool> {
        let blocks = self.0.read().unwrap_or_else(PoisonError::into_inner);
        let block = blocks.iter().find(|block| block.number == serial / 64 && block.context == context)?;
        let bit = 1 << (serial % 64);
        (block.known & bit != 0).then_some(block.idle & bit != 0)
    }

    /// Records whether the delivery of the message with this serial number had no effect.
    pub(crate) fn set(&self, context: u64, serial: u64, is_idle: bool) {
        let mut blocks = self.0.write().unwrap_or_else(PoisonError::into_inner);
        let number = serial / 64;
        let known = 1 << (serial % 64);
        let idle = u64::from(is_idle) << (serial % 64);

        match blocks.iter_mut().find(|block| block.number == number && block.context == context) {
            Some(block) => {
                block.known |= known;
                block.idle |= idle;
            }
            None => blocks.push(Block { context, number, known, idle }),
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
