//! The reference model of the requests: loads, failures, limits and the retry budget.

use super::{Run, inputs::id, model::is_up, policies};
use quorate_core::balance::{
    Decay, Draw, HostId, Latency, Outcome, Pick, PickReason, PickRequest, Policy, Refused, decide_again,
};
use quorate_core_tests::strategies::{reach, reach_if};
use std::ops::Range;

pub(super) const SITUATIONS: &[&str] = &[
    "a full zone overflows",
    "a retry leaves the zone",
    "a retry succeeds",
    "a request outlives its host",
    "a weighted cycle is followed",
    "a latency is known",
];

#[derive(Clone, Copy, Default)]
pub(super) struct Counters {
    in_flight: u64,
    pub(super) failures: u64,
    /// The longest run of failures that an answer has ended since the last tick.
    pub(super) ended_run: u64,
    latency: Latency,
}

pub(super) struct Running {
    pub(super) pick: Pick,
    /// False once the host was removed. A host that returns with the same id has new counters.
    pub(super) is_counted: bool,
}

/// The hosts on which a request has failed.
#[derive(Clone, Debug)]
pub(super) enum Tried {
    Hosts(Range<u64>),
    Zone,
    All,
}

impl Run {
    fn request(&self, random: u64) -> PickRequest {
        // There are few keys, so that their hosts become overloaded.
        PickRequest { random, key: random % 3, now_ms: self.now_ms }
    }

    fn decay(&self) -> Option<Decay> {
        let Policy::PeakEwma { decay_ms } = self.model.config.policy else { return None };
        Decay::new(decay_ms)
    }

    fn has_room(&self, host: HostId) -> bool {
        self.model.config.limit == 0 || self.counters[&host].in_flight < self.model.config.limit.into()
    }

    /// Whether a host has failed often enough to be ejected, but is still eligible. Without a dispatcher, such a
    /// host may get requests until the next tick.
    fn awaits_ejection(&self) -> bool {
        self.counters.iter().any(|(host, counters)| counters.failures > 0 && self.is_failing(*host))
    }

    fn cost(&self, host: HostId) -> u64 {
        self.publisher.load(host).expect("a configured host has counters").cost(self.now_ms)
    }

    fn earn(&mut self) {
        let retries = self.model.config.retries;
        let most = 100 * u64::from(retries.burst.max(1));
        self.budget = most.min(self.budget + u64::from(retries.percent));
    }

    pub(super) fn compare_counters(&self, host: HostId) {
        let load = self.publisher.load(host).expect("a configured host has counters");
        let Counters { in_flight, failures, latency, .. } = self.counters[&host];
        assert_eq!(load.in_flight(), in_flight, "RB-S9: {host:?} counts the requests that it is serving");
        if is_up(&self.model.hosts[&host]) {
            assert_eq!(load.failures(), failures, "ejection: {host:?} counts its consecutive failures");
        }
        match self.decay() {
            None => assert_eq!(self.cost(host), in_flight, "RB-S8: a host's cost is its number of requests"),
            Some(_) if latency.us == 0 => {}
            Some(decay) => {
                reach_if(true, "a latency is known");
                let us = u64::from(latency.at(self.now_ms, decay));
                let is_right = (us..=us + 1).contains(&(self.cost(host) / (in_flight + 1)));
                assert!(
                    is_right,
                    "RB-S8: a host's cost is its latency of {us} µs for each request and the next"
                );
            }
        }
    }

    /// The eligible hosts that were not tried: those in the preferred zone, and the others.
    fn untried(&self, tried: &[HostId]) -> [Vec<HostId>; 2] {
        let lists = [&self.eligible.near, &self.eligible.far];
        lists.map(|hosts| hosts.iter().map(|(id, _)| *id).filter(|id| !tried.contains(id)).collect())
    }

    /// Judges whether a request was refused, and to which zone it went. Counts it if it was not refused.
    fn admit(&mut self, result: Result<Pick, Refused>, tried: Option<&[HostId]>) -> Option<&Pick> {
        let [near, far] = self.untried(tried.unwrap_or_default());
        let [has_near, has_far] = [&near, &far].map(|hosts| hosts.iter().any(|host| self.has_room(*host)));
        let mut refusals = if self.eligible.near.is_empty() {
            self.model.refusals()
        } else if near.is_empty() && far.is_empty() {
            vec![Refused::Tried]
        } else {
            Vec::from_iter((!has_near && !has_far).then_some(Refused::Full))
        };
        refusals.extend((tried.is_some() && self.budget < 100).then_some(Refused::Spent));
        let pick = match result {
            Ok(pick) => pick,
            Err(why) => {
                let is_right = refusals.contains(&why) || self.awaits_ejection();
                assert!(is_right, "RB-S3, RB-S10: a request is refused for {refusals:?}, got {why:?}");
                reach(&why);
                return None;
            }
        };
        let host = pick.host();
        assert!(
            !tried.is_some_and(|tried| tried.contains(&host)),
            "RB-S10: a retry goes to a different host"
        );
        assert!(!refusals.contains(&Refused::Spent), "RB-S10: retries stay within the budget");
        assert!(near.contains(&host) || far.contains(&host), "RB-S1, RB-S2, RB-S6: {host:?} is not eligible");
        assert!(self.has_room(host), "RB-S9: {host:?} admits requests only up to its limit");
        let is_right = near.contains(&host) == has_near || self.awaits_ejection();
        assert!(is_right, "zones: a request leaves its zone only if no host there can take it");
        reach_if(
            !has_near,
            if near.is_empty() { "a retry leaves the zone" } else { "a full zone overflows" },
        );
        reach(&pick.why());
        self.counters.entry(host).or_default().in_flight += 1;
        self.compare_counters(host);
        self.running.push(Running { pick, is_counted: true });
        self.running.last().map(|request| &request.pick)
    }

    /// The inputs of the picker's next decision, if the documentation determines them.
    fn draw(&self, PickRequest { random, key, .. }: PickRequest) -> Option<Draw> {
        let is_known = match self.model.config.policy {
            // A round robin starts at a random turn.
            Policy::RoundRobin | Policy::SmoothRoundRobin => false,
            // The load bound may or may not count the requests on removed hosts.
            Policy::Hash { .. } => self.running.iter().all(|request| request.is_counted),
            // `decide` cannot tell requests from latency, which matters if the weights differ. See `shares.rs`.
            Policy::PeakEwma { .. } => self.eligible.near.windows(2).all(|pair| pair[0].1 == pair[1].1),
            _ => true,
        };
        let is_known = is_known && !self.eligible.near.is_empty() && !self.awaits_ejection();
        is_known.then_some(Draw { random, turn: 0, key, all: self.running.len() as u64 })
    }

    pub(super) fn pick(&mut self, random: u64) -> Option<HostId> {
        let (request, policy) = (self.request(random), self.model.config.policy);
        let mut wanted = None;
        if let Some(draw) = self.draw(request) {
            let mut picker = self.other.clone();
            let from = picker.snapshot();
            let decision = policies::judge(policy, from, &draw, |host| self.cost(host));
            wanted = Some((from.hosts[decision.index].id, decision.why));
            let peeked = self.picker.peek(request).ok();
            assert_eq!(peeked, wanted.map(|(host, _)| host), "RB-S8: a picker decides by the current loads");
        }
        let expected = wanted.map(|(host, why)| self.has_room(host).then_some((host, why)));
        let result = self.picker.pick(request);
        let (host, why) = self.admit(result, None).map(|pick| (pick.host(), pick.why()))?;
        if let Some(expected) = expected {
            assert_eq!(
                (host, why),
                expected.unwrap_or((host, PickReason::Room)),
                "a pick follows its policy"
            );
        }
        self.earn();
        Some(host)
    }

    pub(super) fn retry(&mut self, tried: Tried, random: u64) {
        let [near, far] = self.untried(&[]);
        let tried = match tried {
            Tried::Hosts(hosts) => hosts.map(id).collect(),
            Tried::Zone => near,
            Tried::All => [near, far].concat(),
        };
        let request = self.request(random);
        let wanted = self.draw(request).and_then(|draw| {
            let mut picker = self.other.clone();
            let near = picker.snapshot();
            [Some(near), near.far.as_deref()].into_iter().flatten().find_map(|from| {
                let decision = decide_again(from, &draw, &tried, |host| self.cost(host.id))?;
                Some(from.hosts[decision.index].id)
            })
        });
        let wanted = wanted.filter(|host| self.has_room(*host));
        let result = self.picker.retry(request, &tried);
        if let Some(host) = self.admit(result, Some(&tried)).map(Pick::host) {
            assert_eq!(host, wanted.unwrap_or(host), "RB-S8: a retry is decided by the current loads");
            reach_if(true, "a retry succeeds");
            self.budget -= 100;
        }
    }

    pub(super) fn cycle(&mut self, random: u64) {
        let policy = self.model.config.policy;
        let is_fixed =
            policy == Policy::SmoothRoundRobin || (policy == Policy::RoundRobin && !self.model.is_warming());
        let hosts = self.eligible.near.clone();
        let turns = policies::turns(policy, hosts.iter().map(|(_, weight)| *weight));
        let cycle: u64 = turns.iter().sum();
        if !is_fixed
            || cycle > 70
            || self.awaits_ejection()
            || !hosts.iter().all(|(host, _)| self.has_room(*host))
        {
            return;
        }
        let mut picked = Vec::new();
        for random in super::inputs::randoms(random).take(cycle as usize) {
            picked.extend(self.pick(random));
            self.end(self.running.len() - 1, Some(Outcome::Cancelled), None);
        }
        let picks =
            hosts.iter().map(|(host, _)| picked.iter().filter(|picked| *picked == host).count() as u64);
        assert_eq!(
            picks.collect::<Vec<_>>(),
            turns,
            "RB-S7: a full cycle of picks matches the weights exactly"
        );
        reach_if(cycle > hosts.len() as u64, "a weighted cycle is followed");
    }

    pub(super) fn end(&mut self, at: usize, outcome: Option<Outcome>, took_us: Option<u32>) {
        let Some(at) = at.checked_rem(self.running.len()) else { return };
        let Running { pick, is_counted } = self.running.remove(at);
        let (host, decay) = (pick.host(), self.decay());
        took_us.inspect(|us| pick.took(*us, self.now_ms));
        outcome.iter().for_each(reach);
        match outcome {
            Some(outcome) => pick.end(outcome),
            None => drop(pick),
        }
        reach_if(!is_counted, "a request outlives its host");
        let Some(counters) = self.counters.get_mut(&host) else { return };
        if is_counted {
            counters.in_flight -= 1;
            if outcome == Some(Outcome::Answered) {
                counters.ended_run = counters.ended_run.max(counters.failures);
            }
            counters.failures = match outcome {
                Some(Outcome::Answered) => 0,
                Some(Outcome::Cancelled) => counters.failures,
                Some(Outcome::Failed | Outcome::Late | Outcome::Abandoned) | None => counters.failures + 1,
            };
            if let Some((us, decay)) = took_us.zip(decay) {
                counters.latency = counters.latency.after(us.max(1), self.now_ms, decay);
            }
        }
        self.compare_counters(host);
    }
}
