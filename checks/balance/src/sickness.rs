//! The dispatcher with the defaults of the tower layer and the proxy, while hosts are sick but pass their checks.
//!
//! Costs and outliers are heuristics, and have no model. The claims say what a client can observe once they have had time
//! to act. So a step is a whole *phase*: some hosts change, and requests arrive for many ticks. A dispatcher cannot be
//! cloned, so each step replays the earlier phases.

use crate::PROTOCOL;
use quorate::check::ProptestCheck;
use quorate::proptest::prelude::{Strategy, any};
use quorate::registry::Registry;
use quorate::simulate::Random;
use quorate::trace::Form;
use quorate_core::balance::{
    Assignment, Condition, Config, Dispatcher, Ending, Host, PickRequest, Retry, Safety, requests,
};
use quorate_spec::{Claims, Kind, Spec};
use serde::Serialize;
use stateright::Model;
use std::time::Duration;

const PHASES: usize = 6;

/// The ticks of a phase. Shares are counted in its second half, when the longest pause before a trial is over.
const TICKS: u32 = 60;

const TICK_MS: u32 = 1_000;

/// The requests of a tick, for each host.
const REQUESTS: usize = 6;

#[inline]
pub(crate) fn register(registry: &mut Registry) {
    let says = "the default policy with 2 to 6 hosts that refuse, fail, hang, slow down and recover";
    let check = ProptestCheck::drawn(PROTOCOL, "outages", fleets(), |fleet| fleet, Form::serde());
    registry.add(check.scope("balance-sickness", says).cases(100).steps(PHASES).rare(&[]));
}

fn fleets() -> impl Strategy<Value = Fleet> {
    (2..=6_usize, 1..=2_usize, any::<u64>()).prop_map(|(hosts, load, seed)| Fleet { hosts, load, seed })
}

#[derive(Clone, Copy, Debug)]
struct Fleet {
    hosts: usize,
    /// The concurrent requests for each host.
    load: usize,
    /// The seed of the picks' random numbers.
    seed: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
enum Sickness {
    Refuses,
    Errs,
    Disconnects,
    Hangs,
    Slow,
}

impl Sickness {
    const ALL: [Sickness; 5] = [Self::Refuses, Self::Errs, Self::Disconnects, Self::Hangs, Self::Slow];
}

/// How an attempt on a host ends, and after how many milliseconds.
fn outcome(sickness: Option<Sickness>) -> (Ending, u64) {
    match sickness {
        None => (Ending::Answered, 10),
        Some(Sickness::Slow) => (Ending::Answered, 500),
        Some(Sickness::Refuses) => (Ending::Unreached, 1),
        Some(Sickness::Errs) => (Ending::ServerError, 1),
        Some(Sickness::Disconnects) => (Ending::Disconnected, 5),
        Some(Sickness::Hangs) => (Ending::TimedOut, 900),
    }
}

/// What happens at the start of a phase.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
enum Event {
    /// This host falls sick, beside those that already are.
    Sicken(usize, Sickness),
    /// All hosts recover, and then this one falls sick.
    Move(usize, Sickness),
    Recover,
}

/// The events so far, and what was observed in the last phase.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct State {
    events: Vec<Event>,
    hosts: Vec<Observed>,
    /// The requests for which no host was picked.
    unassigned: u32,
    /// The requests of the second half that got no answer.
    lost: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Observed {
    sickness: Option<Sickness>,
    /// The first attempts of the second half.
    attempts: usize,
    ejections: u32,
}

impl Observed {
    fn fails(&self) -> bool {
        outcome(self.sickness).0 != Ending::Answered
    }
}

struct Run {
    fleet: Fleet,
    dispatcher: Dispatcher,
    random: Random,
    now_ms: u32,
    state: State,
}

impl Run {
    fn new(fleet: Fleet) -> Run {
        let mut dispatcher = Dispatcher::new(Config::without_panic()).expect("the defaults are valid");
        let hosts = (0..fleet.hosts as u64).map(|id| (Host::new(id, 1), Condition::Passing));
        dispatcher.set_hosts(&Vec::from_iter(hosts));

        let state = State { hosts: vec![Observed::default(); fleet.hosts], ..State::default() };
        Run { fleet, dispatcher, random: Random::new(fleet.seed), now_ms: 0, state }
    }

    fn phase(&mut self, event: Event) {
        for host in &mut self.state.hosts {
            let sickness = host.sickness.filter(|_| matches!(event, Event::Sicken(..)));
            *host = Observed { sickness, ..Observed::default() };
        }
        if let Event::Sicken(host, sickness) | Event::Move(host, sickness) = event {
            self.state.hosts[host].sickness = Some(sickness);
        }
        self.state.events.push(event);

        for tick in 0..TICKS {
            if tick == TICKS / 2 {
                self.state.lost = 0;
                for host in &mut self.state.hosts {
                    host.attempts = 0;
                }
            }
            for _ in 0..REQUESTS / self.fleet.load {
                self.burst();
            }
            self.dispatcher.publisher().tick();
            self.now_ms += TICK_MS;
        }
    }

    /// Begins concurrent reads, and ends each after all its retries.
    fn burst(&mut self) {
        let mut running = Vec::new();
        for _ in 0..self.fleet.hosts * self.fleet.load {
            let retry = Retry::new(requests::Config::default(), Safety::Read);
            match self.assign(&retry) {
                Some(attempt) => {
                    self.state.hosts[attempt.host().0 as usize].attempts += 1;
                    running.push((attempt, retry));
                }
                None => self.state.unassigned += 1,
            }
        }

        while let Some((attempt, mut retry)) = running.pop() {
            let host = attempt.host();
            let ending = self.end(attempt);
            if ending == Ending::Answered {
                continue;
            }
            match retry.after(host, ending).ok().and_then(|()| self.assign(&retry)) {
                Some(next) => running.push((next, retry)),
                None => self.state.lost += 1,
            }
        }
    }

    fn assign(&mut self, retry: &Retry) -> Option<Assignment> {
        let request = PickRequest { random: self.random.bits(), key: 0, now_ms: self.now_ms };
        self.dispatcher.assign(request, retry.failed(), |_| true).ok()
    }

    fn end(&mut self, attempt: Assignment) -> Ending {
        let (ending, ms) = outcome(self.state.hosts[attempt.host().0 as usize].sickness);
        let before = self.ejected();
        self.dispatcher.report_timed(&attempt, ending, Duration::from_millis(ms), self.now_ms);

        let ejected = self.ejected() & !before;
        for (id, host) in self.state.hosts.iter_mut().enumerate() {
            host.ejections += ejected >> id & 1;
        }
        ending
    }

    /// The ejected hosts, as a bit set.
    fn ejected(&mut self) -> u32 {
        let members = self.dispatcher.publisher().members();
        members.iter().filter(|(_, member)| member.ejected > 0).map(|(host, _)| 1 << host.0).sum()
    }
}

impl Fleet {
    fn after(self, events: &[Event]) -> State {
        let mut run = Run::new(self);
        for event in events {
            run.phase(*event);
        }
        run.state
    }
}

impl Model for Fleet {
    type State = State;
    type Action = Event;

    fn init_states(&self) -> Vec<State> {
        vec![self.after(&[Event::Recover])]
    }

    fn actions(&self, state: &State, events: &mut Vec<Event>) {
        if state.events.len() > PHASES {
            return;
        }
        for host in 0..self.hosts {
            for sickness in Sickness::ALL {
                events.extend([Event::Sicken(host, sickness), Event::Move(host, sickness)]);
            }
        }
        events.push(Event::Recover);
    }

    fn next_state(&self, state: &State, event: Event) -> Option<State> {
        Some(self.after(&[&state.events[..], &[event]].concat()))
    }
}

impl Spec for Fleet {
    fn runs_code(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        ["Sicken", "Move", "Recover"].map(Kind).into()
    }

    fn kind(&self, event: &Event) -> Kind {
        Kind(match event {
            Event::Sicken(..) => "Sicken",
            Event::Move(..) => "Move",
            Event::Recover => "Recover",
        })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        let says = "a host that answers every request is not ejected, and every request gets a host";
        claims.always("RB-S60", says, |_, state| state.spares_sound_hosts());

        let says = "the only host that fails its requests is ejected, and its reads then succeed elsewhere";
        claims
            .always("RB-S61", says, |_, state| state.ejects_the_failing_host())
            .when(|_, state| state.hosts.iter().filter(|host| host.fails()).count() == 1);

        let says = "while most hosts are sound, a sick one gets less than half of an equal share";
        claims
            .always("RB-S62", says, |_, state| state.avoids_sick_hosts())
            .when(|_, state| state.sick() > 0 && 2 * state.sick() < state.hosts.len());

        let says = "a host that has recovered gets at least half of an equal share again";
        claims.always("RB-S63", says, |_, state| state.uses_sound_hosts());
    }
}

impl State {
    fn sick(&self) -> usize {
        self.hosts.iter().filter(|host| host.sickness.is_some()).count()
    }

    fn half_share(&self) -> usize {
        self.hosts.iter().map(|host| host.attempts).sum::<usize>() / self.hosts.len() / 2
    }

    fn spares_sound_hosts(&self) -> Result<(), String> {
        match self.hosts.iter().position(|host| !host.fails() && host.ejections > 0) {
            Some(host) => Err(format!("host {host} is ejected, although it answers")),
            None if self.unassigned > 0 => Err(format!("{} requests get no host", self.unassigned)),
            None => Ok(()),
        }
    }

    fn ejects_the_failing_host(&self) -> Result<(), String> {
        match self.hosts.iter().position(|host| host.fails() && host.ejections == 0) {
            Some(host) => Err(format!("host {host} fails for {TICKS} ticks, and is never ejected")),
            None if self.lost > 0 => Err(format!("{} reads fail, long after one host began to", self.lost)),
            None => Ok(()),
        }
    }

    fn avoids_sick_hosts(&self) -> Result<(), String> {
        self.share_fails(|host| host.sickness.is_some() && host.attempts >= self.half_share())
    }

    fn uses_sound_hosts(&self) -> Result<(), String> {
        self.share_fails(|host| host.sickness.is_none() && host.attempts < self.half_share())
    }

    fn share_fails(&self, is_wrong: impl Fn(&Observed) -> bool) -> Result<(), String> {
        let Some(id) = self.hosts.iter().position(is_wrong) else { return Ok(()) };
        let attempts = Vec::from_iter(self.hosts.iter().map(|host| (host.sickness, host.attempts)));
        Err(format!("host {id} has the wrong share of these first attempts: {attempts:?}"))
    }
}
