//! The deadlines of a machine's armed timers.

use crate::system::random;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::time::{Instant, Sleep, sleep};

/// A century. A longer duration could overflow an `Instant`.
const LONGEST: Duration = Duration::from_hours(100 * 365 * 24);

pub(super) struct Timers<K> {
    deadlines: BTreeMap<K, Instant>,
    by_deadline: BTreeSet<(Instant, K)>,
    sleep: Pin<Box<Sleep>>,
}

impl<K: Copy + Ord> Timers<K> {
    pub(super) fn new() -> Self {
        Timers {
            deadlines: BTreeMap::new(),
            by_deadline: BTreeSet::new(),
            sleep: Box::pin(sleep(Duration::ZERO)),
        }
    }

    /// Arms a timer for a duration that is drawn from the range.
    pub(super) fn set(&mut self, kind: K, range: RangeInclusive<Duration>) {
        let [shortest, longest] = [range.start(), range.end()].map(|bound| LONGEST.min(*bound));
        let jitter = longest.saturating_sub(shortest).mul_f64(random() as f64 / u64::MAX as f64);
        let deadline = Instant::now() + shortest + jitter;

        self.cancel(kind);
        self.deadlines.insert(kind, deadline);
        self.by_deadline.insert((deadline, kind));
    }

    pub(super) fn cancel(&mut self, kind: K) {
        if let Some(deadline) = self.deadlines.remove(&kind) {
            self.by_deadline.remove(&(deadline, kind));
        }
    }

    pub(super) fn poll_expired(&mut self, context: &mut Context<'_>) -> Poll<K> {
        let Some(&(deadline, kind)) = self.by_deadline.first() else { return Poll::Pending };
        if self.sleep.deadline() != deadline {
            self.sleep.as_mut().reset(deadline);
        }
        ready!(self.sleep.as_mut().poll(context));
        self.cancel(kind);
        Poll::Ready(kind)
    }
}
