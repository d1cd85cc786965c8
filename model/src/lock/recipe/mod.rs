//! The lock recipe: clients that share a lock by a queue of ephemeral nodes.
//!
//! # The algorithm
//!
//! Each client puts an ephemeral node at the end of a queue. The first in the queue holds the lock; every other client watches
//! the node before its own, and looks again when that is gone. A client that releases the lock deletes its node. If its
//! session ends, the node goes with it. The log beneath is abstract: one order of entries, of which each server has applied a
//! beginning.
//!
//! | what happens | action |
//! |---|---|
//! | a client joins the queue | `Create` |
//! | it looks at the queue: the lock is its own, or it watches the node before | `List` |
//! | the watched node is gone | `Notify` |
//! | the holder writes to the guarded resource, with its token | `Write` |
//! | the holder deletes its node | `Release` |
//! | the leader ends the session of a silent client; the client learns it | `Expire`, `Learn` |
//! | a reply is lost; the client comes back and recognises its node | `Lose`, `Retry` |
//! | a client connects to another server; a server applies the next entry | `Move`, `Apply` |
//! | the leader fails | `Failover` |
//!
//! Sources: ZooKeeper's recipes, *Locks*; Hunt et al., *ZooKeeper* (ATC'10) §2.4; Burrows, *The Chubby lock service* (OSDI'06)
//! §2.4; Kleppmann, *How to do distributed locking* (2016).
//!
//! Only `List` grants the lock (`list` in `step.rs`): a client whose node before its own is gone has to look again.
//!
//! # What refines it
//!
//! `quorate_core::lock::client::Client`, connected to a `quorate_core::lock::frontend::Frontend`. `checks/src/lock/refine/door.rs` maps
//! their steps to actions. `Recipe::look` in `impl/core/src/lock/client/recipe.rs` decides who holds the lock.
//!
//! # What it teaches
//!
//! * **Two clients can believe that they hold the lock**, in five steps and without any defect: the first is paused, its
//!   session ends, the second gets the lock. No lock service can prevent it (the claim `two-believers` must be reached).
//! * **The fencing token makes it harmless.** The guarded resource refuses a token smaller than one it has seen (LK-S2).
//! * **A lost reply is not a lost request.** Before a client that got no reply creates another node, it must look for its own,
//!   and at a server that has caught up with the leader (LK-S7; the defect `L03-sync`).
//!
//! # What is claimed
//!
//! | property | function | source |
//! |---|---|---|
//! | LK-S1 mutual exclusion | [`property::mutual_exclusion`] | ZooKeeper's recipes |
//! | LK-S2 fenced writes | [`property::fenced_writes`] | Kleppmann; *Chubby* §2.4 |
//! | LK-S3 tokens grow | [`property::tokens_grow`] | *Chubby* §2.4 |
//! | LK-S4 the holder has its node | [`property::holder_has_node`] | the Jepsen analysis of etcd 3.4.3 |
//! | LK-S7 no orphan | [`property::no_orphan`] | CURATOR-45 |
//! | LK-S12 expiry is reported | [`property::expiry_is_reported`] | ZooKeeper's programmer's guide |
//! | LK-S14 no herd | [`property::no_herd`] | ZooKeeper's recipes |
//! | LK-S17 monotone reads | [`property::monotone_reads`] | *ZooKeeper* §4.4 |
//! | LK-L1 nobody waits in vain | [`property::granted_in_the_end`] | |
//! | LK-R1 to LK-R6, `two-believers` | [`property`] | |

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
use state::{Member, Phase, Server, State};
use stateright::{Model, Property};

/// The recipe with its bounds.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Recipe {
    /// How many clients there are. Each takes the lock once.
    pub clients: u8,
    /// How many servers there are. All clients begin at the first, which leads.
    pub servers: u8,
    /// How many sessions may expire.
    pub expiries: u8,
    /// How many replies may be lost.
    pub losses: u8,
    /// How often a client may connect to another server.
    pub moves: u8,
    /// How many leaders may fail.
    pub failovers: u8,
    /// The rule that is broken on purpose, if any.
    pub planted: Option<Defect>,
}

impl Recipe {
    /// This number of clients at one server, and no faults.
    pub fn new(clients: u8) -> Self {
        Recipe { clients, servers: 1, expiries: 0, losses: 0, moves: 0, failovers: 0, planted: None }
    }
}

impl Model for Recipe {
    type State = State;
    type Action = Action;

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
        let optional = [
            (self.expiries > 0, &["Expire", "Learn"][..]),
            (self.losses > 0, &["Lose"]),
            (self.losses + self.failovers > 0, &["Retry"]),
            (self.moves > 0, &["Move"]),
            (self.servers > 1, &["Apply"]),
            (self.failovers > 0, &["Failover"]),
        ];
        let there = optional.into_iter().filter(|(is_on, _)| *is_on).flat_map(|(_, kinds)| kinds);
        ["Create", "List", "Notify", "Write", "Release"].iter().chain(there).map(|kind| Kind(kind)).collect()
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

    fn picture(&self, _: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(action, after)
    }
}

fn kind(action: &Action) -> Kind {
    Kind(match action {
        Action::Create(_) => "Create",
        Action::Lose(_) => "Lose",
        Action::Retry(_) => "Retry",
        Action::List(_) => "List",
        Action::Notify(_) => "Notify",
        Action::Write(_) => "Write",
        Action::Release(_) => "Release",
        Action::Expire(_) => "Expire",
        Action::Learn(_) => "Learn",
        Action::Move(..) => "Move",
        Action::Apply(_) => "Apply",
        Action::Failover => "Failover",
    })
}
