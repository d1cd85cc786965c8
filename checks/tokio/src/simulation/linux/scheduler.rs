//! The thread of a run: it does what the kernel asks of the hosts' processes.

use super::calls::thread_cpu_seconds;
use super::current::{self, Shared, kernel, lock};
use super::kernel::{Kernel, Work};
use super::process::Process;
use crate::panics;
use crate::simulation::run::{Choice, Detail, Failure, HostId, Run};
use crate::simulation::setup::{Definition, Setup, Subject};
use quorate::oracle::Receipt;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex};

/// As for a main thread, since unoptimised futures are large.
const STACK_BYTES: usize = 8 << 20;

pub(super) fn execute(subject: &Subject, plan: &[Choice], detail: Detail) -> Run {
    let receipt = Receipt::default();
    let run = supervise(subject, plan, detail, receipt.clone());
    if run.failure.is_some() {
        receipt.sign();
    }
    run
}

/// Starts the thread of a run, and waits until it ends or stalls.
fn supervise(subject: &Subject, plan: &[Choice], detail: Detail, receipt: Receipt) -> Run {
    let shared = Arc::new(Mutex::new(Kernel::new(subject.settings.clone(), plan, detail)));
    let (running, ended) = mpsc::channel::<()>();
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn({
        let subject = subject.clone();
        let shared = Arc::clone(&shared);
        move || {
            let _running = running;
            receipt.enter();
            run(&subject, &shared);
        }
    });
    let thread = thread.expect("expected to start the thread of a run");

    let mut progress = 0;
    while ended.recv_timeout(subject.settings.stall_limit) == Err(RecvTimeoutError::Timeout) {
        let mut kernel = lock(&shared);
        if std::mem::replace(&mut progress, kernel.progress) == kernel.progress {
            // A thread cannot be stopped. It stays behind, and all its further calls fail.
            kernel.stop_check(
                &format!("blocks its thread for more than {:?}", subject.settings.stall_limit),
                "a poll or a blocking job must not wait for a task or for another job; if it only computes, \
                 raise `stall_limit`",
            );
            return kernel.take_run();
        }
    }

    if thread.join().is_err() {
        return Run::failed(Failure::Unsupported("a destructor panicked at the end of a run".to_owned()));
    }
    lock(&shared).take_run()
}

fn run(subject: &Subject, shared: &Shared) {
    current::enter(Arc::clone(shared), subject.settings.seed);
    let mut scheduler = Scheduler { shared, definitions: BTreeMap::new(), processes: BTreeMap::new() };

    let result = catch_unwind(AssertUnwindSafe(|| scheduler.run(subject)));
    kernel(|kernel| {
        kernel.collect_panic();
        if result.is_err() {
            // `resume_unwind` calls no hook.
            kernel.journal.fail(Failure::Panic("the test panics".to_owned()));
        }
        kernel.end();
    });

    for process in scheduler.processes.into_values() {
        process.stop();
    }

    // The panics of dead processes do not count. But the test's own state may assert in its destructor.
    panics::take();
    let _ = catch_unwind(AssertUnwindSafe(|| drop(scheduler.definitions)));
    kernel(|kernel| {
        if let Some(panic) = panics::take() {
            kernel.journal.fail(Failure::Panic(kernel.disks.without_root(&panic)));
        }
        kernel.journal.run.cpu_seconds += thread_cpu_seconds();
    });
}

struct Scheduler<'a> {
    shared: &'a Shared,
    definitions: BTreeMap<HostId, Definition>,
    processes: BTreeMap<HostId, Process>,
}

impl Scheduler<'_> {
    fn run(&mut self, subject: &Subject) {
        let mut setup = Setup { hosts: Vec::new(), at_end: Vec::new() };
        (subject.setup)(&mut setup);
        for definition in setup.hosts {
            let host = kernel(|kernel| kernel.define(&definition.name, definition.is_client));
            self.definitions.insert(host, definition);
        }
        kernel(Kernel::boot);

        while let Some(work) = kernel(Kernel::begin_step) {
            self.perform(work);
            kernel(Kernel::end_step);
        }

        if kernel(|kernel| kernel.alive().is_ok()) {
            for assertions in setup.at_end {
                assertions();
            }
        }
    }

    fn perform(&mut self, work: Work) {
        match work {
            Work::Nothing => {}
            Work::Start(host) => {
                let definition = self.definitions.get_mut(&host).expect("expected a defined host");
                let process = self.processes.entry(host).or_insert(Process::new(host, self.shared));
                process.spawn_main(&mut definition.main);
                process.run_tasks();
            }
            Work::Tasks(host) => self.processes[&host].run_tasks(),
            Work::Jobs(host) => {
                self.processes[&host].run_jobs();
                self.processes[&host].run_tasks();
            }
            Work::Stop(host) => self.processes.remove(&host).expect("expected a running host").stop(),
        }
    }
}
