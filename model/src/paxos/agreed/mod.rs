//! The agreed log: a model of what a replicated log guarantees to the service that runs on it. This is the
//! specification of the production server.
//!
//! # The algorithm
//!
//! This model has no consensus algorithm. [`super::log`] says how replicas agree; this model says what they
//! agree on, so that a lock service or a registry can be checked on top of a log without three Paxos replicas
//! below it. Commands have one total order and take effect in that order. Each server has applied a prefix of
//! the log, and answers clients from that state.
//!
//! | what happens | action |
//! |---|---|
//! | a client submits a command, with an id (client and sequence number) that is the same in every attempt | `Ask` |
//! | the command is appended to the log, at most once | `Order` |
//! | a server applies the next entry | `Apply` |
//! | a server catches up by installing a snapshot, and never sees the entries in between | `Install` |
//! | a server crashes and restarts from an earlier state | `Restart` |
//! | a server that has applied the command replies; a retry gets the same reply as the first attempt | `Answer` |
//! | the reply is lost in a leader change or a crash, although the command may be in the log | `Lose` |
//! | a client is evicted because the client table is full | `Evict` |
//! | an evicted client retries and is refused: it is no longer known whether its command took effect | `Refuse` |
//! | a client begins a read, and the read gets an index that covers every earlier reply | `AskRead`, `ReadIndex` |
//! | a server that has applied everything before the index answers the read | `Read` |
//!
//! Sources: Liskov and Cowling, *Viewstamped Replication Revisited* §4.1 (the client table); Ongaro, *Consensus: Bridging
//! Theory and Practice* §6.3 (sessions) and §6.4 (reads by index); Chandra, Griesemer and Redstone, *Paxos Made Live*
//! §5.5 (snapshots).
//!
//! # How it is modelled
//!
//! * **A reply is a log index.** The output of a command is a function of the commands before it, so the
//!   model only keeps the index at which the command took effect. Production code is checked with a
//!   replicated object whose outputs are all distinct.
//! * **Only entries with an effect have an index.** No-ops, duplicates and refused commands are omitted. The
//!   slots of a real log map to indices by skipping those.
//! * **Every client is in the client table from the start.** Opening a session is not a step; eviction is.
//! * **Attempts are counted, not identified.** A client may submit the same command to several servers at
//!   once.
//! * The step function only compares numbers and has no bounds. Only the enumeration of actions for a search
//!   is bounded.
//!
//! # What refines it
//!
//! Two logs refine it: the Paxos server, and the harness's *sequencer*, a stand-in for Paxos that orders commands at one node.
//! A service that is searched on the sequencer sees only behaviour that this model allows, though not necessarily all of it.
//!
//! `checks/paxos/src/refine/agreed` maps the server's steps to actions of this model.
//! `checks/models/src/paxos/agreed/mapping.rs` has the part of the mapping that all logs share.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | PX-S4 stability | [`property::stability`] | *Paxos Made Simple* §2.1 |
//! | PX-S13 executed prefix | [`property::executed_prefix`] | *Paxos Made Moderately Complex* §2.1 |
//! | PX-S14 exactly once | [`property::exactly_once`] | *Viewstamped Replication Revisited* §4.1 |
//! | PX-S15 exact snapshots | [`property::snapshot_exact`] | *Paxos Made Live* §5.5 |
//! | PX-S17 linearizable reads | [`property::reads_see_answers`] | *Consensus: Bridging Theory and Practice* §6.4 |
//! | PX-S25 eviction is final | [`property::evicted_for_good`] | *Consensus: Bridging Theory and Practice* §6.3 |
//! | PX-R6 a snapshot is installed | [`property::a_snapshot_is_installed`] | |
//! | PX-R8 a retry is answered | [`property::a_retry_is_answered`] | |
//! | PX-R9 an evicted client is refused although its command is in the log | [`property::refused_unknowing`] | |
//!
//! PX-S14 is called "exactly once", but it claims *at most* once: it does not say that a command ever takes
//! effect. It depends on two actions in `step.rs`: `Order` appends a command id at most once, and `Answer`
//! always returns that index. In production code `Table::execute` decides both
//! (`impl/core/src/paxos/server/clients.rs`).

pub mod action;
mod diagram;
mod mismatch;
pub mod planted;
pub mod property;
pub mod scopes;
pub mod state;
mod step;

use action::Action;
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use state::{Client, CommandId, State};
use stateright::{Model, Property};

/// The agreed log, with the bounds of a search. [`Agreed::apply`] ignores all bounds except `servers`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Agreed {
    /// How many servers there are.
    pub servers: u8,
    /// How many clients there are.
    pub clients: u64,
    /// How many commands each client has.
    pub commands: u64,
    /// How many clients may be evicted, counting from client 0.
    pub evictions: u64,
    /// How many reads there are.
    pub reads: u64,
    /// Whether servers may install snapshots.
    pub snapshots: bool,
    /// How many servers may crash and restart, counting from server 0.
    pub restarts: u8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Agreed {
    /// Two servers, and two clients with one command each. Snapshots are on; evictions, reads and restarts
    /// are off.
    pub fn new() -> Self {
        Agreed {
            servers: 2,
            clients: 2,
            commands: 1,
            evictions: 0,
            reads: 0,
            snapshots: true,
            restarts: 0,
            planted: None,
        }
    }

    /// Two servers, one client with one command, and one read.
    pub fn reading() -> Self {
        Agreed { clients: 1, reads: 1, ..Agreed::new() }
    }

    /// Every command of every client.
    pub fn stamps(&self) -> impl Iterator<Item = CommandId> + use<> {
        let commands = self.commands;
        let clients = (0..self.clients).map(Client);
        clients.flat_map(move |client| (0..commands).map(move |sequence| CommandId { client, sequence }))
    }
}

impl Default for Agreed {
    fn default() -> Self {
        Agreed::new()
    }
}

impl Model for Agreed {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::new(self.servers)]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.possible(state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.apply(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Agreed {
    fn is_guarded(&self) -> bool {
        true
    }

    /// The kinds of action that can occur in this configuration.
    fn kinds(&self) -> Vec<Kind> {
        let mut kinds = vec!["Ask", "Order", "Apply", "Answer", "Lose"];
        if self.snapshots {
            kinds.push("Install");
        }
        if self.evictions > 0 {
            kinds.extend(["Evict", "Refuse"]);
        }
        if self.reads > 0 {
            kinds.extend(["AskRead", "ReadIndex", "Read"]);
        }
        if self.restarts > 0 {
            kinds.push("Restart");
        }
        kinds.into_iter().map(Kind).collect()
    }

    fn kind(&self, action: &Action) -> Kind {
        kind(action)
    }

    fn refusal(&self, state: &State, action: &Action) -> Option<String> {
        mismatch::refusal(state, action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(self, claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(action, after.end() < before.end())
    }
}

/// The name by which reports and diagrams group this action.
fn kind(action: &Action) -> Kind {
    match action {
        Action::Ask { .. } => Kind("Ask"),
        Action::Order { .. } => Kind("Order"),
        Action::Evict { .. } => Kind("Evict"),
        Action::Apply { .. } => Kind("Apply"),
        Action::Install { .. } => Kind("Install"),
        Action::Restart { .. } => Kind("Restart"),
        Action::Answer { .. } => Kind("Answer"),
        Action::Lose { .. } => Kind("Lose"),
        Action::Refuse { .. } => Kind("Refuse"),
        Action::AskRead { .. } => Kind("AskRead"),
        Action::ReadIndex { .. } => Kind("ReadIndex"),
        Action::Read { .. } => Kind("Read"),
    }
}
