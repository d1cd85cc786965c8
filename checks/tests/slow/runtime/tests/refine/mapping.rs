//! Maps members to the model. A promise, a vote and the entry into a configuration happen when their record is durable.

use crate::world::{Disk, Entry, Member, NODES, disk_number};
use model::{Action, Configuration, Reconfiguration, State, Vote};
use quorate::prelude::*;
use quorate_core::paxos::member::{self, Succession};
use quorate_core::paxos::server::{self, Command};
use quorate_core::paxos::{self, Ballot, Slot, Value};
use quorate_model::paxos::reconfiguration as model;

type LogValue = Value<Command<Entry>>;

/// The round, the owner and the incarnation as decimal digits. No run has ten incarnations.
fn ballot(Ballot { round, node, incarnation }: Ballot) -> u64 {
    100 * round + 10 * u64::from(node.0) + u64::from(incarnation)
}

fn entry(value: &LogValue) -> model::Entry {
    match value {
        Value::Noop | Value::Command(Command::Execute { command: Entry::Term, .. }) => {
            model::Entry::Command(0)
        }
        Value::Command(Command::Open) => model::Entry::Command(1),
        Value::Command(Command::Execute { command: Entry::Append(number), .. }) => {
            model::Entry::Command(2 + number)
        }
        Value::Command(Command::Execute { command: Entry::Stop(next), .. }) => {
            let voters = next.disks.iter().map(|epoch| epoch.map_or(u8::MAX, disk_number)).enumerate();
            model::Entry::Stop(Configuration::new(next.number as usize, voters))
        }
    }
}

/// The state of the model after the actions so far.
#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
pub(crate) struct History {
    pub(crate) state: State,
    /// The first entry that any node has executed in each slot.
    pub(crate) log: Vec<model::Entry>,
}

impl Default for History {
    fn default() -> History {
        let mut node = model::Node::default();
        node.configurations.push((0, Configuration::new(0, NODES.map(|node| (node.0.into(), 0)))));
        let mut state = State::default();
        state.nodes = vec![node; NODES.len()];
        History { state, log: Vec::new() }
    }
}

impl History {
    fn actions(&self, NodeId(node): NodeId, seen: &Observation<Member>) -> Vec<Action> {
        let node = usize::from(node);
        match seen {
            Observation::Published(member::Notice::Server(server::Notice::Log(paxos::Notice::Chosen {
                first,
                values,
            }))) => {
                // A restart executes entries again.
                let executed = &self.state.nodes[node].log;
                let entries = (first.0 as usize..).zip(values.iter().map(entry));
                let new = entries.filter(|(slot, entry)| executed.get(*slot) != Some(entry));
                self.skip_to(node, *first)
                    .chain(new.map(|(slot, entry)| Action::Execute(node, slot, entry)))
                    .collect()
            }
            Observation::Durable(member::Write::Log(paxos::Write::Promise(promised))) => {
                vec![Action::Promise(node, ballot(*promised))]
            }
            Observation::Durable(member::Write::Log(paxos::Write::Accept { ballot: at, first, values })) => {
                let entries = (first.0 as usize..).zip(values.iter().map(entry));
                entries.map(|(slot, entry)| Action::Vote(node, Vote::new(slot, ballot(*at), entry))).collect()
            }
            Observation::Durable(member::Write::Succession(Succession::Entered { number, upto, .. })) => {
                self.skip_to(node, *upto).chain([Action::Enter(node, *number as usize)]).collect()
            }
            Observation::DiskLost(_) => vec![Action::Wipe(node)],
            _ => Vec::new(),
        }
    }

    /// Executes the entries that a snapshot has skipped. The claim `state` checks that it has their effect.
    fn skip_to(&self, node: usize, upto: Slot) -> impl Iterator<Item = Action> {
        let skipped =
            self.log.iter().enumerate().take(upto.0 as usize).skip(self.state.nodes[node].log.len());
        skipped.map(move |(slot, entry)| Action::Execute(node, slot, entry.clone()))
    }

    /// The commands that take effect in the slots before `upto`.
    pub(crate) fn commands(&self, upto: Slot) -> Vec<u32> {
        let mut commands = Vec::new();
        for entry in self.log.iter().take(upto.0 as usize) {
            if let model::Entry::Command(name @ 2..) = entry
                && !commands.contains(&(name - 2))
            {
                commands.push(name - 2);
            }
        }
        commands
    }
}

impl Ghost<Member> for History {
    fn observe(&mut self, at: NodeId, seen: &Observation<Member>) {
        let model = Reconfiguration::starting_at(State::default(), None);
        for action in self.actions(at, seen) {
            if let Action::Execute(_, slot, entry) = &action
                && *slot == self.log.len()
            {
                self.log.push(entry.clone());
            }
            // The refinement reports an action that the model refuses.
            if let Some(next) = model.next_state(&self.state, action) {
                self.state = next;
            }
        }
    }
}

pub(crate) struct Mapping(Reconfiguration);

impl Mapping {
    pub(crate) fn new() -> Mapping {
        Mapping(Reconfiguration::starting_at(History::default().state, None))
    }
}

impl Refines for Mapping {
    type Machine = Member;
    type Ghost = History;
    type Abstract = Reconfiguration;

    fn specification(&self) -> &Reconfiguration {
        &self.0
    }

    /// Takes each node's configuration, promise and present votes from its disk, which must fold as the actions say.
    fn abstraction(&self, disks: &[&Disk], history: &History) -> State {
        let mut state = history.state.clone();
        for (id, (node, Disk { log, history, .. })) in state.nodes.iter_mut().zip(disks).enumerate() {
            node.disk = disk_number(log.epoch);
            node.entered = history.entered as usize;

            let key = (node.entered, (id, node.disk));
            if log.promised != Ballot::ZERO || state.acceptors.contains_key(&key) {
                state.acceptors.entry(key).or_default().promised = ballot(log.promised);
            }
            for (slot, held) in log.log.iter_from(0) {
                if let Some((at, value)) = held.filter(|(at, _)| *at != Ballot::ZERO) {
                    let vote = Vote::new(slot as usize, ballot(at), entry(value));
                    state.acceptors.entry(key).or_default().votes.insert(vote);
                }
            }
        }
        state
    }

    fn witness(
        &self,
        at: NodeId,
        seen: &Observation<Member>,
        history: &History,
        walk: &mut Walk<'_, Reconfiguration>,
    ) {
        for action in history.actions(at, seen) {
            walk.take(action);
        }
    }
}
