//! The course of one run: the test's own thread, and its supervision from outside.

use super::current::{self, Shared, kernel};
use super::kernel::{Kernel, TEST};
use super::process::{Image, STACK_BYTES};
use super::real::{cpu_seconds_of, end_program, restore_variable, stay_on_this_processor, thread_id};
use super::{calls, leaks, leftovers, libraries, lost, outsiders, statics};
use crate::panics;
use crate::simulation::features::has_fresh_statics;
use crate::simulation::guide::Guide;
use crate::simulation::run::{Choice, Detail, Failure, HostId, Run};
use crate::simulation::setup::{Program, Setup, Subject};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, PoisonError};

/// A run that other threads of the test program disturb is attempted this often.
const ATTEMPTS: usize = 4;

const STALL_REMEDY: &str = "use the locks, channels and sockets of Rust; if a crate uses rustix before 1.0, whose calls \
                            bypass the simulation, add `--cfg rustix_use_libc` to the `rustflags`; if it only computes, \
                            look for an endless loop, or raise `stall_limit`";

pub(super) fn execute(subject: &Subject, plan: &[Choice], detail: Detail, guide: Option<&Guide>) -> Run {
    let mut run = Run::default();
    for _ in 0..ATTEMPTS {
        let kernel = Kernel::new(subject.settings.clone(), plan, detail, guide.cloned());
        let shared = Arc::new(Shared::new(kernel, subject.id));
        run = supervise(subject, &shared);
        if run.failure.is_some() {
            shared.receipt.sign();
        }
        if !run.is_disturbed {
            return run;
        }
    }

    if run.failure.is_some() {
        let why = "a host waits for a thread outside the simulation: start that thread, or its pool, inside the host";
        run.failure = Some(Failure::Unsupported(why.to_owned()));
    }
    run
}

/// Starts the test's thread, and waits until the run ends or stalls.
fn supervise(subject: &Subject, shared: &Arc<Shared>) -> Run {
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn({
        let subject = subject.clone();
        let shared = Arc::clone(shared);
        move || run(&subject, shared)
    });
    let thread = thread.expect("expected to start the thread of a run");

    let limit = subject.settings.stall_limit;
    let mut earlier = (0, 0);
    loop {
        let is_over = shared.is_over.lock().unwrap_or_else(PoisonError::into_inner);
        let waited = shared.ending.wait_timeout_while(is_over, limit, |is_over| !*is_over);
        if *waited.unwrap_or_else(PoisonError::into_inner).0 {
            break;
        }

        let mut kernel = shared.lock();
        let activity = (kernel.progress, kernel.outside_waits);
        if std::mem::replace(&mut earlier, activity) == activity && !kernel.awaits_outsider {
            // A thread cannot be stopped from outside. It stays behind, up to its next call.
            let mut deed = outsiders::describe_stall(kernel.threads.current().system_id);
            if let Some(label) = &kernel.journal.last_deviation {
                deed += &format!(", after the deviation `{label}`");
            }
            kernel.stop_check(&format!("blocks its thread for more than {limit:?}, {deed}"), STALL_REMEDY);
            let run = kernel.take_run();
            if has_fresh_statics() {
                let why = run.failure.as_ref().map_or("", Failure::text);
                end_program(&format!(
                    "{why}. That thread still uses its `fresh_statics`, so the test program ends"
                ));
            }
            return run;
        }
    }
    statics::end_run();

    // Stopped threads keep `shared` alive, so the kernel is taken out of it.
    let empty = Kernel::new(subject.settings.clone(), &[], Detail::Verdict, None);
    let kernel = std::mem::replace(&mut *shared.lock(), empty);
    if kernel.threads.all[TEST].has_ended() && thread.join().is_err() {
        conclude(kernel, subject.id);
        return Run::failed(Failure::Unsupported("a destructor panicked at the end of a run".to_owned()));
    }
    conclude(kernel, subject.id)
}

/// Abandons the threads that have not ended, and frees what can be freed.
fn conclude(mut kernel: Kernel, check: u64) -> Run {
    let mut abandoned = 0;
    for thread in kernel.threads.all.iter().filter(|thread| !thread.has_ended()) {
        kernel.journal.run.cpu_seconds += cpu_seconds_of(thread.system_id);
        thread.baton.abandon();
        abandoned += 1;
    }

    for (thread, futex) in kernel.stopped_threads() {
        if let Some(futex) = futex {
            lost::remember(futex.address, futex.value, thread.clone());
        }
        kernel.journal.run.stopped.push(thread);
    }

    for (name, value) in &kernel.variables_of_test {
        restore_variable(name, value.as_deref());
    }
    leftovers::keep(&kernel.disks.inherited);
    let may_leave_files = abandoned > 0 || has_fresh_statics() || !kernel.disks.open.is_empty();
    let root = kernel.disks.root().filter(|_| may_leave_files).map(ToOwned::to_owned);
    let run = kernel.take_run();
    if root.is_some_and(|root| !leftovers::retire(check, &root)) {
        leaks::run_out_of_files();
    }
    if abandoned > 0 {
        leaks::record(abandoned);
    }
    if has_fresh_statics() {
        leaks::record_statics();
    }
    run
}

fn run(subject: &Subject, shared: Arc<Shared>) {
    stay_on_this_processor();
    shared.lock().threads.all[TEST].system_id = thread_id();
    outsiders::remember_simulated(thread_id());
    let receipt = shared.receipt.clone();
    current::enter(shared, TEST, calls::spin_on_clock);
    libraries::seed_fastrand();

    let mut images = BTreeMap::new();
    let result = catch_unwind(AssertUnwindSafe(|| play(subject, &mut images)));
    kernel(|kernel| {
        kernel.collect_panic();
        if result.is_err() {
            // `resume_unwind` calls no hook.
            kernel.journal.fail(Failure::Panic("the test panics".to_owned()));
        }
        if !has_fresh_statics() {
            outsiders::detect_disturbance(kernel);
        }
        kernel.end();
    });
    // The runtimes drop their tasks now.
    current::rest();

    // The panics of dead processes do not count. But the test's own state may assert in its destructor.
    let _ = catch_unwind(AssertUnwindSafe(|| drop(images)));
    if kernel(|kernel| kernel.journal.run.failure.is_some()) {
        receipt.sign();
    }
    let _ = catch_unwind(AssertUnwindSafe(|| receipt.conclude()));
    kernel(|kernel| {
        if let Some(panic) = panics::take() {
            kernel.journal.fail(Failure::Panic(kernel.disks.without_root(&panic)));
        }
    });
}

fn play(subject: &Subject, images: &mut BTreeMap<HostId, Image>) {
    let mut setup = Setup { hosts: Vec::new(), at_end: Vec::new() };
    (subject.setup)(&mut setup);
    for definition in setup.hosts {
        let is_blocking = matches!(definition.program, Program::Blocking(_));
        let host = kernel(|kernel| kernel.define(&definition.name, definition.is_client, is_blocking));
        images.insert(host, Image::new(definition.program));
    }
    kernel(Kernel::boot);

    // The threads take the steps among themselves, and return here only to have a host started.
    current::rest();
    while let Some(host) = kernel(Kernel::host_to_start) {
        images[&host].start(host);
        current::rest();
    }

    if kernel(|kernel| kernel.alive().is_ok()) {
        for assertions in setup.at_end {
            assertions();
        }
    }
}
