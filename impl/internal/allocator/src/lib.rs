//! The allocator of Quorate's programs and of their tests. It is a separate package so that it stays optimised under
//! `cargo test`, which builds the programs and the tests without optimisation.

mod choice;

/// mimalloc saves about a sixth of the CPU time of a search, and a seventh of the server's on random writes.
#[global_allocator]
static ALLOCATOR: choice::Allocator = choice::Allocator;

/// Turns off Linux's transparent huge pages for this process, and for every process that it starts.
///
/// The allocator asks for huge pages. They suit a search, but add half to the resident memory of a server with little
/// data. The allocator's own feature `no_thp` would take them from the searches too, and would not help on a system that
/// gives huge pages to every process. The two huge pages that the allocator maps before `main` remain.
pub fn avoid_huge_pages() {
    // A sandbox may forbid the call, and the process then only takes more memory.
    #[cfg(target_os = "linux")]
    let _ = nix::sys::prctl::set_thp_disable(true);
}
