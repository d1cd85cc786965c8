//! Scripted tests of the client's native locks, and of the superseded front end.

mod frontend;
mod invariants;
mod shared_lock;
