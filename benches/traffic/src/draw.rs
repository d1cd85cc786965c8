//! Draws scenarios, and simplifies them. A scenario is `Copy`, so the few bytes of its lists are leaked.

use crate::scenarios::{FIVE_HOSTS, Fault, Scenario, Symptom};
use fastrand::Rng;

/// The time that a balancer has to recover after the last fault. It is then observed for as long again.
const RECOVERY_MS: u64 = 30_000;

/// These limits bound the cost of a run. Large fleets reach their load with longer requests.
const MAX_CAPACITY_PER_S: f64 = 160.0;
const MAX_PROBES_PER_REQUEST: f64 = 30.0;

fn one_of<T: Copy>(random: &mut Rng, values: &[T]) -> T {
    values[random.usize(..values.len())]
}

/// Each order of magnitude is equally likely.
fn between(random: &mut Rng, low: f64, high: f64) -> f64 {
    low * (high / low).powf(random.f64())
}

impl Scenario {
    /// The scenario of this seed. All its faults end.
    pub fn draw(seed: u64) -> Scenario {
        let random = &mut Rng::with_seed(seed);
        let max_hosts = one_of(random, &[6.0, 101.0]);
        let hosts = between(random, 2.0, max_hosts) as usize;
        let faults = draw_faults(random, hosts).leak();
        let last_fault_ms = faults.iter().map(|fault| fault.until_ms).max().unwrap_or(0);

        let mut scenario = Scenario {
            name: "drawn",
            balancers: if random.bool() { 1 } else { between(random, 2.0, 21.0) as usize },
            hosts,
            weights: one_of(random, &[&[1][..], &[1], &[1], &[1], &[1, 2], &[4, 1, 2]]),
            workers: one_of(random, &[1, 2, 4, 8]).min(100 / hosts),
            queue: one_of(random, &[10_000, 10_000, 10_000, 16]),
            do_probes_wait: random.u8(..4) == 0,
            faults,
            methods: one_of(random, &[&["GET"][..], &["POST"], &["GET", "GET", "PUT", "POST"]]),
            bad_share: one_of(random, &[0.0, 0.0, 0.0, 0.05, 0.4]),
            bad_urls: one_of(random, &[1, 1_000]),
            poll_share: one_of(random, &[0.0, 0.0, 0.0, 0.02, 0.2]),
            timeout_ms: one_of(random, &[5_000, 5_000, 25_000]),
            counted_from_ms: last_fault_ms + RECOVERY_MS,
            ..FIVE_HOSTS
        };

        let workers = scenario.workers as f64 * f64::from(scenario.total_weight());
        scenario.work_ms = between(random, 20.0, 400.0).max(1e3 * workers / MAX_CAPACITY_PER_S).round();
        let full = scenario.full_rate();
        let rate = match random.u8(..3) {
            0 => between(random, 0.1, 0.3 * full),
            _ => full * (0.3 + 0.6 * random.f64()),
        };
        let probes = (hosts * scenario.balancers) as f64;
        scenario.has_probes = random.bool() && probes <= MAX_PROBES_PER_REQUEST * rate;

        let seconds = (scenario.counted_from_ms + RECOVERY_MS) as f64 / 1e3;
        let calm = (random.f64() * last_fault_ms as f64 / 1e3 - 2.0).max(0.0).floor();
        scenario.phases = match random.u8(..4) {
            0 => vec![(calm, rate), (2.0, 3.0 * rate), (seconds - calm - 2.0, rate)].leak(),
            _ => vec![(seconds, rate)].leak(),
        };
        scenario
    }

    /// The requests a second that keep every worker busy.
    pub(crate) fn full_rate(&self) -> f64 {
        let workers = self.workers as f64 * f64::from(self.total_weight());
        1e3 * workers / self.work_ms / (1.0 - self.bad_share - self.poll_share)
    }

    /// The share of all workers that is busy outside a burst.
    pub(crate) fn load(&self) -> f64 {
        self.phases[0].1 / self.full_rate()
    }

    /// The expected number of requests and probes.
    pub fn size(&self) -> f64 {
        let probes = if self.has_probes { self.hosts * self.balancers } else { 0 };
        self.phases.iter().map(|(seconds, rate)| seconds * (rate + probes as f64)).sum()
    }

    /// The highest load on the hosts that have no fault, as a share of their capacity. Bursts are left out.
    pub(crate) fn peak_load(&self) -> f64 {
        let sound_weight = |now: u64| -> u32 {
            let is_faulty = |host| {
                self.faults.iter().any(|it| it.host == host && (it.from_ms..it.until_ms).contains(&now))
            };
            (0..self.hosts).filter(|host| !is_faulty(*host)).map(|host| self.weight(host)).sum()
        };
        let least =
            self.faults.iter().map(|fault| sound_weight(fault.from_ms)).min().unwrap_or(self.total_weight());
        self.load() * f64::from(self.total_weight()) / f64::from(least)
    }

    /// The scenarios that lack one feature of this one, at the same load.
    pub(crate) fn simpler(self) -> Vec<Scenario> {
        let seconds = self.phases.iter().map(|(seconds, _)| seconds).sum();
        let faulty_hosts = self.faults.iter().map(|fault| fault.host + 1).max().unwrap_or(0);
        let without = |index| [&self.faults[..index], &self.faults[index + 1..]].concat().leak();

        let mut simpler: Vec<_> =
            (0..self.faults.len()).map(|index| Scenario { faults: without(index), ..self }).collect();
        simpler.extend([
            Scenario { hosts: (self.hosts / 2).max(faulty_hosts).max(2), ..self },
            Scenario { balancers: 1, ..self },
            Scenario { has_probes: false, do_probes_wait: false, ..self },
            Scenario { weights: &[1], ..self },
            Scenario { queue: FIVE_HOSTS.queue, ..self },
            Scenario { methods: &["GET"], ..self },
            Scenario { bad_share: 0.0, ..self },
            Scenario { poll_share: 0.0, ..self },
            Scenario { phases: vec![(seconds, self.phases[0].1)].leak(), ..self },
        ]);
        simpler.retain(|other| *other != self);

        for other in &mut simpler {
            let scale = other.full_rate() / self.full_rate();
            other.phases =
                Vec::from_iter(other.phases.iter().map(|&(seconds, rate)| (seconds, rate * scale))).leak();
        }
        simpler
    }
}

/// Either independent faults, or one fault on several hosts: together, or in turn as in a rolling deploy.
fn draw_faults(random: &mut Rng, hosts: usize) -> Vec<Fault> {
    let first = draw_fault(random, hosts);
    if random.u8(..3) > 0 {
        return (0..random.u8(..3)).map(|_| draw_fault(random, hosts)).chain([first]).collect();
    }

    let count = random.usize(2..=hosts);
    let step_ms = (first.until_ms - first.from_ms).min(30_000 / count as u64);
    let delay_ms = one_of(random, &[0, step_ms, step_ms]);
    let fault = |host| Fault {
        host,
        from_ms: first.from_ms + host as u64 * delay_ms,
        until_ms: first.from_ms + (host as u64 + 1) * step_ms,
        ..first
    };
    (0..count).map(fault).collect()
}

fn draw_fault(random: &mut Rng, hosts: usize) -> Fault {
    let share = one_of(random, &[1.0, 1.0, 1.0, 0.3, 0.1]);
    let symptom = match random.u8(..11) {
        0..2 => Symptom::Restarts,
        2..4 => Symptom::Hangs(share),
        4..6 => Symptom::Slow(one_of(random, &[3, 10, 20])),
        6..8 => Symptom::Status(one_of(random, &[500, 503]), share),
        8..10 => Symptom::Status(one_of(random, &[401, 404, 429]), share),
        _ => Symptom::Flaps,
    };
    let from_ms = random.u64(5_000..15_000);
    let until_ms = from_ms + between(random, 500.0, 40_000.0) as u64;
    Fault { host: random.usize(..hosts), symptom, from_ms, until_ms }
}
