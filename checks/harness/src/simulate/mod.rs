//! Seeded random runs, for scopes that are too large to search.
//!
//! At every step, a run picks one of the enabled actions at random; actions of rare kinds are picked seldom.
//! All randomness of a run comes from one seed, so a failure is replayed by its seed. Claims are evaluated in
//! every state and over every step.
//!
//! ```
//! use quorate::prelude::*;
//! use quorate::simulate::{Plan, random_runs};
//!
#![doc = include_str!("../../snippets/count.rs")]
//!
//! let sample = random_runs(&Count, &Plan { seeds: 0..10, steps: 20 });
//! let (claim, seed, run) = sample.broken().next().expect("expected a run to reach 7");
//! assert_eq!((claim.id(), seed, *run.last()), ("small", 0, 7));
//!
//! // As a check, the run is shortened and written as a trace.
//! quorate::test::check(Sampling::new("counting", "count", Count, Form::serde()).violated("small"));
//! ```

mod chooser;
mod mix;
mod sample;
mod spread;
pub mod steer;

pub use crate::random::Random;
pub(crate) use chooser::{Chooser, Next};
pub use chooser::{ONE_IN, Pick};
pub(crate) use mix::rare_kinds;
pub(crate) use sample::Panicked;
pub use sample::{Plan, Sample, Sampled, Steering, Tally, random_runs, steered_runs};
pub(crate) use spread::{Spread, runs_on};
