//! The allocator of `quorated`: mimalloc for small blocks, and the system's allocator for all others.
//!
//! A write allocates several small blocks, which wait in the log and are then freed in bulk, between values that stay.
//! glibc spends much time on merging and splitting those holes. mimalloc gives each size its own pages, which is faster,
//! but wastes memory when values change in size: see `cargo bench --bench peers -- memory`.
//!
//! This is a separate package so that it stays optimised under `cargo test`.

#![allow(unsafe_code, reason = "an allocator must implement the unsafe trait `GlobalAlloc`")]

mod process;

pub use process::restore_huge_pages;

use mimalloc::MiMalloc;
use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::LazyLock;

const MAX_SMALL_BYTES: usize = 128;

/// Decided at the first small allocation, so the decision must not allocate.
static USES_MIMALLOC: LazyLock<bool> = LazyLock::new(process::prepare_for_mimalloc);

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

struct Allocator;

#[inline]
fn is_for_mimalloc(size: usize) -> bool {
    size <= MAX_SMALL_BYTES && *USES_MIMALLOC
}

// SAFETY: each method passes its caller's guarantees on. A caller names a block's current size, `USES_MIMALLOC` never
// changes, and `realloc` moves a block that crosses the bound. So every block returns to the allocator that it came from.
unsafe impl GlobalAlloc for Allocator {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: see above.
        unsafe { if is_for_mimalloc(layout.size()) { MiMalloc.alloc(layout) } else { System.alloc(layout) } }
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: see above.
        unsafe {
            if is_for_mimalloc(layout.size()) {
                MiMalloc.alloc_zeroed(layout)
            } else {
                System.alloc_zeroed(layout)
            }
        }
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // SAFETY: see above. The caller guarantees that `size` and the alignment form a layout, and both blocks have the
        // bytes that are copied.
        unsafe {
            match (is_for_mimalloc(layout.size()), is_for_mimalloc(size)) {
                (true, true) => MiMalloc.realloc(block, layout, size),
                (false, false) => System.realloc(block, layout, size),
                _ => {
                    let moved = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
                    if !moved.is_null() {
                        moved.copy_from_nonoverlapping(block, size.min(layout.size()));
                        self.dealloc(block, layout);
                    }
                    moved
                }
            }
        }
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: see above.
        unsafe {
            if is_for_mimalloc(layout.size()) {
                MiMalloc.dealloc(block, layout)
            } else {
                System.dealloc(block, layout)
            }
        }
    }
}
