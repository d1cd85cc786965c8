//! The dispatcher and the retry state machine together, while hosts die and return. The configuration is the
//! default one, with a panic threshold of 50 %.
//!
//! The defaults need many requests to have an effect: five failures eject a host, and the budget has ten retries.
//! So a step is a whole round. One [`Event`] happens, the requests in flight end, and a burst of concurrent
//! requests begins. The search covers every sequence of events, with one schedule and one random sequence within
//! a round. A dispatcher cannot be cloned, so each step replays the events.

use crate::PROTOCOL;
use quorate::{check::Search, registry::Registry, trace::Form};
use quorate_core::balance::{
    Assignment, Change, Config, Dispatcher, Ending, Host, HostId, Member,
    requests::{
        self, Attempt, AttemptMessage, Attempts, BALANCER, ClientInput, Failure, Repeat, Reply, Timer,
    },
};
use quorate_machine::{Driver, NodeId, Output, RequestId};
use quorate_spec::words::{list, plural};
use quorate_spec::{Claims, Kind, Spec, Tier, Violation};
use serde::Serialize;
use stateright::Model;
use std::collections::VecDeque;

/// The requests of a round. Each of three hosts then has more idempotent ones than the budget has retries.
const BURST: u32 = 48;

/// A number of hosts and of rounds.
#[derive(Clone, Copy, Debug)]
pub struct Outages {
    hosts: u8,
    rounds: usize,
}

impl Outages {
    /// Three hosts, of which only one may be ejected.
    pub const THREE: Outages = Outages { hosts: 3, rounds: 3 };
    /// Four hosts, which is more than a request has attempts.
    pub const FOUR: Outages = Outages { hosts: 4, rounds: 2 };
}

/// Registers the searches.
#[inline]
pub fn register(registry: &mut Registry) {
    for (name, model, tier) in
        [("three-hosts", Outages::THREE, Tier::Full), ("four-hosts", Outages::FOUR, Tier::Quick)]
    {
        let search = Search::new(PROTOCOL, "outages", model, Form::serde());
        let search = search.scope(name, "default settings, while hosts die, hang and return");
        registry.add(search.bound("scope", model.bounds()).in_tier(tier));
    }
}

/// What happens at the start of a round.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Event {
    /// Exactly the hosts in this bit set are dead: they drop their requests, and refuse connections.
    Dead(u8),
    /// The health check of this host changes its result.
    Health(u8),
    /// The requests in flight on host 0 time out.
    Hang,
    /// The duration of a first ejection passes.
    Wait,
}

/// The events so far, and what was observed in the last round.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct State {
    events: Vec<Event>,
    /// Connections that were refused while a healthy host was alive.
    refused: u32,
    /// Requests that failed after nothing but such refusals.
    lost_to_refusals: u32,
    /// Idempotent requests whose host died or hung while another one was up and alive.
    interrupted: u32,
    lost_in_flight: u32,
    /// Failures that had to eject their host.
    due: u32,
    missed_ejections: u32,
    /// The ticks of each host's ejections, in all rounds.
    ejections: Vec<Vec<u32>>,
}

struct Request {
    attempts: Driver<Attempts>,
    repeat: Repeat,
    failed: Vec<(HostId, Ending)>,
}

struct Run {
    dispatcher: Dispatcher,
    dead: u8,
    random: u64,
    /// Each host's consecutive failures while it is up.
    failures: Vec<u32>,
    /// The hosts whose latest attempt failed, as a bit set.
    failing: u8,
    running: VecDeque<(Request, Attempt, Assignment)>,
    /// Whether a host is healthy and alive in this round.
    has_healthy: bool,
    /// Whether such a host neither hangs nor was ejected at the start of the round.
    has_spare: bool,
    state: State,
}

impl Run {
    fn members(&mut self) -> Vec<Member> {
        self.dispatcher.publisher().members().iter().map(|(_, member)| *member).collect()
    }

    fn is_dead(&self, host: u64) -> bool {
        self.dead >> host & 1 == 1
    }

    /// Performs a request's effects, until it is in flight or has its reply.
    fn proceed(&mut self, mut request: Request, mut out: Vec<Output<Attempts>>) {
        while let Some(output) = out.pop() {
            match output {
                Output::Send { message: AttemptMessage::Try { number, .. }, .. } => {
                    self.random = (self.random ^ self.random >> 29).wrapping_mul(0x9E37_79B9_7F4A_7C15);
                    match self.dispatcher.assign(self.random.into(), &request.failed, |_| true) {
                        Ok(assignment) => {
                            let to = Attempt { number, host: assignment.host() };
                            request.attempts.message(BALANCER, AttemptMessage::Sent(to), &mut out);
                            return self.running.push_back((request, to, assignment));
                        }
                        Err(why) => request.attempts.message(
                            BALANCER,
                            AttemptMessage::Refused { number, why },
                            &mut out,
                        ),
                    }
                }
                Output::Reply { response: Reply::Failed { .. }, .. } => {
                    if request.failed.iter().all(|(_, ending)| *ending == Ending::Unreached) {
                        self.state.lost_to_refusals += u32::from(self.has_healthy);
                    } else {
                        self.state.lost_in_flight +=
                            u32::from(self.has_spare && request.repeat == Repeat::Safe);
                    }
                }
                _ => {}
            }
        }
    }

    /// Reports a failure, and observes whether it ejects its host.
    fn report_failure(&mut self, assignment: &Assignment, ending: Ending) {
        let (host, before) = (assignment.host().0 as usize, self.members());
        self.dispatcher.report(assignment, ending);
        self.failures[host] += 1;
        self.failing |= 1 << host;
        let has_room = before.iter().filter(|member| member.ejected > 0).count() < before.len() / 2;
        let has_others =
            (0..before.len()).any(|other| before[other].is_up() && self.failing >> other & 1 == 0);
        if self.failures[host] >= 5 && before[host].is_up() && has_room && has_others {
            self.state.due += 1;
            self.state.missed_ejections += u32::from(self.members() == before);
        }

        // An ejection that ends because no host answers has not run its course.
        for (host, after) in self.members().iter().enumerate() {
            if after.ejected < before[host].ejected {
                self.state.ejections[host].pop();
            }
        }
        self.observe(&before);
    }

    fn observe(&mut self, before: &[Member]) {
        for (host, after) in self.members().iter().enumerate() {
            self.state.ejections[host]
                .extend((after.ejected > before[host].ejected).then_some(after.ejected));
            if !after.is_up() || !before[host].is_up() {
                self.failures[host] = 0;
            }
        }
    }

    /// Ends each attempt in flight for which `ending` has a result. Returns whether there was one.
    fn end(&mut self, ending: impl Fn(&Run, u64) -> Option<Ending>) -> bool {
        let mut has_ended = false;
        for (mut request, to, assignment) in std::mem::take(&mut self.running) {
            let Some(ending) = ending(self, to.host.0) else {
                self.running.push_back((request, to, assignment));
                continue;
            };
            has_ended = true;
            if ending == Ending::Answered {
                self.dispatcher.report(&assignment, ending);
                self.failures[to.host.0 as usize] = 0;
                self.failing &= !(1 << to.host.0);
                continue;
            }
            self.report_failure(&assignment, ending);
            drop(assignment);
            let (is_refused, mut out) = (ending == Ending::Unreached, Vec::new());
            self.state.refused += u32::from(is_refused && self.has_healthy);
            self.state.interrupted +=
                u32::from(!is_refused && self.has_spare && request.repeat == Repeat::Safe);
            request.failed.push((to.host, ending));
            let failure = if is_refused { Failure::Unreached } else { Failure::Broken };
            match ending {
                Ending::TimedOut => request.attempts.timer(Timer::Try, &mut out),
                _ => request.attempts.message(BALANCER, AttemptMessage::Failed(to, failure), &mut out),
            }
            self.proceed(request, out);
        }
        has_ended
    }

    fn apply(&mut self, event: Event) {
        for _ in 0..if event == Event::Wait { 30 } else { 1 } {
            let before = self.members();
            match event {
                Event::Dead(hosts) => self.dead = hosts,
                Event::Health(host) => {
                    let is_healthy = !before[usize::from(host)].is_healthy;
                    self.dispatcher
                        .publisher()
                        .publish(&[Change::Health { host: HostId(host.into()), is_healthy }]);
                }
                Event::Wait => _ = self.dispatcher.publisher().tick(),
                Event::Hang => {}
            }
            self.observe(&before);
        }
    }

    fn round(&mut self, event: Event) {
        self.state = State { ejections: std::mem::take(&mut self.state.ejections), ..State::default() };
        self.apply(event);
        let hangs = |host| event == Event::Hang && host == 0;
        let alive: Vec<_> = (0..).zip(self.members()).filter(|(host, _)| !self.is_dead(*host)).collect();
        self.has_healthy = alive.iter().any(|(_, member)| member.is_healthy);
        self.has_spare = alive.iter().any(|(host, member)| member.is_up() && !hangs(*host));
        self.end(|run, host| {
            run.is_dead(host).then_some(Ending::Disconnected).or(hangs(host).then_some(Ending::TimedOut))
        });
        while self.end(|run, host| Some(if run.is_dead(host) { Ending::Unreached } else { Ending::Answered }))
        {
        }
        for number in 0..BURST {
            let (repeat, mut out) = (if number % 8 == 0 { Repeat::Unsafe } else { Repeat::Safe }, Vec::new());
            let mut attempts = Driver::start_checked(&requests::Config::default(), NodeId(1), &(), &mut out);
            attempts.request(RequestId(0), ClientInput::Begin(repeat), &mut out);
            self.proceed(Request { attempts, repeat, failed: Vec::new() }, out);
        }
        while self.end(|run, host| run.is_dead(host).then_some(Ending::Unreached)) {}
    }
}

impl Outages {
    fn after(self, events: Vec<Event>) -> State {
        let config = Config { panic_threshold: 50, ..Config::default() };
        let mut dispatcher = Dispatcher::new(config).expect("the settings are valid");
        dispatcher
            .publisher()
            .publish(&[Change::Hosts((0..self.hosts).map(|id| Host::new(id.into(), 1)).collect())]);
        let state = State { ejections: vec![Vec::new(); self.hosts.into()], ..State::default() };
        let (failures, running) = (vec![0; self.hosts.into()], VecDeque::new());
        let mut run = Run {
            dispatcher,
            dead: 0,
            failing: 0,
            random: 1,
            failures,
            running,
            has_healthy: true,
            has_spare: true,
            state,
        };
        [Event::Dead(0)].iter().chain(&events).for_each(|event| run.round(*event));
        State { events, ..run.state }
    }
}

impl Model for Outages {
    type State = State;
    type Action = Event;

    fn init_states(&self) -> Vec<State> {
        vec![self.after(Vec::new())]
    }

    fn actions(&self, state: &State, events: &mut Vec<Event>) {
        if state.events.len() < self.rounds {
            events.extend((0..1 << self.hosts).map(Event::Dead));
            events.extend((0..self.hosts).map(Event::Health).chain([Event::Hang, Event::Wait]));
        }
    }

    fn next_state(&self, state: &State, event: Event) -> Option<State> {
        Some(self.after([&state.events[..], &[event]].concat()))
    }
}

impl Spec for Outages {
    fn runs_code(&self) -> bool {
        true
    }

    fn bounds(&self) -> String {
        format!("{} hosts, {} rounds of {BURST} requests in one schedule", self.hosts, self.rounds)
    }

    fn kinds(&self) -> Vec<Kind> {
        ["Dead", "Health", "Hang", "Wait"].map(Kind).into()
    }

    fn kind(&self, event: &Event) -> Kind {
        Kind(match event {
            Event::Dead(_) => "Dead",
            Event::Health(_) => "Health",
            Event::Hang => "Hang",
            Event::Wait => "Wait",
        })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        let says = "while a healthy host is alive, no request fails because others refuse connections";
        claims
            .always("RB-S20", says, |_, state| state.lost_to_refusals == 0)
            .because(why_refused)
            .when(|_, state| state.refused > 0);
        if self.hosts > 3 {
            return;
        }
        let says = "the first outage loses no idempotent request in flight while another host is up";
        claims
            .always("RB-S21", says, |_, state| !state.is_first_outage() || state.lost_in_flight == 0)
            .because(why_lost)
            .when(|_, state| state.is_first_outage() && state.interrupted > 0);
        let says = "the fifth failure in a row ejects at once, if another host answers and the bound allows";
        claims
            .always("RB-S22", says, |_, state| state.missed_ejections == 0)
            .because(why_not_ejected)
            .when(|_, state| state.due > 0);
        let says = "each ejection of a host lasts longer than its previous one, unless that was cut short";
        claims
            .always("RB-S23", says, |_, state| {
                state.ejections.iter().all(|ticks| ticks.is_sorted_by(u32::lt))
            })
            .because(why_not_longer)
            .when(|_, state| state.ejections.iter().any(|ticks| ticks.len() > 1));
    }
}

impl State {
    /// Whether no host died or hung in an earlier round, so that the retry budget was full.
    fn is_first_outage(&self) -> bool {
        self.events.iter().rev().skip(1).all(|event| !matches!(event, Event::Dead(1..) | Event::Hang))
    }
}

fn why_refused(run: &Violation<Outages>) -> Option<String> {
    let state = run.last;
    Some(format!(
        "{} failed on refused connections, although a healthy host was alive",
        plural(state.lost_to_refusals, "request")
    ))
}

fn why_lost(run: &Violation<Outages>) -> Option<String> {
    let state = run.last;
    Some(format!(
        "the first outage interrupted {} idempotent requests, and {} failed although a host was up",
        state.interrupted, state.lost_in_flight
    ))
}

fn why_not_ejected(run: &Violation<Outages>) -> Option<String> {
    let state = run.last;
    Some(format!(
        "{} had to eject a host, but {} did not",
        plural(state.due, "failure"),
        state.missed_ejections
    ))
}

fn why_not_longer(run: &Violation<Outages>) -> Option<String> {
    let state = run.last;
    let (host, ticks) = (0..).zip(&state.ejections).find(|(_, ticks)| !ticks.is_sorted_by(u32::lt))?;
    Some(format!("the ejections of host {host} last {} ticks", list(ticks)))
}
