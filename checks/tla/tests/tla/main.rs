//! Tests of `quorate-tla`. The counts of states in `tests/specs` are TLC's.

mod cache;
mod commands;
mod drawn;
mod errors;
mod fixture;
mod following;
mod guide;
mod language;
mod lassos;
mod library;
mod limits;
mod logs;
mod program;
mod properties;
mod reductions;
mod refinement;
mod searches;
mod steps;
mod temporal;

/// The library of the guide.
#[allow(unreachable_pub, reason = "the guide's package exports these items")]
mod blocks {
    include!("../../snippets/allocator.rs");
    include!("../../snippets/mapping.rs");
}
