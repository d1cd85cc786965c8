//! Guard and effect of every step.

use super::state::{Action, Entry, Key, Leader, Position, Proposal, Server, State, Timer};
use super::{Defect, Timers};
use quorate_flat::Map;

fn require(holds: bool, refusal: &'static str) -> Result<(), &'static str> {
    if holds { Ok(()) } else { Err(refusal) }
}

impl Timers {
    /// Fails, with the reason, unless the action is enabled.
    pub(super) fn guard(&self, state: &State, action: Action) -> Result<(), &'static str> {
        let leads = |server| require(state.leads(server), "the server does not lead");

        match action {
            Action::Order(position, entry) => {
                require(position >= state.end(), "the entry is not at the end of the log")?;
                self.may_order(state, entry)
            }
            Action::TakeOver(server, upto) => {
                require(!state.leads(server), "the leader restarts all timers within its term")?;
                let term = state.term_of(server, upto).ok_or("the server has not applied its first entry")?;
                require(
                    state.proposed.iter().all(|proposal| proposal.term != term),
                    "the server resumes a term in which it has proposed an expiry",
                )
            }
            Action::Apply(server, _) | Action::StepDown(server) | Action::Defer(server) => leads(server),
            Action::Tick(server) => {
                leads(server)?;
                require(
                    state.due(server).is_none() || self.planted == Some(Defect::Late),
                    "the leader has not proposed an expiry that is due (LK-L2)",
                )
            }
            Action::Hear(server, key) => require(
                state.is_timing(server, key),
                "the leader accepts a heartbeat after it has proposed or applied the expiry (LK-S10)",
            ),
            Action::Query(server, key, ticks) => require(
                state.timer(server, key).is_some_and(|timer| timer.remaining() == ticks),
                "the leader misstates the time that a session has left (ND-S9)",
            ),
            Action::Propose(server, key) => require(
                state.timer(server, key).is_some_and(Timer::is_due),
                "the leader proposes an expiry before a full timeout without a heartbeat (LK-S10)",
            ),
        }
    }

    fn may_order(&self, state: &State, entry: Entry) -> Result<(), &'static str> {
        let (Entry::Cancel(key) | Entry::Expire(key)) = entry else { return Ok(()) };
        let timer = state.running.get(&key).ok_or("the timer does not run")?;

        let is_current = |proposal: &Proposal| {
            proposal.key == key
                && (proposal.term == state.term || self.planted == Some(Defect::AnyTerm))
                && (proposal.since == timer.since || self.planted == Some(Defect::AnyStart))
        };
        require(
            entry == Entry::Cancel(key) || state.proposed.iter().any(is_current),
            "an expiry takes effect that was not proposed in this term and since the timer's last start (LK-S10)",
        )
    }
}

impl State {
    /// Performs an action, whether it is enabled or not. The claims then show the harm that a refused action does.
    pub fn record(&mut self, action: Action) {
        match action {
            Action::Order(position, entry) => self.order(position, entry),
            Action::TakeOver(server, upto) => self.take_over(server, upto),
            Action::Apply(server, upto) => self.apply(server, upto),
            Action::StepDown(server) => {
                self.leaders.remove(&server);
            }
            Action::Tick(server) => self.tick(server),
            Action::Hear(server, key) => self.hear(server, key),
            Action::Propose(server, key) => self.propose(server, key),
            Action::Defer(server) => self.defer(server),
            Action::Query(..) => {}
        }
    }

    fn order(&mut self, position: Position, entry: Entry) {
        match entry {
            // The silence of an earlier term says nothing: its leader may have been cut off.
            Entry::Lead(_) | Entry::Seal => {
                self.term = position;
                for timer in self.running.values_mut() {
                    timer.quiet = 0;
                }
            }
            Entry::Expire(key) => {
                self.proposed.retain(|proposal| proposal.key != key);
                if let Some(timer) = self.running.get(&key) {
                    self.expired.insert(key, *timer);
                }
            }
            Entry::Start(..) | Entry::Cancel(_) => {}
        }

        execute(&mut self.running, position, entry);
        self.log.push((position, entry));
    }

    fn take_over(&mut self, server: Server, upto: Position) {
        let term = self.term_of(server, upto).unwrap_or(0);
        self.leaders.insert(server, Leader { term, ..Leader::default() });
        self.apply(server, upto);
    }

    fn apply(&mut self, server: Server, upto: Position) {
        let Some(mut leader) = self.leaders.remove(&server) else { return };

        for (position, entry) in self.between(leader.applied, upto) {
            execute(&mut leader.timers, position, entry);
            leader.applied = position;
        }
        self.leaders.insert(server, leader);
    }

    fn tick(&mut self, server: Server) {
        let Some(leader) = self.leaders.get_mut(&server) else { return };

        for timer in leader.timers.values_mut() {
            timer.quiet += 1;
        }
        if leader.term == self.term {
            for timer in self.running.values_mut().filter(|timer| !timer.is_due()) {
                timer.quiet += 1;
            }
        }
    }

    fn hear(&mut self, server: Server, key: Key) {
        let Some(leader) = self.leaders.get_mut(&server) else { return };

        if let Some(timer) = leader.timers.get_mut(&key) {
            timer.quiet = 0;
        }
        if leader.term == self.term
            && let Some(timer) = self.running.get_mut(&key)
        {
            timer.quiet = 0;
        }
    }

    fn propose(&mut self, server: Server, key: Key) {
        let Some(leader) = self.leaders.get_mut(&server) else { return };
        let Some(timer) = leader.timers.remove(&key) else { return };

        let proposal = Proposal { key, term: leader.term, since: timer.since };
        if let Err(index) = self.proposed.binary_search(&proposal) {
            self.proposed.insert(index, proposal);
        }
    }

    fn defer(&mut self, server: Server) {
        let Some(leader) = self.leaders.get_mut(&server) else { return };

        for timer in leader.timers.values_mut().filter(|timer| timer.is_due()) {
            timer.quiet -= 1;
        }
    }
}

fn execute(timers: &mut Map<Key, Timer>, position: Position, entry: Entry) {
    match entry {
        Entry::Start(key, timeout) => {
            timers.insert(key, Timer { since: position, timeout, quiet: 0 });
        }
        Entry::Cancel(key) | Entry::Expire(key) => {
            timers.remove(&key);
        }
        Entry::Lead(_) | Entry::Seal => {}
    }
}
