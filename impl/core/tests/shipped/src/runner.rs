//! Draws, runs and shrinks the cases of one test.

use proptest::{
    collection::vec,
    prelude::any,
    test_runner::{Config, RngAlgorithm, TestCaseError, TestError, TestRng, TestRunner},
};
use std::{
    cell::RefCell,
    collections::BTreeSet,
    fmt::{self, Arguments, Debug, Write},
    hash::{BuildHasher, RandomState},
    panic::{AssertUnwindSafe, catch_unwind},
};

/// The error names the violated property, and says what was found.
pub type Verdict<T = ()> = Result<T, String>;

/// The number of choices in one step.
const CHOICES: usize = 48;

/// A test runs further cases while a required kind is unreached, up to this multiple of its usual number.
const MAX_ROUNDS: usize = 30;

/// The choices of one step. Each choice shrinks towards the first alternative.
pub struct Draw<'a> {
    choices: &'a [u8],
    used: usize,
}

impl<'a> Draw<'a> {
    /// Begins with the first choice.
    pub fn new(choices: &'a [u8]) -> Self {
        Draw { choices, used: 0 }
    }

    /// The next choice. A step that needs more than it has combines two of them.
    fn byte(&mut self) -> usize {
        let (round, at) = (self.used / CHOICES, self.used % CHOICES);
        self.used += 1;
        let other = if round == 0 { 0 } else { self.choices[(at + round) % CHOICES] };
        self.choices[at].wrapping_add(other).into()
    }

    /// A number in `0..bound`.
    pub fn below(&mut self, bound: usize) -> usize {
        if bound <= 32 {
            (self.byte() * bound) >> 8
        } else {
            ((self.byte() << 8 | self.byte()) * bound) >> 16
        }
    }

    /// True with a probability of one in `times`.
    pub fn one_in(&mut self, times: usize) -> bool {
        self.below(times) + 1 == times
    }

    /// One of the values.
    pub fn pick<T: Clone>(&mut self, values: &[T]) -> T {
        values[self.below(values.len())].clone()
    }

    /// One of the values; `None` if there are none.
    pub fn among<T>(&mut self, values: impl IntoIterator<Item = T>) -> Option<T> {
        let mut values: Vec<T> = values.into_iter().collect();
        let at = self.below(values.len());
        (!values.is_empty()).then(|| values.swap_remove(at))
    }

    /// One of the values, each with a probability that is proportional to its weight.
    pub fn weighted<T: Copy>(&mut self, values: &[(usize, T)]) -> T {
        let mut rest = self.below(values.iter().map(|(weight, _)| weight).sum());
        for &(weight, value) in values {
            if rest < weight {
                return value;
            }
            rest -= weight;
        }
        unreachable!("the choice is below the sum of the weights")
    }

    /// The threshold, or one of its two neighbours.
    pub fn around(&mut self, threshold: u64) -> u64 {
        self.pick(&[threshold, threshold.saturating_sub(1), threshold.saturating_add(1)])
    }
}

/// An enum whose variants a test must reach. `Test` is any type of the test program, which lets it implement this trait.
pub trait Kinds<Test> {
    /// The name of every variant.
    const ALL: &[&str];

    /// The name of this value's variant.
    fn kind(&self) -> &'static str;
}

/// The name of a value's variant, which is the first text that a derived `Debug` writes.
pub fn variant(value: &impl Debug) -> String {
    struct First(String);
    impl Write for First {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            self.0 += text;
            Err(fmt::Error)
        }
    }
    let mut first = First(String::new());
    _ = write!(first, "{value:?}");
    first.0
}

/// Splits a list of names at its spaces.
pub fn words(names: &str) -> Vec<&str> {
    names.split_whitespace().collect()
}

/// What the cases have reached, and the transcript of a failed case.
#[derive(Default)]
pub struct Record {
    reached: RefCell<BTreeSet<String>>,
    transcript: Option<RefCell<String>>,
}

impl Record {
    /// Notes that a value of this variant occurred.
    pub fn saw<Test>(&self, value: &impl Kinds<Test>) {
        self.reach(value.kind(), true);
    }

    /// Notes that a situation occurred, if it did.
    pub fn reach(&self, situation: &str, occurred: bool) {
        if occurred && !self.reached.borrow().contains(situation) {
            self.reached.borrow_mut().insert(situation.to_owned());
        }
    }

    /// Adds a line to the transcript.
    pub fn log(&self, line: Arguments<'_>) {
        if let Some(transcript) = &self.transcript {
            *transcript.borrow_mut() += &format!("  {}\n", shorten(line.to_string()));
        }
    }
}

fn shorten(text: String) -> String {
    text.char_indices().nth(700).map_or_else(|| text.clone(), |(at, _)| format!("{} ...", &text[..at]))
}

/// Fails with the property's name unless the two values are equal.
pub fn same<T: PartialEq + Debug>(property: &str, found: T, expected: T) -> Verdict {
    if found == expected {
        return Ok(());
    }
    let (found, expected) = (shorten(format!("{found:?}")), shorten(format!("{expected:?}")));
    Err(format!("{property}\n  expected {expected}\n  found    {found}"))
}

/// Fails with the property's name and the details unless the condition holds.
pub fn ensure(property: &str, holds: bool, details: Arguments<'_>) -> Verdict {
    if holds { Ok(()) } else { Err(format!("{property}\n  {details}")) }
}

/// Runs one case, given the choices for its settings and those of each step.
pub type Case = fn(&Record, &mut Draw<'_>, &[Vec<u8>]) -> Verdict;

/// Runs random cases of at most `steps` steps.
///
/// # Panics
/// If a case fails, or if no case reaches one of the `required` kinds and situations.
pub fn check(cases: u32, steps: usize, required: &[&[&'static str]], case: Case) {
    let seed = variable("QUORATE_SEED").unwrap_or_else(|| RandomState::new().hash_one(0));
    println!("QUORATE_SEED={seed}");
    let chosen = variable("PROPTEST_CASES").map_or(cases, |cases| cases as u32);
    let mut rng = TestRng::from_seed(RngAlgorithm::ChaCha, &seed.to_le_bytes().repeat(4));
    let max_shrink_iters = variable("PROPTEST_MAX_SHRINK_ITERS").map_or(600, |most| most as u32);
    let row = || vec(any::<u8>(), CHOICES);
    let (strategy, record) = ((row(), vec(row(), 0..=steps)), Record::default());
    let mut unreached = required.concat();
    for round in 0..MAX_ROUNDS {
        let cases = if round == 0 { chosen } else { cases };
        let config = Config { cases, failure_persistence: None, max_shrink_iters, ..Config::default() };
        let mut runner = TestRunner::new_with_rng(config, rng);
        let result = runner.run(&strategy, |(settings, steps)| {
            case(&record, &mut Draw::new(&settings), &steps).map_err(TestCaseError::fail)
        });
        match result {
            Ok(()) => rng = runner.new_rng(),
            Err(TestError::Fail(why, _)) if max_shrink_iters == 0 => panic!("QUORATE_SEED={seed}: {why}"),
            Err(TestError::Fail(_, (settings, steps))) => {
                panic!("QUORATE_SEED={seed}: {}", report(case, &settings, steps))
            }
            Err(abort) => panic!("QUORATE_SEED={seed}: {abort}"),
        }
        unreached.retain(|kind| !record.reached.borrow().contains(*kind));
        if unreached.is_empty() {
            return;
        }
        println!("running more cases to reach {unreached:?}");
    }
    panic!("QUORATE_SEED={seed}: no case reached {unreached:?}");
}

fn variable(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name} expects an integer, got {text:?}")))
}

/// Describes a failed case. Proptest tries to remove each step only once, so this first removes those that have become needless since.
fn report(case: Case, settings: &[u8], mut steps: Vec<Vec<u8>>) -> String {
    let run = |record: &Record, steps: &[Vec<u8>]| {
        let result = catch_unwind(AssertUnwindSafe(|| case(record, &mut Draw::new(settings), steps)));
        result.unwrap_or_else(|panic| {
            let text = panic.downcast_ref::<String>().map(String::as_str);
            Err(format!("panic: {}", text.or(panic.downcast_ref::<&str>().copied()).unwrap_or_default()))
        })
    };
    for at in (0..steps.len()).rev() {
        let step = steps.remove(at);
        if run(&Record::default(), &steps).is_ok() {
            steps.insert(at, step);
        }
    }
    let record = Record { transcript: Some(RefCell::default()), ..Record::default() };
    let failure = run(&record, &steps).expect_err("a failed case fails again");
    format!("violated: {failure}\nafter this run:\n{}", record.transcript.unwrap_or_default().into_inner())
}
