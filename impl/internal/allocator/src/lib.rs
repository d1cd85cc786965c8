//! The allocator of the programs and tests that run searches. It is a separate package so that it stays optimised under
//! `cargo test`, which builds the programs and the tests without optimisation.
//!
//! The server and the proxy use the system's allocator. With mimalloc, a server whose values change in size takes far
//! more memory, as `cargo bench --bench peers -- memory` shows.

mod choice;

/// mimalloc saves about a sixth of the CPU time of a search.
#[global_allocator]
static ALLOCATOR: choice::Allocator = choice::Allocator;
