//! Seeded random runs, for scopes that are too large to search.
//!
//! At every step, a run picks one of the enabled actions at random; actions of rare kinds are picked seldom.
//! All randomness of a run comes from one seed, so a failure is replayed by its seed. Claims are evaluated in
//! every state and over every step.
//!
//! ```
//! use quorate::prelude::*;
//!
#![doc = include_str!("../../snippets/count.rs")]
//!
//! // A run reaches 7. It is shortened, and written as a trace.
//! quorate::test::check(Sampling::new("counting", "count", Count, Form::serde()).violated("small"));
//! ```

mod chooser;

mod mix;

pub mod steer;
mod steering;
mod walk;

pub(crate) use crate::steps::faults::{FAULTS, faults_among};
pub use crate::steps::random::Random;
pub(crate) use chooser::{Chooser, Pick};
pub(crate) use mix::rare_kinds;
pub(crate) use steering::Allows;
pub use steering::Steering;
pub(crate) use walk::{Choices, walk};

use std::ops::Range;

/// The seeds and the length of random runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SeededRuns {
    /// One run for each seed.
    pub seeds: Range<u64>,
    /// The maximum number of steps in a run. A run ends sooner if no step is enabled.
    pub steps: usize,
}
