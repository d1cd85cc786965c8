//! Runs as many checks at a time as there are threads. Each has one thread, and the last ones share those that are left over. The
//! larger checks, which may need most of the memory, run one after the other at the end.

use super::{Failure, fail, renew};
use crate::{
    engine::ThreadBudget,
    registry::{Check, Context, Outcome, Registry},
};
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

/// As much as the first thread of a process has, since traces of deeply nested states are written there.
const STACK: usize = 8 << 20;

/// Runs `checks`, and gives their outcomes to `take` in the same order. Returns the number that did not run, because the
/// run was interrupted.
///
/// # Errors
/// If `take` fails, or no thread can be started.
pub(super) fn run<'c>(
    registry: &Registry,
    checks: &[&'c Check],
    context: &Context,
    mut take: impl FnMut(&'c Check, Outcome) -> Result<(), Failure>,
) -> Result<usize, Failure> {
    let (large, small): (Vec<usize>, _) = (0..checks.len()).partition(|at| checks[*at].is_deep());
    let (mut results, mut not_run) = (Results { early: BTreeMap::new(), turn: 0 }, checks.len());
    for (list, most) in [(small, context.threads.max(1)), (large, 1)] {
        let crew = Some(Arc::new(ThreadBudget::new(context.threads.max(1))));
        let context = Context { crew, ..context.clone() };
        side_by_side(
            &list,
            most,
            &context,
            &|at| renew::run(checks[at], &context, &registry.stem(checks[at])),
            |at, outcome| {
                not_run -= 1;
                results.early.insert(at, outcome);
                results.hand_over(false, &context, &mut |at, outcome| take(checks[at], outcome))
            },
        )?;
    }
    // After an interrupt, some are missing in between.
    results.hand_over(true, context, &mut |at, outcome| take(checks[at], outcome))?;
    Ok(not_run)
}

/// Outcomes that wait for those of earlier checks.
struct Results {
    early: BTreeMap<usize, Outcome>,
    turn: usize,
}

impl Results {
    fn hand_over(
        &mut self,
        is_last: bool,
        context: &Context,
        take: &mut dyn FnMut(usize, Outcome) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        while let Some(next) = self.early.first_entry().filter(|next| is_last || *next.key() == self.turn) {
            let (at, outcome) = next.remove_entry();
            self.turn = at + 1;
            if context.progress {
                // The progress line of a search is drawn again below the results.
                eprint!("\r\x1b[2K");
            }
            take(at, outcome)?;
        }
        Ok(())
    }
}

/// Does `work` for each item of `list`, a limited number at a time, and gives the outcomes to `take` as they come.
fn side_by_side(
    list: &[usize],
    most: usize,
    context: &Context,
    work: &(dyn Fn(usize) -> Outcome + Sync),
    mut take: impl FnMut(usize, Outcome) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let (next, is_over) = (AtomicUsize::new(0), AtomicBool::new(false));
    let worker = |ended: Sender<(usize, Outcome)>| {
        let _place = ThreadBudget::wait(context.crew.as_deref(), &|| is_over.load(Relaxed));
        while !is_over.load(Relaxed) && !context.is_interrupted() {
            let Some(at) = list.get(next.fetch_add(1, Relaxed)) else { return };
            // Nobody listens once something has failed.
            drop(ended.send((*at, work(*at))));
        }
    };
    scope(|scope| {
        let (ended, outcomes) = channel();
        let mut workers = Vec::new();
        let result = (0..most.min(list.len()))
            .try_for_each(|_| {
                let (worker, ended) = (&worker, ended.clone());
                let thread = Builder::new().stack_size(STACK).spawn_scoped(scope, move || worker(ended));
                workers.push(thread.map_err(|error| fail(format!("no thread for a check: {error}")))?);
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
    use crate::registry::{Expect, Identity, Property, PropertyResult};
    use std::{
        sync::{Mutex, atomic::Ordering::SeqCst},
        time::Duration,
    };

    /// A check that does `act`.
    fn small(name: &str, act: impl Fn() + Send + Sync + 'static) -> Check {
        let identity = Identity::new("turns", "custom", name);
        let listed = Property { id: "done".to_owned(), text: "it ends".to_owned(), expect: Expect::Holds };
        let about = identity.clone();
        Check::custom(identity, vec![listed], move |_, _| {
            act();
            let result = PropertyResult::new(&about, "done", "it ends", Expect::Holds);
            Outcome { results: vec![result], ..Outcome::default() }
        })
    }

    /// The names of the checks, in the order of their outcomes.
    fn order(threads: usize, checks: [Check; 2]) -> Vec<String> {
        let mut registry = Registry::new("turns", "turns");
        for check in checks {
            registry.add(check);
        }
        let checks: Vec<&Check> = registry.checks().iter().collect();
        let context = Context { threads, traces: None, ..Context::default() };
        let mut order = Vec::new();
        let not_run = run(&registry, &checks, &context, |check, outcome| {
            assert_eq!(outcome.results[0].property, "done", "a panic would be another result");
            order.push(check.identity().model.clone());
            Ok(())
        });
        assert_eq!(not_run.ok(), Some(0));
        order
    }

    #[test]
    fn two_threads_do_two_checks_at_a_time() {
        let (begins, begun) = channel();
        let begun = Mutex::new(begun);
        // It could not end if the second waited for it.
        let wait = move || begun.lock().unwrap().recv_timeout(Duration::from_mins(1)).unwrap();
        let checks = [small("first", wait), small("second", move || begins.send(()).unwrap())];
        assert_eq!(order(2, checks), ["first", "second"]);
    }

    #[test]
    fn one_thread_does_one_check_at_a_time() {
        let is_over = Arc::new(AtomicBool::new(false));
        let ends = Arc::clone(&is_over);
        let first = small("first", move || ends.store(true, SeqCst));
        let second = small("second", move || assert!(is_over.load(SeqCst)));
        assert_eq!(order(1, [first, second]), ["first", "second"]);
    }
}
