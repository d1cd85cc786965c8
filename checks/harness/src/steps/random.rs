//! The random number generator.

use std::ops::Range;
use std::time::Duration;

/// SplitMix64 (Steele, Lea and Flood, *Fast Splittable Pseudorandom Number Generators*, OOPSLA 2014): small, the same
/// on every platform, and good enough to pick actions.
#[derive(Clone, Debug)]
pub struct Random {
    seed: u64,
    state: u64,
}

impl Random {
    /// A generator that starts from `seed`.
    #[inline]
    pub fn new(seed: u64) -> Self {
        Random { seed, state: seed }
    }

    /// The seed that this generator started from. A run can derive from it what must stay the same in all its steps, such as
    /// its subset of faults.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// The next 64 bits.
    #[inline]
    pub fn bits(&mut self) -> u64 {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.state;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// A duration within `range`, in whole microseconds from its start. An empty range gives its start.
    #[inline]
    pub fn duration(&mut self, range: Range<Duration>) -> Duration {
        let micros = range.end.saturating_sub(range.start).as_micros() as u64;
        range.start + Duration::from_micros(self.bits() % micros.max(1))
    }

    /// A number below `bound`.
    ///
    /// # Panics
    /// If `bound` is 0.
    #[inline]
    pub fn below(&mut self, bound: usize) -> usize {
        // Multiply-shift: the bias is negligible for any bound that a list of actions can have.
        ((u128::from(self.bits()) * bound as u128) >> 64) as usize
    }
}
