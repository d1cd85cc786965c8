//! The allocator of the `quorate` program and its tests. It is a separate package so that it stays optimised under
//! `cargo test`, which builds the program and the tests without optimisation.

/// A search allocates and frees states on every thread. This allocator saves a sixth of its CPU time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
