//! The program around an agent, as far as the checks need it: it starts the agent with the node, keeps the probes in flight, and drives
//! the core's [`BlockingRead`]. It describes each input of the node as a [`Step`].
//!
//! A world's clients can send only the node's messages, so [`blocking`], [`give_up`] and [`probed`] encode three events of the program as
//! requests that no real client makes.

use quorate_core::catalog::{Catalog, Found, Member, Name, Operation, Query, Status, Transaction};
use quorate_core::node::{
    AgentStatus, BlockingRead, CatalogReply, CatalogRequest, Consistency, Entry, Message, Node, Notice,
    Probe, State, Timer, inspect,
};
use quorate_core::paxos::{self, Value};
use quorate_machine::{Connection, Effect, Effects, Input, Machine, NodeId};
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;

/// An index that no entry has.
const MARK: u64 = u64::MAX;

/// Marks the client id under which a request reaches the node. The request then outlives the connection that carried it.
const INNER: u16 = 0x4000;

/// A blocking query by a client that has seen this index.
pub(crate) fn blocking(query: Query, consistency: Consistency, seen: u64) -> CatalogRequest {
    CatalogRequest::Read { query, consistency, seen, cached: MARK }
}

/// The deadline of one of the server's unanswered requests passes.
pub(crate) fn give_up() -> CatalogRequest {
    CatalogRequest::Watch(Query::Nodes, Consistency::Stale, MARK)
}

/// One of the server's probes ends; `position` counts from the oldest in flight.
pub(crate) fn probed(position: u8, status: Status) -> CatalogRequest {
    let report = Operation::Report {
        node: Name::default(),
        check: Name::default(),
        defined: Some(position.into()),
        status,
        output: Name::default(),
    };
    CatalogRequest::Execute(vec![report].into(), Consistency::Default)
}

/// The digest of a response. Like `?passing`, it hides some changes of the result.
pub(crate) fn render(found: &Found) -> u64 {
    let mut visible = found.clone();
    visible.instances.retain(|instance| instance.status() == Status::Passing);
    BuildHasherDefault::<DefaultHasher>::new().hash_one(visible)
}

/// An input of the node, as it concerns the agent.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) enum Stimulus {
    /// The agent starts. The node holds these values behind those that it has executed.
    Start(Vec<Value<Entry>>),
    Tick,
    /// A heartbeat says that this server runs its checks.
    SignOfLife(NodeId),
    Request(Connection, CatalogRequest),
    Cancel(Connection),
    #[default]
    Other,
}

/// A server's catalog at one index.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub(crate) struct Version {
    pub(crate) index: u64,
    pub(crate) catalog: Catalog,
    pub(crate) is_snapshot: bool,
    /// The transaction that led to it, if this server proposed that.
    pub(crate) own: Option<Transaction>,
}

impl Version {
    fn of(state: &State) -> Version {
        Version { index: state.zxid().0, catalog: state.catalog().clone(), ..Version::default() }
    }
}

/// One input of a node, and what its agent did.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct Step {
    pub(crate) stimulus: Stimulus,
    /// The catalog before the input, and after each entry or snapshot.
    pub(crate) versions: Vec<Version>,
    pub(crate) replies: Vec<(Connection, CatalogReply)>,
    pub(crate) probes: Vec<Probe>,
    /// If the request begins a blocking query: the client's index.
    pub(crate) blocks_at: Option<u64>,
    /// The blocking queries that have returned, each with its index and response.
    pub(crate) returned: BTreeMap<Connection, (u64, u64)>,
    pub(crate) before: AgentStatus,
    pub(crate) after: AgentStatus,
    pub(crate) is_ready: bool,
    /// Whether the node leads, and has heard no quorum for the configured `ready_ticks`.
    is_overdue_leader: bool,
    pub(crate) leads: bool,
    pub(crate) has_proposals: bool,
}

impl Step {
    pub(crate) fn newest(&self) -> &Version {
        self.versions.last().expect("a step has the version before it")
    }

    /// Whether the agent's clock must advance.
    pub(crate) fn counts_tick(&self) -> bool {
        self.stimulus == Stimulus::Tick && self.is_ready && !self.is_overdue_leader
    }
}

impl fmt::Debug for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = f.debug_struct("Step");
        text.field("replies", &self.replies.len()).field("probes", &self.probes.len());
        text.field("timers", &self.after.timers).field("monitors", &self.after.monitors).finish()
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Shell {
    /// `None` until an agent whose server can fail is started. Until then, inputs and effects only pass through.
    member: Option<Arc<Member>>,
    /// The probes in flight, oldest first.
    pub(crate) probes: Vec<Probe>,
    /// The unanswered requests, and whether each is a watch.
    pub(crate) unanswered: BTreeMap<Connection, bool>,
    reads: BTreeMap<Connection, BlockingRead<u64>>,
}

fn call(connection: Connection, request: CatalogRequest) -> Input<Node> {
    Input::Message { from: connection.client, message: Message::CatalogCall(connection, request.into()) }
}

impl Shell {
    pub(crate) fn restarted(&self) -> Shell {
        Shell { member: self.member.clone(), ..Shell::default() }
    }

    /// Passes an input to the node, and then the requests that follow from it.
    ///
    /// # Panics
    /// If a blocking query makes requests for ever.
    pub(crate) fn drive(
        &mut self,
        node: &mut Node,
        input: Input<Node>,
        effects: &mut Effects<Node>,
    ) -> Vec<Step> {
        if let Input::Message { message: Message::CatalogCall(_, request), .. } = &input
            && let CatalogRequest::Start(member) = &**request
            && member.timeout_ms > 0
        {
            self.member = Some(Arc::clone(member));
        }
        let Some(member) = self.member.clone() else {
            node.handle(input, effects);
            return Vec::new();
        };

        let mut step = Step::default();
        let first = match input {
            Input::Start => {
                node.handle(input, effects);
                Some(call(Connection { client: NodeId(INNER), number: 0 }, CatalogRequest::Start(member)))
            }
            Input::Message { message: Message::CatalogCall(outer, request), .. } => {
                effects.send(outer.client, Message::Closed(outer));
                let inner = Connection { client: NodeId(INNER | outer.client.0), ..outer };
                self.decode(inner, *request, &mut step)
            }
            other => Some(other),
        };

        let mut inputs = VecDeque::from_iter(first);
        let mut steps = Vec::new();
        while let Some(input) = inputs.pop_front() {
            assert!(steps.len() < 1_000, "a blocking query spins");
            let was_ready = node.is_ready();
            let state = node.state().clone();
            step.stimulus = stimulus(node, &input);
            step.before = node.agent_status();

            let mut own = Effects::default();
            node.handle(input, &mut own);
            describe(node, state, own, &mut step, effects);
            self.follow(&mut step, &mut inputs);

            let step = std::mem::take(&mut step);
            let has_input = step.stimulus != Stimulus::Other || step.versions.len() > 1;
            let has_output = !step.replies.is_empty() || !step.probes.is_empty();
            if has_input || has_output || step.before != step.after || step.is_ready != was_ready {
                steps.push(step);
            }
        }
        steps
    }

    /// The node's input for a client's request.
    fn decode(
        &mut self,
        connection: Connection,
        request: CatalogRequest,
        step: &mut Step,
    ) -> Option<Input<Node>> {
        if let CatalogRequest::Execute(transaction, _) = &request
            && let [Operation::Report { defined: Some(position), status, .. }] = transaction.operations[..]
        {
            let probe = self.probes.remove((position as usize).checked_rem(self.probes.len())?);
            return Some(call(
                connection,
                CatalogRequest::Probed(probe, status, format!("{status:?}").into()),
            ));
        }

        match request {
            CatalogRequest::Read { query, consistency, seen, cached: MARK } => {
                let read = BlockingRead::new(query, consistency, seen);
                let first = read.request(0);
                self.reads.insert(connection, read);
                step.blocks_at = Some(seen);
                Some(call(connection, first))
            }
            CatalogRequest::Watch(_, _, MARK) => {
                let (late, _) = self.unanswered.pop_first()?;
                if let Some(result) = self.reads.remove(&late).and_then(BlockingRead::time_out) {
                    step.returned.insert(late, result);
                }
                Some(Input::Message { from: late.client, message: Message::Closed(late) })
            }
            other => Some(call(connection, other)),
        }
    }

    /// Records what a step has left in flight, and continues the blocking queries that it has answered.
    fn follow(&mut self, step: &mut Step, inputs: &mut VecDeque<Input<Node>>) {
        self.probes.extend(step.probes.iter().cloned());
        if let Stimulus::Request(connection, request) = &step.stimulus
            && !matches!(request, CatalogRequest::Probed(..))
        {
            self.unanswered.insert(*connection, matches!(request, CatalogRequest::Watch(..)));
        }

        for (connection, reply) in &step.replies {
            self.unanswered.remove(connection);
            let Some(mut read) = self.reads.remove(connection) else { continue };

            match reply {
                CatalogReply::Found(index, found) => {
                    if let Some(result) = read.receive(*index, render(found)) {
                        step.returned.insert(*connection, result);
                        continue;
                    }
                }
                CatalogReply::Interrupted if read.is_watching() => read.interrupt(),
                _ => continue,
            }
            inputs.push_back(call(*connection, read.request(0)));
            self.reads.insert(*connection, read);
        }
    }
}

fn stimulus(node: &Node, input: &Input<Node>) -> Stimulus {
    let Input::Message { from, message } = input else {
        return if matches!(input, Input::Timer(Timer::Tick)) { Stimulus::Tick } else { Stimulus::Other };
    };

    match message {
        Message::CatalogCall(_, request) if matches!(**request, CatalogRequest::Start(_)) => {
            let slots = node.replica().durable().log.iter_from(node.state().applied().0);
            Stimulus::Start(slots.map_while(|(_, held)| Some(held?.1.clone())).collect())
        }
        Message::CatalogCall(connection, request) => Stimulus::Request(*connection, (**request).clone()),
        Message::Closed(connection) if connection.client.0 >= INNER => Stimulus::Cancel(*connection),
        // A leader drops the check results of a peer that it has not audited. If the heartbeats of that peer counted,
        // its dead instances would stay healthy. ND-L2 and ND-L11 require that a sound peer is heard again.
        _ if message.is_sign_of_life() && inspect::listens_to(node, *from) => Stimulus::SignOfLife(*from),
        _ => Stimulus::Other,
    }
}

/// Describes in `step` what the node has done since it had `state`, and passes on its effects except the agent's replies.
fn describe(
    node: &Node,
    mut state: State,
    mut own: Effects<Node>,
    step: &mut Step,
    effects: &mut Effects<Node>,
) {
    step.versions.push(Version::of(&state));

    for effect in own.drain() {
        match &effect {
            Effect::Send { message: Message::CatalogReply(connection, reply), .. } => {
                step.replies.push((*connection, reply.clone()));
                continue;
            }
            Effect::Publish(Notice::Probe(probe)) => step.probes.push(probe.clone()),
            Effect::Publish(Notice::Log(paxos::Notice::Chosen { values, .. })) => {
                for value in values {
                    let proposed = state.transaction_of(value).filter(|(proposer, _)| *proposer == node.id());
                    let own = proposed.map(|(_, transaction)| transaction.clone());
                    state.apply(value);
                    step.versions.push(Version { own, ..Version::of(&state) });
                }
            }
            Effect::Publish(Notice::Log(paxos::Notice::Installed { .. })) => {
                let snapshot = node.replica().durable().snapshot.as_ref();
                state = snapshot.and_then(State::from_snapshot).expect("no scope damages a snapshot");
                step.versions.push(Version { is_snapshot: true, ..Version::of(&state) });
            }
            _ => {}
        }
        effects.push(effect);
    }

    step.after = node.agent_status();
    step.is_ready = node.is_ready();
    step.is_overdue_leader = inspect::is_overdue_leader(node);
    step.leads = node.leader() == Some(node.id()) && node.state().leader() == Some(node.id());
    step.has_proposals = node.pending() > 0;
}
