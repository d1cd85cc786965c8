//! Runs a property on seeded cases of a proptest strategy, and checks that the cases reached what they should.

pub use crate::runner::Kinds;

use proptest::{
    prelude::*,
    sample::select,
    test_runner::{Config, RngSeed, TestError, TestRunner},
};
use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    fmt::Debug,
    hash::{BuildHasher, RandomState},
    panic,
    sync::Once,
};

/// The number of times that a test runs its number of cases, at most, until it has reached everything.
const MAX_ROUNDS: u64 = 8;

/// Implements [`Kinds`] with an exhaustive `match`. A new variant does not compile until it is listed, and a
/// listed one fails the test until the generator reaches it.
#[macro_export]
#[expect(clippy::crate_in_macro_def, reason = "the orphan rule needs a type of the calling program")]
macro_rules! kinds {
    ($type:ty: $($pattern:pat),+ $(,)?) => {
        impl $crate::runner::Kinds<crate::Test> for $type {
            const ALL: &[&str] = &[$(stringify!($pattern)),+];

            fn kind(&self) -> &'static str {
                match self {
                    $($pattern => stringify!($pattern)),+
                }
            }
        }
    };
}

thread_local! {
    /// How often the test on this thread has reached each kind or situation.
    static REACHED: RefCell<BTreeMap<&'static str, u64>> = const { RefCell::new(BTreeMap::new()) };
    /// Whether a case is running. Its panic is not printed, because shrinking causes hundreds.
    static IS_IN_CASE: Cell<bool> = const { Cell::new(false) };
}

/// Records that a case has reached this kind of value.
pub fn reach<Test>(value: &impl Kinds<Test>) {
    reach_if(true, value.kind());
}

/// Records that a case has reached this situation, if the condition holds.
pub fn reach_if(condition: bool, situation: &'static str) {
    if condition {
        REACHED.with_borrow_mut(|reached| *reached.entry(situation).or_default() += 1);
    }
}

/// One of these values. It shrinks towards the first.
pub fn one_of<T: Clone + Debug + 'static>(values: &[T]) -> BoxedStrategy<T> {
    select(values.to_vec()).boxed()
}

/// One of the `usual` values, or one of the `rare` ones in a tenth of the draws.
pub fn mostly<T: Clone + Debug + 'static>(usual: &[T], rare: &[T]) -> BoxedStrategy<T> {
    prop_oneof![9 => one_of(usual), 1 => one_of(rare)].boxed()
}

fn number(variable: &str) -> Option<u64> {
    let text = std::env::var(variable).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{variable} expects an integer, got {text:?}")))
}

fn silence_panics_in_cases() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let print = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if !IS_IN_CASE.get() {
                print(info);
            }
        }));
    });
}

/// Runs `property` on at least `cases` inputs, which together must reach everything in `required`.
pub fn check<S: Strategy>(cases: u32, required: &[&[&str]], inputs: S, property: impl Fn(S::Value)) {
    let seed = number("QUORATE_SEED").unwrap_or_else(|| RandomState::new().hash_one(()));
    println!("QUORATE_SEED={seed}");
    let cases = number("PROPTEST_CASES").map_or(cases, |more| cases.max(more.try_into().unwrap_or(u32::MAX)));
    let repeat = format!("QUORATE_SEED={seed} PROPTEST_CASES={cases} repeats this run");
    silence_panics_in_cases();
    REACHED.take();
    let mut missing = required.concat();
    for round in 0..MAX_ROUNDS {
        let rng_seed = RngSeed::Fixed(seed.wrapping_add(round));
        let config = Config {
            cases,
            rng_seed,
            failure_persistence: None,
            max_shrink_iters: number("PROPTEST_MAX_SHRINK_ITERS").map_or(4_000, |most| most as u32),
            ..Config::default()
        };
        let result = TestRunner::new(config).run(&inputs, |input| {
            IS_IN_CASE.set(true);
            property(input);
            Ok(())
        });
        IS_IN_CASE.set(false);
        match result {
            Ok(()) => {}
            Err(TestError::Fail(why, input)) => panic!("{why}\nminimal input: {input:?}\n{repeat}"),
            Err(aborted) => panic!("{aborted}\n{repeat}"),
        }
        REACHED.with_borrow(|reached| missing.retain(|kind| !reached.contains_key(kind)));
        if missing.is_empty() {
            return REACHED.with_borrow(|reached| println!("reached {reached:?}"));
        }
    }
    panic!("no case reached {missing:?}\n{repeat}");
}
