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

use crate::steps::fingerprint::fingerprint;
use crate::world::cache::shared::Remainder;
use quorate_flat::Map;
use quorate_machine::NodeId;
use std::hash::Hash;
use std::ops::Range;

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
    ends: Ends,
    message: T,
    /// Whether it is the last message before a crash of the sender.
    precedes_crash: bool,
    /// Whether it stands for one or more copies. Adjacent such entries form a *pile*, whose order is unknown. A crash of
    /// the sender ends a pile.
    is_merged: bool,
}

impl<T> Queued<T> {
    fn new(ends: Ends, message: T) -> Self {
        Queued { ends, message, precedes_crash: false, is_merged: false }
    }

    #[inline]
    fn shares_link(&self, other: &Self) -> bool {
        self.ends == other.ends
    }

    /// Its term in [`Order::sum`], at this index of its link. An unmarked head has none, since the other terms imply it.
    #[inline]
    fn term(&self, index: usize) -> u128
    where
        T: Hash,
    {
        let place = (index as u64) << 2 | u64::from(self.precedes_crash) << 1 | u64::from(self.is_merged);
        if place == 0 { 0 } else { fingerprint(&(place, &self.message)) }
    }
}

/// The links of a network with messages of type `T`. It is empty unless the scope has FIFO links.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Order<T> {
    /// The messages by link, and on each link from the oldest on. One list makes a copy cheap.
    queued: Vec<Queued<T>>,
    gaps: Map<Ends, Gap>,
}

impl<T> Default for Order<T> {
    fn default() -> Self {
        Order { queued: Vec::new(), gaps: Map::new() }
    }
}

impl<T> Order<T> {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.queued.is_empty() && self.gaps.is_empty()
    }

    /// The positions of a link's messages in `queued`.
    #[inline]
    fn range(&self, ends: Ends) -> Range<usize> {
        let mut range = 0..0;
        for queued in &self.queued {
            if queued.ends > ends {
                break;
            }
            range.start += usize::from(queued.ends < ends);
            range.end += 1;
        }
        range
    }

    #[inline]
    fn link(&self, ends: Ends) -> &[Queued<T>] {
        &self.queued[self.range(ends)]
    }

    /// The messages of a link, oldest first.
    pub(crate) fn messages(&self, ends: Ends) -> impl Iterator<Item = &T> {
        self.link(ends).iter().map(|queued| &queued.message)
    }

    /// The number of a link's messages up to the sender's first crash; `None` if it has not crashed since it sent them.
    fn until_crash(&self, ends: Ends) -> Option<usize> {
        self.link(ends).iter().position(|queued| queued.precedes_crash).map(|index| index + 1)
    }

    /// Whether a copy of `message` is the last one before a crash of its sender.
    #[inline]
    pub(crate) fn marks_crash(&self, message: &T) -> bool
    where
        T: PartialEq,
    {
        self.queued.iter().any(|queued| queued.precedes_crash && queued.message == *message)
    }

    #[inline]
    pub(crate) fn has_gap(&self, ends: Ends) -> bool {
        self.gaps.contains_key(&ends)
    }

    /// Whether a link can lose its oldest message without using the budget.
    #[inline]
    pub(crate) fn is_broken(&self, ends: Ends) -> bool {
        self.has_gap(ends) || self.queued.iter().any(|queued| queued.precedes_crash && queued.ends == ends)
    }

    pub(crate) fn send(&mut self, ends: Ends, message: T) {
        self.queued.reserve_exact(1);
        self.queued.insert(self.range(ends).end, Queued::new(ends, message));
    }

    /// Removes the message at this index of a link. Its predecessor takes over its crash mark.
    pub(crate) fn take(&mut self, ends: Ends, index: usize) -> Option<T> {
        let position = self.range(ends).nth(index)?;
        let removed = self.queued.remove(position);
        if index > 0 {
            self.queued[position - 1].precedes_crash |= removed.precedes_crash;
        }
        Some(removed.message)
    }

    /// Keeps the messages for which `keep` holds. The others must mark no crash.
    pub(crate) fn retain(&mut self, keep: impl Fn(&T) -> bool) {
        self.queued.retain(|queued| keep(&queued.message));
    }

    /// Ends the gap of a link, because a message has reached its receiver.
    pub(crate) fn reconnect(&mut self, ends: Ends) {
        self.gaps.remove(&ends);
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
        // The loss is free on a blocked link, and within a gap that has already begun.
        let mut count = 1;
        if !is_blocked && !self.has_gap(ends) {
            if *cuts > 0 {
                *cuts -= 1;
                self.gaps.insert(ends, Gap::Cut);
            } else {
                // Without a cut, only the whole suffix before a crash of the sender can be lost.
                count = self.until_crash(ends).filter(|_| index == 0)?;
            }
        }

        // A gap that extends to the sender's crash is a lost suffix, so it was no cut after all.
        if self.gaps.get(&ends) == Some(&Gap::Cut) && index == 0 && self.until_crash(ends) == Some(count) {
            *cuts += 1;
            self.reconnect(ends);
        }

        let mut lost = Vec::new();
        for _ in 0..count {
            lost.push(self.take(ends, index)?);
        }
        Some(lost)
    }

    /// Breaks the connections of the node `id`, one of `nodes` nodes.
    pub(crate) fn crash(&mut self, id: NodeId, nodes: u16) {
        for peer in (0..nodes).map(NodeId) {
            if peer == id {
                continue;
            }

            while self.take((peer, id), 0).is_some() {}
            self.gaps.insert((peer, id), Gap::Crash);
            if let Some(newest) = self.range((id, peer)).next_back() {
                self.queued[newest].precedes_crash = true;
            }
        }
    }

    /// Merges the copies of each message on a link beyond the first `threshold`. Returns those that lose their entry.
    pub(crate) fn merge_copies(&mut self, threshold: usize) -> Vec<T>
    where
        T: PartialEq,
    {
        let mut absorbed = Vec::new();
        // Each link is rebuilt from its oldest entry on. The pile at its end absorbs any message that it already has.
        for mut queued in std::mem::take(&mut self.queued) {
            let mut copies = 0;
            let mut is_in_last_pile = false;
            for older in self.link(queued.ends) {
                let is_copy = older.message == queued.message;
                copies += usize::from(is_copy);
                is_in_last_pile = older.is_merged && !older.precedes_crash && (is_copy || is_in_last_pile);
            }

            if is_in_last_pile && let Some(newest) = self.queued.last_mut() {
                // The mark of a crash must outlive the absorbed entry.
                newest.precedes_crash = queued.precedes_crash;
                absorbed.push(queued.message);
                continue;
            }

            queued.is_merged |= copies >= threshold;
            self.queued.push(queued);
        }
        absorbed
    }

    /// The index of `message` in the pile at the head of a link.
    pub(crate) fn merged_position(&self, ends: Ends, message: &T) -> Option<usize>
    where
        T: PartialEq,
    {
        for (index, queued) in self.link(ends).iter().enumerate() {
            if queued.is_merged && queued.message == *message {
                return Some(index);
            }
            if !queued.is_merged || queued.precedes_crash {
                break;
            }
        }
        None
    }

    /// Whether nothing separates the head of a link from the messages that are sent next.
    pub(crate) fn is_one_pile(&self, ends: Ends) -> bool {
        self.link(ends).iter().all(|queued| queued.is_merged && !queued.precedes_crash)
    }

    /// Takes one copy of `message` out of the pile at the head of a link, and makes it the oldest message.
    /// `remainder` says whether further copies stay in the pile. Does nothing if the pile lacks the message.
    pub(crate) fn single_out(&mut self, ends: Ends, message: &T, remainder: Remainder)
    where
        T: Clone + PartialEq,
    {
        let Some(index) = self.merged_position(ends, message) else { return };
        let copy = Queued::new(ends, self.link(ends)[index].message.clone());
        self.queued.insert(self.range(ends).start, copy);

        // The insertion has shifted the merged entry.
        if remainder == Remainder::Nothing {
            self.take(ends, index + 1);
        }
    }

    /// This order, with every node id and every message replaced.
    pub(crate) fn mapped(&self, map_id: impl Fn(NodeId) -> NodeId, map_message: impl Fn(&T) -> T) -> Self {
        let map_ends = |(from, to): Ends| (map_id(from), map_id(to));
        let mut mapped = Order::default();
        for queued in &self.queued {
            let ends = map_ends(queued.ends);
            let entry = Queued { ends, message: map_message(&queued.message), ..*queued };
            mapped.queued.insert(mapped.range(ends).end, entry);
        }
        for (ends, gap) in self.gaps.iter() {
            mapped.gaps.insert(map_ends(*ends), *gap);
        }
        mapped
    }
}

/// Every term of [`Order::sum`] hashes a `u64` first, so that none equals the digest of a message, which begins with node ids.
fn sum_of_gaps(gaps: &Map<Ends, Gap>) -> u128 {
    gaps.iter().map(|gap| fingerprint(&(u64::MAX, gap))).fold(0, u128::wrapping_add)
}

impl<T: Hash> Order<T> {
    /// The order's part in the digest of a network. It is a sum, so that a step changes only a few terms.
    pub(crate) fn sum(&self) -> u128 {
        let mut sum = sum_of_gaps(&self.gaps);
        for link in self.queued.chunk_by(Queued::shares_link) {
            for (index, queued) in link.iter().enumerate() {
                sum = sum.wrapping_add(queued.term(index));
            }
        }
        sum
    }

    /// What the sum gains if the link `taken` loses its head, and the links to `to` keep only what `keep` accepts.
    pub(crate) fn gain_by_removal(&self, to: NodeId, taken: Option<Ends>, keep: impl Fn(&T) -> bool) -> u128 {
        let mut gain = 0_u128;
        for link in self.queued.chunk_by(Queued::shares_link) {
            if link[0].ends.1 != to {
                continue;
            }

            let mut kept = 0;
            for (index, queued) in link.iter().enumerate() {
                if (index == 0 && taken == Some(queued.ends)) || !keep(&queued.message) {
                    gain = gain.wrapping_sub(queued.term(index));
                    continue;
                }
                if kept < index {
                    gain = gain.wrapping_sub(queued.term(index)).wrapping_add(queued.term(kept));
                }
                kept += 1;
            }
        }
        gain
    }

    /// What the sum gains if `message` is sent after `earlier` other new messages of its link.
    pub(crate) fn gain_by_send(&self, ends: Ends, earlier: usize, message: &T) -> u128 {
        Queued::new(ends, message).term(self.range(ends).len() + earlier)
    }
}
