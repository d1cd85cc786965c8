//! The mapping by which the production core refines Paxos over slots (`quorate_model::paxos::log`).
//!
//! Every state of a world is mapped to a state of the model (`abstraction`), and every observation to the
//! actions of the model that it stands for (`witness`). `ghost` is the history that is kept beside the world.
//! The claim `refines` says that these actions are enabled in the model and lead to the mapped state. Then
//! every run of the core is a run of the model, and the model's safety claims hold for the core too (Abadi
//! and Lamport, *The existence of refinement mappings*, 1991). The harness also evaluates the model's state
//! claims directly, in its `refine/lifted.rs`.
//!
//! | core | model |
//! |---|---|
//! | the promised ballot on a disk | `promised` |
//! | the entries on a disk, and the votes that they overwrote | `votes` |
//! | a lost disk, until the replica's next disk is admitted | an acceptor that never acts again |
//! | a promise becomes durable | `Promise`; if it is the candidate's own, `Prepare` first |
//! | an acceptance becomes durable | `Accept`, slot by slot |
//! | the first `Accept` message of a ballot for a slot, or the leader's own vote | `Propose` |
//! | a notice that slots are chosen | `Learn`, slot by slot; in scopes with execution see `mapping/execution.rs` |
//!
//! The message `Accept` is phase 2a, the model's `Propose`. The model's action `Accept` is phase 2b, a vote.
//!
//! Heartbeats, hints, catch-up, flow control, elections and leadership transfers are not steps of the model.
//!
//! A ballot (round, replica, incarnation) is mapped to one small number, preserving order: with three
//! replicas and no crash, 2.1.1 is 5. A failure message shows the real ballot again (`mapping/words.rs`).
//!
//! The tutorial's trait, `Describes`, only names actions. This mapping implements `Refines`, which also computes the
//! model's state from the disks, so that a vote that was acknowledged but not stored is a mismatch.

pub mod claim;
mod execution;
mod words;

use crate::log::{
    core::Part,
    history::{History, NodeIncarnation, slots},
    machine::{Observation, Wrapped},
};
use quorate::refine::{Refines, Waiver, Walk};
use quorate_core::paxos::{self as core, Durable, Message, Notice, Request, Write};
use quorate_flat::Map;
use quorate_machine::NodeId;
use quorate_model::paxos::log::{
    Log,
    action::Action,
    state::{Acceptor, Ballot, Incarnation, Learner, Slot, State, Value},
};

/// The refinement mapping for a fixed cluster size. It works for every scope, with or without wrappers of
/// the core, and whether or not the history records execution.
#[derive(Clone, Debug)]
pub struct RefinesLog {
    log: Log,
    numbering: Numbering,
    waived: Vec<Waiver>,
}

/// Maps production ballots to consecutive numbers from 1, preserving their order.
#[derive(Clone, Copy, Debug)]
struct Numbering {
    replicas: u64,
    /// The maximum number of incarnations of one replica in the scope.
    incarnations: u64,
}

impl Numbering {
    fn ballot(self, ballot: core::Ballot) -> Ballot {
        if ballot == core::Ballot::ZERO {
            return Ballot::NONE;
        }
        let (node, incarnation) = (u64::from(ballot.node.0), u64::from(ballot.incarnation));
        assert!(
            incarnation <= self.incarnations,
            "ballot {ballot}: expected at most {} incarnations of a replica",
            self.incarnations
        );
        Ballot(((ballot.round - 1) * self.replicas + node) * self.incarnations + incarnation)
    }
}

impl RefinesLog {
    /// The mapping for `replicas` replicas and at most `crashes` crashes in total. Each replica is an
    /// acceptor and a learner. The model always uses majority quorums, so it catches a core that is
    /// configured with wrong ones.
    ///
    /// # Panics
    /// If there are 256 replicas or more.
    pub fn new(replicas: u16, crashes: u8) -> Self {
        let numbering = Numbering { replicas: u64::from(replicas), incarnations: u64::from(crashes) + 1 };
        let replicas = u8::try_from(replicas).expect("a scope must have fewer than 256 replicas");
        let quorum = replicas / 2 + 1;
        let log = Log {
            acceptors: replicas,
            learners: replicas,
            phase1: quorum,
            phase2: quorum,
            submitted_at_start: false,
            commands: 2,
            // Allow two rounds of ballots. Only random walks of the specification use this bound.
            ballots: 2 * numbering.replicas * numbering.incarnations,
            ..Log::two_slots()
        };
        RefinesLog { log, numbering, waived: Vec::new() }
    }

    /// Extends the mapping to execution. The last `observers` replicas do not vote, `snapshots` says whether replicas take
    /// snapshots, and `reads` is the number of reads in the scope.
    pub fn executing(mut self, observers: u16, snapshots: bool, reads: usize) -> Self {
        let small = |count: usize| u8::try_from(count).expect("a scope's counts must fit in a u8");
        let observers = small(observers.into());
        let voters = self.log.acceptors - observers;
        self.numbering.replicas = voters.into();
        self.log = Log {
            acceptors: voters,
            phase1: voters / 2 + 1,
            phase2: voters / 2 + 1,
            learners: 0,
            replicas: voters,
            observers,
            snapshots,
            reads: small(reads),
            restarts: u8::from(self.numbering.incarnations > 1),
            ..self.log
        };
        self
    }

    /// Drops the claims on client histories. With many concurrent calls, linearizability takes too long to check.
    pub fn without_clients(mut self) -> Self {
        self.log.commands = 0;
        self
    }

    /// Exempts a model action from the coverage requirement, because the code cannot perform it in this
    /// scope.
    pub fn waive(mut self, waived: Waiver) -> Self {
        self.waived.push(waived);
        self
    }
}

fn slot(slot: core::Slot) -> Slot {
    Slot(slot.0)
}

fn value(value: &core::Value<u8>) -> Value {
    match value {
        core::Value::Noop => Value::Noop,
        core::Value::Command(command) => Value::Command(*command),
    }
}

fn acceptor(node: NodeId) -> Acceptor {
    Acceptor(u8::try_from(node.0).expect("a scope must have fewer than 256 replicas"))
}

fn learner(node: NodeId) -> Learner {
    Learner(acceptor(node).0)
}

fn incarnation((node, start): NodeIncarnation) -> Incarnation {
    Incarnation(u64::from(node.0) << 8 | u64::from(start))
}

/// The votes of one acceptor: the votes on its disk, and the lower-ballot votes that these have overwritten.
///
/// If the disk has no entry for a slot, the acceptor has no vote there, even if the history has one. So a vote that a
/// crash erased is missing in the mapped state, and the refinement fails. Below the chosen prefix, the disk may hold a
/// learned value instead of the vote, so there the votes come from the history.
fn votes(
    numbering: Numbering,
    node: NodeId,
    disk: &Durable<u8, Part>,
    ghost: &History,
) -> Map<(Slot, Ballot), Value> {
    let mut votes = Map::new();
    for ((voter, at, number), voted) in &ghost.votes {
        let held = disk.entry(*at).map_or(core::Ballot::ZERO, |entry| entry.ballot);
        if *voter == node && (*number < held || *at < disk.chosen) {
            votes.insert((slot(*at), numbering.ballot(*number)), value(voted));
        }
    }
    for at in (0..disk.end().0).map(core::Slot) {
        if let Some(entry) = disk.entry(at).filter(|entry| entry.ballot != core::Ballot::ZERO) {
            votes.insert((slot(at), numbering.ballot(entry.ballot)), value(&entry.value));
        }
    }
    votes
}

/// All votes of one acceptor that ever became durable.
fn all_votes(numbering: Numbering, node: NodeId, ghost: &History) -> Map<(Slot, Ballot), Value> {
    let of_node = ghost.votes.iter().filter(|((voter, _, _), _)| *voter == node);
    of_node.map(|((_, at, number), voted)| ((slot(*at), numbering.ballot(*number)), value(voted))).collect()
}

impl Refines for RefinesLog {
    type Machine = Wrapped;
    type Ghost = History;
    type Abstract = Log;

    fn specification(&self) -> &Log {
        &self.log
    }

    fn abstraction(&self, disks: &[&Durable<u8, Part>], ghost: &History) -> State {
        let numbering = self.numbering;
        let ballot = |number: &core::Ballot| numbering.ballot(*number);
        let mut state = State::new(self.log.acceptors, self.log.learners);
        state.submitted.clone_from(&ghost.submitted);
        state.owner = ghost.started.iter().map(|(at, owner)| (ballot(at), incarnation(*owner))).collect();
        state.proposed =
            ghost.proposed.iter().map(|((at, index), v)| ((ballot(at), slot(*index)), value(v))).collect();
        for (node, disk) in (0..u16::from(self.log.acceptors)).map(NodeId).zip(disks) {
            let at = usize::from(node.0);
            // The promises and votes on a lost disk still count, because other replicas may have acted on
            // them. The replica adds no new ones until its new disk is admitted.
            (state.promised[at], state.votes[at]) = match ghost.disks.lost.get(&node) {
                Some(promised) if !disk.may_vote() => (ballot(promised), all_votes(numbering, node, ghost)),
                _ => (ballot(&disk.promised), votes(numbering, node, disk, ghost)),
            };
        }
        if let Some(executed) = &ghost.execution {
            execution::fill(numbering, disks, executed, &mut state);
            return state;
        }
        for ((node, at), learned) in &ghost.learned {
            state.learned[usize::from(node.0)].insert(slot(*at), value(learned));
        }
        state
    }

    fn witness(&self, at: NodeId, seen: &Observation, ghost: &History, walk: &mut Walk<'_, Log>) {
        execution::witness(self.numbering, at, seen, ghost, walk);
        match seen {
            Observation::Requested { request: Request::Submit(command), .. } => {
                if !walk.state().submitted.contains(command) {
                    walk.take(Action::Submit { command: *command });
                }
            }
            Observation::Sent { message, .. } => self.numbering.sent(at, message, ghost, walk),
            Observation::Durable(write) => self.numbering.durable(at, write, ghost, walk),
            Observation::Published(Notice::Chosen { first, values }) if ghost.execution.is_none() => {
                for (index, chosen) in slots(*first, values) {
                    learn(at, slot(index), value(chosen), walk);
                }
            }
            Observation::Requested {
                request: Request::Confirm | Request::Transfer { .. } | Request::Stop,
                ..
            }
            | Observation::Published(
                Notice::Chosen { .. }
                | Notice::Role(_)
                | Notice::Installed { .. }
                | Notice::StartedAnew { .. }
                | Notice::Stopped
                | Notice::Admitted
                | Notice::Refused { .. },
            )
            | Observation::Replied { .. }
            | Observation::Crashed
            | Observation::DiskLost(_)
            | Observation::Restarted => {}
        }
    }

    fn never_witnesses(&self, seen: &Observation) -> bool {
        match seen {
            Observation::Sent { message, .. } => {
                !matches!(message, Message::Prepare { .. } | Message::Accept { .. } | Message::Alive { .. })
            }
            Observation::Published(notice) => !matches!(notice, Notice::Chosen { .. }),
            _ => false,
        }
    }

    /// Whether two actions are equivalent. Two `Prepare` actions for one ballot are, whatever their owners:
    /// the owner does not affect later steps, and a walk of the model always uses the same owner.
    fn same(&self, wanted: &Action, named: &Action) -> bool {
        match (wanted, named) {
            (Action::Prepare { ballot: wanted, .. }, Action::Prepare { ballot: named, .. }) => {
                wanted == named
            }
            _ => wanted == named,
        }
    }

    fn translate(&self, reason: String) -> String {
        words::translate(self.numbering, &reason)
    }

    fn waived(&self) -> Vec<Waiver> {
        self.waived.clone()
    }

    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        vec![("PX-L2", "the scope bounds the timers; small scopes claim it of the code at quiescence")]
    }
}

impl Numbering {
    fn sent(self, at: NodeId, message: &Message<u8, Part>, ghost: &History, walk: &mut Walk<'_, Log>) {
        match message {
            Message::Prepare { ballot: number, .. } => self.prepare(at, *number, ghost, walk),
            Message::Accept { ballot: number, first, values, .. } => {
                for (index, proposed) in slots(*first, values) {
                    propose(self.ballot(*number), slot(index), value(proposed), walk);
                }
            }
            // These messages are stuttering steps. A promise or a vote is a model step when it becomes
            // durable, not when it is sent. A hint or a catch-up message leads to a step only when its
            // receiver announces the value.
            Message::Promise { .. }
            | Message::Reject { .. }
            | Message::Accepted { .. }
            | Message::Commit { .. }
            | Message::CatchUp { .. }
            | Message::Learn { .. }
            | Message::Snapshot { .. }
            | Message::Fetch { .. }
            | Message::Probe { .. }
            | Message::Alive { .. }
            | Message::PreVote { .. }
            | Message::PreGrant { .. }
            | Message::Introduce { .. }
            | Message::Known { .. }
            | Message::TimeoutNow { .. } => {}
        }
    }

    fn durable(self, at: NodeId, write: &Write<u8, Part>, ghost: &History, walk: &mut Walk<'_, Log>) {
        match write {
            Write::Promise(number) => {
                if number.node == at {
                    self.prepare(at, *number, ghost, walk);
                }
                let (acceptor, ballot) = (acceptor(at), self.ballot(*number));
                let known = walk.state().promised.get(usize::from(acceptor.0));
                if known != Some(&ballot) {
                    walk.take(Action::Promise { acceptor, ballot });
                }
            }
            Write::Accept { ballot: number, first, values } => {
                for (index, proposed) in slots(*first, values) {
                    let (acceptor, ballot, slot) = (acceptor(at), self.ballot(*number), slot(index));
                    // The leader's own vote implies `Propose`. The leader votes at once, even if flow control
                    // delays its `Accept` messages.
                    if number.node == at {
                        propose(ballot, slot, value(proposed), walk);
                    }
                    let votes = walk.state().votes.get(usize::from(acceptor.0));
                    if votes.is_none_or(|votes| !votes.contains_key(&(slot, ballot))) {
                        walk.take(Action::Accept { acceptor, ballot, slot });
                    }
                }
            }
            // These writes are stuttering steps. A learned value is not a vote, and the model has no state
            // for a disk's chosen prefix or epoch.
            Write::Incarnation(_)
            | Write::Epoch(_)
            | Write::Known { .. }
            | Write::Admitted(_)
            | Write::Chosen(_)
            | Write::Learned { .. }
            | Write::Chunk { .. }
            | Write::Snapshot { .. } => {}
        }
    }

    /// Takes the `Prepare` action, unless this incarnation already owns the ballot. The model refuses the
    /// action if another incarnation owns it.
    fn prepare(self, at: NodeId, number: core::Ballot, ghost: &History, walk: &mut Walk<'_, Log>) {
        let (ballot, owner) = (self.ballot(number), incarnation(ghost.life(at)));
        if walk.state().owner.get(&ballot) != Some(&owner) {
            walk.take(Action::Prepare { ballot, owner });
        }
    }
}

/// Takes the `Propose` action, unless this value is already proposed. The model refuses a second value at the
/// same ballot.
fn propose(ballot: Ballot, slot: Slot, value: Value, walk: &mut Walk<'_, Log>) {
    if walk.state().proposed.get(&(ballot, slot)) != Some(&value) {
        walk.take(Action::Propose { ballot, slot, value });
    }
}

/// Takes the `Learn` action, unless the replica already learned this value before a restart.
fn learn(at: NodeId, slot: Slot, value: Value, walk: &mut Walk<'_, Log>) {
    let learner = learner(at);
    if walk.state().learned[usize::from(learner.0)].get(&slot) != Some(&value) {
        walk.take(Action::Learn { learner, slot, value });
    }
}
