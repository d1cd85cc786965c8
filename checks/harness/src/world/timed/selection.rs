//! Selects the frames that the trace of a long run keeps. A first run of the plan weighs each frame.
//!
//! The trace keeps up to 10,000 steps. It first omits idle steps, which only send messages, and then those furthest
//! from a fault and from the end, and says where.

use std::time::Duration;

/// A trace has at most this many frames of the run, and one for each stretch that is left out.
const MAX_FRAMES: usize = 10_000;

/// At most this many of them are idle, apart from those at the end. A run that is no longer is kept whole.
const MAX_IDLE: usize = 300;

/// This many frames at the end of a run are kept, whatever they do.
const ENDING: usize = 50;

/// This many idle frames before a change are kept, since they may have sent its message.
const LEAD: usize = 4;

/// What a frame does, with the most important first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Weight {
    /// It is a fault, or has an effect other than a message, such as a write or a reply.
    Effect,
    /// It changes the state that the trace shows, or logs something.
    Change,
    Idle,
}

/// Whether each frame is kept. Faults begin and end at the times `landmarks`. If there are too many frames of one
/// weight, those that are nearest to such a time stay.
pub(super) fn select(frames: &[(Duration, Weight)], mut landmarks: Vec<Duration>) -> Vec<bool> {
    landmarks.extend(frames.last().map(|(time, _)| *time));
    landmarks.sort_unstable();

    let mut ranked = Vec::new();
    for (index, &(time, weight)) in frames.iter().enumerate() {
        let next = landmarks.partition_point(|landmark| *landmark < time);
        let distance = landmarks[next].abs_diff(time).min(landmarks[next.saturating_sub(1)].abs_diff(time));
        let leads_to_change = frames[index..].iter().take(LEAD + 1).any(|(_, later)| *later != Weight::Idle);

        if index == 0 || index + ENDING >= frames.len() {
            ranked.push((Weight::Effect, None, index));
        } else if leads_to_change || frames.len() <= MAX_IDLE {
            ranked.push((weight, Some(distance), index));
        }
    }
    ranked.sort_unstable();

    let active = ranked.partition_point(|(weight, ..)| *weight != Weight::Idle);
    let mut is_kept = vec![false; frames.len()];
    for (_, _, index) in ranked.into_iter().take(MAX_FRAMES.min(active + MAX_IDLE)) {
        is_kept[index] = true;
    }
    is_kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_run_keeps_what_surrounds_each_fault() {
        let frames = Vec::from_iter((0..150_000).map(|ms| (Duration::from_millis(ms), Weight::Effect)));
        let is_kept = select(&frames, (1..20).map(|fault| Duration::from_secs(6 * fault)).collect());

        assert_eq!(is_kept.iter().filter(|is_kept| **is_kept).count(), MAX_FRAMES);
        assert!((1..20).all(|fault| !is_kept[6_000 * fault..][..200].contains(&false)));
    }
}
