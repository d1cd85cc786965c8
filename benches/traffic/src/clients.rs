//! Clients whose requests arrive whether or not earlier ones were answered.

use crate::{
    host::{POLL_MS, Work},
    scenarios::Scenario,
};
use fastrand::Rng;
use std::time::Duration;
use tokio::{
    task::JoinSet,
    time::{Instant, sleep_until, timeout},
};

#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    pub(crate) at_ms: u64,
    pub(crate) work: Work,
    pub(crate) method: &'static str,
    pub(crate) balancer: usize,
    /// How long the client waits.
    pub(crate) timeout_ms: u64,
}

/// What the clients saw. Requests for a URL that fails everywhere are left out.
#[derive(Debug, Default)]
pub struct Results {
    /// The number of requests that did not get status 200.
    pub failed: usize,
    pub(crate) requests: usize,
    /// The latencies of the others, without the long polls.
    latencies_ms: Vec<u64>,
    omits_work: bool,
}

/// A request, with its latency in milliseconds if it got status 200.
pub(crate) type Outcome = (Arrival, Option<u64>);

impl Results {
    /// The outcomes that count in a scenario.
    pub(crate) fn of(scenario: &Scenario, outcomes: &[Outcome]) -> Results {
        let mut results = Results { omits_work: scenario.omits_work, ..Results::default() };
        results.add(outcomes, scenario.counted_from_ms);
        results
    }

    /// Adds the requests that arrived from this time on.
    pub(crate) fn add(&mut self, outcomes: &[Outcome], from_ms: u64) {
        for (arrival, latency_ms) in outcomes.iter().filter(|(arrival, _)| arrival.at_ms >= from_ms) {
            match (arrival.work, latency_ms) {
                (Work::Bad(_), _) => continue,
                (_, None) => self.failed += 1,
                (Work::Poll, _) => {}
                (Work::Busy(work), Some(ms)) if self.omits_work => {
                    self.latencies_ms.push(ms.saturating_sub(work))
                }
                (_, Some(ms)) => self.latencies_ms.push(*ms),
            }
            self.requests += 1;
        }
    }

    /// The failed requests, in percent.
    pub fn failed_percent(&self) -> f64 {
        100.0 * self.failed as f64 / self.requests.max(1) as f64
    }

    /// The p99 latency of the requests that succeeded.
    pub fn p99_ms(&self) -> f64 {
        let mut sorted = self.latencies_ms.clone();
        sorted.sort_unstable();
        sorted.get(sorted.len() * 99 / 100).map_or(f64::INFINITY, |ms| *ms as f64)
    }
}

/// The requests in the order of their arrival. They depend neither on the faults nor on the balancer.
pub(crate) fn arrivals(scenario: &Scenario, seed: u64) -> Vec<Arrival> {
    let mut random = Rng::with_seed(seed);
    let exponential = |random: &mut Rng| -(1.0 - random.f64()).ln();
    let mut requests = Vec::from_iter(scenario.long_request_ms.map(|ms| (2.0, Work::Busy(ms))));
    let mut now = 0.0;
    let mut end = 0.0;

    for (seconds, rate) in scenario.phases {
        end += seconds;
        while now < end {
            now += exponential(&mut random) / rate;
            let work_ms = scenario.work_ms * (1.0 + exponential(&mut random)) / 2.0;
            let work = match random.f64() {
                kind if kind < scenario.bad_share => Work::Bad(requests.len() % scenario.bad_urls),
                kind if kind < scenario.bad_share + scenario.poll_share => Work::Poll,
                _ => Work::Busy(work_ms.round() as u64),
            };
            requests.push((now, work));
        }
    }
    requests.sort_by(|left, right| left.0.total_cmp(&right.0));

    let mut methods = Rng::with_seed(seed.rotate_left(32) ^ 1);
    let arrival = |(second, work): (f64, Work)| Arrival {
        at_ms: (second * 1e3).ceil() as u64,
        work,
        method: scenario.methods[methods.usize(..scenario.methods.len())],
        balancer: random.usize(..scenario.balancers),
        timeout_ms: scenario.timeout_ms + if work == Work::Poll { POLL_MS } else { 0 },
    };
    requests.into_iter().map(arrival).collect()
}

/// Sends the requests of a scenario, which depend only on the seed. `send` gets the number of a balancer, a method
/// and a path, and returns whether the status was 200.
pub async fn offer<F>(scenario: &Scenario, seed: u64, send: impl FnMut(usize, &str, &str) -> F) -> Results
where
    F: Future<Output = bool> + Send + 'static,
{
    Results::of(scenario, &send_all(scenario, seed, send).await)
}

pub(crate) async fn send_all<F>(
    scenario: &Scenario,
    seed: u64,
    mut send: impl FnMut(usize, &str, &str) -> F,
) -> Vec<Outcome>
where
    F: Future<Output = bool> + Send + 'static,
{
    let mut clients = JoinSet::new();
    let started = Instant::now();

    for arrival in arrivals(scenario, seed) {
        sleep_until(started + Duration::from_millis(arrival.at_ms)).await;
        let sent = Instant::now();
        let response = Box::pin(send(arrival.balancer, arrival.method, &arrival.work.path()));

        clients.spawn(async move {
            let is_success = timeout(Duration::from_millis(arrival.timeout_ms), response).await == Ok(true);
            (arrival, is_success.then(|| sent.elapsed().as_millis() as u64))
        });
    }

    clients.join_all().await
}
