//! Schedules checks on threads.
//!
//! Checks run in parallel, one per thread, and the last ones borrow the threads that have become idle. Deep
//! checks may need most of the memory, so they run at the end, one at a time.

use super::{Failure, fail, rerun};
use crate::check::{Check, Context};
use crate::engine::{STACK, ThreadBudget};
use crate::judge::Outcome;
use crate::registry::Registry;
use std::{
    collections::BTreeMap,
    panic::resume_unwind,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed},
        mpsc::{Sender, channel},
    },
    thread::{Builder, scope},
};

/// Runs `checks`, and passes their outcomes to `take` in the same order. Returns the number of checks that
/// did not run because of an interrupt.
///
/// # Errors
/// If `take` fails, or no thread can be started.
pub(super) fn run<'c>(
    registry: &Registry,
    checks: &[&'c Check],
    context: &Context,
    mut take: impl FnMut(&'c Check, Outcome) -> Result<(), Failure>,
) -> Result<usize, Failure> {
    if super::distributed::cluster().is_some() {
        // Each check occupies all processes.
        let mut not_run = checks.len();
        for check in checks.iter().take_while(|_| !context.is_interrupted()) {
            take(check, rerun::run_check(check, context, &registry.stem(check)))?;
            not_run -= 1;
        }
        return Ok(not_run);
    }
    let (large, small): (Vec<usize>, _) = (0..checks.len()).partition(|at| checks[*at].is_deep());
    let (mut results, mut not_run) = (Results { buffered: BTreeMap::new(), next_index: 0 }, checks.len());
    for (list, max_workers) in [(small, context.threads.max(1)), (large, 1)] {
        let crew = Some(Arc::new(ThreadBudget::new(context.threads.max(1))));
        let context = Context { crew, ..context.clone() };
        in_parallel(
            &list,
            max_workers,
            &context,
            &|at| rerun::run_check(checks[at], &context, &registry.stem(checks[at])),
            |at, outcome| {
                not_run -= 1;
                results.buffered.insert(at, outcome);
                results.deliver(false, &context, &mut |at, outcome| take(checks[at], outcome))
            },
        )?;
    }
    // An interrupt leaves gaps in the sequence of outcomes, so flush those that still wait in the reorder
    // buffer.
    results.deliver(true, context, &mut |at, outcome| take(checks[at], outcome))?;
    Ok(not_run)
}

/// A reorder buffer: it holds a check's outcome until the outcomes of all earlier checks have been delivered.
struct Results {
    buffered: BTreeMap<usize, Outcome>,
    next_index: usize,
}

impl Results {
    fn deliver(
        &mut self,
        is_last: bool,
        context: &Context,
        take: &mut dyn FnMut(usize, Outcome) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        while let Some(next) =
            self.buffered.first_entry().filter(|next| is_last || *next.key() == self.next_index)
        {
            let (at, outcome) = next.remove_entry();
            self.next_index = at + 1;
            if context.progress {
                // Erase the progress line; the search redraws it below the results.
                eprint!("\r\x1b[2K");
            }
            take(at, outcome)?;
        }
        Ok(())
    }
}

/// Calls `work` for each item of `list` on up to `max_workers` threads. Passes outcomes to `take` as they arrive.
fn in_parallel(
    list: &[usize],
    max_workers: usize,
    context: &Context,
    work: &(dyn Fn(usize) -> Outcome + Sync),
    mut take: impl FnMut(usize, Outcome) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let (next, is_over) = (AtomicUsize::new(0), AtomicBool::new(false));
    let worker = |ended: Sender<(usize, Outcome)>| {
        let _thread = ThreadBudget::wait(context.crew.as_deref(), &|| is_over.load(Relaxed));
        while !is_over.load(Relaxed) && !context.is_interrupted() {
            let Some(at) = list.get(next.fetch_add(1, Relaxed)) else { return };
            // The receiver is gone after an error, so a failed send is ignored.
            drop(ended.send((*at, work(*at))));
        }
    };
    scope(|scope| {
        let (ended, outcomes) = channel();
        let mut workers = Vec::new();
        let result = (0..max_workers.min(list.len()))
            .try_for_each(|_| {
                let (worker, ended) = (&worker, ended.clone());
                let thread = Builder::new().stack_size(STACK).spawn_scoped(scope, move || worker(ended));
                workers.push(thread.map_err(|error| fail(format!("cannot start a worker thread: {error}")))?);
                Ok(())
            })
            .and_then(|()| {
                drop(ended);
                outcomes.into_iter().try_for_each(|(at, outcome)| take(at, outcome))
            });
        is_over.store(result.is_err(), Relaxed);
        for worker in workers {
            worker.join().unwrap_or_else(|panic| resume_unwind(panic));
        }
        result
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::Property;
    use crate::judge::{Expect, Identity, PropertyResult};
    use std::{
        sync::{Mutex, atomic::Ordering::SeqCst},
        time::Duration,
    };

    /// A stub check that calls `act` and does nothing else.
    fn small(name: &str, act: impl Fn() + Send + Sync + 'static) -> Check {
        let identity = Identity::new("schedule", "custom", name);
        let listed = Property { id: "done".to_owned(), text: "it ends".to_owned(), expect: Expect::Holds };
        let about = identity.clone();
        Check::custom(identity, vec![listed], move |_, _| {
            act();
            let result = PropertyResult::new(&about, "done", "it ends", Expect::Holds);
            Outcome { results: vec![result], ..Outcome::default() }
        })
    }

    /// Runs `checks`, and returns their names in the order in which their outcomes were delivered.
    fn order(threads: usize, checks: [Check; 2]) -> Vec<String> {
        let mut registry = Registry::new("schedule", "schedule");
        for check in checks {
            registry.add(check);
        }
        let checks: Vec<&Check> = registry.checks().iter().collect();
        let context = Context { threads, traces: None, ..Context::default() };
        let mut order = Vec::new();
        let not_run = run(&registry, &checks, &context, |check, outcome| {
            assert_eq!(outcome.results[0].property, "done", "the check must not panic");
            order.push(check.identity().model.clone());
            Ok(())
        });
        assert_eq!(not_run.ok(), Some(0));
        order
    }

    #[test]
    fn two_threads_run_two_checks_in_parallel() {
        let (begins, begun) = channel();
        let begun = Mutex::new(begun);
        // The first check blocks until the second starts, so it ends only if both run in parallel.
        let wait = move || begun.lock().unwrap().recv_timeout(Duration::from_mins(1)).unwrap();
        let checks = [small("first", wait), small("second", move || begins.send(()).unwrap())];
        assert_eq!(order(2, checks), ["first", "second"]);
    }

    #[test]
    fn one_thread_runs_checks_sequentially() {
        let is_over = Arc::new(AtomicBool::new(false));
        let ends = Arc::clone(&is_over);
        let first = small("first", move || ends.store(true, SeqCst));
        let second = small("second", move || assert!(is_over.load(SeqCst)));
        assert_eq!(order(1, [first, second]), ["first", "second"]);
    }
}
