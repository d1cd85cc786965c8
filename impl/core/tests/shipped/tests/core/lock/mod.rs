//! The lock service of the core, and its client.

mod client;
mod service;
mod watches;
