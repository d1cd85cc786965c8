//! Finds out whether a global thread pool leaves work undone.
//!
//! Its threads are stopped at the end of the first run, but its static still takes work. Every later run then agrees
//! with the next, and may pass only because each request times out. Pools that start new threads and background
//! loggers lose their threads too, without harm. So the first run is compared with the second.

use super::features::{OWN_POOL, StoppedThread, list, or_fresh_statics};
use super::run::Run;

/// A part of the name of each function through which `std` and once_cell run the initialiser of a static.
const INITIALISERS: [&str; 2] = ["::sync::once", "once_cell::"];

fn origin(thread: &StoppedThread) -> String {
    thread.origin.as_ref().map(ToString::to_string).unwrap_or_default()
}

/// The threads that a static's initialiser has spawned in the `first` run only. This finds those that wait for
/// work by other means than a futex, so that no wake reveals them.
pub(super) fn spawned_once<'a>(first: &'a Run, second: &Run) -> Vec<&'a StoppedThread> {
    // Reading a stack is slow.
    if first.stopped.len() <= second.stopped.len() {
        return Vec::new();
    }

    let repeated = Vec::from_iter(second.stopped.iter().map(origin));
    let is_global = |thread: &&StoppedThread| {
        let origin = origin(thread);
        INITIALISERS.iter().any(|name| origin.contains(name)) && !repeated.contains(&origin)
    };
    first.stopped.iter().filter(is_global).collect()
}

/// The reason to stop the check, if the `second` run achieves less for lack of the `lost` threads.
pub(super) fn undone_work(first: &Run, second: &Run, lost: &[StoppedThread]) -> Option<String> {
    let achieves_less = second.work.packets < first.work.packets
        || second.work.file_changes < first.work.file_changes
        || second.work.end > first.work.end
        || !first.reached.is_subset(&second.reached);
    if !achieves_less {
        return None;
    }

    // Which thread of a pool gets a job is arbitrary, so its siblings count too.
    let is_missed = |thread: &&StoppedThread| {
        let mut answering = first.stopped.iter().filter(|other| other.has_answered);
        thread.has_answered || answering.any(|other| origin(other) == origin(thread))
    };
    stop_for(lost.iter().filter(is_missed).collect())
}

/// The reason to stop the check instead of blaming the program for a failure, if it may wait for a `lost` thread.
pub(super) fn likely_cause(lost: &[StoppedThread]) -> Option<String> {
    stop_for(lost.iter().filter(|thread| thread.has_answered).collect())
}

fn stop_for(missed: Vec<&StoppedThread>) -> Option<String> {
    if missed.is_empty() {
        return None;
    }
    Some(or_fresh_statics(&format!(
        "a global thread pool leaves work undone: the end of an earlier run has stopped {}, but statics outlive a \
         run. {OWN_POOL}",
        list(missed)
    )))
}
