//! The data tree of the lock service, and the effect of each write on it.
//!
//! # The algorithm
//!
//! A replicated log gives all writes one order; this model says what each of them does. Nodes form a tree. An
//! *ephemeral* node belongs to a session and is deleted with it. The name of a *sequential* node ends in a
//! number that grows with every child that its parent ever had. A lock is a queue of ephemeral sequential
//! nodes, and the lowest number holds it.
//!
//! | what happens | action |
//! |---|---|
//! | a client opens or ends a session | `Open`, `Close` |
//! | a client creates, deletes, writes and checks nodes, in one atomic transaction | `Write` |
//! | a leader begins its term | `Lead` |
//! | the leader expires a silent session, if it is still the leader and the session has not written since | `Expire` |
//! | the leader removes a container whose last child was deleted | `Reap` |
//!
//! Sources: Hunt, Konar, Junqueira and Reed, *ZooKeeper: Wait-free coordination for Internet-scale systems* (ATC'10) §2;
//! ZooKeeper's programmer's guide; Burrows, *The Chubby lock service* (OSDI'06) §2.4.
//!
//! # How it is modelled
//!
//! * **A refused write is still a log entry.** It has an index and a reply, and changes nothing else.
//! * **Conditions are evaluated when an entry is applied.** This covers whether a session is open, a
//!   container is empty, or an expiry is valid. What the sender saw may be stale by then; several planted
//!   defects rely on it anyway.
//! * Data, access lists and times are left out. The production code is compared with a real ZooKeeper for them.
//!
//! # What refines it
//!
//! `quorate_core::lock::Tree`, in every sequence of writes of this scope, and in long random ones.
//! `checks/lock/src/refine/tree.rs` maps them to actions.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | LK-S3 monotonic tokens | [`property::tokens_grow`] | *Chubby* §2.4 |
//! | LK-S6 ephemeral nodes have open sessions | [`property::owners_live`] | *ZooKeeper* §2.1 |
//! | LK-S9 sequence numbers increase | [`property::numbers_grow`] | *ZooKeeper* §2.1 |
//! | LK-S10 no premature expiry | [`property::expiry_is_due`] | ZooKeeper's programmer's guide |
//! | LK-S11 no success after expiry | [`property::no_late_write`] | ZOOKEEPER-1208 |
//! | LK-S19 atomic writes | [`property::whole`] | *ZooKeeper* §2.3 |

pub mod action;
mod diagram;
mod mismatch;
pub mod planted;
pub mod property;
pub mod scopes;
pub mod state;
mod step;

use action::{Action, Lifetime, Operation};
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use state::{Point, Session, State};
use stateright::{Model, Property};

/// The number of sessions that are open in the initial state.
const OPENED: u64 = 2;

/// The tree, with the bounds of a search. [`Tree::apply`] ignores the bounds.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Tree {
    /// The maximum number of writes in one run, not counting those that set up the initial state.
    pub longest: u64,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Tree {
    /// Runs of up to `longest` writes.
    pub fn new(longest: u64) -> Self {
        Tree { longest, planted: None }
    }

    /// The writes that a search tries in `state`. Two sessions compete for a lock whose queue is the children
    /// of `/l`.
    pub fn writes(&self, state: &State) -> Vec<Action> {
        // A session is identified by the log position of the write that opened it.
        let one = Session(Point(1));
        let two = Session(Point(2));
        let create =
            |path: &str, lifetime| Operation::Create { path: path.to_owned(), lifetime, sequential: false };
        let write = |session, operation| Action::Write { session, operations: vec![operation] };
        let create_lock_node = || Operation::Create {
            path: "/l/n-".to_owned(),
            lifetime: Lifetime::Ephemeral,
            sequential: true,
        };

        let mut writes = vec![
            write(one, create("/l", Lifetime::Persistent)),
            write(two, create("/l", Lifetime::Container)),
            write(one, create_lock_node()),
            write(two, create_lock_node()),
            write(two, Operation::Delete { path: "/l/n-0000000000".to_owned(), expected: None }),
            write(one, Operation::Delete { path: "/l".to_owned(), expected: Some(0) }),
            write(two, Operation::Set { path: "/l".to_owned(), expected: Some(0) }),
            // Unless `/l` is at version 1, this transaction fails and must undo its create.
            Action::Write {
                session: two,
                operations: vec![
                    create("/l/x", Lifetime::Persistent),
                    Operation::Check { path: "/l".to_owned(), expected: Some(1) },
                ],
            },
            Action::Close { session: one },
            Action::Reap { path: "/l".to_owned() },
            Action::Lead { term: state.term + 1 },
        ];

        // A valid expiry, one from an earlier term, and one that has missed a write.
        if let Some(known) = state.sessions.get(&one) {
            writes.push(Action::Expire { session: one, term: state.term, known: *known });
            writes.push(Action::Expire { session: one, term: state.term - 1, known: *known });
            if *known > 0 {
                writes.push(Action::Expire { session: one, term: state.term, known: known - 1 });
            }
        }
        writes
    }
}

impl Model for Tree {
    type State = State;
    type Action = Action;

    /// The initial state, in which two sessions are open and the first leader term has begun.
    fn init_states(&self) -> Vec<State> {
        let mut state = State::new();
        for action in [Action::Open, Action::Open, Action::Lead { term: 1 }] {
            state = self.apply(&state, &action);
        }
        vec![State { reply: None, ..state }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        // The initial state has one write for each session, and one for the first term.
        let setup_writes = OPENED + 1;
        if state.now.0 < setup_writes + self.longest {
            actions.extend(self.writes(state));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        Some(self.apply(state, &action))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Tree {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        ["Close", "Write", "Reap", "Lead", "Expire"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        kind(action)
    }

    fn difference(&self, expected: &State, found: &State) -> Option<String> {
        mismatch::difference(expected, found)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors()
    }

    fn picture(&self, _: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(action, after)
    }
}

/// The name by which reports and diagrams group this action.
fn kind(action: &Action) -> Kind {
    Kind(match action {
        Action::Open => "Open",
        Action::Close { .. } => "Close",
        Action::Write { .. } => "Write",
        Action::Reap { .. } => "Reap",
        Action::Lead { .. } => "Lead",
        Action::Expire { .. } => "Expire",
    })
}
