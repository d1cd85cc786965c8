//! A host with a fixed number of workers.

use crate::scenarios::{Fault, Scenario};
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::Semaphore,
    time::{Instant, sleep_until},
};

/// The path `/busy/N` takes a worker for N ms, `/bad` gives 500, and `/health` is the check.
#[derive(Debug)]
pub struct Host {
    fault: Fault,
    do_probes_wait: bool,
    /// When each worker has finished the work that it was given. So a late wake-up costs no capacity.
    free_at: Mutex<Vec<Instant>>,
    /// A permit for each request that works or waits.
    places: Semaphore,
    started: Instant,
    arrivals: Mutex<Vec<Duration>>,
}

impl Host {
    /// The hosts of a scenario that starts now.
    pub fn all(scenario: &Scenario) -> Vec<Arc<Host>> {
        let host = |number| Host {
            fault: if number == 0 { scenario.fault } else { Fault::None },
            do_probes_wait: scenario.do_probes_wait,
            free_at: Mutex::new(vec![Instant::now(); scenario.workers]),
            places: Semaphore::new(scenario.workers + scenario.queue),
            started: Instant::now(),
            arrivals: Mutex::default(),
        };
        (0..scenario.hosts).map(host).map(Arc::new).collect()
    }

    /// The number of requests that have arrived from this second on, without the probes.
    pub fn requests_from(&self, second: u64) -> usize {
        self.arrivals.lock().unwrap().iter().filter(|time| time.as_secs() >= second).count()
    }

    /// Returns the status of the response. The work goes on if the caller leaves, as in most servers.
    pub async fn serve(self: Arc<Self>, path: String) -> u16 {
        tokio::spawn(async move { self.work(&path).await }).await.unwrap_or(500)
    }

    async fn work(&self, path: &str) -> u16 {
        let age = self.started.elapsed();
        let is_probe = path == "/health";
        if !is_probe {
            self.arrivals.lock().unwrap().push(age);
        }

        let slowness = match self.fault {
            Fault::Hangs if age.as_secs() >= 5 => return std::future::pending().await,
            Fault::Flaps if age.as_secs() % 8 >= 4 => return 500,
            Fault::Status(status, share) if !is_probe && fastrand::f64() < share => return status,
            Fault::Slow(factor) => factor,
            _ => 1,
        };
        let work_ms: u64 = match path.strip_prefix("/busy/") {
            Some(number) => number.parse().expect("expected milliseconds"),
            None if !is_probe => return 500,
            None if self.do_probes_wait => 0,
            None => return 200,
        };

        let Ok(_place) = self.places.try_acquire() else { return 503 };
        sleep_until(self.schedule(Duration::from_millis(work_ms * slowness))).await;
        200
    }

    /// Gives work to the worker that is free first, and returns its end.
    fn schedule(&self, work: Duration) -> Instant {
        let mut workers = self.free_at.lock().unwrap();
        let free_at = workers.iter_mut().min().expect("expected a worker");
        *free_at = Instant::now().max(*free_at) + work;
        *free_at
    }
}
