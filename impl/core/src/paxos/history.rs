//! Comparing the histories of two replicas by a running hash of their executed logs.
//!
//! Paxos keeps logs equal only as long as no disk loses a synced write. A disk that is reverted to an older copy has lost
//! some, and nothing on it shows that. So replicas compare hashes. Histories diverge at a change of leader, and each leader
//! begins its term with an entry of its own. The hashes around those entries therefore reveal a divergence even after the
//! log is compacted.
//!
//! `node` and `member` share [`Terms`] and [`Position`], but hash different things. All types but [`RunningHash`] are stored
//! or sent, and their encoding is positional: never reorder or change a field, or change how a hash is computed.

use super::message::Slot;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// The maximum number of leader terms that a history remembers.
const MAX_TERMS: usize = 256;

/// The number of recent slots for which a replica keeps the hash of its executed log, to compare histories with a lagging
/// peer. If a peer lags by more slots than this, only the hashes from the start of each leader's term are compared.
pub(crate) const RECENT_HASHES: usize = 1 << 16;

/// The slot of a leader term's first entry, with the running hash before and after that entry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct TermStart {
    pub(crate) slot: Slot,
    pub(crate) before: u32,
    pub(crate) after: u32,
}

/// A log position with one replica's history hash at that position. A peer compares the hash with its own to detect
/// divergence.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Position {
    /// The hash covers the slots before this one.
    pub(crate) applied: Slot,
    pub(crate) hash: u32,
    /// The last term that began before `applied`.
    term: Option<TermStart>,
}

/// The starts of the recent leader terms, oldest first. The first hashed entry counts as the start of a term.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Terms(Vec<TermStart>);

impl Terms {
    #[allow(dead_code, reason = "only `node` uses it, and the build for loom omits that module")]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn push(&mut self, term: TermStart) {
        if self.0.len() >= MAX_TERMS {
            self.0.remove(0);
        }
        self.0.push(term);
    }

    /// The current position of a history that has this hash after the slots before `applied`.
    pub(crate) fn position(&self, applied: Slot, hash: u32) -> Position {
        Position { applied, hash, term: self.0.last().copied() }
    }

    /// Whether this history has diverged from that of another replica, which has reached the position `earlier`. Only the
    /// hashes at the starts of leader terms are compared, so `false` does not prove that the histories agree.
    pub(crate) fn contradict(&self, earlier: &Position) -> bool {
        match self.0.iter().rfind(|term| term.slot <= earlier.applied) {
            Some(term) if term.slot == earlier.applied => term.before != earlier.hash,
            Some(term) => earlier.term != Some(*term),
            // This history records no leader term that began at or before the position `earlier`. If the other replica
            // does record such a term, the two histories differ. That conclusion does not hold if the list is full,
            // because the term may have been evicted from it.
            None => earlier.term.is_some() && self.0.len() < MAX_TERMS,
        }
    }

    fn last_before(&self, slot: Slot) -> Option<TermStart> {
        self.0.iter().rfind(|term| term.slot < slot).copied()
    }
}

/// The hash of a server's executed log, as a snapshot holds it. Only the replicas of quorate-runtime have one.
///
/// It is the CRC-32 of the kind and the command id of each entry, from the first that begins a term. It covers neither
/// commands nor the state, because a user's equal values need not have equal encodings.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct LogHash {
    hash: u32,
    terms: Terms,
}

/// What a replica shows a peer of its history.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Evidence {
    pub(super) current: Position,
    /// An earlier position, for a peer that cannot judge by the current one.
    earlier: Option<Position>,
}

/// The result of comparing two histories.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) enum Verdict {
    /// The peer is ahead by a term, and has not shown its history at this replica's position.
    #[default]
    Unknown,
    /// As far as the hashes show, one history is a prefix of the other.
    Same,
    Differs,
}

/// A [`LogHash`], with its values at the recent slots.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct RunningHash {
    pub(super) log: LogHash,
    applied: Slot,
    /// The hash before each recently executed slot. The newest is first.
    recent: VecDeque<u32>,
}

impl RunningHash {
    pub(super) fn new(log: LogHash, applied: Slot) -> RunningHash {
        RunningHash { log, applied, recent: VecDeque::new() }
    }

    /// Adds the next slot, whose entry these bytes identify.
    pub(super) fn append(&mut self, id: &[u8], begins_term: bool) {
        let before = self.log.hash;
        let mut hasher = crc32fast::Hasher::new_with_initial(before);
        hasher.update(id);
        self.log.hash = hasher.finalize();

        if begins_term {
            self.log.terms.push(TermStart { slot: self.applied, before, after: self.log.hash });
        }
        self.recent.truncate(RECENT_HASHES - 1);
        self.recent.push_front(before);
        self.applied = self.applied.after(1);
    }

    /// The evidence for a peer that was last seen at this position.
    pub(super) fn evidence(&self, peer: Option<&Position>) -> Evidence {
        let current = self.log.terms.position(self.applied, self.log.hash);
        let earlier = peer.and_then(|peer| self.refutation(peer).or_else(|| self.end_of_term(peer.applied)));
        Evidence { current, earlier }
    }

    pub(super) fn judge(&self, Evidence { current, earlier }: &Evidence) -> Verdict {
        let by_current = self.compare(current);
        let Some(earlier) = earlier else { return by_current };

        match (by_current, self.compare(earlier)) {
            (_, Verdict::Differs) => Verdict::Differs,
            // A position that this replica has passed says nothing about the slots after it.
            (Verdict::Unknown, by_earlier) if earlier.applied >= self.applied => by_earlier,
            _ => by_current,
        }
    }

    fn compare(&self, theirs: &Position) -> Verdict {
        let differs = if let Some(hash) = self.hash_at(theirs.applied) {
            hash != theirs.hash
        } else if theirs.applied < self.applied {
            self.log.terms.contradict(theirs)
        } else {
            match theirs.term {
                Some(term) if term.slot > self.applied => return Verdict::Unknown,
                Some(term) if term.slot == self.applied => term.before != self.log.hash,
                Some(term) => self.log.terms.last_before(self.applied) != Some(term),
                // The peer's oldest term begins there. Either its hash has begun later than this one, or it has forgotten
                // the earlier terms, and a replica that lags so far must still catch up.
                None => theirs.hash == 0,
            }
        };
        if differs { Verdict::Differs } else { Verdict::Same }
    }

    /// The hash of the slots before `slot`, if that is recent.
    fn hash_at(&self, slot: Slot) -> Option<u32> {
        match self.applied.0.checked_sub(slot.0)? {
            0 => Some(self.log.hash),
            lag => self.recent.get(usize::try_from(lag - 1).ok()?).copied(),
        }
    }

    /// This history at the peer's position, if it has another hash there. The terms alone may not show that.
    fn refutation(&self, peer: &Position) -> Option<Position> {
        let hash = self.hash_at(peer.applied).filter(|hash| *hash != peer.hash)?;
        let term = self.log.terms.last_before(peer.applied)?;
        Some(Position { applied: peer.applied, hash, term: Some(term) })
    }

    /// The position at which the first term after `slot` begins.
    fn end_of_term(&self, slot: Slot) -> Option<Position> {
        let Terms(terms) = &self.log.terms;
        let next = terms.get(terms.partition_point(|term| term.slot <= slot))?;
        Some(Position { applied: next.slot, hash: next.before, term: self.log.terms.last_before(next.slot) })
    }
}
