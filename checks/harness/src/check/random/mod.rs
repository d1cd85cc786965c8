//! Checks by random runs. A [`Sampling`] makes one run for each seed, and a [`ProptestCheck`] lets proptest draw and
//! shrink its runs. Both have the same options, and report in the same way.

mod cases;
mod options;
mod proptest;
mod sample;
mod sampling;
mod shrinking;
mod spread;

pub use self::proptest::ProptestCheck;
pub use sampling::Sampling;
