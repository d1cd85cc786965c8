//! Compares each host's recent errors and latency with those of the others. The difference is its *handicap*: a number
//! of requests that is added to its load.
//!
//! Only what exceeds the noise of the samples counts, so equal hosts are picked by their loads alone. A handicap also
//! hides a recovery. So after a pause, a host with errors is *on trial*: it gets its share until its next error.
//!
//! * **Errors.** The usual error rate is measured on all hosts, but only on attempts that follow a success
//!   there, so broken hosts do not excuse each other. If a host has more than four recent errors beyond that
//!   rate, each of them adds one request, up to 256. By default, a connection that is refused quickly costs
//!   nothing.
//! * **Latency.** Under `Policy::ADAPTIVE`, a host that takes *n* times as long as the median adds *n* − 1
//!   requests, up to four.
//! * **Trials** begin 1 to 24 ticks after the last error, and sooner under load. A 4xx status other than 429
//!   does not end one, because it may be the right answer.
//!
//! Policies that ignore loads have no handicaps.

use crate::balance::ending::Ending;
use crate::balance::message::{Ejection, HostId, Strategy};
use crate::balance::state::Members;
use std::collections::BTreeMap;

/// The part of a sample's weight that is left after a tick, and after a further sample.
const KEPT_BY_TICK: f64 = 7.0 / 8.0;
const KEPT_BY_SAMPLE: f64 = 31.0 / 32.0;

/// A pause lasts for this much `traffic`, so a busy service, which needs the host most, tries it soonest.
const PAUSE_TRAFFIC: f64 = 400.0;
const MAX_PAUSE_TICKS: f64 = 24.0;

/// Up to this many recent errors cost nothing, even if no other host has any. Beyond it, each counts as a request.
const FREE_ERRORS: f64 = 4.0;

/// The bounds of the two parts of a handicap.
const MAX_ERRORS: f64 = 256.0;
const MAX_SLOWNESS: u64 = 4;

/// Added to each latency, so that differences of a few milliseconds cost nothing.
const LATENCY_FLOOR_US: f64 = 5_000.0;

/// Chance explains this many doublings of a latency, divided by the root of the number of samples.
const LATENCY_NOISE: f64 = 2.0;

/// The weighted sums of recent samples.
#[derive(Clone, Copy, Debug, Default)]
struct Samples {
    count: f64,
    sum: f64,
}

impl Samples {
    fn fade(&mut self, kept: f64) {
        *self = Samples { count: self.count * kept, sum: self.sum * kept };
    }

    fn push(&mut self, value: f64, kept: f64) {
        *self = Samples { count: self.count * kept + 1.0, sum: self.sum * kept + value };
    }

    fn mean(self) -> f64 {
        self.sum / self.count
    }
}

#[derive(Debug, Default)]
struct Record {
    /// 1 for each error, and 0 for each success.
    errors: Samples,
    /// The binary logarithms of the latencies, so that one slow request hardly moves the mean.
    latencies: Samples,
    /// The errors since the latest success.
    run: u32,
    /// The part of the pause that is left.
    pause: f64,
    /// Whether an attempt has ended in this tick.
    is_fresh: bool,
}

/// The recent results of all hosts.
#[derive(Debug, Default)]
pub(super) struct Costs {
    records: BTreeMap<HostId, Record>,
    /// The results that followed a success of the same host. So broken hosts do not excuse each other.
    usual_errors: Samples,
    /// The attempts that have ended in this tick, each multiplied by the load of its host.
    pub(super) traffic: f64,
    /// The mean of the median host's `latencies` at the last tick.
    usual_latency: Option<f64>,
}

impl Costs {
    pub(super) fn record(&mut self, host: HostId, ending: Ending) {
        let record = self.records.entry(host).or_default();
        if record.run == 0 && record.errors.count > 0.0 {
            self.usual_errors.push(f64::from(ending != Ending::Answered), 1.0 - 1.0 / MAX_ERRORS);
        }

        if ending == Ending::Answered {
            // The end of an outage says more about a host than the errors during it.
            record.errors.push(0.0, if record.run >= Ejection::FAILURES { 0.0 } else { KEPT_BY_SAMPLE });
            record.run = 0;
        } else {
            record.errors.push(1.0, 1.0 - 1.0 / MAX_ERRORS);
            record.run = record.run.saturating_add(1);
        }

        // A rejection may be the right answer. It must not attract requests, but costs the host none of its share.
        record.pause = if matches!(ending, Ending::Answered | Ending::Rejected) { 0.0 } else { 1.0 };
        record.is_fresh = true;
    }

    pub(super) fn record_latency(&mut self, host: HostId, us: u32) {
        let sample = (f64::from(us) + LATENCY_FLOOR_US).log2();
        self.records.entry(host).or_default().latencies.push(sample, KEPT_BY_SAMPLE);
    }

    /// The share of errors on the hosts that work. A few are left out, since each outage begins with one.
    pub(super) fn usual_share(&self) -> f64 {
        (self.usual_errors.sum - FREE_ERRORS).max(0.0) / self.usual_errors.count.max(1.0)
    }

    /// The latency of the median host, once it is known.
    pub(super) fn usual_latency_us(&self) -> Option<u32> {
        self.usual_latency.map(|usual| usual.exp2() as u32)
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

    pub(super) fn is_on_trial(&self, host: HostId) -> bool {
        self.records.get(&host).is_some_and(|record| record.pause <= 0.0 && self.slowness(record) == 0)
    }

    fn excess_errors(&self, Record { errors, .. }: &Record) -> u64 {
        let expected = errors.count * self.usual_share();
        let noise = 3.0 * (expected * (1.0 - self.usual_share())).sqrt();
        let excess = errors.sum - expected - noise;
        if excess > FREE_ERRORS { excess as u64 } else { 0 }
    }

    fn slowness(&self, Record { latencies, .. }: &Record) -> u64 {
        // A single sample says more about its request than about the host.
        let Some(usual) = self.usual_latency.filter(|_| latencies.count > 1.0) else { return 0 };
        let ratio = (latencies.mean() - usual - LATENCY_NOISE / (latencies.count - 1.0).sqrt()).exp2();
        (ratio as u64).saturating_sub(1).min(MAX_SLOWNESS)
    }

    /// Lets all samples fade, and finds the median host.
    pub(super) fn tick(&mut self) {
        let measured = self.records.values().filter(|record| record.latencies.count >= 1.0);
        let mut means: Vec<f64> = measured.map(|record| record.latencies.mean()).collect();
        means.sort_by(f64::total_cmp);
        self.usual_latency = means.get(means.len().saturating_sub(1) / 2).copied();

        // Errors fade with the traffic, or a quiet service would forget a broken host between two requests.
        let elapsed = (std::mem::take(&mut self.traffic) / PAUSE_TRAFFIC).clamp(1.0 / MAX_PAUSE_TICKS, 1.0);
        for record in self.records.values_mut() {
            record.errors.fade(1.0 - elapsed * (1.0 - KEPT_BY_TICK));
            record.pause = (record.pause - elapsed).max(0.0);
            record.latencies.fade(KEPT_BY_TICK);
            record.is_fresh = false;
        }
    }

    pub(super) fn forget_errors(&mut self) {
        for record in self.records.values_mut() {
            record.errors = Samples::default();
        }
    }

    pub(super) fn forget(&mut self, host: HostId) {
        self.records.remove(&host);
    }

    /// Forgets the hosts that were removed.
    pub(super) fn retain(&mut self, members: &Members) {
        self.records.retain(|host, _| members.get(*host).is_some());
    }
}
