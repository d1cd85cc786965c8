//! Compares each host's recent errors and latency with those of the others. The difference is its *handicap*: a number
//! of requests that is added to its load.
//!
//! Only what exceeds the noise of the samples counts, so equal hosts are picked by their loads alone. No handicap
//! depends on a load, so a host is tried again as soon as the others fall that far behind, or its samples have faded.

use crate::balance::message::{HostId, Strategy};
use crate::balance::state::Members;
use std::collections::BTreeMap;

/// The part of a sample's weight that is left after a tick, and after a further sample.
const KEPT_BY_TICK: f64 = 7.0 / 8.0;
const KEPT_BY_SAMPLE: f64 = 31.0 / 32.0;

/// Errors last for at least about this much `traffic`. A quiet service does not need a broken host, and would
/// otherwise forget its errors between two requests.
const ERROR_MEMORY: f64 = 600.0;

/// Up to this many recent errors cost nothing, even if no other host has any. Beyond it, each counts as a request.
const FREE_ERRORS: f64 = 4.0;

/// The bounds of the two parts of a handicap.
const MAX_ERRORS: f64 = 256.0;
const MAX_SLOWNESS: u64 = 4;

/// Added to each latency, so that differences of a few milliseconds cost nothing.
const LATENCY_FLOOR_US: f64 = 5_000.0;

/// The weighted sums of recent samples.
#[derive(Clone, Copy, Debug, Default)]
struct Samples {
    count: f64,
    sum: f64,
    squares: f64,
}

impl Samples {
    fn fade(&mut self, kept: f64) {
        *self = Samples { count: self.count * kept, sum: self.sum * kept, squares: self.squares * kept };
    }

    fn merge(&mut self, other: Samples, weight: f64) {
        self.count += weight * other.count;
        self.sum += weight * other.sum;
        self.squares += weight * other.squares;
    }

    fn push(&mut self, value: f64, kept: f64) {
        self.fade(kept);
        self.merge(Samples { count: 1.0, sum: value, squares: value * value }, 1.0);
    }

    /// Whether nothing but rounding errors is left.
    fn is_empty(self) -> bool {
        self.count <= 1e-9
    }

    fn mean(self) -> f64 {
        if self.is_empty() { 0.0 } else { self.sum / self.count }
    }

    fn deviation(self) -> f64 {
        (self.squares / self.count - self.mean() * self.mean()).max(0.0).sqrt()
    }
}

#[derive(Debug, Default)]
struct Record {
    /// 1 for each error, and 0 for each success.
    errors: Samples,
    /// The binary logarithms of the latencies, so that one slow request hardly moves the mean.
    latencies: Samples,
    /// Whether the latest attempt succeeded.
    has_succeeded: bool,
    /// Whether an attempt has ended in this tick.
    is_fresh: bool,
}

/// The recent results of all hosts.
#[derive(Debug, Default)]
pub(super) struct Costs {
    records: BTreeMap<HostId, Record>,
    /// The errors of the hosts whose latest attempt succeeded. So broken hosts do not excuse each other.
    usual_errors: Samples,
    /// The attempts that have ended in this tick, each multiplied by the load of its host.
    pub(super) traffic: f64,
    /// The latencies of the median host at the last tick.
    usual_latencies: Option<Samples>,
}

impl Costs {
    pub(super) fn record(&mut self, host: HostId, is_success: bool) {
        let record = self.records.entry(host).or_default();
        if record.has_succeeded {
            self.usual_errors.merge(record.errors, -1.0);
        }

        if is_success {
            record.errors.push(0.0, KEPT_BY_SAMPLE);
            self.usual_errors.merge(record.errors, 1.0);
        } else {
            record.errors.push(1.0, 1.0 - 1.0 / MAX_ERRORS);
        }
        record.has_succeeded = is_success;
        record.is_fresh = true;
    }

    pub(super) fn record_latency(&mut self, host: HostId, us: u32) {
        let sample = (f64::from(us) + LATENCY_FLOOR_US).log2();
        self.records.entry(host).or_default().latencies.push(sample, KEPT_BY_SAMPLE);
    }

    /// The share of errors on the hosts that work.
    pub(super) fn usual_share(&self) -> f64 {
        self.usual_errors.mean().clamp(0.0, 1.0)
    }

    /// The latency of the median host, once it is known.
    pub(super) fn usual_latency_us(&self) -> Option<u32> {
        self.usual_latencies.map(|usual| usual.mean().exp2() as u32)
    }

    /// The hosts that have results, each with whether one is of this tick.
    pub(super) fn hosts(&self) -> impl Iterator<Item = (HostId, bool)> {
        self.records.iter().map(|(host, record)| (*host, record.is_fresh))
    }

    pub(super) fn handicap(&self, host: HostId, strategy: Strategy) -> u64 {
        let Some(record) = self.records.get(&host).filter(|_| strategy.compares_loads()) else { return 0 };
        let slowness = if strategy == Strategy::Adaptive { self.slowness(record) } else { 0 };
        self.excess_errors(record) + slowness
    }

    fn excess_errors(&self, Record { errors, .. }: &Record) -> u64 {
        let expected = errors.count * self.usual_share();
        let noise = 3.0 * (expected * (1.0 - self.usual_share())).sqrt();
        let excess = errors.sum - expected - noise;
        if excess > FREE_ERRORS && !self.usual_errors.is_empty() { excess as u64 } else { 0 }
    }

    fn slowness(&self, Record { latencies, .. }: &Record) -> u64 {
        // A single sample says more about its request than about the host.
        let Some(usual) = self.usual_latencies.filter(|_| latencies.count > 1.0) else { return 0 };
        let noise = (2.0 * usual.deviation() + 0.5) / (latencies.count - 1.0).sqrt();
        let ratio = (latencies.mean() - usual.mean() - noise).exp2();
        (ratio as u64).saturating_sub(1).min(MAX_SLOWNESS)
    }

    /// Lets all samples fade, and finds the median host.
    pub(super) fn tick(&mut self) {
        let mut measured: Vec<_> = self.records.values().map(|record| record.latencies).collect();
        measured.retain(|latencies| latencies.count >= 1.0);
        measured.sort_by(|left, right| left.mean().total_cmp(&right.mean()));
        self.usual_latencies = measured.get(measured.len().saturating_sub(1) / 2).copied();

        let errors_kept = KEPT_BY_TICK.max(1.0 - std::mem::take(&mut self.traffic) / ERROR_MEMORY);
        for record in self.records.values_mut() {
            record.errors.fade(errors_kept);
            record.latencies.fade(KEPT_BY_TICK);
            record.is_fresh = false;
        }
        self.sum_errors();
    }

    pub(super) fn forget(&mut self, host: HostId) {
        if let Some(record) = self.records.remove(&host).filter(|record| record.has_succeeded) {
            self.usual_errors.merge(record.errors, -1.0);
        }
    }

    /// Forgets the hosts that were removed.
    pub(super) fn retain(&mut self, members: &Members) {
        self.records.retain(|host, _| members.get(*host).is_some());
        self.sum_errors();
    }

    fn sum_errors(&mut self) {
        self.usual_errors = Samples::default();
        for record in self.records.values().filter(|record| record.has_succeeded) {
            self.usual_errors.merge(record.errors, 1.0);
        }
    }
}
