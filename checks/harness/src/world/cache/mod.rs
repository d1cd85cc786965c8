//! Shares equal values between worlds, and remembers what was computed from them.
//!
//! Each part of a world is a `shared` value with a digest. A `memo` is a table with such digests as keys, and the
//! `interner` uses those tables to compute each change of a part once.

pub(super) mod ignored_messages;
pub(super) mod interner;
pub(super) mod memo;
pub(super) mod shared;
