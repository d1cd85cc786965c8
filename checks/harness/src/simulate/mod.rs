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
mod sample;
mod spread;
pub mod steer;

pub use crate::random::Random;
pub(crate) use chooser::{Chooser, Next};
pub use chooser::{ONE_IN, Pick};
pub(crate) use mix::rare_kinds;
pub(crate) use sample::{Panicked, Sample, Sampled, Steering};
pub use sample::{Plan, Tally};
pub(crate) use spread::{Spread, runs_on};
