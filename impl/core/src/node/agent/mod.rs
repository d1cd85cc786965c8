//! The node's service for Consul's clients. Each server is one node of the [catalog](crate::catalog), and that node's agent.
//!
//! * The catalog stays unused until its first request, and until every voter is known to read its entries. So a rolling upgrade works,
//!   and a cluster with only ZooKeeper's clients never writes such an entry. From then on every server joins the catalog.
//! * The agent's clock counts only the ticks at which the node is ready. Clients can renew nothing without a quorum, so such time must
//!   not expire their sessions and checks. Nobody runs the checks meanwhile, so the node's heartbeats do not keep it alive in the
//!   catalog.
//!
//! `Host` is the agent's view of its node. The node is *ready* while it is in contact with a quorum. A request is
//! *held* until the node is ready and has joined the catalog. A *monitor* runs the probes of one check.
//!
//! | file | what it holds |
//! |---|---|
//! | `host.rs` | what the agent exchanges with its node |
//! | `requests.rs`, `watches.rs`, `blocking.rs` | reads and writes; watches; the loop of a blocking query |
//! | `timers.rs`, `probes.rs` | waits for the catalog's timers; runs this node's checks |
//! | `results.rs` | renews and voids the results of checks |
//! | `standalone/`, `hosts.rs` | this agent on an application host; what a server does for it |
//! | `term.rs` | voids the expiries of a deposed leader |
//! | `inspect.rs` | what the checks read |

pub(super) mod blocking;
mod host;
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
    /// Whether each peer that has connected can read the catalog's entries.
    pub(super) support: BTreeMap<NodeId, bool>,
    /// Whether a join must be proposed, and whether one is not yet executed.
    must_join: bool,
    is_joining: bool,
    /// The requests that wait until the node is ready and has joined.
    held: BTreeMap<Connection, CatalogRequest>,
    /// The reads that wait for the leader's confirmation.
    confirming: BTreeMap<Connection, CatalogRequest>,
    /// The transactions that wait for their entries.
    proposed: BTreeSet<Connection>,
    /// The inventories of which only a part was proposed, each with the outcome that its host gets after that entry.
    #[serde(default)]
    trimmed: BTreeMap<Connection, Outcome>,
    /// From a restart until the node is ready: the catalog after the entries on its disk that are not known to be chosen. The node
    /// may have served them before.
    #[serde(default)]
    unconfirmed: Option<Catalog>,
    watches: Watches,
    clock: u64,
    /// Whether `timers` has those of a leader.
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

    /// Lets the agent do what has become due, and proposes the entries of its term. Runs at the end of each input.
    pub(super) fn advance_agent(&mut self, effects: &mut Effects<Node>) {
        self.with_agent(effects, Agent::advance);

        let Some(mut agent) = self.agent.take() else { return };
        if let Some(term) = &mut agent.term {
            term.flush(self.clock_ms, |entry| self.submit(entry));
        }
        self.agent = Some(agent);
        self.drain_log(effects);
    }

    /// The sessions of a heartbeat, behind [`STALLED`] if the agent's clock stands still.
    pub(super) fn mark_if_stalled(&self, sessions: Batch<SessionId>) -> Batch<SessionId> {
        if self.agent.is_none() || self.is_ready() {
            return sessions;
        }
        std::iter::once(STALLED).chain(sessions.iter().copied()).collect()
    }

    /// The catalog if every entry that this node holds were chosen; `None` if it holds none that it has not executed.
    fn unconfirmed_catalog(&self) -> Option<Catalog> {
        let mut state = self.state.clone();
        let slots = self.replica.durable().log.iter_from(state.applied().0);
        for (_, value) in slots.map_while(|(_, held)| held) {
            state.apply(value);
        }
        (state.applied() > self.state.applied()).then_some(state.catalog)
    }

    /// Runs `step` if the agent was started.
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
            is_reconfigured: state.configuration() > 0,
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
            unconfirmed,
            watches: Watches::default(),
            clock: 0,
            leads: false,
            term: None,
            timers: Deadlines::default(),
            monitors: Monitors::default(),
        }
    }

    /// Rebuilds the timers and monitors from the whole catalog, and answers the watches whose results may have changed.
    /// Used when the single changes are unknown: at the start, and after a snapshot.
    pub(super) fn reload(&mut self, host: &mut Host) {
        self.rejoin_unless_alive(host);

        self.timers = Deadlines::default();
        for countdown in host.catalog.countdowns() {
            self.schedule(&countdown.timer, host);
        }

        self.reload_monitors(host);
        self.watches.wake_changed(host);
    }

    /// Wakes the watches, and updates the timers and monitors, that the changes of one entry affect.
    pub(super) fn follow(&mut self, changes: &[Change], host: &mut Host) {
        for change in changes {
            match change {
                Change::Topic(topic) => self.watches.wake(topic, host),
                Change::Timer(timer) => self.schedule(timer, host),
                Change::Check(node, id) if self.is_own_node(node) => {
                    // The changed check may be the one by which the leader reports this server as failed.
                    self.rejoin_unless_alive(host);
                    self.update_monitor(id, host);
                }
                Change::Check(..) => {}
            }
        }
    }

    /// Replies to the client whose transaction was executed, or completes the agent's own join.
    /// `outcome` is `None` if the command arrived in a snapshot.
    pub(super) fn report_outcome(
        &mut self,
        connection: Connection,
        outcome: Option<Outcome>,
        host: &mut Host,
    ) {
        if self.proposed.remove(&connection) {
            host.reply(connection, outcome.map_or(CatalogReply::Interrupted, CatalogReply::Executed));
        } else if let Some(refused) = self.trimmed.remove(&connection) {
            let outcome = outcome.map(|outcome| outcome.and(refused));
            host.reply(connection, outcome.map_or(CatalogReply::Interrupted, CatalogReply::Executed));
        } else if connection.client == host.proposer.id.node && connection.number == JOIN {
            self.is_joining = false;
        }
    }

    /// Joins the catalog if that is due, or else begins the held requests.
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

    /// The first join puts the catalog in use, so it waits for a request, and until every member can read it.
    fn may_join(&self, host: &Host) -> bool {
        host.catalog.is_used() || (!self.held.is_empty() && self.unsupported_member(host).is_none())
    }

    /// Advances the agent's clock and fires its timers. Without a quorum, it interrupts the watches that need one instead.
    pub(super) fn tick(&mut self, host: &mut Host) {
        if !host.heartbeats.is_ready() {
            self.watches.interrupt(host);
            // The leader may be about to report this server. A join voids that report, or follows it, before any new session opens.
            self.must_join |= self.member.timeout_ms > 0;
            return;
        }

        // This leader may be isolated, and must not take the others' silence for their failure.
        if host.leads && host.heartbeats.is_overdue() {
            return;
        }

        self.clock += 1;
        self.propose_elapsed(host);
        self.run_monitors(host);

        // The first join waits for that member's upgrade, so refuse the requests that wait for the join.
        if !host.catalog.is_used()
            && let Some(member) = self.unsupported_member(host)
        {
            for connection in std::mem::take(&mut self.held).into_keys() {
                host.reply(connection, CatalogReply::Unsupported(member));
            }
        }
    }

    /// A member that may be unable to read the catalog's entries. An observer that has never connected does not count: no quorum needs it.
    fn unsupported_member(&self, host: &Host) -> Option<NodeId> {
        // Every release that can change the membership also has the catalog.
        if host.is_reconfigured {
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

    /// Schedules a join unless the catalog lists this server as alive.
    fn rejoin_unless_alive(&mut self, host: &Host) {
        let check = host.catalog.check(&self.member.node.name, SERVER_CHECK);
        if check.is_none_or(|check| check.status != Status::Passing) {
            self.must_join = true;
        }
    }
}
