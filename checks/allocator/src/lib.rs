//! The allocator of the program `quorate` and of its tests. It has a package of its own because they are built without optimisation
//! for `cargo test`, and it must not be.

/// A search allocates and frees states on every thread. This allocator saves a sixth of its CPU time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
