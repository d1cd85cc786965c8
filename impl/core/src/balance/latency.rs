//! Peak EWMA latency estimates: a slow response raises the estimate at once, and the estimate then decays
//! slowly.
//!
//! Source: Finagle, `PeakEwma`, which decays exponentially. Here the decay is interpolated linearly between
//! half-lives. That needs no floating point, so every machine computes the same result.

use super::message::{Policy, Strategy};
use serde::{Deserialize, Serialize};
use std::hint::cold_path;
use std::num::NonZeroU64;

/// A latency estimate and its timestamp. Both fit into one `u64`, so that threads can share them atomically.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Latency {
    /// The latency in microseconds: 71 minutes at most.
    pub us: u32,
    /// The time of the estimate on the caller's clock, in milliseconds. It wraps after 49 days.
    pub at_ms: u32,
}

/// The decay rate of latency estimates: 2^59 divided by the half-life in milliseconds. The reciprocal is stored
/// because a division would take as long as the rest of a pick.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Decay(NonZeroU64);

impl Decay {
    /// The decay with this half-life in milliseconds. `None` for 0.
    pub fn new(half_life_ms: u32) -> Option<Decay> {
        if half_life_ms == 0 {
            return None;
        }
        // The scale 2^59 leaves five bits of a `u64` for whole half-lives: see `Latency::at`.
        let rate = (1_u64 << 59).div_ceil(half_life_ms.into());
        NonZeroU64::new(rate).map(Decay)
    }

    /// The decay rate configured in a [`Policy::PeakEwma`]; `None` for any other policy.
    pub(super) fn of(policy: Policy) -> Option<Decay> {
        let Strategy::PeakEwma { decay_ms } = Strategy::of(policy) else { return None };
        Decay::new(decay_ms)
    }

    /// Packs the decay into a non-zero `u64`.
    pub(super) fn to_word(self) -> u64 {
        self.0.get()
    }

    /// The inverse of `to_word`.
    #[inline]
    pub(super) fn from_word(word: u64) -> Option<Decay> {
        NonZeroU64::new(word).map(Decay)
    }
}

impl Latency {
    /// The estimate after an answer that took `us` microseconds.
    pub fn after(self, us: u32, now_ms: u32, decay: Decay) -> Latency {
        let is_peak = us >= self.at(now_ms, decay);
        if is_peak {
            return Latency { us, at_ms: now_ms };
        }

        // The estimate approaches a faster answer gradually: only its excess over that answer decays.
        let excess = Latency { us: self.us.saturating_sub(us), ..self };
        Latency { us: us + excess.at(now_ms, decay), at_ms: now_ms }
    }

    /// The latency estimate at `now_ms`, which halves with each half-life. So an idle host is eventually
    /// picked again, even if its last request failed.
    #[inline]
    pub fn at(self, now_ms: u32, Decay(rate): Decay) -> u32 {
        // The upper five bits of the product are the number of whole half-lives. After 32, the estimate is 0.
        let Some(half_lives) = u64::from(self.age_ms(now_ms)).checked_mul(rate.get()) else {
            cold_path();
            return 0;
        };

        // Within a half-life the estimate falls linearly, from 1 to 1/2. Both fractions are in units of 2^-32.
        let whole = half_lives >> 59;
        let fraction = half_lives << 5 >> 32;
        let remaining = (1 << 32) - fraction / 2;

        // Round the estimate down. Otherwise, under frequent updates, each decay of less than 1 µs would be
        // rounded away, and the estimate would never fall.
        ((u64::from(self.us) * remaining) >> (32 + whole)) as u32
    }

    /// Packs the estimate into a `u64`.
    pub fn to_word(self) -> u64 {
        u64::from(self.us) << 32 | u64::from(self.at_ms)
    }

    /// The inverse of [`Latency::to_word`].
    pub fn from_word(word: u64) -> Latency {
        Latency { us: (word >> 32) as u32, at_ms: word as u32 }
    }

    /// The age of the estimate. Threads' clocks may differ slightly, so a timestamp up to a minute ahead
    /// counts as now.
    #[inline]
    fn age_ms(self, now_ms: u32) -> u32 {
        let age = now_ms.wrapping_sub(self.at_ms);
        if age > u32::MAX - 60_000 {
            cold_path();
            return 0;
        }
        age
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_estimate_halves_with_each_half_life() {
        let latency = Latency { us: 1 << 20, at_ms: u32::MAX };
        for half_life in [1, 3, 1_000, 10_000, 86_400_000] {
            let decay = Decay::new(half_life).expect("the half-life is positive");
            for halves in 0..20 {
                let Some(age) = half_life.checked_mul(halves).filter(|age| *age < u32::MAX - 60_000) else {
                    continue;
                };
                let left = latency.at(u32::MAX.wrapping_add(age), decay);
                let wanted = latency.us >> halves;
                assert!(
                    left.abs_diff(wanted) <= 1 + wanted / 50,
                    "expected about {wanted} us after {halves} half-lives of {half_life} ms, got {left} us"
                );
            }
            let all: Vec<u32> = (0..200).map(|part| latency.at(half_life / 50 * part, decay)).collect();
            assert!(
                all.is_sorted_by(|earlier, later| earlier >= later),
                "the estimate must not grow over time"
            );
        }
        assert_eq!(Decay::new(0), None);
    }

    #[test]
    fn a_latency_peak_decays_under_frequent_updates() {
        let decay = Decay::new(10_000).expect("the half-life is positive");
        let slow = Latency::default().after(20_000, 0, decay);
        let after = |latency: Latency, now_ms| latency.after(1_000, now_ms, decay);
        assert_eq!(
            (1..60_000).fold(slow, after).us,
            1_000,
            "a minute of 1 ms responses must bring the estimate down to 1 ms"
        );
    }
}
