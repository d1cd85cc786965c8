//! The version by which a summary wakes blocking queries.

use crate::consul::reply::{CONTENT_HASH, Reply};

/// Makes a list of names change with the records behind it, whose modify indexes are given. Clients watch such a list
/// to learn when to read the records again.
pub(super) fn with_version(reply: Reply, indexes: impl ExactSizeIterator<Item = u64>) -> Reply {
    // A write raises the highest index, and a removal alone lowers the count.
    let count = indexes.len();
    let newest = indexes.max().unwrap_or(0);
    reply.with(CONTENT_HASH, format!("{newest:016x}{count:x}"))
}
