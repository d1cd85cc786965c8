//! The order of the messages on FIFO links, and the losses that broken connections cause.
//!
//! A connection that breaks loses the messages from some point until its sender has reconnected. So the receiver sees
//! the messages in order, with one gap for each cut. Neither node can tell when the cut happened, so the world
//! decides that as late as possible: a gap begins when the oldest message of a link is dropped, and ends with the next
//! delivery. Only the beginning of a gap uses the budget.
//!
//! Crashes break connections without using the budget:
//!
//! * A receiver that crashes loses all messages in flight to it. A gap begins, because its peers keep writing to the
//!   dead connections until they notice.
//! * A sender that crashes may lose any suffix of its messages in flight.
//!
//! To keep a search finite, a *merged* entry of a queue stands for one or more copies of its message. Adjacent merged
//! entries form a *pile*, whose messages arrive in any order. A crash of the sender ends a pile; the last entry before
//! the crash is marked `precedes_crash`.

use crate::world::cache::shared::Remainder;
use quorate_machine::NodeId;
use std::collections::{BTreeMap, VecDeque};

/// The sender and the receiver of a link.
pub(crate) type Ends = (NodeId, NodeId);

/// The reason why a link currently loses messages at no cost.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Gap {
    /// Its connection was cut, and the budget has paid for that.
    Cut,
    /// Its receiver has crashed.
    Crash,
}

/// A message in flight on a link.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Queued<T> {
    message: T,
    /// Whether it is the last message before a crash of the sender.
    precedes_crash: bool,
    /// Whether it stands for one or more copies. Adjacent such entries form a *pile*, whose order is unknown. A crash of
    /// the sender ends a pile.
    is_merged: bool,
}

/// The link from one node to another.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Link<T> {
    /// The messages in flight, oldest first.
    queue: VecDeque<Queued<T>>,
    gap: Option<Gap>,
}

impl<T> Link<T> {
    /// Removes a message. Its predecessor takes over its crash mark.
    fn remove(&mut self, index: usize) -> Option<T> {
        let removed = self.queue.remove(index)?;
        if index > 0 {
            self.queue[index - 1].precedes_crash |= removed.precedes_crash;
        }
        Some(removed.message)
    }

    /// The number of messages up to the sender's first crash; `None` if it has not crashed since it sent them.
    fn until_crash(&self) -> Option<usize> {
        self.queue.iter().position(|queued| queued.precedes_crash).map(|index| index + 1)
    }
}

/// The links of a network with messages of type `T`. It is empty unless the scope has FIFO links. A link without
/// messages and without a gap has no entry, so that equal networks have one representation.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Order<T>(BTreeMap<Ends, Link<T>>);

impl<T> Default for Order<T> {
    fn default() -> Self {
        Order(BTreeMap::new())
    }
}

impl<T> Order<T> {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The messages of a link, oldest first.
    pub(crate) fn messages(&self, ends: Ends) -> impl Iterator<Item = &T> {
        self.0.get(&ends).into_iter().flat_map(|link| &link.queue).map(|queued| &queued.message)
    }

    /// Whether a link can lose its oldest message without using the budget.
    pub(crate) fn is_broken(&self, ends: Ends) -> bool {
        self.0.get(&ends).is_some_and(|link| link.gap.is_some() || link.until_crash().is_some())
    }

    pub(crate) fn send(&mut self, ends: Ends, message: T) {
        self.link(ends).queue.push_back(Queued { message, precedes_crash: false, is_merged: false });
    }

    /// Removes the message at this index of a link.
    pub(crate) fn take(&mut self, ends: Ends, index: usize) {
        self.link(ends).remove(index);
        self.remove_empty_links();
    }

    /// Ends the gap of a link, because a message has reached its receiver.
    pub(crate) fn reconnect(&mut self, ends: Ends) {
        self.link(ends).gap = None;
        self.remove_empty_links();
    }

    /// Loses the message at `index` of a link, and returns every message that is lost with it; `None` if it cannot be
    /// lost. `cuts` is the remaining budget. `is_blocked` says whether a partition or a failure blocks the link.
    pub(crate) fn lose(
        &mut self,
        ends: Ends,
        index: usize,
        is_blocked: bool,
        cuts: &mut u8,
    ) -> Option<Vec<T>> {
        let link = self.0.get_mut(&ends).filter(|link| !link.queue.is_empty())?;

        // The loss is free on a blocked link, and within a gap that has already begun.
        let mut count = 1;
        if !is_blocked && link.gap.is_none() {
            if *cuts > 0 {
                *cuts -= 1;
                link.gap = Some(Gap::Cut);
            } else {
                // Without a cut, only the whole suffix before a crash of the sender can be lost.
                count = link.until_crash().filter(|_| index == 0)?;
            }
        }

        // A gap that extends to the sender's crash is a lost suffix, so it was no cut after all.
        if link.gap == Some(Gap::Cut) && index == 0 && link.until_crash() == Some(count) {
            *cuts += 1;
            link.gap = None;
        }

        let lost = (0..count).filter_map(|_| link.remove(index)).collect();
        self.remove_empty_links();
        Some(lost)
    }

    /// Breaks the connections of the node `id`, one of `nodes` nodes.
    pub(crate) fn crash(&mut self, id: NodeId, nodes: u16) {
        for peer in (0..nodes).map(NodeId).filter(|peer| *peer != id) {
            self.0.insert((peer, id), Link { queue: VecDeque::new(), gap: Some(Gap::Crash) });
            if let Some(outgoing) = self.0.get_mut(&(id, peer))
                && let Some(newest) = outgoing.queue.back_mut()
            {
                newest.precedes_crash = true;
            }
        }
    }

    /// Merges the copies of each message on a link beyond the first `threshold`. Returns those that lose their entry.
    pub(crate) fn merge_copies(&mut self, threshold: usize) -> Vec<T>
    where
        T: PartialEq,
    {
        let mut absorbed = Vec::new();
        for Link { queue, .. } in self.0.values_mut() {
            // The queue is rebuilt from its oldest entry on. The pile at its end absorbs any message that it already has.
            for mut queued in std::mem::take(queue) {
                let mut pile =
                    queue.iter().rev().take_while(|older| older.is_merged && !older.precedes_crash);
                if pile.any(|older| older.message == queued.message)
                    && let Some(newest) = queue.back_mut()
                {
                    // The mark of a crash must outlive the absorbed entry.
                    newest.precedes_crash = queued.precedes_crash;
                    absorbed.push(queued.message);
                    continue;
                }

                queued.is_merged |=
                    queue.iter().filter(|older| older.message == queued.message).count() >= threshold;
                queue.push_back(queued);
            }
        }
        absorbed
    }

    /// The index of `message` in the pile at the head of a link.
    pub(crate) fn merged_position(&self, ends: Ends, message: &T) -> Option<usize>
    where
        T: PartialEq,
    {
        let link = self.0.get(&ends)?;
        let before_crash = link.queue.iter().take(link.until_crash().unwrap_or(usize::MAX));
        before_crash.take_while(|queued| queued.is_merged).position(|queued| queued.message == *message)
    }

    /// Whether nothing separates the head of a link from the messages that are sent next.
    pub(crate) fn is_one_pile(&self, ends: Ends) -> bool {
        self.0
            .get(&ends)
            .is_none_or(|link| link.queue.iter().all(|queued| queued.is_merged && !queued.precedes_crash))
    }

    /// Takes one copy of `message` out of the pile at the head of a link, and makes it the oldest message.
    /// `remainder` says whether further copies stay in the pile. Does nothing if the pile lacks the message.
    pub(crate) fn single_out(&mut self, ends: Ends, message: &T, remainder: Remainder)
    where
        T: Clone + PartialEq,
    {
        let Some(index) = self.merged_position(ends, message) else { return };
        let queue = &mut self.link(ends).queue;
        queue.push_front(Queued {
            message: queue[index].message.clone(),
            precedes_crash: false,
            is_merged: false,
        });

        // The push has shifted the merged entry to `index + 1`. If it goes, its predecessor takes over its crash mark.
        if remainder == Remainder::Nothing
            && let Some(merged) = queue.remove(index + 1)
        {
            queue[index].precedes_crash = merged.precedes_crash;
        }
    }

    /// This order, with every node id and every message replaced.
    pub(crate) fn mapped(&self, map_id: impl Fn(NodeId) -> NodeId, map_message: impl Fn(&T) -> T) -> Self {
        let mut links = BTreeMap::new();
        for ((from, to), link) in &self.0 {
            let queue =
                link.queue.iter().map(|queued| Queued { message: map_message(&queued.message), ..*queued });
            links.insert((map_id(*from), map_id(*to)), Link { queue: queue.collect(), gap: link.gap });
        }
        Order(links)
    }

    fn link(&mut self, ends: Ends) -> &mut Link<T> {
        self.0.entry(ends).or_insert_with(|| Link { queue: VecDeque::new(), gap: None })
    }

    fn remove_empty_links(&mut self) {
        self.0.retain(|_, link| link.gap.is_some() || !link.queue.is_empty());
    }
}
