//! Ends a run of checks early, with its summary: at SIGTERM, or when its time is over.

use crate::engine::on_ctrl_c;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Makes every SIGTERM act as a first Ctrl-C. `timeout` sends two: one to its child, and one to its process group.
pub(super) fn handle_sigterm() {
    // Without the handler, the signal ends the process as usual.
    drop(signal_hook::flag::register(signal_hook::consts::SIGTERM, on_ctrl_c()));
}

/// The flag that stops one run of checks.
pub(super) struct Stopper {
    pub(super) flag: Arc<AtomicBool>,
    /// Dropping it ends the thread that watches the time.
    _running: Option<Sender<()>>,
}

impl Stopper {
    pub(super) fn new(time: Option<Duration>, is_distributed: bool) -> Stopper {
        let signalled = on_ctrl_c();
        let Some(time) = time else { return Stopper { flag: signalled, _running: None } };

        // The flag of the process would stop its other runs too, but only that one reaches the workers of a cluster.
        let flag = if is_distributed { Arc::clone(&signalled) } else { Arc::default() };
        let raised = Arc::clone(&flag);
        let started = Instant::now();
        let (running, ended) = channel();
        std::thread::spawn(move || {
            while ended.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if started.elapsed() >= time || signalled.load(Relaxed) {
                    return raised.store(true, Relaxed);
                }
            }
        });
        Stopper { flag, _running: Some(running) }
    }
}
