//! ZooKeeper's lock recipe: clients share a lock through a queue of ephemeral nodes.
//!
//! `step.rs` has the guard and the effect of each action, and `property.rs` has the claims, beginning with mutual
//! exclusion.
//!
//! # The algorithm
//!
//! Each client appends an ephemeral node to a queue. The owner of the first node holds the lock. Every other
//! client watches its predecessor's node, and lists the queue again when that node is deleted. A client
//! releases the lock by deleting its node. If its session ends, the node is deleted too. The underlying log
//! is abstract: one sequence of entries, of which each server has applied a prefix.
//!
//! | what happens | action |
//! |---|---|
//! | a client joins the queue | `Create` |
//! | it lists the queue: it holds the lock, or watches its predecessor's node | `List` |
//! | the watched node is gone | `Notify` |
//! | the holder writes to the guarded resource, with its token | `Write` |
//! | the holder deletes its node | `Release` |
//! | the leader ends the session of a silent client; the client learns it | `Expire`, `Learn` |
//! | a reply is lost; the client reconnects and recognises its node | `Lose`, `Retry` |
//! | a client connects to another server; a server applies the next entry | `Move`, `Apply` |
//! | the leader fails | `Failover` |
//!
//! Sources: ZooKeeper's recipes, *Locks*; Hunt et al., *ZooKeeper* (ATC'10) §2.4; Burrows, *The Chubby lock service* (OSDI'06)
//! §2.4; Kleppmann, *How to do distributed locking* (2016).
//!
//! Only `List` grants the lock (`list` in `step.rs`): a client whose predecessor is deleted must list the
//! queue again.
//!
//! # What refines it
//!
//! `quorate_core::lock::client::Client`, connected to a cluster of `quorate_core::node::Node`s. [`open`] adds the steps
//! that they need, and `checks/lock/src/recipe/mapping.rs` maps their steps to actions. `Recipe` in
//! `impl/core/src/lock/client/recipe.rs` decides whether a client holds the lock.
//!
//! # What the model shows
//!
//! * **Two clients can believe that they hold the lock**, in five steps and without any defect: the first is paused, its
//!   session ends, the second gets the lock. No lock service can prevent it (the claim `two-believers` must be reached).
//! * **The fencing token makes it harmless.** The guarded resource refuses a token smaller than one it has seen (LK-S2).
//! * **A lost reply is not a lost request.** Before a client that got no reply creates another node, it must
//!   look for its own node on a server that has caught up with the leader (LK-S7; the defect `L03-sync`).
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | LK-S1 mutual exclusion | [`property::mutual_exclusion`] | ZooKeeper's recipes |
//! | LK-S2 fencing | [`property::fenced_writes`] | Kleppmann; *Chubby* §2.4 |
//! | LK-S3 monotonic tokens | [`property::tokens_grow`] | *Chubby* §2.4 |
//! | LK-S4 the holder owns a node | [`property::holder_has_node`] | the Jepsen analysis of etcd 3.4.3 |
//! | LK-S7 no orphan | [`property::no_orphan`] | CURATOR-45 |
//! | LK-S12 expiry is reported | [`property::expiry_is_reported`] | ZooKeeper's programmer's guide |
//! | LK-S14 no herd effect | [`property::no_herd`] | ZooKeeper's recipes |
//! | LK-S17 monotonic reads | [`property::monotone_reads`] | *ZooKeeper* §4.4 |
//! | LK-L1 a free lock is granted | [`property::granted_in_the_end`] | |
//! | LK-R1 to LK-R6, `two-believers` | [`property`] | |

pub mod action;
mod diagram;
mod kinds;
pub mod open;
pub mod planted;
pub mod property;
pub mod scopes;
pub mod state;
mod step;

use action::Action;
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use state::{Member, Phase, Server, State};
use stateright::{Model, Property};

/// The model of the lock recipe, with the bounds of a search.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Recipe {
    /// How many clients there are. Each takes the lock once.
    pub clients: u8,
    /// How many servers there are. All clients begin at server 0, which is the leader.
    pub servers: u8,
    /// How many sessions may expire.
    pub expiries: u8,
    /// How many replies may be lost.
    pub losses: u8,
    /// How often a client may connect to another server.
    pub moves: u8,
    /// How many leaders may fail.
    pub failovers: u8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Recipe {
    /// `clients` clients, one server, and no faults.
    pub fn new(clients: u8) -> Self {
        Recipe { clients, servers: 1, expiries: 0, losses: 0, moves: 0, failovers: 0, planted: None }
    }
}

impl Model for Recipe {
    type State = State;
    type Action = Action;

    /// The only initial state: the log is empty, and every client is idle at server 0, which leads.
    fn init_states(&self) -> Vec<State> {
        let member = Member { phase: Phase::Idle, server: Server(0), seen: 0 };
        vec![State {
            log: Vec::new(),
            servers: vec![0; self.servers.into()],
            clients: vec![member; self.clients.into()],
            accepted: None,
            granted: None,
            leader: Server(0),
            expiries: self.expiries,
            losses: self.losses,
            moves: self.moves,
            failovers: self.failovers,
        }]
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

impl Spec for Recipe {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        kinds::possible(self)
    }

    fn kind(&self, action: &Action) -> Kind {
        kinds::of(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(self, claims);
    }

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        vec![["the model's steps", step::FILE]]
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(self, before, action, after)
    }
}
