//! Keeps a problem that recurs from filling the log.

use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

const PERIOD: Duration = Duration::from_secs(60);
const MAX_TEXTS: usize = 64;

/// The texts that were logged within the last period.
#[derive(Default)]
pub(super) struct Throttle {
    logged_at: BTreeMap<String, Instant>,
}

impl Throttle {
    /// Whether to log this text now: each at most once in a period, and a limited number in all.
    pub(super) fn admits(&mut self, text: &str) -> bool {
        self.logged_at.retain(|_, time| time.elapsed() < PERIOD);
        if self.logged_at.len() >= MAX_TEXTS || self.logged_at.contains_key(text) {
            return false;
        }

        self.logged_at.insert(text.to_owned(), Instant::now());
        true
    }
}
