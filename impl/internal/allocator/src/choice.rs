//! Uses mimalloc, unless `ulimit -d` or `ulimit -v` limits the process.
//!
//! mimalloc reserves 128 MiB or more at a time, and those limits count memory that is only reserved. Once a reservation
//! fails, it maps each large block at a new address, and never frees its index of those addresses. A process with
//! constant data would therefore run out of memory. A container's limit counts only resident memory, and is harmless.

#![allow(unsafe_code, reason = "an allocator must implement the unsafe trait `GlobalAlloc`")]

use mimalloc::MiMalloc;
use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::LazyLock;

/// Decided at the first allocation, so [`is_limited`] must not allocate.
static IS_LIMITED: LazyLock<bool> = LazyLock::new(is_limited);

#[cfg(target_os = "linux")]
fn is_limited() -> bool {
    use rustix::process::{Resource, getrlimit};

    getrlimit(Resource::Data).current.is_some() || getrlimit(Resource::As).current.is_some()
}

#[cfg(not(target_os = "linux"))]
fn is_limited() -> bool {
    false
}

pub(crate) struct Allocator;

// SAFETY: each method passes its caller's guarantees on unchanged. `IS_LIMITED` never changes, so every block returns to
// the allocator that it came from.
unsafe impl GlobalAlloc for Allocator {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: see above.
        unsafe { if *IS_LIMITED { System.alloc(layout) } else { MiMalloc.alloc(layout) } }
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: see above.
        unsafe { if *IS_LIMITED { System.alloc_zeroed(layout) } else { MiMalloc.alloc_zeroed(layout) } }
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // SAFETY: see above.
        unsafe {
            if *IS_LIMITED {
                System.realloc(block, layout, size)
            } else {
                MiMalloc.realloc(block, layout, size)
            }
        }
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: see above.
        unsafe { if *IS_LIMITED { System.dealloc(block, layout) } else { MiMalloc.dealloc(block, layout) } }
    }
}
