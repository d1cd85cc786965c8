//! The agreed log: what a service may rely on that runs on a replicated log. It is the specification of the production server.
//!
//! # The algorithm
//!
//! There is none. [`super::log`] says how replicas agree; this model says what they agree on, so that a lock service or a
//! registry can be checked on top of a log without three Paxos replicas below it. Commands stand in one order and take
//! effect in that order. Each server has applied a beginning of it, and answers clients from there.
//!
//! | what happens | action |
//! |---|---|
//! | a client asks for a command, under a stamp (client and number) that stays the same in every attempt | `Ask` |
//! | the command gets a place in the order, once | `Order` |
//! | a server applies the next entry | `Apply` |
//! | a server is brought forward by a snapshot, and never sees the entries in between | `Install` |
//! | a server crashes and comes back with an earlier state | `Restart` |
//! | a server that has applied the command answers; a retry gets the answer of the first time | `Answer` |
//! | the answer is lost by a change of leader or a crash, although the command may stand | `Lose` |
//! | a client has to leave the client table, for want of room | `Evict` |
//! | the client asks again and is refused: nobody knows any more whether the command took effect | `Refuse` |
//! | a client asks for a read, and the read gets an index that covers all that was answered before | `AskRead`, `ReadIndex` |
//! | a server that has applied everything before the index answers the read | `Read` |
//!
//! Sources: Liskov and Cowling, *Viewstamped Replication Revisited* §4.1 (the client table); Ongaro, *Consensus: Bridging
//! Theory and Practice* §6.3 (sessions) and §6.4 (reads by index); Chandra, Griesemer and Redstone, *Paxos Made Live*
//! §5.5 (snapshots).
//!
//! # How it is put
//!
//! * **An answer is a place.** The output of a command is a function of the commands before it, so the model keeps the
//!   point at which the command took effect. Production code refines that with an object whose every output is different.
//! * **Only what has an effect has a place.** No-ops, commands chosen a second time and refused ones have none. The slots
//!   of a log map onto places by leaving those out.
//! * **Every client is in the client table from the start.** To open a session is no step; to lose it is one.
//! * **Attempts are counted, not named.** A client may ask several servers for the same command at once.
//! * The step function compares numbers and knows no bounds. Only the enumeration of actions for a search does.
//!
//! # What refines it
//!
//! Two logs refine it: the Paxos server, and the harness's *sequencer*, a stand-in for Paxos that orders commands at one node.
//! A service that is searched on the sequencer sees only behaviour that this model allows, though not necessarily all of it.
//!
//! `checks/src/paxos/refine/agreed` says what each step of the server is here, and `checks/models/src/paxos/agreed/mapping.rs`
//! has what all logs share.
//!
//! # What is claimed
//!
//! | property | function | source |
//! |---|---|---|
//! | PX-S4 stability | [`property::stability`] | *Paxos Made Simple* §2.1 |
//! | PX-S13 executed prefix | [`property::executed_prefix`] | *Paxos Made Moderately Complex* §2.1 |
//! | PX-S14 exactly once | [`property::exactly_once`] | *Viewstamped Replication Revisited* §4.1 |
//! | PX-S15 snapshot exact | [`property::snapshot_exact`] | *Paxos Made Live* §5.5 |
//! | PX-S17 linearizable reads | [`property::reads_see_answers`] | *Consensus: Bridging Theory and Practice* §6.4 |
//! | PX-S25 evicted for good | [`property::evicted_for_good`] | *Consensus: Bridging Theory and Practice* §6.3 |
//! | PX-R6 a snapshot is installed | [`property::a_snapshot_is_installed`] | |
//! | PX-R8 a retry is answered | [`property::a_retry_is_answered`] | |
//! | PX-R9 a client is refused, although its command stands | [`property::refused_unknowing`] | |
//!
//! PX-S14 is called "exactly once", but it claims *at most* once: it does not say that a command ever takes effect.
//! It rests on two steps in `step.rs`: `Order` gives a stamp at most one place, and `Answer` always returns that place.
//! In production code `Table::execute` decides both (`impl/core/src/paxos/server/clients.rs`).

pub mod action;
mod diagram;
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

/// The agreed log with its bounds. They bound what a search tries; [`Agreed::apply`] knows none but `servers`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Agreed {
    /// How many servers there are.
    pub servers: u8,
    /// How many clients there are.
    pub clients: u64,
    /// How many commands each client has.
    pub commands: u64,
    /// How many clients may be evicted, from the first.
    pub evictions: u64,
    /// How many reads there are.
    pub reads: u64,
    /// Servers may install snapshots.
    pub snapshots: bool,
    /// How many servers may crash and come back, from the first.
    pub restarts: u8,
    /// The rule that is broken on purpose, if any.
    pub planted: Option<Defect>,
}

impl Agreed {
    /// Two servers and two clients with a command each; snapshots, and nothing else that is optional.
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

    fn kinds(&self) -> Vec<Kind> {
        let optional = [
            (self.snapshots, &["Install"][..]),
            (self.evictions > 0, &["Evict", "Refuse"]),
            (self.reads > 0, &["AskRead", "ReadIndex", "Read"]),
            (self.restarts > 0, &["Restart"]),
        ];
        let there = optional.into_iter().filter(|(is_on, _)| *is_on).flat_map(|(_, kinds)| kinds);
        ["Ask", "Order", "Apply", "Answer", "Lose"].iter().chain(there).map(|kind| Kind(kind)).collect()
    }

    fn kind(&self, action: &Action) -> Kind {
        kind(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(self, claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, _: &State, action: &Action, _: &State) -> Diagram {
        diagram::picture(action)
    }
}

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
