//! Clients whose requests arrive whether or not earlier ones were answered.

use crate::scenarios::Scenario;
use fastrand::Rng;
use std::time::Duration;
use tokio::{
    task::JoinSet,
    time::{Instant, sleep_until, timeout},
};

/// How long a client waits.
const TIMEOUT: Duration = Duration::from_secs(25);

/// What the clients saw.
#[derive(Debug, Default)]
pub struct Results {
    /// The number of requests that did not get status 200.
    pub failed: usize,
    /// The latencies of the others.
    latencies: Vec<Duration>,
}

impl Results {
    /// The failed requests, in percent.
    pub fn failed_percent(&self) -> f64 {
        100.0 * self.failed as f64 / (self.failed + self.latencies.len()) as f64
    }

    /// The p99 latency of the requests that succeeded.
    pub fn p99_ms(&self) -> f64 {
        let mut sorted = self.latencies.clone();
        sorted.sort_unstable();
        sorted.get(sorted.len() * 99 / 100).unwrap_or(&TIMEOUT).as_secs_f64() * 1e3
    }
}

/// The second and the path of each request, in order.
fn arrivals(scenario: &Scenario, random: &mut Rng) -> Vec<(f64, String)> {
    let exponential = |random: &mut Rng| -(1.0 - random.f64()).ln();
    let mut arrivals = Vec::from_iter(scenario.long_request_ms.map(|ms| (2.0, format!("/busy/{ms}"))));
    let mut now = 0.0;
    let mut end = 0.0;

    for (seconds, rate) in scenario.phases {
        end += seconds;
        while now < end {
            now += exponential(random) / rate;
            let work_ms = scenario.work_ms * (1.0 + exponential(random)) / 2.0;
            let is_bad = random.f64() < scenario.bad_share;
            arrivals.push((now, if is_bad { "/bad".to_owned() } else { format!("/busy/{work_ms:.0}") }));
        }
    }
    arrivals.sort_by(|left, right| left.0.total_cmp(&right.0));
    arrivals
}

/// Sends the requests of a scenario, which depend only on the seed. `send` gets the number of a balancer, a method
/// and a path, and returns whether the status was 200.
pub async fn offer<F>(scenario: &Scenario, seed: u64, mut send: impl FnMut(usize, &str, &str) -> F) -> Results
where
    F: Future<Output = bool> + Send + 'static,
{
    let mut random = Rng::with_seed(seed);
    let mut clients = JoinSet::new();
    let started = Instant::now();

    for (second, path) in arrivals(scenario, &mut random) {
        sleep_until(started + Duration::from_secs_f64(second)).await;
        let is_counted = second >= scenario.counted_from_s && path != "/bad";
        let sent = Instant::now();
        let response = send(random.usize(..scenario.balancers), scenario.method, &path);

        clients.spawn(async move {
            let is_success = timeout(TIMEOUT, response).await == Ok(true);
            is_counted.then(|| (is_success, sent.elapsed()))
        });
    }

    let mut results = Results::default();
    for (is_success, latency) in clients.join_all().await.into_iter().flatten() {
        if is_success {
            results.latencies.push(latency);
        } else {
            results.failed += 1;
        }
    }
    results
}
