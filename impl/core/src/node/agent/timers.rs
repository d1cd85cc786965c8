//! Runs the catalog's timers. Each agent runs the timers of its own checks. The leader's agent also runs
//! those for sessions, lock-delays, and the liveness of servers and hosts.
//!
//! An agent starts a timer with its full duration when it executes the entry that starts the timer, or when
//! it becomes responsible for the timer. So a timer may elapse late, but never early.
//!
//! A *countdown* is the catalog's record of a running timer. A timer's *owner* is the catalog node whose
//! agent runs it, and the leader runs the timers that have no owner. `Host` is the agent's view of its node.

use super::Agent;
use super::host::{Host, UNANSWERED};
use super::term::Term;
use crate::catalog::{Name, Operation, Timer};
use crate::lock::SessionId;
use quorate_machine::NodeId;

/// A pseudo session id. A node puts it first in a heartbeat's list of session ids to say that its health
/// checks are paused. No real session has this id, so older releases accept it without harm.
pub(super) const STALLED: SessionId = SessionId(0);

/// The name of the catalog node whose agent runs the timer; `None` if the leader runs it.
fn owner(timer: &Timer) -> Option<&Name> {
    match timer {
        Timer::Ttl(node, _) | Timer::Critical(node, _) => Some(node),
        Timer::Session(_) | Timer::LockDelay(_) | Timer::Server(_) => None,
        Timer::Host(_) | Timer::FailedHost(_) => None,
    }
}

impl Agent {
    /// Restarts the timer with its full duration, if the catalog lists it as running and this agent is
    /// responsible for it. Otherwise cancels the timer.
    pub(super) fn schedule(&mut self, timer: &Timer, host: &Host) {
        // A leader must record its term number in the log before it runs a timer. Propose that entry here
        // rather than at the election, so that a leader without timers writes no such entry.
        if let Some(term) = &mut self.term
            && owner(timer).is_none()
        {
            term.open();
        }

        let is_responsible = match owner(timer) {
            Some(node) => self.is_own_node(node),
            None => self.leads,
        };
        let countdown = if is_responsible { host.catalog.countdown(timer) } else { None };
        let Some(countdown) = countdown else {
            self.timers.remove(timer);
            return;
        };

        let mut ticks = host.ticks(countdown.ms);
        // Make a server's failure timer longer than `ready_ticks`. A partitioned leader pauses its timers
        // after `ready_ticks`, and that must happen before any failure timer elapses. Otherwise that leader
        // would propose to mark healthy servers as failed, and the next leader could still commit those
        // proposals.
        if let Timer::Server(_) = timer {
            ticks = ticks.max(u64::from(host.config.ready_ticks) + 1);
        }

        // Add one tick, because the current tick may be almost over and a timer must never elapse early.
        self.timers.set(timer.clone(), ticks.saturating_add(self.clock + 1));
    }

    /// Whether this agent is running the timer, and the timer has not elapsed yet.
    pub(super) fn is_waiting_for(&self, timer: &Timer) -> bool {
        self.timers.get(timer).is_some_and(|deadline| deadline > self.clock)
    }

    /// Starts the timers that only the leader runs, once the entry that records this node's term number is
    /// executed. Stops them when the node no longer leads.
    pub(super) fn follow_role(&mut self, host: &Host) {
        let leadership = host.leads.then_some(host.leadership);
        if self.term.as_ref().map(|term| term.leadership) != leadership {
            self.term = leadership.map(|leadership| Term::new(leadership, host.state));
            self.leads = false;
        } else if !self.leads && self.term.as_ref().is_some_and(|term| term.number == host.state.timer_term())
        {
            self.leads = true;
        } else {
            return;
        }

        for countdown in host.catalog.countdowns() {
            if owner(&countdown.timer).is_none() {
                self.schedule(&countdown.timer, host);
            }
        }
    }

    /// Restarts a server's failure timer when its heartbeat arrives, unless the heartbeat is marked `STALLED`
    /// or the timer has already elapsed.
    pub(in crate::node) fn note_heartbeat(&mut self, server: NodeId, sessions: &[SessionId], host: &Host) {
        let timer = Timer::Server(server);
        if sessions.first() != Some(&STALLED) && self.is_waiting_for(&timer) {
            self.schedule(&timer, host);
        }
    }

    /// Proposes the expiries that are due: one transaction for the timers of this node's checks, and one for
    /// the leader's timers.
    pub(super) fn propose_elapsed(&mut self, host: &mut Host) {
        let mut of_checks = Vec::new();
        let mut of_leader = Vec::new();
        while of_checks.len() + of_leader.len() < host.config.reaps_per_tick as usize
            && let Some(timer) = self.timers.first_due(self.clock)
        {
            self.timers.remove(&timer);
            if let Some(countdown) = host.catalog.countdown(&timer) {
                let elapsed = if owner(&timer).is_some() { &mut of_checks } else { &mut of_leader };
                elapsed.push(Operation::Elapse(timer, countdown.since));
            }
        }

        if !of_checks.is_empty() {
            host.propose(UNANSWERED, of_checks);
        }
        if let Some(term) = self.term.as_mut().filter(|_| !of_leader.is_empty()) {
            term.propose(of_leader);
        }
    }
}
