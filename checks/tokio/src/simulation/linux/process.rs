//! The main thread of one host, from a start to a crash.
//!
//! For an async host, it runs a tokio runtime, which calls `epoll_wait` after every poll. If the runtime would sleep,
//! its thread rests in that call until the kernel has an event for it. Each return from the call wakes a supervising
//! future, which leaves the runtime when a step begins, when the host is too busy, and when it has crashed.

#![allow(unsafe_code, reason = "moves a host's code, which need not be `Send`, to the host's thread")]

use super::current::{self, SUPERVISOR, kernel, try_kernel};
use super::kernel::{Interruption, Job, Kernel};
use super::libraries;
use crate::history::hash;
use crate::runtime::seeded_builder;
use crate::simulation::run::{FOREVER, Failure, HostId};
use crate::simulation::setup::{Main, Program};
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::NonNull;
use std::task::Poll;
use std::time::Duration;
use tokio::runtime::Runtime;

/// As for a main thread, since unoptimised futures are large.
pub(super) const STACK_BYTES: usize = 8 << 20;

/// A value that the threads of one run use in turn.
struct InTurns<T>(T);

// SAFETY: only one thread of a run is awake at a time, and passing the turn orders their memory accesses. So for
// values such as `Rc` and `RefCell`, they are one thread.
unsafe impl<T> Send for InTurns<T> {}

impl<T> InTurns<T> {
    /// A closure that names the field would capture only that.
    fn get(&mut self) -> &mut T {
        &mut self.0
    }
}

/// The code of a host, which each of its starts calls.
pub(super) struct Image(NonNull<Program>);

impl Image {
    pub(super) fn new(program: Program) -> Image {
        Image(NonNull::from(Box::leak(Box::new(program))))
    }

    /// Starts the host's main thread, which runs once the caller gives up its turn.
    pub(super) fn start(&self, host: HostId) {
        let mut program = InTurns(self.0);
        let main = move || {
            // SAFETY: a thread whose host has crashed, or whose run has ended, never continues inside `program`.
            // So this is the only use, and it precedes the drop of the image.
            let result = catch_unwind(AssertUnwindSafe(|| run(host, unsafe { program.get().as_mut() })));
            kernel(|kernel| {
                kernel.collect_panic();
                // `resume_unwind` calls no hook.
                if result.is_err() && kernel.alive().is_ok() {
                    kernel.journal.fail(Failure::Panic("a main thread panics".to_owned()));
                }
            });
        };
        // If this fails, the kernel has stopped the check.
        let _ = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(main);
    }
}

impl Drop for Image {
    fn drop(&mut self) {
        // SAFETY: `new` has leaked this box, and no thread uses it any more.
        drop(unsafe { Box::from_raw(self.0.as_ptr()) });
    }
}

fn run(host: HostId, program: &mut Program) {
    let main = match program {
        Program::Async(main) => main,
        Program::Blocking(main) => {
            main();
            return kernel(Kernel::leave_main);
        }
    };

    let process = Process::new(host);
    process.spawn_main(main);
    while kernel(|kernel| kernel.alive().is_ok()) {
        if process.run_tasks() == Interruption::Rest {
            process.rest();
        }
    }
    // This drops the tasks. The calls of their destructors have no effect.
    process.runtime.shutdown_background();
}

struct Process {
    host: HostId,
    runtime: Runtime,
    #[cfg(tokio_unstable)]
    steering: super::tasks::Steering,
}

impl Process {
    fn new(host: HostId) -> Process {
        let seed = kernel(|kernel| hash(&(kernel.settings.seed, host, kernel.hosts[host].starts)));
        let mut builder = seeded_builder(seed);
        builder.enable_io().enable_time().event_interval(1).max_io_events_per_tick(64);
        builder.on_thread_park(|| kernel(|kernel| kernel.turns.is_parking = true));
        // The kernel knows an idle thread of the pool by this timeout, and adds no timer for it.
        builder.thread_keep_alive(Duration::from_millis(FOREVER)).thread_name_fn(|| {
            try_kernel(|kernel| kernel.threads.next_job = Job::Pool);
            "blocking".to_owned()
        });
        #[cfg(tokio_unstable)]
        super::tasks::note_spawns(&mut builder, host);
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
        }
    }

    fn spawn_main(&self, main: &mut dyn FnMut() -> Main) {
        let host = self.host;
        let _context = self.runtime.enter();
        let mut main = InTurns(main());

        let task = self.runtime.spawn(poll_fn(move |context| {
            let poll = main.get().as_mut().poll(context);
            if poll.is_ready() {
                kernel(|kernel| kernel.main_returns(host));
            }
            poll
        }));
        kernel(|kernel| kernel.hosts[host].process.main = Some(task.id()));
    }

    /// Runs the tasks until the step ends.
    fn run_tasks(&self) -> Interruption {
        #[cfg(tokio_unstable)]
        self.steering.predict_draws();

        // With the compiler flag, tokio itself seeds its generator as we have asked.
        let mut is_seeded = cfg!(tokio_unstable);
        let metrics = self.runtime.metrics();
        self.runtime.block_on(poll_fn(|context| {
            if !std::mem::replace(&mut is_seeded, true) {
                libraries::reseed_tokio();
            }
            let task_count = metrics.num_alive_tasks();
            if let Some(interruption) = kernel(|kernel| kernel.interruption(self.host, task_count)) {
                return Poll::Ready(interruption);
            }
            SUPERVISOR.set(Some(context.waker().clone()));
            Poll::Pending
        }))
    }

    /// Gives up the turn while tasks are ready. Nobody must wake such a runtime, so the kernel watches its queue.
    fn rest(&self) {
        let metrics = self.runtime.metrics();
        let queued = metrics.global_queue_depth();
        kernel(|kernel| kernel.hosts[self.host].process.busy = Some((metrics, queued)));
        current::rest();
        kernel(|kernel| kernel.hosts[self.host].process.busy = None);
    }
}
