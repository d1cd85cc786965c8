//! The tokio runtime of one host, from a start to a crash.
//!
//! The runtime calls `epoll_wait` after every poll. That wakes a supervising future, which returns once the
//! runtime would sleep.
//!
//! The blocking pool has one thread, which waits at a gate. So tokio tries to start another for each job, and that
//! attempt, which fails, tells the kernel about the job. The supervisor then queues the next gate behind it.

use super::calls::thread_cpu_seconds;
use super::current::{self, SUPERVISOR, Shared, kernel, try_kernel};
use super::kernel::Kernel;
use crate::history::hash;
use crate::runtime::seeded_builder;
use crate::simulation::run::HostId;
use crate::simulation::setup::Main;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::{Arc, Mutex, mpsc};
use std::task::Poll;
use tokio::runtime::Runtime;

thread_local! {
    /// The main futures need not be `Send`, so they stay here, and a task polls each by its host's id.
    static MAINS: RefCell<BTreeMap<HostId, Main>> = const { RefCell::new(BTreeMap::new()) };
}

/// The blocking thread's side of its hand-over with the scheduler.
struct Gate {
    opened: Mutex<mpsc::Receiver<()>>,
    arrived: mpsc::Sender<()>,
}

impl Gate {
    fn wait(&self) {
        let _ = self.opened.lock().map(|opened| opened.recv());
    }

    fn arrive(&self) {
        kernel(Kernel::collect_panic);
        let _ = self.arrived.send(());
    }
}

pub(super) struct Process {
    host: HostId,
    runtime: Runtime,
    #[cfg(tokio_unstable)]
    steering: super::tasks::Steering,
    gate: Arc<Gate>,
    open: mpsc::Sender<()>,
    arrivals: mpsc::Receiver<()>,
}

impl Process {
    pub(super) fn new(host: HostId, shared: &Shared) -> Process {
        let seed = kernel(|kernel| hash(&(kernel.settings.seed, host, kernel.hosts[host].starts)));
        let (open, opened) = mpsc::channel();
        let (arrived, arrivals) = mpsc::channel();
        let gate = Arc::new(Gate { opened: Mutex::new(opened), arrived });

        let mut builder = seeded_builder(seed);
        builder.enable_io().enable_time().event_interval(1).max_io_events_per_tick(64);
        builder.on_thread_park(|| kernel(|kernel| kernel.turns.is_parking = true));
        builder.thread_name_fn(move || {
            try_kernel(|kernel| kernel.announce_job(host));
            "blocking".to_owned()
        });
        builder.on_thread_start({
            let gate = Arc::clone(&gate);
            let shared = Arc::clone(shared);
            move || {
                gate.wait();
                current::enter(Arc::clone(&shared), seed);
                kernel(|kernel| kernel.publish_time());
            }
        });
        builder.on_thread_stop({
            let gate = Arc::clone(&gate);
            move || {
                kernel(|kernel| kernel.journal.run.cpu_seconds += thread_cpu_seconds());
                gate.arrive();
            }
        });
        #[cfg(tokio_unstable)]
        let steering = super::tasks::Steering::install(&mut builder, host, seed);

        kernel(|kernel| kernel.is_building_runtime = true);
        let runtime = builder.build().expect("expected a simulated runtime to build");
        kernel(|kernel| kernel.is_building_runtime = false);

        Process {
            host,
            runtime,
            #[cfg(tokio_unstable)]
            steering,
            gate,
            open,
            arrivals,
        }
    }

    pub(super) fn spawn_main(&self, main: &mut dyn FnMut() -> Main) {
        let host = self.host;
        let _context = self.runtime.enter();
        let main = main();
        MAINS.with_borrow_mut(|mains| mains.insert(host, main));

        let task = self.runtime.spawn(poll_fn(move |context| {
            let mut main =
                MAINS.with_borrow_mut(|mains| mains.remove(&host)).expect("expected a main future");
            let poll = main.as_mut().poll(context);
            if poll.is_ready() {
                kernel(|kernel| kernel.main_returns(host));
            } else {
                MAINS.with_borrow_mut(|mains| mains.insert(host, main));
            }
            poll
        }));
        kernel(|kernel| kernel.hosts[host].process.main = Some(task.id()));
    }

    /// Runs the tasks until all of them wait.
    pub(super) fn run_tasks(&self) {
        #[cfg(tokio_unstable)]
        self.steering.predict_draws();

        self.runtime.block_on(poll_fn(|context| {
            self.close_batch();
            if kernel(|kernel| kernel.has_settled(self.host)) {
                return Poll::Ready(());
            }
            SUPERVISOR.set(Some(context.waker().clone()));
            Poll::Pending
        }));
    }

    /// Queues a gate behind the jobs that the last poll has spawned.
    fn close_batch(&self) {
        if !kernel(|kernel| kernel.hosts[self.host].process.has_new_jobs) {
            return;
        }
        let gate = Arc::clone(&self.gate);
        self.runtime.spawn_blocking(move || {
            gate.arrive();
            gate.wait();
            kernel(|kernel| kernel.publish_time());
        });
        kernel(|kernel| kernel.queue_batch(self.host));
    }

    /// Lets the blocking thread run to its next gate.
    pub(super) fn run_jobs(&self) {
        let _ = self.open.send(());
        let _ = self.arrivals.recv();
        // A job may have slept.
        kernel(|kernel| kernel.publish_time());
    }

    /// Frees a dead process. Its destructors and queued jobs still run, but the kernel fails all their calls.
    pub(super) fn stop(self) {
        let main = MAINS.with_borrow_mut(|mains| mains.remove(&self.host));
        let context = self.runtime.enter();
        let _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| drop(main)));
        drop(context);
        self.runtime.shutdown_background();

        let process = kernel(|kernel| std::mem::take(&mut kernel.hosts[self.host].process));
        if process.has_thread {
            drop(self.open);
            // The thread reports at each remaining gate, and at its end.
            for _ in 0..=process.batches.len() {
                let _ = self.arrivals.recv();
            }
        }
    }
}
