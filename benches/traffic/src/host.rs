//! A host with a fixed number of workers. Times are milliseconds since the start of the scenario.

use crate::scenarios::{Fault, NEVER_MS, Scenario, Symptom};
use fastrand::Rng;
use std::{
    cmp::Reverse,
    collections::BinaryHeap,
    io::{self, ErrorKind},
    ops::Range,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::{Instant, sleep_until};

pub(crate) const POLL_MS: u64 = 25_000;

/// What a request asks of its host.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Work {
    /// A worker for this many milliseconds.
    Busy(u64),
    /// A long poll, which needs no worker.
    Poll,
    /// The URL with this number, which gives 500 everywhere.
    Bad(usize),
    Probe,
}

impl Work {
    pub(crate) fn path(self) -> String {
        match self {
            Work::Busy(ms) => format!("/busy/{ms}"),
            Work::Poll => "/poll".to_owned(),
            Work::Bad(number) => format!("/bad?id={number}"),
            Work::Probe => "/health".to_owned(),
        }
    }

    fn of_path(path: &str) -> Work {
        match path.strip_prefix("/busy/") {
            Some(ms) => Work::Busy(ms.parse().expect("expected milliseconds")),
            None if path == "/poll" => Work::Poll,
            None if path == "/health" => Work::Probe,
            None => Work::Bad(0),
        }
    }
}

/// A status, or the error of the connection.
pub(crate) type Reply = Result<u16, ErrorKind>;

/// One host of a scenario. Its work goes on if the caller leaves, as in most servers.
#[derive(Debug)]
pub struct Host {
    faults: Vec<Fault>,
    do_probes_wait: bool,
    /// The most requests that work or wait.
    places: usize,
    started: Instant,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    /// When each worker has finished the work that it was given. So a late wake-up costs no capacity.
    free_at: Vec<u64>,
    /// The end of each request that works or waits.
    ends: BinaryHeap<Reverse<u64>>,
    arrivals: Vec<u64>,
    random: Rng,
}

impl Host {
    /// The hosts of a scenario that starts now.
    pub fn all(scenario: &Scenario, seed: u64) -> Vec<Arc<Host>> {
        let mut random = Rng::with_seed(seed);
        let host = |number| {
            let size = if scenario.are_hosts_equal { 1 } else { scenario.weight(number) };
            let workers = scenario.workers * size as usize;
            Host {
                faults: scenario.faults.iter().filter(|fault| fault.host == number).copied().collect(),
                do_probes_wait: scenario.do_probes_wait,
                places: workers + scenario.queue,
                started: Instant::now(),
                state: Mutex::new(State {
                    free_at: vec![0; workers],
                    ends: BinaryHeap::new(),
                    arrivals: Vec::new(),
                    random: random.fork(),
                }),
            }
        };
        (0..scenario.hosts).map(host).map(Arc::new).collect()
    }

    /// The number of requests that have arrived from this second on, without the probes.
    pub fn requests_from(&self, second: u64) -> usize {
        self.state.lock().unwrap().arrivals.iter().filter(|ms| **ms >= second * 1_000).count()
    }

    /// The periods in which the host's port is closed.
    pub fn downtimes(&self) -> Vec<Range<Instant>> {
        self.restarts().map(|fault| self.instant(fault.from_ms)..self.instant(fault.until_ms)).collect()
    }

    /// What is wrong with the host at this time.
    pub(crate) fn symptom(&self, now: u64) -> Option<Symptom> {
        let fault = self.faults.iter().find(|fault| (fault.from_ms..fault.until_ms).contains(&now));
        fault.map(|fault| fault.symptom)
    }

    /// Gives the status of the response.
    pub fn serve(&self, path: &str) -> impl Future<Output = io::Result<u16>> + use<> {
        let now = self.started.elapsed().as_millis() as u64;
        let (end, reply) = self.accept(now, Work::of_path(path));
        let end = (end > now).then(|| self.instant(end));
        async move {
            if let Some(end) = end {
                sleep_until(end).await;
            }
            Ok(reply?)
        }
    }

    /// Takes a request, and returns when and how it will end.
    pub(crate) fn accept(&self, now: u64, work: Work) -> (u64, Reply) {
        let restart = self.restarts().map(|fault| fault.from_ms).filter(|from| *from > now).min();
        let restart = restart.unwrap_or(u64::MAX);
        match self.schedule(now, work, restart) {
            (end, _) if end >= restart => (restart, Err(ErrorKind::ConnectionReset)),
            ending => ending,
        }
    }

    fn schedule(&self, now: u64, work: Work, restart: u64) -> (u64, Reply) {
        let State { free_at, ends, arrivals, random } = &mut *self.state.lock().unwrap();
        let is_probe = work == Work::Probe;
        if !is_probe {
            arrivals.push(now);
        }

        let slowness = match self.symptom(now) {
            Some(Symptom::Restarts) => return (now, Err(ErrorKind::ConnectionRefused)),
            Some(Symptom::Hangs(share)) if is_probe || random.f64() < share => return (NEVER_MS, Ok(504)),
            Some(Symptom::Flaps) if now % 8_000 >= 4_000 => return (now, Ok(500)),
            Some(Symptom::Status(status, share)) if !is_probe && random.f64() < share => {
                return (now, Ok(status));
            }
            Some(Symptom::Slow(factor)) => factor,
            _ => 1,
        };
        let work_ms = match work {
            Work::Busy(ms) => ms * slowness,
            Work::Poll => return (now + POLL_MS, Ok(200)),
            Work::Bad(_) => return (now, Ok(500)),
            Work::Probe if self.do_probes_wait => 0,
            Work::Probe => return (now, Ok(200)),
        };

        while ends.peek().is_some_and(|Reverse(end)| *end <= now) {
            ends.pop();
        }
        if ends.len() >= self.places {
            return (now, Ok(503));
        }

        let worker = free_at.iter_mut().min().expect("expected a worker");
        *worker = restart.min(now.max(*worker) + work_ms);
        ends.push(Reverse(*worker));
        (*worker, Ok(200))
    }

    fn restarts(&self) -> impl Iterator<Item = &Fault> {
        self.faults.iter().filter(|fault| fault.symptom == Symptom::Restarts)
    }

    fn instant(&self, ms: u64) -> Instant {
        self.started + Duration::from_millis(ms)
    }
}
