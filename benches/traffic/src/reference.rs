//! The reference: least connections, with the probes and retries of the defaults, but no costs, ejection or copies.
//!
//! It picks the host with the fewest requests for its weight, and breaks ties by weighted round robin. It shares no
//! code with the balancer, and runs on a queue of events.

use crate::{
    clients::{Arrival, Outcome, Results, arrivals},
    host::{Host, Reply, Work},
    scenarios::{PROBE_INTERVAL_MS, PROBE_TIMEOUT_MS, Scenario},
};
use fastrand::Rng;
use std::{cmp::Reverse, collections::BinaryHeap, io::ErrorKind, sync::Arc};

const TRIES: usize = 3;

/// A request earns one unit of the retry budget.
const RETRY_COST: u32 = 5;
const FULL_BUDGET: u32 = 10 * RETRY_COST;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    Reply { request: usize, host: usize, reply: Reply },
    Arrival { request: usize },
    Probe { balancer: usize, host: usize },
    Probed { balancer: usize, host: usize, has_failed: bool },
}

/// What one balancer knows about one host.
#[derive(Clone, Default)]
struct View {
    weight: i64,
    in_flight: i64,
    /// Its claim to win the next tie.
    credit: i64,
    is_down: bool,
    has_failed_probe: bool,
}

struct Request {
    arrival: Arrival,
    tried: Vec<usize>,
    executions: usize,
}

struct Run {
    hosts: Vec<Arc<Host>>,
    views: Vec<Vec<View>>,
    budgets: Vec<u32>,
    requests: Vec<Request>,
    events: BinaryHeap<Reverse<(u64, Event)>>,
    outcomes: Vec<Outcome>,
    /// Whether a host is down exactly while it has a fault, whatever its probes say.
    knows_faults: bool,
}

/// Runs a scenario through plain least-connections balancers.
pub fn least_connections(scenario: &Scenario, seed: u64) -> Results {
    Results::of(scenario, &outcomes(scenario, seed))
}

/// Like [`least_connections`], but a host is out of use for exactly as long as it has a fault.
pub fn perfect_health_checks(scenario: &Scenario, seed: u64) -> Results {
    Results::of(scenario, &run(scenario, seed, true))
}

pub(crate) fn outcomes(scenario: &Scenario, seed: u64) -> Vec<Outcome> {
    run(scenario, seed, false)
}

fn run(scenario: &Scenario, seed: u64, knows_faults: bool) -> Vec<Outcome> {
    let request = |arrival| Request { arrival, tried: Vec::new(), executions: 0 };
    let mut run = Run {
        hosts: Host::all(scenario, seed),
        views: vec![Vec::new(); scenario.balancers],
        budgets: vec![FULL_BUDGET; scenario.balancers],
        requests: arrivals(scenario, seed).into_iter().map(request).collect(),
        events: BinaryHeap::new(),
        outcomes: Vec::new(),
        knows_faults,
    };

    let mut random = Rng::with_seed(!seed);
    for balancer in 0..scenario.balancers {
        for host in 0..scenario.hosts {
            run.views[balancer].push(View { weight: scenario.weight(host).into(), ..View::default() });
            if scenario.has_probes {
                run.schedule(random.u64(..PROBE_INTERVAL_MS), Event::Probe { balancer, host });
            }
        }

        // Each balancer starts at a random turn, so that its first requests favour no host.
        for _ in 0..random.u32(..scenario.total_weight()) {
            pick(&mut run.views[balancer], &[]);
        }
    }

    run.await_arrival(0);
    while run.outcomes.len() < run.requests.len() {
        let Reverse((now, event)) = run.events.pop().expect("an open request has an event");
        run.handle(now, event);
    }
    run.outcomes
}

impl Run {
    fn schedule(&mut self, at_ms: u64, event: Event) {
        self.events.push(Reverse((at_ms, event)));
    }

    fn await_arrival(&mut self, request: usize) {
        if let Some(next) = self.requests.get(request) {
            self.schedule(next.arrival.at_ms, Event::Arrival { request });
        }
    }

    fn handle(&mut self, now: u64, event: Event) {
        match event {
            Event::Arrival { request } => {
                let budget = &mut self.budgets[self.requests[request].arrival.balancer];
                *budget = FULL_BUDGET.min(*budget + 1);
                self.attempt(now, request);
                self.await_arrival(request + 1);
            }
            Event::Reply { request, host, reply } => self.end(now, request, host, reply),
            Event::Probe { balancer, host } => {
                let (end, reply) = self.call(host, Work::Probe, now, now + u64::from(PROBE_TIMEOUT_MS));
                self.schedule(end, Event::Probed { balancer, host, has_failed: reply != Ok(200) });
            }
            Event::Probed { balancer, host, has_failed } => {
                // Two equal results in a row decide.
                let view = &mut self.views[balancer][host];
                if view.has_failed_probe == has_failed {
                    view.is_down = has_failed;
                }
                view.has_failed_probe = has_failed;
                self.schedule(now + PROBE_INTERVAL_MS, Event::Probe { balancer, host });
            }
        }
    }

    fn call(&self, host: usize, work: Work, now: u64, deadline: u64) -> (u64, Reply) {
        let (end, reply) = self.hosts[host].accept(now, work);
        if end > deadline { (deadline, Err(ErrorKind::TimedOut)) } else { (end, reply) }
    }

    fn attempt(&mut self, now: u64, request: usize) {
        let Request { arrival, ref mut tried, .. } = self.requests[request];
        let views = &mut self.views[arrival.balancer];
        if self.knows_faults {
            for (view, host) in views.iter_mut().zip(&self.hosts) {
                view.is_down = host.symptom(now).is_some();
            }
        }

        let Some(host) = pick(views, tried) else { return self.outcomes.push((arrival, None)) };
        views[host].in_flight += 1;
        tried.push(host);

        let (end, reply) = self.call(host, arrival.work, now, arrival.at_ms + arrival.timeout_ms);
        self.schedule(end, Event::Reply { request, host, reply });
    }

    fn end(&mut self, now: u64, request: usize, host: usize, reply: Reply) {
        let Request { arrival, ref mut executions, .. } = self.requests[request];
        self.views[arrival.balancer][host].in_flight -= 1;
        if reply == Err(ErrorKind::ConnectionRefused) {
            return self.attempt(now, request);
        }

        *executions += 1;
        let budget = &mut self.budgets[arrival.balancer];
        let is_repeatable =
            matches!(reply, Ok(503) | Err(ErrorKind::ConnectionReset)) && arrival.method != "POST";
        // As with the defaults, the requests that a dying host drops need no budget.
        let cost = if reply.is_err() { 0 } else { RETRY_COST };
        if is_repeatable && *executions < TRIES && *budget >= cost {
            *budget -= cost;
            self.attempt(now, request);
        } else {
            self.outcomes.push((arrival, (reply == Ok(200)).then_some(now - arrival.at_ms)));
        }
    }
}

fn pick(views: &mut [View], tried: &[usize]) -> Option<usize> {
    let compare = |a: &View, b: &View| (a.in_flight * b.weight).cmp(&(b.in_flight * a.weight));
    let mut hosts: Vec<_> =
        (0..views.len()).filter(|host| !views[*host].is_down && !tried.contains(host)).collect();
    let least = hosts.iter().map(|host| &views[*host]).min_by(|a, b| compare(a, b))?;
    hosts.retain(|host| compare(&views[*host], least).is_eq());

    let winner = *hosts.iter().max_by_key(|host| views[**host].credit + views[**host].weight)?;
    for host in hosts {
        views[host].credit += views[host].weight;
        views[winner].credit -= views[host].weight;
    }
    Some(winner)
}
