//! The lock service of the core, and its client.

mod client;
mod door;
mod service;
mod watches;
