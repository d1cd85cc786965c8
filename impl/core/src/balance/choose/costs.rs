//! Compares each host's recent errors and latency with those of the others. The difference is its [`Handicap`].
//!
//! Only what exceeds the noise of the samples counts, so equal hosts are picked by their loads alone. Samples fade
//! with each tick. A host that gets no requests therefore loses its handicap, and is tried again.

use super::load::Handicap;
use crate::balance::message::{HostId, Policy};
use crate::balance::state::Members;
use std::collections::BTreeMap;

/// The part of a sample's weight that is left after a tick, and after a further sample.
const KEPT_BY_TICK: f64 = 7.0 / 8.0;
const KEPT_BY_SAMPLE: f64 = 31.0 / 32.0;

/// The recent errors that cost nothing, even if no other host has any.
const FREE_ERRORS: f64 = 4.0;

/// A host that alone fails everything counts as having this many requests, plus a multiple of the usual load.
const ERROR_REQUESTS: f64 = 32.0;
const ERROR_LOADS: f64 = 4.0;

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

    fn push(&mut self, value: f64) {
        self.fade(KEPT_BY_SAMPLE);
        self.merge(Samples { count: 1.0, sum: value, squares: value * value }, 1.0);
    }

    /// 0 if nothing but rounding errors is left of the samples.
    fn mean(self) -> f64 {
        if self.count > 1e-9 { self.sum / self.count } else { 0.0 }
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
    /// The requests in flight on a host when it answers.
    usual_load: Samples,
    /// The latencies of the median host at the last tick.
    usual_latencies: Option<Samples>,
}

impl Costs {
    /// Records the result of an attempt on a host that has `load` requests in flight.
    pub(super) fn record(&mut self, host: HostId, is_success: bool, load: u64) {
        let record = self.records.entry(host).or_default();
        if record.has_succeeded {
            self.usual_errors.merge(record.errors, -1.0);
        }

        record.errors.push(f64::from(!is_success));
        record.has_succeeded = is_success;
        record.is_fresh = true;
        if is_success {
            self.usual_errors.merge(record.errors, 1.0);
            self.usual_load.push(load as f64);
        }
    }

    pub(super) fn record_latency(&mut self, host: HostId, us: u32) {
        self.records.entry(host).or_default().latencies.push((f64::from(us) + LATENCY_FLOOR_US).log2());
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

    pub(super) fn handicap(&self, host: HostId, members: &Members) -> Handicap {
        let Some(record) = self.records.get(&host) else { return Handicap::default() };
        match members.config().policy {
            Policy::ADAPTIVE => {
                Handicap { requests: self.error_cost(record, members), slowness: self.slowness(record) }
            }
            Policy::LeastRequests | Policy::TwoChoices | Policy::PeakEwma { .. } => {
                Handicap { requests: self.error_cost(record, members), slowness: 0 }
            }
            Policy::Random | Policy::RoundRobin | Policy::SmoothRoundRobin | Policy::Hash { .. } => {
                Handicap::default()
            }
        }
    }

    fn error_cost(&self, Record { errors, .. }: &Record, members: &Members) -> u16 {
        let expected = errors.count * self.usual_share();
        let noise = 3.0 * (expected * (1.0 - self.usual_share())).sqrt();
        let excess = errors.sum - expected - noise - FREE_ERRORS;
        if excess <= 0.0 || self.fails_everywhere(members) {
            return 0;
        }
        (excess / errors.count * (ERROR_REQUESTS + ERROR_LOADS * self.usual_load.mean())).ceil() as u16
    }

    /// Whether every host that is up has failed its latest attempt.
    fn fails_everywhere(&self, members: &Members) -> bool {
        let mut in_use = members.iter().filter(|(_, member)| member.is_up() && member.takes_requests());
        in_use.all(|(host, _)| self.records.get(&host).is_some_and(|record| !record.has_succeeded))
    }

    fn slowness(&self, Record { latencies, .. }: &Record) -> u16 {
        // A single sample says more about its request than about the host.
        let Some(usual) = self.usual_latencies.filter(|_| latencies.count > 1.0) else { return 0 };
        let noise = (2.0 * usual.deviation() + 0.5) / (latencies.count - 1.0).sqrt();
        let ratio = (latencies.mean() - usual.mean() - noise).exp2();
        (ratio as u16).saturating_sub(1)
    }

    /// Lets all samples fade, and finds the median host.
    pub(super) fn tick(&mut self) {
        let mut measured: Vec<_> = self.records.values().map(|record| record.latencies).collect();
        measured.retain(|latencies| latencies.count >= 1.0);
        measured.sort_by(|left, right| left.mean().total_cmp(&right.mean()));
        self.usual_latencies = measured.get(measured.len().saturating_sub(1) / 2).copied();

        for record in self.records.values_mut() {
            record.errors.fade(KEPT_BY_TICK);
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
