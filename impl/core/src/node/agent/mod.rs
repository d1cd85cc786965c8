//! The node's service for Consul clients. Each server appears in the [catalog](crate::catalog) as one catalog
//! node, and acts as the Consul agent of that catalog node.
//!
//! * The first catalog entry is written to the log only after two things have happened: a catalog request has
//!   arrived, and every voter is known to support such entries. So rolling upgrades work, and a cluster with
//!   only ZooKeeper clients never writes a catalog entry. Once the catalog is in use, every server registers
//!   itself there by proposing a *join*.
//! * The agent's clock advances only while the node is ready. Clients cannot renew sessions or TTL checks
//!   without a quorum, so time without a quorum must not expire them. The node's health checks are also
//!   paused during that time, so their results go stale. So the leader may mark such a node as failed in the
//!   catalog, even if its heartbeats still arrive.
//!
//! `Host` is the agent's view of its node. The node is *ready* while it is in contact with a quorum. A
//! request is *held* until the node is ready and has joined the catalog. A *monitor* runs the probes of one
//! check.
//!
//! | file | what it holds |
//! |---|---|
//! | `host.rs` | the agent's view of its node |
//! | `requests.rs`, `watches.rs`, `blocking.rs` | reads and writes; watches; the loop of a blocking query |
//! | `timers.rs`, `probes.rs` | runs the catalog's timers; runs this node's checks |
//! | `results.rs` | renews and invalidates the results of checks |
//! | `standalone/`; `hosts.rs`, `host_updates.rs` | the agent on an application host; the server's side of its protocol |
//! | `term.rs` | keeps the timer expiries that a deposed leader proposed from taking effect |
//! | `inspect.rs` | read-only views for the model checks |

pub(super) mod blocking;
mod host;
mod host_updates;
mod hosts;
pub(super) mod inspect;
mod probes;
mod requests;
mod results;
pub(super) mod standalone;
mod term;
mod timers;
mod watches;

use super::Node;
use super::catalog_message::{CatalogReply, CatalogRequest};
use super::deadlines::Deadlines;
use crate::batch::Batch;
use crate::catalog::{Catalog, Change, Member, Operation, Outcome, SERVER_CHECK, Status, Timer};
use crate::lock::SessionId;
use host::{Host, JOIN};
use host_updates::Updates;
use probes::Monitors;
use quorate_machine::{Connection, Effects, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use term::Term;
use timers::STALLED;
use watches::Watches;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Agent {
    member: Arc<Member>,
    /// For each peer that has connected: whether its release can read the catalog's log entries.
    pub(super) support: BTreeMap<NodeId, bool>,
    /// Whether the agent must still propose a `Join`, which registers this server in the catalog.
    /// `is_joining` is true while a proposed `Join` is not yet executed.
    must_join: bool,
    is_joining: bool,
    /// The requests that wait until the node is ready and has joined the catalog.
    held: BTreeMap<Connection, CatalogRequest>,
    /// The reads that wait for the leader to confirm that this node's state is up to date.
    confirming: BTreeMap<Connection, CatalogRequest>,
    /// The connections whose transactions are proposed but not yet executed.
    proposed: BTreeSet<Connection>,
    /// The quota refusals that are yet to be sent to host agents, by connection. If a host's update exceeds
    /// the quota, the server proposes only the changes that add no data, and sends the refusal once those
    /// changes are executed.
    #[serde(default)]
    trimmed: BTreeMap<Connection, Outcome>,
    #[serde(default)]
    updates: Updates,
    /// A copy of the catalog, built at startup, that includes the log entries on disk that are not known to
    /// be chosen. The node may have served reads from those entries before it restarted. So until the node is
    /// ready, a read waits if this copy has a newer result than the node's actual catalog.
    #[serde(default)]
    unconfirmed: Option<Catalog>,
    watches: Watches,
    clock: u64,
    /// Whether the agent is running the timers that only the leader runs (for sessions, lock-delays and
    /// liveness), in addition to the timers of its own checks.
    leads: bool,
    #[serde(default)]
    term: Option<Term>,
    timers: Deadlines<Timer>,
    monitors: Monitors,
}

impl Node {
    /// Starts the agent, or passes a client's request to it.
    pub(super) fn call_agent(
        &mut self,
        connection: Connection,
        request: CatalogRequest,
        effects: &mut Effects<Node>,
    ) {
        match request {
            CatalogRequest::Start(member) if self.agent.is_none() => {
                self.agent = Some(Box::new(Agent::new(member, self.unconfirmed_catalog())));
                self.with_agent(effects, Agent::reload);
            }
            // A repeated `Start` also arrives here, and the agent ignores it.
            request => self.with_agent(effects, |agent, host| agent.call(connection, request, host)),
        }
    }

    /// Runs the agent's pending work and, on a leader, proposes its queued timer expiries. Called at the end
    /// of each input.
    pub(super) fn advance_agent(&mut self, effects: &mut Effects<Node>) {
        self.with_agent(effects, Agent::advance);

        let Some(mut agent) = self.agent.take() else { return };
        if let Some(term) = &mut agent.term {
            term.flush(self.clock_ms, |entry| self.submit(entry));
        }
        self.agent = Some(agent);
        self.drain_log(effects);
    }

    /// Prepends [`STALLED`] to a heartbeat's list of session ids if the agent is paused because the node is
    /// not ready. The leader then does not count this server as alive in the catalog.
    pub(super) fn mark_if_stalled(&self, sessions: Batch<SessionId>) -> Batch<SessionId> {
        if self.agent.is_none() || self.is_ready() {
            return sessions;
        }
        std::iter::once(STALLED).chain(sessions.iter().copied()).collect()
    }

    /// The catalog as it would be if every entry stored on this node were chosen; `None` if there are no
    /// unexecuted entries to apply.
    fn unconfirmed_catalog(&self) -> Option<Catalog> {
        let mut state = self.state.clone();
        let slots = self.replica.durable().log.iter_from(state.applied().0);
        for (_, value) in slots.map_while(|(_, held)| held) {
            state.apply(value);
        }
        (state.applied() > self.state.applied()).then_some(state.catalog)
    }

    /// Calls `step` with the agent and its view of the node. Does nothing if the agent was not started.
    pub(super) fn with_agent(
        &mut self,
        effects: &mut Effects<Node>,
        step: impl FnOnce(&mut Agent, &mut Host),
    ) {
        let leads = self.active_term().is_some();
        let leadership = (self.state.configuration(), self.replica.promised());
        let Node { agent: Some(agent), config, state, proposer, heartbeats, .. } = self else { return };

        let mut host = Host {
            config,
            state,
            catalog: state.catalog(),
            index: state.zxid().0,
            first_index: state.zxid().0 - state.applied().0 + 1,
            leads,
            leadership,
            proposer,
            heartbeats,
            effects,
        };
        step(agent, &mut host);
    }
}

impl Agent {
    /// An agent that has yet to join the catalog as `member`.
    fn new(member: Arc<Member>, unconfirmed: Option<Catalog>) -> Agent {
        Agent {
            member,
            support: BTreeMap::new(),
            must_join: true,
            is_joining: false,
            held: BTreeMap::new(),
            confirming: BTreeMap::new(),
            proposed: BTreeSet::new(),
            trimmed: BTreeMap::new(),
            updates: Updates::default(),
            unconfirmed,
            watches: Watches::default(),
            clock: 0,
            leads: false,
            term: None,
            timers: Deadlines::default(),
            monitors: Monitors::default(),
        }
    }

    /// Rebuilds the timers and health monitors from the whole catalog, and answers the watches whose results
    /// may have changed. Used when the individual changes are unknown: at startup, and after installing a
    /// snapshot.
    pub(super) fn reload(&mut self, host: &mut Host) {
        self.rejoin_unless_alive(host);

        self.timers = Deadlines::default();
        for countdown in host.catalog.countdowns() {
            self.schedule(&countdown.timer, host);
        }

        self.reload_monitors(host);
        self.watches.wake_changed(host);
        self.updates.note_unknown_changes();
    }

    /// Applies the catalog changes of one executed entry: wakes the affected watches, and updates the
    /// affected timers and monitors.
    pub(super) fn follow(&mut self, changes: &[Change], host: &mut Host) {
        for change in changes {
            match change {
                Change::Topic(topic) => {
                    self.watches.wake(topic, host);
                    self.updates.note_change(topic, host.index);
                }
                Change::Timer(timer) => self.schedule(timer, host),
                Change::Check(node, id) if self.is_own_node(node) => {
                    // The changed check may be this server's liveness check, which the leader sets to
                    // critical when it considers the server failed.
                    self.rejoin_unless_alive(host);
                    self.update_monitor(id, host);
                }
                Change::Check(..) => {}
            }
        }
    }

    /// Replies to the client whose transaction was executed, or records that this server's own `Join` was
    /// executed. `outcome` is `None` if the node skipped the command's entry by installing a snapshot, and so
    /// does not know the result.
    pub(super) fn report_outcome(
        &mut self,
        connection: Connection,
        outcome: Option<Outcome>,
        host: &mut Host,
    ) {
        if self.proposed.remove(&connection) {
            host.reply(connection, outcome.map_or(CatalogReply::Interrupted, CatalogReply::Executed));
        } else if let Some((node, first_change)) = self.updates.remove(connection) {
            let reply = host_updates::finish(&node, first_change, outcome, host);
            host.reply(connection, reply);
        } else if let Some(refused) = self.trimmed.remove(&connection) {
            let outcome = outcome.map(|outcome| outcome.and(refused));
            host.reply(connection, outcome.map_or(CatalogReply::Interrupted, CatalogReply::Executed));
        } else if connection.client == host.proposer.id.node && connection.number == JOIN {
            self.is_joining = false;
        }
    }

    /// While the node is ready, proposes the `Join` that registers this server in the catalog, if one is
    /// needed. Once the server has joined, starts the requests that were waiting.
    fn advance(&mut self, host: &mut Host) {
        self.follow_role(host);
        if !host.heartbeats.is_ready() {
            return;
        }

        self.unconfirmed = None;
        if self.is_joining {
            return;
        }

        if !self.must_join {
            for (connection, request) in std::mem::take(&mut self.held) {
                self.begin(connection, request, host);
            }
        } else if self.may_join(host) {
            self.must_join = false;
            self.is_joining = true;
            self.void_results_if_failed(host);
            host.propose(JOIN, vec![Operation::Join(host.proposer.id.node, Arc::clone(&self.member))]);
        }
    }

    /// Whether this server may propose the `Join` that registers it in the catalog. The cluster's first
    /// `Join` writes the first catalog entry to the log, so it waits until a client needs the catalog and
    /// every member supports it.
    fn may_join(&self, host: &Host) -> bool {
        host.catalog.is_used() || (!self.held.is_empty() && self.unsupported_member(host).is_none())
    }

    /// Advances the agent's clock and fires its timers. Without a quorum, the clock is paused, and all
    /// watches are interrupted, except those that allow stale results.
    pub(super) fn tick(&mut self, host: &mut Host) {
        if !host.heartbeats.is_ready() {
            self.watches.interrupt(host);
            // Register this server again with a `Join` once the quorum is back. The leader may already have
            // proposed an entry that marks this server as failed and ends its catalog sessions. That entry
            // either executes before the `Join`, or is made obsolete by the `Join`. In both cases, the entry
            // cannot end a session that is opened after the `Join`.
            self.must_join |= self.member.timeout_ms > 0;
            return;
        }

        // Pause the agent's clock if this node leads, but no quorum has confirmed its leadership for
        // `ready_ticks`. Such a leader may be partitioned, and must not mark the other servers as failed just
        // because it cannot hear them.
        if host.leads && host.heartbeats.is_overdue() {
            return;
        }

        self.clock += 1;
        self.propose_elapsed(host);
        self.run_monitors(host);

        // If a member does not support the catalog, no catalog entry can be written until that member is
        // upgraded. Refuse the waiting requests instead of holding them that long.
        if !host.catalog.is_used()
            && let Some(member) = self.unsupported_member(host)
        {
            for connection in std::mem::take(&mut self.held).into_keys() {
                host.reply(connection, CatalogReply::Unsupported(member));
            }
        }
    }

    /// Returns a member that may be unable to read the catalog's entries. An observer that has never
    /// connected is ignored, because no quorum depends on it.
    fn unsupported_member(&self, host: &Host) -> Option<NodeId> {
        // The catalog is older than membership changes and than format 1. So all members of a cluster that has
        // used either support it, and so do those of a cluster that a later release has founded.
        if host.state.configuration() > 0 || host.state.format() >= 1 || host.config.is_new_cluster {
            return None;
        }

        let log = &host.config.log;
        let is_supported = |peer: NodeId| match self.support.get(&peer) {
            Some(is_supported) => *is_supported,
            None => !log.members().votes(peer),
        };

        let mut members = (0..log.replicas + log.observers).map(NodeId);
        members.find(|member| *member != host.proposer.id.node && !is_supported(*member))
    }

    fn is_own_node(&self, node: &str) -> bool {
        self.member.node.name.eq_ignore_ascii_case(node)
    }

    /// Schedules a `Join`, which registers this server again, unless the catalog lists this server as alive.
    fn rejoin_unless_alive(&mut self, host: &Host) {
        let check = host.catalog.check(&self.member.node.name, SERVER_CHECK);
        if check.is_none_or(|check| check.status != Status::Passing) {
            self.must_join = true;
        }
    }
}
