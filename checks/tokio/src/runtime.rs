//! A paused, single-threaded tokio runtime that runs in steps.

use crate::system;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, OnceLock};
use std::task::Poll;
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::Notify;
use tokio::time::Instant;

/// A builder of a single-threaded runtime. `seed` decides its random choices, if tokio allows that.
#[cfg_attr(not(tokio_unstable), allow(unused_mut, unused_variables, reason = "seeding is unstable"))]
pub(crate) fn seeded_builder(seed: u64) -> Builder {
    let mut builder = Builder::new_current_thread();
    #[cfg(tokio_unstable)]
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()));
    builder
}

pub(crate) struct PausedRuntime {
    runtime: Runtime,
    /// Signalled whenever every task waits.
    idle: Arc<Notify>,
}

impl PausedRuntime {
    /// Takes over the current thread, which must be new: hash maps and `rand` keep their seeds in thread-local storage.
    pub(crate) fn new(seed: u64, incarnation: u16) -> Self {
        system::enter(seed, incarnation);
        let idle = Arc::new(Notify::new());
        let started = Arc::new(OnceLock::new());

        let mut builder = seeded_builder(seed);
        builder.enable_time().start_paused(true);
        builder.on_thread_park({
            let idle = Arc::clone(&idle);
            let started = Arc::clone(&started);
            move || {
                started.get_or_init(Instant::now);
                idle.notify_waiters();
            }
        });
        // A paused clock advances only while the runtime is parked.
        builder.on_thread_unpark(move || system::advance_uptime(started.get_or_init(Instant::now).elapsed()));

        PausedRuntime { runtime: builder.build().expect("expected a runtime without I/O to build"), idle }
    }

    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.runtime.spawn(task);
    }

    /// Runs the tasks for `duration` of virtual time, and then until all of them wait. `stop` ends that early.
    pub(crate) fn run_for(&self, duration: Duration, stop: impl Future) {
        let mut stop = pin!(stop);
        let mut step = pin!(async {
            tokio::time::sleep(duration).await;
            // A task whose timer expired at the same instant has not run yet.
            self.idle.notified().await;
        });

        self.runtime.block_on(poll_fn(|context| match stop.as_mut().poll(context) {
            Poll::Ready(_) => Poll::Ready(()),
            Poll::Pending => step.as_mut().poll(context),
        }));
    }
}
