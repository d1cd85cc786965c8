//! Node paths, ordered so that siblings are adjacent.

use crate::lock::error::Error;
use crate::pages::{Key, TextKey, head};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize, Serializer};
use std::{cmp::Ordering, fmt, sync::Arc};

/// A valid node path: either `/`, or one or more names that are each preceded by a slash.
///
/// Paths are ordered by parent, and then by name.
#[derive(Clone, PartialEq, Eq, Hash, Deserialize)]
#[serde(try_from = "String")]
pub struct Path(Arc<str>);

impl Path {
    /// Whether the text is a valid path, by ZooKeeper's rules.
    pub(crate) fn is_valid(text: &str) -> bool {
        let Some(names) = text.strip_prefix('/') else { return false };
        names.is_empty() || names.split('/').all(is_valid_name)
    }

    /// The path as a string.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Compares this path with a path given as a string.
    #[inline]
    pub(crate) fn order(&self, other: &str) -> Ordering {
        split(&self.0).cmp(&split(other))
    }

    /// Compares this path with the lowest path that a child of `parent` could have. Used to seek to the first child.
    #[inline]
    pub(in crate::lock) fn order_of_children(&self, parent: &str) -> Ordering {
        split(&self.0).cmp(&(prefix(parent), "\0"))
    }

    /// The path of the parent. The root is its own parent.
    pub fn parent(&self) -> &str {
        parent(&self.0)
    }

    /// The last component; empty for the root.
    pub fn name(&self) -> &str {
        let (_, name) = split(&self.0);
        name
    }

    /// Whether this path is a direct child of `parent`.
    pub(in crate::lock) fn is_child_of(&self, parent: &str) -> bool {
        let (before, name) = split(&self.0);
        before == prefix(parent) && !name.is_empty()
    }
}

fn is_valid_name(name: &str) -> bool {
    !matches!(name, "" | "." | "..") && !name.contains(is_forbidden)
}

/// Whether ZooKeeper forbids the character in a path.
fn is_forbidden(character: char) -> bool {
    let is_private_use = ('\u{e000}'..='\u{f8ff}').contains(&character);
    character.is_control() || is_private_use || character >= '\u{fff0}'
}

/// The part before the last slash, and the name after it.
#[inline]
fn split(path: &str) -> (&str, &str) {
    match last_slash(path.as_bytes()) {
        Some(slash) => (&path[..slash], &path[slash + 1..]),
        None => ("", path),
    }
}

/// Examines eight bytes at a time. Names are short, so this is several times as fast as `rfind`.
#[inline]
fn last_slash(path: &[u8]) -> Option<usize> {
    const SLASHES: u64 = u64::from_le_bytes([b'/'; 8]);
    const LOW_BITS: u64 = u64::from_le_bytes([0x7f; 8]);

    let (start, words) = path.as_rchunks();
    for (index, word) in words.iter().enumerate().rev() {
        // The high bit of a byte of `slashes` is set if that byte of `difference` is zero.
        let difference = u64::from_le_bytes(*word) ^ SLASHES;
        let slashes = !(((difference & LOW_BITS) + LOW_BITS) | difference | LOW_BITS);
        if let Some(bit) = slashes.checked_ilog2() {
            return Some(start.len() + 8 * index + bit as usize / 8);
        }
    }
    start.iter().rposition(|byte| *byte == b'/')
}

/// The text before the last slash in the path of any child of `parent`: `parent` itself, or empty for the root.
pub(super) fn prefix(parent: &str) -> &str {
    if parent == "/" { "" } else { parent }
}

/// The parent of `path`. `path` must contain a slash, but need not be a valid path.
pub(in crate::lock) fn parent(path: &str) -> &str {
    match split(path) {
        ("", _) => "/",
        (parent, _) => parent,
    }
}

impl TryFrom<String> for Path {
    type Error = Error;

    /// Validates a path like ZooKeeper's `PathUtils.validatePath`. A name must not be empty, `.` or `..`. It
    /// must not contain control, private-use or unassigned characters, or characters beyond U+FFFF.
    fn try_from(text: String) -> Result<Self, Error> {
        if Path::is_valid(&text) { Ok(Path(text.into())) } else { Err(Error::BadArguments) }
    }
}

impl PartialOrd for Path {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Path {
    fn cmp(&self, other: &Self) -> Ordering {
        self.order(&other.0)
    }
}

impl fmt::Debug for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Serialize for Path {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0)
    }
}

impl Key for Path {
    fn head(&self) -> u128 {
        Path::head_of(&self.0)
    }
}

impl TextKey for Path {
    #[inline]
    fn text(&self) -> &str {
        &self.0
    }

    /// The first bytes of the path, with a zero for its last slash. No path has a zero, so the parent decides first.
    fn head_of(text: &str) -> u128 {
        let (before, _) = split(text);
        let mut bytes = head(text).to_be_bytes();
        if let Some(last_slash) = bytes.get_mut(before.len()) {
            *last_slash = 0;
        }
        u128::from_be_bytes(bytes)
    }

    #[inline]
    fn compare(&self, text: &str) -> Ordering {
        self.order(text)
    }
}

impl Weigh for Path {
    fn weight(&self) -> u64 {
        self.0.len() as u64
    }
}

#[cfg(test)]
mod tests {
    use super::last_slash;

    #[test]
    fn the_last_slash_is_found_at_every_position_among_any_other_bytes() {
        for filler in (0..=u8::MAX).filter(|byte| *byte != b'/') {
            let mut path = [filler; 21];
            assert_eq!(last_slash(&path), None);

            for position in 0..path.len() {
                path[position] = b'/';
                assert_eq!(last_slash(&path), Some(position), "among bytes {filler}");
            }
        }
    }
}
