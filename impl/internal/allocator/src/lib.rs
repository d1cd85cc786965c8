//! The allocator of the programs and tests that run searches. It is a separate package so that it stays optimised under
//! `cargo test`, which builds the programs and the tests without optimisation.
//!
//! The server has an allocator of its own, in `quorate-server-allocator`.

mod choice;

/// mimalloc saves about a sixth of the CPU time of a search.
#[global_allocator]
static ALLOCATOR: choice::Allocator = choice::Allocator;
