//! The leader's timers refine `clock`: those of sessions, lock-delays and servers. The model's term begins with the entry that voids the
//! expiries of earlier leaders. The timers of checks have no terms, and a rule judges them.

use super::event::{self, Appended, Event};
use crate::agent::findings::{Findings, Rule};
use crate::disk::Disk;
use crate::history::{History, Observer, Party};
use crate::server::digest;
use crate::server::shell::{Step, Stimulus, Version};
use quorate::world::Observation;
use quorate_core::catalog::{Countdown, Operation, Timer};
use quorate_machine::NodeId;
use quorate_model::lock::clock::timers::{Action, Entry, State, Timers};
use std::collections::{BTreeMap, BTreeSet};

fn is_leaders(timer: &Timer) -> bool {
    !matches!(timer, Timer::Ttl(..) | Timer::Critical(..))
}

fn is_owned_by(timer: &Timer, server: NodeId) -> bool {
    matches!(timer, Timer::Ttl(node, _) | Timer::Critical(node, _) if node.parse() == Ok(server.0))
}

/// Whether the operation must restart the timer, whatever the catalog records.
fn renews(operation: &Operation, timer: &Timer) -> bool {
    match (operation, timer) {
        (Operation::Renew(renewed), Timer::Session(id)) => renewed.eq_ignore_ascii_case(id),
        (Operation::Join(joined, _), Timer::Server(server)) => joined == server,
        (Operation::Report { node, check, .. }, Timer::Ttl(owner, id)) => {
            node == owner && check.eq_ignore_ascii_case(id)
        }
        _ => false,
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(in crate::agent) struct Countdowns {
    state: State,
    /// The actions for the present observation.
    actions: Vec<Action>,
    /// The ticks that each server must still wait for the countdowns of its checks.
    left: BTreeMap<(NodeId, Countdown), u64>,
    /// The running countdowns of checks for which their server has waited in full.
    waited: BTreeSet<Countdown>,
    pub(in crate::agent) findings: Findings,
}

impl Observer for Countdowns {
    type Model = Timers;

    const NAME: &'static str = "catalog-clock";

    fn concerns(seen: &Observation<Party>) -> bool {
        event::concerns(seen)
    }

    fn observe(&mut self, at: NodeId, seen: &Observation<Party>, history: &History) -> Vec<Action> {
        match event::event(seen, history) {
            Some(Event::Append(entry)) => self.append(&entry),
            Some(Event::Step(step)) => {
                self.step_leader(at.0, step);
                self.step_owner(at, step);
                self.compare(at, step);
            }
            Some(Event::Crash) => {
                self.step_down(at.0);
                self.left.retain(|(server, _), _| *server != at);
            }
            None => {}
        }
        std::mem::take(&mut self.actions)
    }

    fn abstraction(&self, _: &[&(Disk, ())], _: &History) -> State {
        self.state.clone()
    }
}

impl Countdowns {
    fn take(&mut self, action: Action) {
        self.state.record(action);
        self.actions.push(action);
    }

    fn append(&mut self, entry: &Appended) {
        let index = entry.after.zxid().0;
        let after = entry.after.catalog();

        if entry.after.timer_term() != entry.before.timer_term()
            && let Some(leader) = entry.after.leader()
        {
            self.take(Action::Order(index, Entry::Lead(leader.0)));
        }

        for old in entry.before.catalog().countdowns().filter(|old| after.countdown(&old.timer).is_none()) {
            if is_leaders(&old.timer) {
                let end = if entry.elapses(old) { Entry::Expire } else { Entry::Cancel };
                self.take(Action::Order(index, end(digest(&old.timer))));
            } else if entry.elapses(old) {
                let why = || format!("{old:?} elapses before its server has waited for it");
                self.findings.judge(Rule::Awaited, self.waited.contains(old), why);
            }
        }
        self.waited.retain(|countdown| after.countdown(&countdown.timer) == Some(countdown));

        for Countdown { timer, since, ms, .. } in after.countdowns() {
            if entry.operations.iter().any(|operation| renews(operation, timer)) {
                self.findings
                    .judge(Rule::Awaited, *since == index, || format!("a renewal leaves {timer:?} as it is"));
            }
            if *since == index && is_leaders(timer) {
                self.take(Action::Order(index, Entry::Start(digest(timer), *ms)));
            }
        }
    }

    fn step_down(&mut self, server: u16) {
        if self.state.leads(server) {
            self.take(Action::StepDown(server));
        }
    }

    fn step_leader(&mut self, server: u16, step: &Step) {
        let index = step.newest().index;
        if step.before.term != step.after.term {
            self.step_down(server);
            if step.after.term.is_some() {
                self.take(Action::TakeOver(server, index));
            }
            return;
        }

        if step.counts_tick() && self.state.leads(server) {
            self.take(Action::Tick(server));
            for timer in step.before.timers.difference(&step.after.timers).filter(|timer| is_leaders(timer)) {
                self.take(Action::Propose(server, digest(timer)));
            }
        }

        if let Stimulus::SignOfLife(sender) = step.stimulus {
            let key = digest(&Timer::Server(sender));
            if self.state.is_timing(server, key) {
                self.take(Action::Hear(server, key));
            }
        }

        if self.state.lags(server, index) {
            self.take(Action::Apply(server, index));
        }
    }

    fn step_owner(&mut self, server: NodeId, step: &Step) {
        if step.counts_tick() {
            for ((_, countdown), left) in self.left.iter_mut().filter(|((at, _), _)| *at == server) {
                if *left == 1 {
                    self.waited.insert(countdown.clone());
                }
                *left = left.saturating_sub(1);
            }
        }

        for Version { catalog, is_snapshot, .. } in &step.versions {
            let goes_on = |old: &Countdown| !is_snapshot && catalog.countdown(&old.timer) == Some(old);
            self.left.retain(|(at, countdown), _| *at != server || goes_on(countdown));

            // The first tick may follow the start at once, so it does not count.
            for countdown in catalog.countdowns().filter(|countdown| is_owned_by(&countdown.timer, server)) {
                self.left.entry((server, countdown.clone())).or_insert(countdown.ms + 1);
            }
        }
    }

    /// The agent must wait for exactly the timers that are its own and not due.
    fn compare(&mut self, server: NodeId, step: &Step) {
        for countdown in step.newest().catalog.countdowns() {
            let key = digest(&countdown.timer);
            let must_wait = match self.left.get(&(server, countdown.clone())) {
                Some(left) => *left > 0,
                None => self.state.is_timing(server.0, key) && self.state.due(server.0) != Some(key),
            };

            let waits = step.after.timers.contains(&countdown.timer);
            let fault =
                if waits { "waits, although it is due or another's," } else { "does not wait in full" };
            let why = || format!("server {server} {fault} for {countdown:?}");
            self.findings.judge(Rule::Awaited, waits == must_wait, why);
        }
    }
}
