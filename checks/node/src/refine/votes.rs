//! What the servers have executed, promised and voted, in the model's terms. It records each action, whether the model allows it or not.

use crate::disk::{disk_number, voters};
use crate::history::Changes;
use crate::server::{Notice, digest};
use quorate_core::node::{self, Membership, Write, inspect};
use quorate_core::paxos::{self, Ballot, Value};
use quorate_model::paxos::reconfiguration::{Action, Configuration, Entry, Node, Stamp, State, Vote};
use serde::Serialize;

/// The most servers of a scope.
const SERVERS: usize = 5;

pub(crate) fn configuration(membership: &Membership) -> Configuration {
    Configuration::new(membership.number() as usize, voters(membership).map(|(id, disk)| (id.0.into(), disk)))
}

pub(crate) fn entry(value: &Value<node::Entry>) -> Entry {
    let name = || digest(value) as u32;
    let Value::Command(entry) = value else { return Entry::Command(name()) };
    let Some(id) = inspect::command_of(entry) else { return Entry::Command(name()) };

    let stamp = Stamp::new((id.node.0.into(), disk_number(id.disk)), id.start, id.sequence);
    match entry.stop() {
        Some(next) => Entry::StampedStop(stamp, configuration(next)),
        None => Entry::StampedCommand(stamp, name()),
    }
}

/// The round, the owner and the incarnation as decimal digits. No scope has ten servers or incarnations.
pub(crate) fn ballot(Ballot { round, node, incarnation }: Ballot) -> u64 {
    100 * round + 10 * u64::from(node.0) + u64::from(incarnation)
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Observed(pub(crate) State);

impl Observed {
    #[expect(clippy::new_without_default, reason = "only the checks of the node use this type")]
    pub fn new() -> Observed {
        let mut state = State::default();
        state.nodes = vec![Node::default(); SERVERS];
        Observed(state)
    }

    /// The model actions for a notice. Replaying an entry after a restart maps to no action.
    pub(crate) fn of_notice(&self, id: usize, notice: &Notice, chosen: &[Value<node::Entry>]) -> Vec<Action> {
        let log = &self.0.nodes[id].log;
        let (first, values) = match notice {
            Notice::Chosen(first, values) => (first.0 as usize, &values[..]),
            // A snapshot has skipped these entries. ND-S1 checks that it has their effect.
            Notice::Executed(upto, _) => {
                (log.len(), chosen.get(log.len()..upto.0 as usize).unwrap_or_default())
            }
            _ => return Vec::new(),
        };
        let new =
            (first..).zip(values.iter().map(entry)).filter(|(slot, entry)| log.get(*slot) != Some(entry));
        new.map(|(slot, entry)| Action::Execute(id, slot, entry)).collect()
    }

    /// The actions of a record that has become durable.
    pub(crate) fn of_write(&self, id: usize, write: &Write, changes: &Changes) -> Vec<Action> {
        match write {
            Write::Log(paxos::Write::Promise(promised)) => vec![Action::Promise(id, ballot(*promised))],
            Write::Log(paxos::Write::Accept { ballot: at, first, values }) => {
                let slots = (first.0 as usize..).zip(values.iter().map(entry));
                slots.map(|(slot, entry)| Action::Vote(id, Vote::new(slot, ballot(*at), entry))).collect()
            }
            Write::Configured { membership, .. } => vec![Action::Enter(id, membership.number() as usize)],
            Write::Checkpoint(checkpoint) => {
                let number = changes.deciding(checkpoint.upto().0).number() as usize;
                Vec::from_iter((number != self.0.nodes[id].entered).then_some(Action::Enter(id, number)))
            }
            _ => Vec::new(),
        }
    }

    pub(crate) fn record(&mut self, action: Action) {
        let State { nodes, acceptors, .. } = &mut self.0;
        let key = |id: usize| (nodes[id].entered, (id, nodes[id].disk));
        match action {
            Action::Promise(id, ballot) => acceptors.entry(key(id)).or_default().promised = ballot,
            Action::Vote(id, vote) => {
                let acceptor = acceptors.entry(key(id)).or_default();
                acceptor.promised = vote.ballot();
                acceptor.votes.insert(vote);
            }
            Action::Execute(id, slot, entry) => {
                nodes[id].log.truncate(slot);
                nodes[id].log.push(entry);
            }
            Action::Enter(id, number) => nodes[id].entered = number,
            Action::Wipe(id) => nodes[id].disk = std::mem::take(&mut nodes[id]).disk + 1,
            other => panic!("the mapping does not know the action {other:?}"),
        }
    }
}
