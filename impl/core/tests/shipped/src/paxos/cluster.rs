//! A scripted cluster of replicas. Whenever a replica announces chosen values, the cluster asserts that they
//! agree with all earlier announcements.

use quorate_core::paxos::{
    Ballot, Chunk, Config, Durable, Entry, Message, Notice, Replica, ReplicaRole, Request, Response, Slot,
    TimerKind, Value, Write,
};
use quorate_machine::cluster::{self, History};
use quorate_machine::{Machine, NodeId};
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};

/// A message in flight.
pub type Envelope<S = ()> = (NodeId, NodeId, Message<u32, S>);

/// A machine that the test cluster can run: a bare replica, or a replica in a wrapper that captures snapshots.
pub trait Member:
    Machine<
        Config = Config,
        Message = Message<u32, <Self as Member>::Part>,
        Write = Write<u32, <Self as Member>::Part>,
        Durable = Durable<u32, <Self as Member>::Part>,
        Request = Request<u32>,
        Response = Response,
        Notice = Notice<u32>,
        TimerKind = TimerKind,
    >
{
    /// A chunk of a snapshot.
    type Part: Chunk;

    /// The machine's Paxos replica.
    fn replica(&self) -> &Replica<u32, Self::Part>;

    /// The values of the slots that a snapshot covers.
    fn restored(chunks: &[Self::Part]) -> Vec<Value<u32>>;
}

impl Member for Replica<u32> {
    type Part = ();

    fn replica(&self) -> &Replica<u32> {
        self
    }

    fn restored(_: &[()]) -> Vec<Value<u32>> {
        unreachable!("a bare replica captures no snapshots")
    }
}

/// A record of the notices that the replicas have published.
#[derive(Default)]
pub struct Announced {
    /// The values that each replica has announced since its last start, by slot.
    pub learned: Vec<Vec<Value<u32>>>,
    chosen: BTreeMap<u64, Value<u32>>,
    /// Each replica that abandoned a snapshot transfer, with the end slot of the new snapshot.
    pub restarted_transfers: Vec<(u16, Slot)>,
    /// The replicas that have stopped.
    pub stopped: Vec<u16>,
    /// The replicas that were admitted.
    pub admitted: Vec<u16>,
    /// Each `Notice::Refused`: the replica that lost a disk, the peer that reported the loss, and the lost
    /// disk's epoch.
    pub refused: Vec<(u16, u16, u64)>,
}

impl Announced {
    /// Asserts that `values`, which `node` announced for the slots from `first` on, agree with all earlier
    /// announcements.
    fn agree(&mut self, node: u16, first: u64, values: &[Value<u32>]) {
        for (slot, value) in (first..).zip(values) {
            let chosen = self.chosen.entry(slot).or_insert_with(|| value.clone());
            assert_eq!(chosen, value, "replica {node} differs at slot {slot}");
        }
    }

    fn choose(&mut self, node: u16, first: u64, values: &[Value<u32>]) {
        let upto = self.learned[usize::from(node)].len() as u64;
        assert_eq!(first, upto, "replica {node} announces every slot once and in order");
        self.agree(node, first, values);
        self.learned[usize::from(node)].extend(values.iter().cloned());
    }

    fn install(&mut self, node: u16, upto: u64, restored: Vec<Value<u32>>) {
        assert_eq!(
            upto,
            restored.len() as u64,
            "replica {node}: the snapshot must end at the announced slot"
        );
        assert!(
            self.learned[usize::from(node)].len() < restored.len(),
            "replica {node} installed an outdated snapshot"
        );
        self.agree(node, 0, &restored);
        self.learned[usize::from(node)] = restored;
    }
}

impl<M: Member> History<M> for Announced {
    fn started(&mut self, node: u16, disk: &M::Durable) {
        let at = usize::from(node);
        self.learned.resize(self.learned.len().max(at + 1), Vec::new());
        self.learned[at] = disk.snapshot.as_ref().map_or_else(Vec::new, |held| M::restored(&held.chunks));
    }

    fn stepped(&mut self, node: u16, machine: &M, notices: &[Notice<u32>]) {
        for notice in notices {
            match notice {
                Notice::Chosen { first, values } => self.choose(node, first.0, values),
                Notice::Installed { upto } => {
                    let snapshot = machine
                        .replica()
                        .durable()
                        .snapshot
                        .as_ref()
                        .expect("expected a snapshot to have been installed");
                    self.install(node, upto.0, M::restored(&snapshot.chunks));
                }
                Notice::StartedAnew { upto } => self.restarted_transfers.push((node, *upto)),
                Notice::Stopped => self.stopped.push(node),
                Notice::Admitted => self.admitted.push(node),
                Notice::Refused { by, epoch } => self.refused.push((node, by.0, *epoch)),
                Notice::Role(_) => {}
            }
        }
    }
}

/// A scripted cluster of replicas, with methods to elect a leader and submit commands.
pub struct Cluster<M: Member = Replica<u32>>(cluster::Cluster<M, Announced>);

impl<M: Member> Deref for Cluster<M> {
    type Target = cluster::Cluster<M, Announced>;
    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<M: Member> DerefMut for Cluster<M> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl Cluster {
    pub fn new(config: Config) -> Self {
        Cluster::of(config)
    }
}

impl<M: Member> Cluster<M> {
    /// A cluster of machines of type `M`, on empty disks.
    pub fn of(config: Config) -> Self {
        Self::on(config, Vec::new())
    }

    /// A cluster whose first members start from these disks. The others start from empty ones.
    pub fn on(config: Config, mut disks: Vec<M::Durable>) -> Self {
        disks.resize(usize::from(config.replicas + config.observers), Durable::default());
        Cluster(cluster::Cluster::on(config, disks))
    }

    pub fn replica(&self, node: u16) -> &Replica<u32, M::Part> {
        self.machine(node).replica()
    }

    /// Submits a command, and returns the immediate response.
    pub fn submit(&mut self, node: u16, command: u32) -> Response {
        let id = self.ask(node, Request::Submit(command));
        self.replies[&id].clone()
    }

    /// Submits these commands and ignores the responses.
    pub fn submit_all(&mut self, node: u16, commands: impl IntoIterator<Item = u32>) {
        for command in commands {
            self.submit(node, command);
        }
    }

    /// Elects `node`, with all messages delivered.
    pub fn elect(&mut self, node: u16) {
        self.elect_among(node, &self.nodes().collect::<Vec<_>>());
    }

    /// Elects `node`, with only the messages between `nodes` delivered.
    pub fn elect_among(&mut self, node: u16, nodes: &[u16]) {
        if self.config.pre_vote {
            let others = nodes.iter().copied().filter(|other| *other != node && self.is_up(*other));
            for other in others.collect::<Vec<_>>() {
                self.timer(other, TimerKind::Election);
            }
            // The other replicas have now timed out, so they will grant the pre-vote of `node`. Drop the
            // pre-vote requests that their timeouts caused.
            self.network.retain(|(.., message)| !matches!(message, Message::PreVote { .. }));
        }
        self.timer(node, TimerKind::Election);
        self.deliver_among(nodes);
        assert_eq!(
            self.replica(node).standing(),
            ReplicaRole::Leader,
            "replica {node} should have been elected"
        );
    }
}

pub fn command(command: u32) -> Value<u32> {
    Value::Command(command)
}

pub fn commands(commands: impl IntoIterator<Item = u32>) -> Vec<Value<u32>> {
    commands.into_iter().map(Value::Command).collect()
}

/// A ballot of a replica's first incarnation.
pub fn ballot(round: u64, node: u16) -> Ballot {
    Ballot { round, node: NodeId(node), incarnation: 1 }
}

pub fn entry(ballot: Ballot, value: Value<u32>) -> Entry<u32> {
    Entry { ballot, value }
}

/// The protocol without optional mechanisms, with a window of 8 slots.
pub fn bare() -> Config {
    Config::bare(3, 8)
}

/// Like [`bare`], but the leader sends a `Commit` as soon as a slot is chosen.
pub fn with_commits() -> Config {
    Config { commit_messages: true, ..bare() }
}
