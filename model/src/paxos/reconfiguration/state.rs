//! The nodes, and everything that was ever promised or voted.

use super::configuration::{Configuration, Voter};
use super::entry::Entry;
use quorate_flat::{Map, Set};
use serde::Serialize;
use std::fmt;

/// A vote.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub struct Vote {
    pub(super) slot: usize,
    pub(super) ballot: u64,
    pub(super) entry: Entry,
}

impl Vote {
    /// A vote for an entry in a slot.
    pub fn new(slot: usize, ballot: u64, entry: Entry) -> Vote {
        Vote { slot, ballot, entry }
    }

    /// Its ballot.
    pub fn ballot(&self) -> u64 {
        self.ballot
    }
}

impl fmt::Display for Vote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in slot {} at ballot {}", self.entry, self.slot, self.ballot)
    }
}

/// What one disk has promised and voted in one configuration.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Acceptor {
    /// It votes at no lower ballot.
    pub promised: u64,
    /// All its votes.
    pub votes: Set<Vote>,
}

/// A node with its present disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Node {
    /// The number of disks that it has lost.
    pub disk: u8,
    /// The entries that it has executed.
    pub log: Vec<Entry>,
    /// The configurations that this log has begun, each with its first slot.
    pub configurations: Vec<(usize, Configuration)>,
    /// The configuration in which it promises and votes.
    pub entered: usize,
}

impl Node {
    /// The configuration that decides a slot, which is at most the next one of the log.
    pub(super) fn deciding(&self, slot: usize) -> usize {
        self.configurations.partition_point(|(first, _)| *first <= slot) - 1
    }
}

/// The state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct State {
    /// The nodes, whether they are members or not.
    pub nodes: Vec<Node>,
    /// The acceptors that have promised or voted, by configuration and disk.
    pub acceptors: Map<(usize, Voter), Acceptor>,
}

impl State {
    /// Empty nodes, of which the first `founders` vote.
    pub(super) fn new(nodes: usize, founders: usize) -> State {
        let configurations = vec![(0, Configuration::new(0, (0..founders).map(|node| (node, 0))))];
        State { nodes: vec![Node { configurations, ..Node::default() }; nodes], acceptors: Map::new() }
    }

    /// The acceptors of a configuration, each with its node.
    pub(super) fn acceptors_of(&self, number: usize) -> impl Iterator<Item = (usize, &Acceptor)> {
        self.acceptors
            .iter()
            .filter(move |((configuration, _), _)| *configuration == number)
            .map(|((_, (node, _)), acceptor)| (*node, acceptor))
    }

    /// The votes of a configuration in one slot.
    pub(super) fn votes(&self, number: usize, slot: usize) -> impl Iterator<Item = &Vote> {
        self.acceptors_of(number)
            .flat_map(|(_, acceptor)| acceptor.votes.iter())
            .filter(move |vote| vote.slot == slot)
    }

    /// Whether a majority of the voters of configuration `number` satisfies `holds`. The list of voters is
    /// that of the node `known_by`. Any disk of a voter's node counts, because a message names its node, but
    /// not its disk.
    pub(super) fn has_majority(
        &self,
        known_by: &Node,
        number: usize,
        holds: impl Fn(&Acceptor) -> bool,
    ) -> bool {
        let (_, Configuration { voters, .. }) = &known_by.configurations[number];
        let counts = |(voter, _): &&Voter| {
            self.acceptors_of(number).any(|(node, acceptor)| node == *voter && holds(acceptor))
        };
        voters.iter().filter(counts).count() * 2 > voters.len()
    }

    /// The entries for which a majority of a configuration has voted at one ballot, with repetitions.
    pub(super) fn chosen(&self, known_by: &Node, number: usize, slot: usize) -> impl Iterator<Item = &Entry> {
        let is_chosen = move |vote: &&Vote| {
            self.has_majority(known_by, number, |acceptor| acceptor.votes.contains(*vote))
        };
        self.votes(number, slot).filter(is_chosen).map(|vote| &vote.entry)
    }
}
