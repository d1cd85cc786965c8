//! When this server had reached which zxid. The catalog stores no times, so this dates its indexes.

use crate::engine::Handle;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

const PERIOD: Duration = Duration::from_secs(1);
/// Old samples are thinned out, so an age may be too low by one part in this many.
const PRECISION: u32 = 32;

struct Sample {
    zxid: u64,
    time: Instant,
}

/// The samples, oldest first.
#[derive(Clone, Default)]
pub(super) struct Timeline(Arc<Mutex<Vec<Sample>>>);

impl Timeline {
    pub(super) async fn follow(self, engine: Handle) {
        loop {
            self.record(engine.status().zxid, Instant::now());
            tokio::time::sleep(PERIOD).await;
        }
    }

    fn record(&self, zxid: u64, now: Instant) {
        let mut samples = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if samples.last().is_some_and(|last| last.zxid >= zxid) {
            return;
        }
        samples.push(Sample { zxid, time: now });

        let is_dense = |three: &[Sample]| three[2].time - three[0].time <= (now - three[2].time) / PRECISION;
        if let Some(first) = samples.windows(3).position(is_dense) {
            samples.remove(first + 1);
        }
    }

    /// A lower bound on the time since an entry was executed. It never exceeds this server's uptime.
    pub(super) fn age_of(&self, zxid: u64) -> Duration {
        self.reached_by(zxid).map_or(Duration::ZERO, |time| time.elapsed())
    }

    fn reached_by(&self, zxid: u64) -> Option<Instant> {
        let samples = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        samples.iter().find(|sample| sample.zxid >= zxid).map(|sample| sample.time)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_samples_date_every_zxid_closely_and_never_too_early() {
        const SECONDS: u32 = 3_000;
        let start = Instant::now();
        let timeline = Timeline::default();
        for second in 0..SECONDS {
            timeline.record(second.into(), start + PERIOD * second);
        }

        assert!(timeline.0.lock().unwrap().len() < 400);
        for second in 0..SECONDS {
            let dated = timeline.reached_by(second.into()).unwrap();
            let error = dated.checked_duration_since(start + PERIOD * second).unwrap();
            assert!(error <= PERIOD * (SECONDS - second) / PRECISION, "{second}: {error:?}");
        }
    }
}
