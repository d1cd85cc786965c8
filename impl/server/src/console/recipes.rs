//! Recognises the nodes of ZooKeeper's lock recipes by their names, and tells locks from the parts of semaphores.

use super::visibility::is_readable;
use quorate_core::catalog::Entry;
use quorate_core::lock::Tree;

/// How kazoo, Curator and our own client end a name, before the sequence number; and whether the lock is shared.
const MARKERS: [(&str, bool); 4] =
    [("__lock__", false), ("__rlock__", true), ("__WRIT__", false), ("__READ__", true)];

/// Curator's other endings. Ordinary names have them too, so they count only as whole words before a full sequence number.
const WORDS: [&str; 2] = ["lock-", "latch-"];
const SEQUENCE_DIGITS: usize = 10;

/// The flags with which Consul's clients mark the keys of a semaphore.
const SEMAPHORE_FLAGS: u64 = 0xe0f6_9a2b_aa41_4de0;

/// A position in the queue of a lock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Position {
    sequence: u64,
    pub(super) is_shared: bool,
}

impl Position {
    /// `None` if the name belongs to no known recipe.
    pub(super) fn parse(name: &str) -> Option<Position> {
        let stem = name.trim_end_matches(|character: char| character.is_ascii_digit());
        let digits = &name[stem.len()..];
        let sequence = digits.parse().ok()?;

        if let Some(&(_, is_shared)) = MARKERS.iter().find(|(marker, _)| stem.ends_with(marker)) {
            return Some(Position { sequence, is_shared });
        }

        let before = WORDS.iter().find_map(|word| stem.strip_suffix(word))?;
        let is_lock = digits.len() == SEQUENCE_DIGITS && !before.ends_with(char::is_alphabetic);
        is_lock.then_some(Position { sequence, is_shared: false })
    }
}

/// Whether a key belongs to a semaphore. Each contender holds a key of its own, also while it waits.
pub(super) fn is_semaphore_key(entry: &Entry) -> bool {
    entry.flags == SEMAPHORE_FLAGS
}

/// Whether this is the lock within a semaphore, which is held by the first client that *waits* for a lease.
///
/// kazoo puts it beside the semaphore, with a suffix. Curator has the nodes `locks` and `leases` below the semaphore.
pub(super) fn is_semaphore_lock(tree: &Tree, lock: &str) -> bool {
    let Some(semaphore) = lock.strip_suffix("/locks") else { return lock.ends_with("-__lock__") };

    let leases = format!("{semaphore}/leases");
    let is_lease =
        |name: &str| name.trim_end_matches(|digit: char| digit.is_ascii_digit()).ends_with("-lease-");
    is_readable(tree, &leases) && tree.children(&leases).next().is_some_and(|(path, _)| is_lease(path.name()))
}

#[cfg(test)]
mod tests {
    use super::Position;

    #[test]
    fn only_the_names_of_recipes_are_contenders() {
        for name in
            ["lock-0000000007", "_c_9f-lock-0000000007", "_c_9f-latch-0000000007", "9f__lock__0000000007"]
        {
            assert_eq!(Position::parse(name), Some(Position { sequence: 7, is_shared: false }), "{name}");
        }
        for name in ["block-1", "block-0000000001", "lock-1", "lock-", "a__lock__", "member-0000000001"] {
            assert_eq!(Position::parse(name), None, "{name}");
        }
    }
}
