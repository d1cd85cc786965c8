//! Read-only views of the agent and of its log entries, for the model checks.

use super::timers::STALLED;
use crate::catalog::{Name, Status, Timer, Transaction};
use crate::node::entry::{Command, Entry, EntryKind};
use crate::node::{Message, Node, State};
use crate::paxos::Value;
use quorate_machine::NodeId;
use std::collections::{BTreeMap, BTreeSet};

/// The state of an agent's timers and health monitors, between two inputs.
#[doc(hidden)]
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[non_exhaustive]
pub struct AgentStatus {
    /// The term number under which this agent runs the timers for sessions, lock-delays and liveness; `None`
    /// if it is not running them. Only the leader's agent runs those timers.
    pub term: Option<u32>,
    /// The timers that the agent is running, and that have not elapsed yet.
    pub timers: BTreeSet<Timer>,
    /// The status of each running check, according to its probes.
    pub monitors: BTreeMap<Name, Status>,
    /// The running checks for which the agent has proposed a result.
    pub reported: BTreeSet<Name>,
}

impl Node {
    /// The state of the agent's timers and health monitors. It is empty until the agent is started.
    #[doc(hidden)]
    pub fn agent_status(&self) -> AgentStatus {
        let mut status = AgentStatus::default();
        let Some(agent) = &self.agent else { return status };

        status.term = agent.term.as_ref().filter(|_| agent.leads).map(|term| term.number);
        for countdown in self.state.catalog().countdowns() {
            if agent.is_waiting_for(&countdown.timer) {
                status.timers.insert(countdown.timer.clone());
            }
        }

        for (id, health, has_reported) in agent.monitors.statuses() {
            status.monitors.insert(id.clone(), health);
            if has_reported {
                status.reported.insert(id.clone());
            }
        }
        status
    }
}

impl State {
    /// Returns the proposing node and the catalog transaction of `value`, which is assumed to be the next log
    /// entry. Returns `None` for any other entry, and for a duplicate or out-of-order command.
    #[doc(hidden)]
    pub fn transaction_of<'v>(&self, value: &'v Value<Entry>) -> Option<(NodeId, &'v Transaction)> {
        let Value::Command(Entry(EntryKind::Client { proposal, .. })) = value else { return None };
        let Command::Catalog(transaction) = &*proposal.command else { return None };

        let is_next = self.next_sequence(proposal.proposer) == Some(proposal.sequence);
        is_next.then_some((proposal.proposer.node, transaction))
    }
}

impl Message {
    /// Whether this message is a heartbeat that keeps its sender listed as alive in the catalog. A heartbeat
    /// with the `STALLED` mark does not count, because the sender's health checks are paused.
    #[doc(hidden)]
    pub fn is_sign_of_life(&self) -> bool {
        crate::node::inspect::reported(self).is_some_and(|sessions| !sessions.contains(&STALLED))
    }
}
