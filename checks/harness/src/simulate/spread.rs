//! Random runs on several threads, with the same result as on a single thread.

use super::sample::{Announce, Panicked, Plan, Sample, Steering, runs_until};
use crate::{
    engine::thread_nanoseconds,
    threads::{ThreadBudget, Work, at_once},
};
use quorate_flat::Map;
use quorate_spec::Spec;
use stateright::Model;
use std::hash::Hash;
use std::sync::{
    Mutex, PoisonError,
    atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
};

/// The number of runs that a thread takes at a time.
const BLOCK: u64 = 4;

/// The result of random runs, and their cost.
pub(crate) struct Spread<M: Spec> {
    pub(crate) sample: Sample<M>,
    pub(crate) panicked: Option<Panicked<M>>,
    /// CPU seconds summed over all threads, if the system reports them.
    pub(crate) cpu_seconds: Option<f64>,
}

/// Like [`runs_until`], but on several threads. Each thread takes a block of seeds at a time. The result equals
/// that of a single thread, because seeds after the point where a single thread would have stopped are ignored.
pub(crate) fn runs_on<M>(
    (threads, crew): (usize, Option<&ThreadBudget>),
    model: &M,
    plan: &Plan,
    steering: &Steering<M>,
    stop: &(dyn Fn() -> Option<String> + Sync),
    announce: Announce<'_, M>,
) -> Spread<M>
where
    M: Spec + Sync,
    M::State: Clone + Hash + Send,
    M::Action: Clone + Send,
{
    let (next, is_over) = (AtomicU64::new(0), AtomicBool::new(false));
    let whole = Mutex::new(Whole::default());
    let nanoseconds = Mutex::new(Some(0));
    let is_done = || {
        let begun = next.load(Relaxed);
        let is_last =
            begun > 0 && plan.seeds.start.saturating_add(begun.saturating_mul(BLOCK)) >= plan.seeds.end;
        is_last || is_over.load(Relaxed)
    };
    // The first thread already holds a slot in the thread budget.
    let work = |is_first: bool| {
        let began = thread_nanoseconds().unwrap_or(0);
        loop {
            let _slot = if is_first { None } else { ThreadBudget::wait(crew, &is_done) };
            let at = next.fetch_add(1, Relaxed);
            let start = plan.seeds.start.saturating_add(at.saturating_mul(BLOCK));
            // Run the first block even if the seed range is empty, to detect a model that cannot start at all.
            if is_over.load(Relaxed) || (at > 0 && start >= plan.seeds.end) {
                let mut sum = nanoseconds.lock().unwrap_or_else(PoisonError::into_inner);
                *sum = sum.zip(thread_nanoseconds()).map(|(sum, own): (u64, u64)| sum + own - began);
                return;
            }
            let seeds = start..start.saturating_add(BLOCK).min(plan.seeds.end);
            let part = runs_until(model, &Plan { seeds, ..*plan }, steering, stop, announce);
            let mut whole = whole.lock().unwrap_or_else(PoisonError::into_inner);
            whole.take(at, part, steering);
            // Stop the other threads only once the block that ends the runs has been merged, which requires all
            // earlier blocks to be complete.
            is_over.store(whole.is_over, Relaxed);
        }
    };
    let others = (1..threads).map(|_| -> Work<'_> { Box::new(|| work(false)) });
    at_once(Box::new(|| work(true)), others.collect());
    let nanoseconds = nanoseconds.into_inner().unwrap_or_else(PoisonError::into_inner);
    let whole = whole.into_inner().unwrap_or_else(PoisonError::into_inner);
    let Some((sample, panicked)) = whole.so_far else { unreachable!("the first block is always merged") };
    Spread { sample, panicked, cpu_seconds: nanoseconds.map(|nanoseconds| nanoseconds as f64 / 1e9) }
}

/// The result for a block of seeds, and the panic that ended the block, if any.
type Part<M> = (Sample<M>, Option<Panicked<M>>);

/// The results of all blocks of seeds, merged in seed order. A block that finishes early is buffered until all
/// earlier blocks are merged.
struct Whole<M: Model> {
    so_far: Option<Part<M>>,
    /// The next block to merge.
    next_block: u64,
    early: Map<u64, Part<M>>,
    /// Whether a merged block contains a reason to stop, so that all later blocks are ignored.
    is_over: bool,
}

impl<M: Model> Default for Whole<M> {
    fn default() -> Self {
        Whole { so_far: None, next_block: 0, early: Map::new(), is_over: false }
    }
}

impl<M: Model> Whole<M> {
    /// Buffers the result of block `at`, then merges every buffered block that is next in seed order.
    fn take(&mut self, at: u64, part: Part<M>, steering: &Steering<M>) {
        self.early.insert(at, part);
        while let Some((sample, panicked)) = self.early.remove(&self.next_block).filter(|_| !self.is_over) {
            self.next_block += 1;
            self.is_over = panicked.is_some() || sample.cut.is_some() || sample.is_over(steering);
            match &mut self.so_far {
                None => self.so_far = Some((sample, panicked)),
                Some((whole, ended)) => {
                    whole.add(sample);
                    *ended = panicked;
                }
            }
        }
    }
}

impl<M: Model> Sample<M> {
    /// Whether a run has violated the claim `steering.until`, which ends the runs.
    pub(super) fn is_over(&self, steering: &Steering<M>) -> bool {
        steering.until.is_some_and(|id| self.broken().any(|(claim, _, _)| claim.id() == id))
    }

    /// Adds the results of later runs.
    fn add(&mut self, later: Sample<M>) {
        for (own, more) in self.claims.iter_mut().zip(later.claims) {
            own.triggers += more.triggers;
            own.runs += more.runs;
            own.found = own.found.take().or(more.found);
        }
        self.runs += later.runs;
        self.steps += later.steps;
        self.ended += later.ended;
        self.cornered += later.cornered;
        self.slowed += later.slowed;
        self.until_last_request += later.until_last_request;
        self.cut = later.cut;
        for (kind, count) in later.coverage {
            *self.coverage.entry(kind).or_default() += count;
        }
        if later.runs > 0 {
            self.count(later.tally);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_spec::{Claims, Kind};

    /// A test model that counts up by one or two. It panics or violates its claim at a value that only some
    /// seeds reach.
    #[derive(Debug)]
    struct Climb {
        panics_at: u32,
        breaks_at: u32,
    }

    impl Model for Climb {
        type State = u32;
        type Action = u32;

        fn init_states(&self) -> Vec<u32> {
            vec![0]
        }

        fn actions(&self, _: &u32, actions: &mut Vec<u32>) {
            actions.extend([1, 2]);
        }

        fn next_state(&self, height: &u32, step: u32) -> Option<u32> {
            assert_ne!(height + step, self.panics_at, "too high");
            Some(height + step)
        }
    }

    impl Spec for Climb {
        fn kinds(&self) -> Vec<Kind> {
            vec![Kind("one"), Kind("two")]
        }

        fn kind(&self, step: &u32) -> Kind {
            Kind(if *step == 1 { "one" } else { "two" })
        }

        fn claims(&self, claims: &mut Claims<Self>) {
            claims.always("low", "it stays low", |climb: &Climb, height| *height != climb.breaks_at);
        }
    }

    const STEPS: usize = 20;

    fn result(threads: usize, model: &Climb, steering: Steering<Climb>) -> String {
        let plan = Plan { seeds: 7..160, steps: STEPS };
        let Spread { sample, panicked, .. } =
            runs_on((threads, None), model, &plan, &steering, &|| None, &|_, _, _| {});
        let claims = sample.claims.iter();
        let claims = claims.map(|one| (one.triggers, one.runs, one.found.as_ref().map(|(seed, _)| *seed)));
        let panicked = panicked.map(|panicked| (panicked.seed, panicked.message));
        let counts = (sample.runs, sample.steps, sample.ended, sample.cornered, &sample.tally);
        format!("{counts:?} {:?} {panicked:?} {:?}", claims.collect::<Vec<_>>(), sample.coverage)
    }

    #[test]
    fn several_threads_give_the_same_result_as_one_thread() {
        let tally: Option<super::super::Tally<Climb>> =
            Some(|_, height| vec![("height", u64::from(*height))]);
        let until = Steering { until: Some("low"), ..Steering::default() };
        let never = u32::MAX;
        for (panics_at, breaks_at) in [(never, never), (never, 33), (34, never), (34, 33), (33, 34)] {
            let model = Climb { panics_at, breaks_at };
            for steering in [Steering::default(), until, Steering { tally, ..Steering::default() }] {
                let alone = result(1, &model, steering);
                let is_found = alone.contains("Some(");
                assert_eq!(
                    is_found,
                    panics_at.min(breaks_at) < never,
                    "only some seeds reach that height: {alone}"
                );
                for threads in [2, 5] {
                    assert_eq!(result(threads, &model, steering), alone, "{model:?}");
                }
            }
        }
    }

    #[test]
    fn seed_blocks_are_merged_in_order_and_ignored_after_a_violation() {
        let model = Climb { panics_at: u32::MAX, breaks_at: 33 };
        let steering = Steering { until: Some("low"), ..Steering::default() };
        let part =
            |seeds| runs_until(&model, &Plan { seeds, steps: STEPS }, &steering, &|| None, &|_, _, _| {});
        let sound = |seeds| runs_until(&model, &Plan { seeds, steps: 3 }, &steering, &|| None, &|_, _, _| {});
        let end = (0..160)
            .find(|seed| part(*seed..seed + 1).0.is_over(&steering))
            .expect("expected some seed to violate the claim");
        let mut whole = Whole::default();
        whole.take(3, sound(12..16), &steering);
        whole.take(1, part(end..end + 1), &steering);
        assert_eq!((whole.so_far.is_some(), whole.early.len()), (false, 2));
        whole.take(0, sound(0..4), &steering);
        whole.take(2, sound(8..12), &steering);
        let (sample, _) = whole.so_far.expect("expected a first block");
        assert_eq!((sample.runs, whole.is_over), (5, true), "the first block, and the one that ended it");
    }

    #[test]
    #[should_panic(expected = "stop panicked")]
    fn a_panic_outside_of_a_run_is_propagated() {
        let model = Climb { panics_at: 0, breaks_at: u32::MAX };
        let stop = || -> Option<String> { panic!("stop panicked") };
        drop(runs_on(
            (2, None),
            &model,
            &Plan { seeds: 0..40, steps: 1 },
            &Steering::default(),
            &stop,
            &|_, _, _| {},
        ));
    }

    #[test]
    fn an_empty_seed_range_yields_no_runs() {
        let model = Climb { panics_at: u32::MAX, breaks_at: u32::MAX };
        let plan = Plan { seeds: 5..5, steps: STEPS };
        let spread = runs_on((2, None), &model, &plan, &Steering::default(), &|| None, &|_, _, _| {});
        assert_eq!((spread.sample.runs, spread.sample.claims.len()), (0, 1));
    }
}
