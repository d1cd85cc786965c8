//! Complete searches of the lock client, and the server that they and the property tests use.

mod native_lock;
pub(crate) mod server;
