//! Turns Ctrl-C into a flag.

use std::sync::{Arc, OnceLock, atomic::AtomicBool, atomic::Ordering::Relaxed};

static FLAG: OnceLock<Arc<AtomicBool>> = OnceLock::new();

/// The flag that Ctrl-C sets, for [`Options::interrupt`](crate::engine::Options::interrupt). The first call in a
/// process installs the handler. A second Ctrl-C exits the process immediately.
pub fn on_ctrl_c() -> Arc<AtomicBool> {
    let flag = FLAG.get_or_init(|| {
        let flag = Arc::new(AtomicBool::new(false));
        let raised = Arc::clone(&flag);
        let installed = ctrlc::set_handler(move || {
            if raised.swap(true, Relaxed) {
                // By the shell's convention: 128 plus the number of SIGINT.
                std::process::exit(130);
            }
        });

        // If the program already handles Ctrl-C itself, its handler stays, and the flag is never set.
        drop(installed);
        flag
    });
    Arc::clone(flag)
}
