//! What a program uses that the simulation does not fully control, and how a verdict says so.

use std::backtrace::Backtrace;
use std::collections::BTreeSet;
use std::fmt::{self, Display};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// A verdict names at most this many files or threads.
const MAX_NAMED: usize = 3;

/// With more workers, tokio's choice of the one to steal from matters, and a simulation cannot seed it.
const MAX_WORKERS: usize = 2;

pub(super) const OWN_POOL: &str = "Give a library a thread pool or a runtime of the host's own (for rayon, call it \
                                   inside `ThreadPool::install`)";

const DELIBERATE_STOP: &str = "a server's assertions after a disk error (`fail_stop` excuses them)";
const OWN_PANIC_HOOK: &str = "a panic just after a host has set its own panic hook";
const HURRIED_CLOCK: &str = "the hosts were busy for so long that they were taken for a loop that polls, and each further \
                             step took a millisecond. If that has caused a timeout, let them sleep now and then";

/// Whether the test program has invoked `intercept_io!(unsafe fresh_statics)`. It is set before `main`.
pub(super) static HAS_FRESH_STATICS: AtomicBool = AtomicBool::new(false);

pub(super) fn has_fresh_statics() -> bool {
    HAS_FRESH_STATICS.load(Relaxed)
}

/// Completes a `remedy` for shared statics.
pub(super) fn or_fresh_statics(remedy: &str) -> String {
    if has_fresh_statics() {
        format!(
            "{remedy}. With `fresh_statics`, only the statics of the test, of tracing and of C libraries are kept"
        )
    } else {
        format!(
            "{remedy}. Or give each start of a host its own statics, with `intercept_io!(unsafe fresh_statics)`"
        )
    }
}

/// The hint for a check beside which threads with these `names` ran.
pub(super) fn beside_foreign_threads(names: &BTreeSet<String>) -> String {
    format!(
        "other threads of the test program were running ({}), and share its statics. If they are the cause, run one \
         test at a time, with `--test-threads 1`",
        list(names.iter().map(|name| format!("{name:?}")))
    )
}

/// A thread that was still there when its run ended. A static may keep its handle.
#[derive(Clone)]
pub(super) struct StoppedThread {
    pub(super) name: String,
    /// The stack of the call that has spawned it. Only default runs record that.
    pub(super) origin: Option<Arc<Backtrace>>,
    /// Whether it has woken a thread or sent a packet. A background logger does neither.
    pub(super) has_answered: bool,
}

impl Display for StoppedThread {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.origin.as_deref().and_then(quorate::logs::caller) {
            Some(caller) => write!(formatter, "{} (spawned in {caller})", self.name),
            None => formatter.write_str(&self.name),
        }
    }
}

/// The features of one run, or of all runs so far.
#[derive(Clone, Default)]
pub(super) struct Features {
    /// The hosts that enter a runtime themselves.
    pub(super) own_runtimes: BTreeSet<String>,
    /// The most workers that such a runtime has, with its host.
    pub(super) workers: Option<(usize, String)>,
    pub(super) mapped_files: BTreeSet<String>,
    /// The threads of earlier runs that are still given work.
    pub(super) lost_threads: Vec<StoppedThread>,
    /// Whether a host writes to a file of an earlier run.
    pub(super) has_inherited_file: bool,
    /// Whether a host changes a file while it holds a static lock of C code.
    pub(super) has_guarded_change: bool,
    /// Whether `fail_stop` has turned a panic into a crash.
    pub(super) has_deliberate_stop: bool,
    /// Whether a host has waited for the whole `stall_limit`, because a thread outside might have woken it.
    pub(super) has_waited_in_vain: bool,
    /// Whether a host has woken a thread that the simulation has not started.
    pub(super) has_woken_outsider: bool,
    /// Whether the hosts were busy for so long that the clock ran faster than on a real machine.
    pub(super) has_hurried_clock: bool,
    /// Whether a host's own panic hook was in place until its next call.
    pub(super) has_own_panic_hook: bool,
}

impl Features {
    pub(super) fn add(&mut self, other: &Features) {
        self.own_runtimes.extend(other.own_runtimes.iter().cloned());
        self.workers = self.workers.take().max(other.workers.clone());
        self.mapped_files.extend(other.mapped_files.iter().cloned());
        for thread in &other.lost_threads {
            self.add_lost_thread(thread);
        }

        self.has_inherited_file |= other.has_inherited_file;
        self.has_guarded_change |= other.has_guarded_change;
        self.has_deliberate_stop |= other.has_deliberate_stop;
        self.has_waited_in_vain |= other.has_waited_in_vain;
        self.has_woken_outsider |= other.has_woken_outsider;
        self.has_hurried_clock |= other.has_hurried_clock;
        self.has_own_panic_hook |= other.has_own_panic_hook;
    }

    pub(super) fn add_lost_thread(&mut self, thread: &StoppedThread) {
        match self.lost_threads.iter_mut().find(|known| known.name == thread.name) {
            Some(known) => known.has_answered |= thread.has_answered,
            None => self.lost_threads.push(thread.clone()),
        }
    }

    /// What a check that passes has not tried, because of these features. The manual has each among its limits.
    pub(super) fn untried(&self) -> Vec<String> {
        let mut untried = Vec::new();
        if !self.own_runtimes.is_empty() {
            untried.push(format!("other orders of tasks in the own runtime of {}", list(&self.own_runtimes)));
        }
        if !self.mapped_files.is_empty() {
            untried.push(format!(
                "a crash between two writes through the memory map of {}",
                list(&self.mapped_files)
            ));
        }
        if !self.lost_threads.is_empty() {
            untried.push(format!(
                "the work of a global thread or pool after its first run, whose end has stopped {}",
                list(&self.lost_threads)
            ));
        }

        let others = [
            (self.has_inherited_file, "writes to a file that a static has kept from an earlier run"),
            (self.has_guarded_change, "crashes and switches of threads while C code holds a static lock"),
            (self.has_deliberate_stop, DELIBERATE_STOP),
            (self.has_own_panic_hook, OWN_PANIC_HOOK),
            (self.has_woken_outsider, "the work of a thread outside the simulation"),
        ];
        untried.extend(others.into_iter().filter(|(is_used, _)| *is_used).map(|(_, text)| text.to_owned()));
        untried
    }

    /// The features that may have caused a failure, although the program is correct.
    pub(super) fn doubts(&self) -> Vec<String> {
        let mut doubts = Vec::new();
        if self.has_hurried_clock {
            doubts.push(HURRIED_CLOCK.to_owned());
        }
        if self.has_waited_in_vain {
            doubts.push(
                "no thread outside the simulation has ended a host's wait within the `stall_limit`; raise that if one \
                 needs longer"
                    .to_owned(),
            );
        }
        if self.has_woken_outsider {
            doubts.push(format!(
                "a host has given work to a thread outside the simulation, such as a pool that ran before it. Simulated \
                 time does not wait for that thread, and its sockets are real. {OWN_POOL}"
            ));
        }
        if !self.lost_threads.is_empty() {
            let lost = list(&self.lost_threads);
            doubts.push(or_fresh_statics(&format!(
                "a global thread or pool has lost {lost} in an earlier run. {OWN_POOL}"
            )));
        }
        doubts
    }

    pub(super) fn explain_nondeterminism(&self, symptom: &str) -> String {
        let mut text = format!("the program is not deterministic: {symptom}. ");
        if let Some((count, host)) = self.workers.as_ref().filter(|(count, _)| *count > MAX_WORKERS) {
            text += &format!(
                "The runtime of {host} has {count} workers, which steal tasks in a random order: give it at most \
                 {MAX_WORKERS}. If that does not help, look for global state. "
            );
        }
        if self.has_inherited_file {
            text += "A static, such as a global logger, keeps a file of an earlier run, so later runs do not create it. ";
        }
        if !self.own_runtimes.is_empty() && self.lost_threads.is_empty() {
            text +=
                "In a thread's second `block_on`, a `select!` repeats only after a reading of the clock. ";
        }
        if !self.lost_threads.is_empty() {
            text += &format!("A global pool has lost {} in an earlier run. ", list(&self.lost_threads));
        }

        text += &format!(
            "Statics outlive a run, so create all state inside the closure of `Simulation::new`. {OWN_POOL}, and a \
             fixed seed or explicit ids (for ahash, `RandomState::with_seeds`; for uuid, version 4). Keep task ids, \
             memory addresses and the path of `folder` out of packets and decisions"
        );
        or_fresh_statics(&text)
    }
}

pub(super) fn list(items: impl IntoIterator<Item: Display, IntoIter: ExactSizeIterator>) -> String {
    let items = items.into_iter();
    let others = items.len().saturating_sub(MAX_NAMED);
    let named = Vec::from_iter(items.take(MAX_NAMED).map(|item| item.to_string())).join(", ");
    if others == 0 { named } else { format!("{named} and {others} more") }
}
