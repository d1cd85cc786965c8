//! The settings of the process that matter to mimalloc. Nothing here allocates.

#![allow(unsafe_code, reason = "`prctl` is a C function")]

/// Returns whether mimalloc may be used, and turns transparent huge pages off if so.
pub(crate) fn prepare_for_mimalloc() -> bool {
    #[cfg(target_os = "linux")]
    {
        if linux::is_limited() {
            return false;
        }
        linux::disable_huge_pages();
    }
    true
}

/// Allows transparent huge pages again, if the allocator has turned them off. Child processes inherit that setting, so
/// call this before starting a user's program.
pub fn restore_huge_pages() {
    #[cfg(target_os = "linux")]
    linux::restore_huge_pages();
}

#[cfg(target_os = "linux")]
mod linux {
    use libc::{PR_GET_THP_DISABLE, PR_SET_THP_DISABLE, c_int, c_ulong};
    use rustix::process::{Resource, getrlimit};
    use std::sync::atomic::{AtomicBool, Ordering};

    static HAS_DISABLED_HUGE_PAGES: AtomicBool = AtomicBool::new(false);

    /// These limits count memory that mimalloc has only reserved: see `choice.rs` in `quorate-allocator`.
    pub(super) fn is_limited() -> bool {
        getrlimit(Resource::Data).current.is_some() || getrlimit(Resource::As).current.is_some()
    }

    /// With huge pages, a few small blocks would occupy megabytes. mimalloc's cargo feature for this would also change
    /// the allocator of searches, and has no effect on a kernel that always uses huge pages.
    pub(super) fn disable_huge_pages() {
        let has_disabled = prctl(PR_GET_THP_DISABLE, 0) == 0 && prctl(PR_SET_THP_DISABLE, 1) == 0;
        HAS_DISABLED_HUGE_PAGES.store(has_disabled, Ordering::Relaxed);
    }

    pub(super) fn restore_huge_pages() {
        if HAS_DISABLED_HUGE_PAGES.load(Ordering::Relaxed) {
            prctl(PR_SET_THP_DISABLE, 0);
        }
    }

    fn prctl(option: c_int, value: c_ulong) -> c_int {
        const UNUSED: c_ulong = 0;
        // SAFETY: the two options above take no pointer.
        unsafe { libc::prctl(option, value, UNUSED, UNUSED, UNUSED) }
    }
}
