//! Runs a server's [`Agent`] on an application host, without a log. The local catalog holds only this host,
//! and the agent's proposals are executed at once.

use crate::catalog::{
    self, Catalog, Check, Member, Name, Operation, Outcome, Record, Refusal, SERVER_CHECK, Service, Status,
    Target, Transaction,
};
use crate::node::agent::Agent;
use crate::node::agent::host::Host;
use crate::node::entry::ProposerId;
use crate::node::heartbeat::Heartbeats;
use crate::node::proposer::Proposer;
use crate::node::{Config, Node, State};
use crate::paxos::Ballot;
use quorate_machine::{Effects, NodeId};
use smol_str::StrExt;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The maximum number of service instances and checks on one host. `MAX_WEIGHT` limits their total size in
/// bytes. Both limits exist because a host's whole inventory must fit into one log entry.
const MAX_RECORDS: usize = 4096;
const MAX_WEIGHT: u64 = 8 << 20;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Local {
    pub(super) agent: Agent,
    config: Config,
    /// Holds the local catalog. The rest of the state is unused.
    state: State,
    index: u64,
    proposer: Proposer,
    heartbeats: Heartbeats,
    /// The instances and checks whose last registration came from a file.
    pub(super) declared: BTreeSet<Target>,
    /// The service instances whose tags were set on this host, and must still overwrite the tags in the
    /// cluster. Only instances with `tag_override` need this, because the cluster normally ignores the tags
    /// that a host sends for them. The key is the lower-case instance id, and the value is the local
    /// catalog's index when the tags were set.
    pub(super) retagged: BTreeMap<Name, u64>,
    /// The local catalog's index when an instance was last added to `retagged`. Raising this value makes the
    /// agent send the host's services and checks to the cluster again, even if they are unchanged.
    pub(super) last_retagged: u64,
    /// The replies and probes that the calling program has yet to take.
    pub(super) effects: Effects<Node>,
}

impl Local {
    /// Creates an agent without registrations. The indexes of its local catalog begin above `index`.
    pub(super) fn new(node: &catalog::Node, tick_ms: u32, index: u64) -> Local {
        let member = Member::new(node.clone(), Service::default(), 0);
        let mut local = Local {
            agent: Agent { must_join: false, ..Agent::new(member.into(), None) },
            config: Config { tick_ms, ..Config::new(1) },
            state: State::default(),
            index: index.max(1),
            proposer: Proposer::new(ProposerId { node: NodeId(0), disk: 0, start: 0 }),
            heartbeats: Heartbeats::always_ready(),
            declared: BTreeSet::new(),
            retagged: BTreeMap::new(),
            last_retagged: 0,
            effects: Effects::default(),
        };

        let alive = Check::new(&node.name, SERVER_CHECK, "", Status::Passing);
        // Ignore the error. It occurs only for a catalog node without a name, and every later registration
        // then fails too.
        let _ = local.execute(&vec![Operation::put(node.clone()), Operation::put(alive)].into());
        local
    }

    pub(super) fn catalog(&self) -> &Catalog {
        self.state.catalog()
    }

    pub(super) fn node(&self) -> &Arc<catalog::Node> {
        &self.agent.member.node
    }

    /// Calls `step` with the agent, and then executes the agent's proposals on the local catalog.
    pub(super) fn run(&mut self, step: impl FnOnce(&mut Agent, &mut Host)) {
        self.with_host(step);
        self.with_host(Agent::advance);

        while let Some((connection, transaction)) = self.proposer.take_transaction() {
            let outcome = self.execute(&transaction);
            if outcome.is_ok() {
                for target in targets(&transaction.operations) {
                    self.declared.remove(&target);
                }
                self.retag(overridable(&transaction.operations).map(|service| &service.id));
            }
            self.with_host(|agent, host| agent.report_outcome(connection, Some(outcome), host));
        }
    }

    pub(super) fn retag<'i>(&mut self, ids: impl IntoIterator<Item = &'i Name>) {
        for id in ids {
            self.retagged.insert(id.to_ascii_lowercase_smolstr(), self.index);
            self.last_retagged = self.index;
        }
    }

    /// Executes a transaction on the local catalog. Refuses a registration that would exceed `MAX_RECORDS` or
    /// `MAX_WEIGHT`.
    pub(super) fn execute(&mut self, transaction: &Transaction) -> Outcome {
        let registers =
            |operation: &Operation| matches!(operation, Operation::Put(..) | Operation::Define(_));
        if transaction.operations.iter().any(registers) {
            let mut after = self.catalog().clone();
            after.execute(self.index + 1, transaction, &mut Vec::new())?;
            if after.weight() > MAX_WEIGHT || after.records_of(&self.node().name).len() > MAX_RECORDS {
                return Err(vec![(0, Refusal::HostFull)]);
            }
        }
        self.execute_without_limit(transaction)
    }

    pub(super) fn execute_without_limit(&mut self, transaction: &Transaction) -> Outcome {
        self.index += 1;
        let mut changes = Vec::new();
        let outcome = self.state.catalog.execute(self.index, transaction, &mut changes);
        self.with_host(|agent, host| agent.follow(&changes, host));
        outcome
    }

    fn with_host(&mut self, step: impl FnOnce(&mut Agent, &mut Host)) {
        let mut host = Host {
            config: &self.config,
            state: &self.state,
            catalog: self.state.catalog(),
            index: self.index,
            first_index: 1,
            leads: false,
            leadership: (0, Ballot::ZERO),
            proposer: &mut self.proposer,
            heartbeats: &mut self.heartbeats,
            effects: &mut self.effects,
        };
        step(&mut self.agent, &mut host);
    }
}

/// The service instances that `operations` register with `tag_override` set.
pub(super) fn overridable(operations: &[Operation]) -> impl Iterator<Item = &Arc<Service>> {
    operations.iter().filter_map(|operation| match operation {
        Operation::Put(Record::Service(service), _) if service.tag_override => Some(service),
        _ => None,
    })
}

/// The keys of the records that these operations register.
pub(super) fn targets(operations: &[Operation]) -> impl Iterator<Item = Target> {
    operations.iter().filter_map(|operation| match operation {
        Operation::Put(record, _) => Some(record.target()),
        Operation::Define(check) => Some(Target::Check(check.node.clone(), check.id.clone())),
        _ => None,
    })
}
