//! A node of noraft as a `Machine`. The node lacks `Hash`, and its messages lack serde, so the first is compared by its
//! `Debug` text and the others are mirrored.

use noraft::{Action, ClusterConfig, Log, LogEntries, LogEntry, LogIndex, LogPosition, Message, Node, Term};
use quorate::prelude::*;
use serde::{Deserialize, Serialize};

include!("../../../../harness/snippets/by_debug.rs");

pub(super) const NODES: u16 = 3;

pub(super) fn config() -> ClusterConfig {
    let mut config = ClusterConfig::new();
    config.voters.extend((0..NODES).map(noraft_id));
    config
}

fn noraft_id(id: u16) -> noraft::NodeId {
    u64::from(id).into()
}

/// A term and an index.
type Position = (u64, u64);

fn mirror(position: LogPosition) -> Position {
    (position.term.get(), position.index.get())
}

fn position((term, index): Position) -> LogPosition {
    LogPosition { term: Term::new(term), index: LogIndex::new(index) }
}

/// The term of each entry after a position. The first entry of a term announces it, and the others are commands.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Entries {
    after: Position,
    terms: Vec<u64>,
}

impl Entries {
    fn of(entries: &LogEntries) -> Entries {
        let terms = entries.iter_with_positions().map(|(position, _)| position.term.get());
        Entries { after: mirror(entries.prev_position()), terms: terms.collect() }
    }

    fn restore(&self) -> LogEntries {
        let mut entries = LogEntries::new(position(self.after));
        for term in self.terms.iter().copied().map(Term::new) {
            let is_first = term != entries.last_position().term;
            entries.push(if is_first { LogEntry::Term(term) } else { LogEntry::Command });
        }
        entries
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Body {
    RequestVote(Position),
    Vote(bool),
    Append { commit: u64, entries: Entries },
    Appended(Position),
}

impl Body {
    fn of(message: &Message) -> Body {
        match message {
            Message::RequestVoteCall { last_position, .. } => Body::RequestVote(mirror(*last_position)),
            Message::RequestVoteReply { vote_granted, .. } => Body::Vote(*vote_granted),
            Message::AppendEntriesCall { commit_index, entries, .. } => {
                Body::Append { commit: commit_index.get(), entries: Entries::of(entries) }
            }
            Message::AppendEntriesReply { last_position, .. } => Body::Appended(mirror(*last_position)),
        }
    }

    fn restore(self, from: noraft::NodeId, term: Term) -> Message {
        match self {
            Body::RequestVote(last) => Message::RequestVoteCall { from, term, last_position: position(last) },
            Body::Vote(vote_granted) => Message::RequestVoteReply { from, term, vote_granted },
            Body::Append { commit, entries } => {
                let commit_index = LogIndex::new(commit);
                Message::AppendEntriesCall { from, term, commit_index, entries: entries.restore() }
            }
            Body::Appended(last) => Message::AppendEntriesReply { from, term, last_position: position(last) },
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Request {
    Propose,
    /// The node's actions wait, and merge with those of its next input.
    ProposeAndWait,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Write {
    Vote(u64, Option<u64>),
    Append(Entries),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Disk {
    term: u64,
    vote: Option<u64>,
    pub(super) terms: Vec<u64>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Server(ByDebug<Node>);

impl Server {
    pub(super) fn node(&self) -> &Node {
        &self.0.0
    }

    fn execute(&self, action: Action, effects: &mut Effects<Self>) {
        let node = self.node();
        let mut send = |to: noraft::NodeId, message: &Message| {
            effects.barrier();
            effects.send(NodeId(to.get() as u16), (message.term().get(), Body::of(message)));
        };

        match action {
            Action::BroadcastMessage(message) => node.peers().for_each(|peer| send(peer, &message)),
            Action::SendMessage(to, message) => send(to, &message),
            Action::SetElectionTimeout => effects.set_timer(()),
            Action::SaveCurrentTerm | Action::SaveVotedFor => {
                effects.persist(Write::Vote(node.current_term().get(), node.voted_for().map(u64::from)));
            }
            Action::AppendLogEntries(entries) => effects.persist(Write::Append(Entries::of(&entries))),
            Action::InstallSnapshot(_) => unreachable!("no log is compacted"),
        }
    }
}

impl Machine for Server {
    type Config = ();
    type Message = (u64, Body);
    type Write = Write;
    type Durable = Disk;
    type Request = Request;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, disk: &Disk) -> Server {
        let log = Log::new(config(), Entries { after: (0, 0), terms: disk.terms.clone() }.restore());
        Server(ByDebug(Node::restart(noraft_id(id.0), Term::new(disk.term), disk.vote.map(Into::into), log)))
    }

    fn persist(disk: &mut Disk, write: &Write) {
        match write {
            Write::Vote(term, vote) => {
                disk.term = *term;
                disk.vote = *vote;
            }
            Write::Append(Entries { after: (_, index), terms }) => {
                disk.terms.truncate(*index as usize);
                disk.terms.extend(terms);
            }
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let node = &mut self.0.0;
        match input {
            Input::Start => {}
            Input::Timer(()) => node.handle_election_timeout(),
            Input::Message { from, message: (term, body) } => {
                node.handle_message(&body.restore(noraft_id(from.0), Term::new(term))).unwrap();
            }
            Input::Request { request, .. } => {
                node.propose_command();
                if request == Request::ProposeAndWait {
                    return;
                }
            }
        }

        for action in Vec::from_iter(node.actions_mut()) {
            self.execute(action, effects);
        }
    }
}
