//! Scripted tests of the client's native locks, and of the superseded front end.

mod frontend;
mod shared_lock;
