//! The latency of a host, as peak EWMA sees it: a slow answer counts at once, and is forgotten slowly.
//!
//! Source: Finagle, `PeakEwma`. It forgets by an exponential function. Here that is a line from each half-life to the next, which
//! needs no floating point, so that it gives the same on every machine.

use super::message::Policy;
use serde::{Deserialize, Serialize};
use std::hint::cold_path;
use std::num::NonZeroU64;

/// An estimate, and when it was made. Both fit into one word, so that threads can share them.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Latency {
    /// The latency in microseconds: 71 minutes at most.
    pub us: u32,
    /// The user's clock in milliseconds. It may wrap, after 49 days.
    pub at_ms: u32,
}

/// How fast latencies are forgotten: the part of a half-life that a millisecond is, times 2^59. To divide by the half-life would take
/// as long as the rest of a pick.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Decay(NonZeroU64);

impl Decay {
    /// Half of a latency is forgotten after so many milliseconds. `None` for 0.
    pub fn new(half_life_ms: u32) -> Option<Decay> {
        let each = (1_u64 << 59).checked_div(half_life_ms.into())?;
        NonZeroU64::new(each + u64::from(!half_life_ms.is_power_of_two())).map(Decay)
    }

    /// The decay of a policy that compares latencies.
    pub(super) fn of(policy: Policy) -> Option<Decay> {
        let Policy::PeakEwma { decay_ms } = policy else { return None };
        Decay::new(decay_ms)
    }

    /// The decay as one word, which is not 0.
    pub(super) fn to_word(self) -> u64 {
        self.0.get()
    }

    /// The decay that a word stands for.
    #[inline]
    pub(super) fn from_word(word: u64) -> Option<Decay> {
        NonZeroU64::new(word).map(Decay)
    }
}

impl Latency {
    /// The estimate after an answer that took `us` microseconds.
    pub fn after(self, us: u32, now_ms: u32, decay: Decay) -> Latency {
        let above = Latency { us: self.us.saturating_sub(us), ..self }.at(now_ms, decay);
        let is_peak = us >= self.at(now_ms, decay);
        Latency { us: if is_peak { us } else { us + above }, at_ms: now_ms }
    }

    /// The latency as it counts now: half of it after each half-life. A host that is not asked becomes attractive again, soon
    /// enough even if its last request has failed.
    #[inline]
    pub fn at(self, now_ms: u32, Decay(each): Decay) -> u32 {
        // The upper five bits count the whole half-lives. After 32 of them nothing is left.
        let Some(halves) = u64::from(self.age_ms(now_ms)).checked_mul(each.get()) else {
            cold_path();
            return 0;
        };
        let (whole, part) = (halves >> 59, halves << 5 >> 33);
        // The loss is rounded up, since a part of a microsecond that is never forgotten adds up to all of it.
        ((u64::from(self.us) * ((1 << 32) - part)) >> (32 + whole)) as u32
    }

    /// The estimate as one word.
    pub fn to_word(self) -> u64 {
        u64::from(self.us) << 32 | u64::from(self.at_ms)
    }

    /// The estimate that a word stands for.
    pub fn from_word(word: u64) -> Latency {
        Latency { us: (word >> 32) as u32, at_ms: word as u32 }
    }

    /// The clocks of two threads may differ a little, so a time less than a minute ahead is now.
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
    fn half_of_it_is_left_after_each_half_life() {
        let latency = Latency { us: 1 << 20, at_ms: u32::MAX };
        for half_life in [1, 3, 1_000, 10_000, 86_400_000] {
            let decay = Decay::new(half_life).expect("more than 0");
            for halves in 0..20 {
                let Some(age) = half_life.checked_mul(halves).filter(|age| *age < u32::MAX - 60_000) else {
                    continue;
                };
                let left = latency.at(u32::MAX.wrapping_add(age), decay);
                let wanted = latency.us >> halves;
                assert!(
                    left.abs_diff(wanted) <= 1 + wanted / 50,
                    "{left} after {halves} times {half_life} ms"
                );
            }
            let all: Vec<u32> = (0..200).map(|part| latency.at(half_life / 50 * part, decay)).collect();
            assert!(all.is_sorted_by(|earlier, later| earlier >= later), "it never grows by itself");
        }
        assert_eq!(Decay::new(0), None);
    }

    #[test]
    fn a_busy_host_is_forgiven_a_slow_answer_too() {
        let decay = Decay::new(10_000).expect("more than 0");
        let slow = Latency::default().after(20_000, 0, decay);
        let after = |latency: Latency, now_ms| latency.after(1_000, now_ms, decay);
        assert_eq!(
            (1..60_000).fold(slow, after).us,
            1_000,
            "it answers within a millisecond, every millisecond"
        );
    }
}
