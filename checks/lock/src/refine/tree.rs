//! The data tree refines its model: each command has the same effect and the same reply as the model's
//! action.

use quorate::{
    engine::fingerprint,
    refine::{Mapping, Refinement, Waiver, Walk},
    replicated::{Applied, Sequences},
};
use quorate_core::lock::{self as core, Command, Error, Operations, Output, SessionId, Tree, Zxid};
use quorate_model::lock::tree::{
    self as model,
    action::{Action, Lifetime, Operation},
    state::{Kind, Node, Outcome, Point, Refusal, Reply, Session, State},
};

/// Sequences of writes, with the claim that they refine the model.
pub type Refining = Refinement<RefinesTree>;

/// The mapping from the data tree to the model.
#[derive(Clone, Debug)]
pub struct RefinesTree {
    specification: model::Tree,
    waived: &'static [Waiver],
}

/// The claim that the tree refines the model in these write sequences. `waived` lists the model's actions
/// that the sequences need not cover.
pub fn refining(sequences: Sequences<Tree>, waived: &'static [Waiver]) -> Refining {
    let specification = model::Tree::new(sequences.longest);
    Refinement::new(sequences, RefinesTree { specification, waived })
}

impl Mapping for RefinesTree {
    type Concrete = Sequences<Tree>;
    type Abstract = model::Tree;

    fn specification(&self) -> &model::Tree {
        &self.specification
    }

    fn abstraction(&self, _: &Sequences<Tree>, applied: &Applied<Tree>) -> State {
        let tree = &applied.machine;
        State {
            now: Point(applied.index),
            nodes: tree.nodes().map(|(path, found)| (path.as_str().to_owned(), node(found))).collect(),
            sessions: tree.sessions().map(|(id, open)| (session(id), open.touches)).collect(),
            term: tree.term(),
            reply: applied.output.as_ref().map(reply),
        }
    }

    fn view(&self, _: &Sequences<Tree>, applied: &Applied<Tree>) -> u128 {
        fingerprint(applied)
    }

    fn witness(
        &self,
        _: &Sequences<Tree>,
        _: &Applied<Tree>,
        command: &Command,
        _: &Applied<Tree>,
        walk: &mut Walk<'_, model::Tree>,
    ) {
        walk.take(action(command));
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }

    fn function(&self, _: &Sequences<Tree>, _: &Command) -> Option<(&'static str, &'static str)> {
        Some(("impl/core/src/lock/step.rs", "fn perform_entry("))
    }

    fn waived(&self) -> Vec<Waiver> {
        self.waived.to_vec()
    }
}

fn point(zxid: Zxid) -> Point {
    Point(zxid.0)
}

fn session(id: SessionId) -> Session {
    Session(Point(id.0))
}

fn node(node: &core::Node) -> Node {
    Node {
        kind: match node.kind {
            core::Kind::Persistent | core::Kind::Ttl(_) => Kind::Persistent,
            core::Kind::Ephemeral(id) => Kind::Ephemeral(session(id)),
            core::Kind::Container => Kind::Container,
        },
        created: point(node.created),
        changed: point(node.changed),
        children_changed: point(node.children_changed),
        version: node.version as u64,
        births: node.births,
    }
}

fn action(command: &Command) -> Action {
    match command {
        Command::Open { .. } => Action::Open,
        Command::Close { session: id } => Action::Close { session: session(*id) },
        Command::Write { caller, operations, .. } => {
            let operations = match operations {
                Operations::One(one) => vec![operation(one)],
                Operations::Many(all) => all.iter().map(operation).collect(),
            };
            Action::Write { session: session(caller.session), operations }
        }
        Command::Reap { path, .. } => Action::Reap { path: path.clone() },
        Command::Lead { term, .. } => Action::Lead { term: *term },
        Command::Expire { session: id, term, touches, .. } => {
            Action::Expire { session: session(*id), term: *term, known: *touches }
        }
        Command::Attach { .. } | Command::Limit(_) => {
            panic!("unexpected command {command:?}: not in the model")
        }
    }
}

fn operation(operation: &core::Operation) -> Operation {
    // No node has a negative version, so a negative expected version never matches.
    let version =
        |expected: &Option<i32>| expected.map(|expected| u64::try_from(expected).unwrap_or(u64::MAX));
    match operation {
        core::Operation::Create(create) => Operation::Create {
            path: create.path.clone(),
            lifetime: match create.lifetime {
                core::Lifetime::Persistent | core::Lifetime::Ttl(_) => Lifetime::Persistent,
                core::Lifetime::Ephemeral => Lifetime::Ephemeral,
                core::Lifetime::Container => Lifetime::Container,
            },
            sequential: create.sequential,
        },
        core::Operation::Delete { path, expected } => {
            Operation::Delete { path: path.clone(), expected: version(expected) }
        }
        core::Operation::Set { path, expected, .. } => {
            Operation::Set { path: path.clone(), expected: version(expected) }
        }
        core::Operation::Check { path, expected } => {
            Operation::Check { path: path.clone(), expected: version(expected) }
        }
        core::Operation::SetAcl { .. } => panic!("unexpected operation {operation:?}: not in the model"),
    }
}

fn reply(output: &Output) -> Reply {
    match output {
        Output::Opened(id) => Reply::Opened(session(*id)),
        Output::One(one) => Reply::Done(vec![outcome(one)]),
        Output::Many(all) => Reply::Done(all.iter().map(outcome).collect()),
        Output::Refused(error) => Reply::Refused(0, refusal(*error)),
        Output::RefusedAt { at, error } => Reply::Refused(u64::from(*at), refusal(*error)),
        Output::Done => Reply::Over,
        Output::Void => Reply::Void,
        Output::Attached { .. } => panic!("unexpected output Attached: not in the model"),
    }
}

fn outcome(outcome: &core::Outcome) -> Outcome {
    match outcome {
        core::Outcome::Created { path, .. } => Outcome::Created(path.clone()),
        core::Outcome::Deleted => Outcome::Deleted,
        core::Outcome::Set(stat) => Outcome::Set(stat.version as u64),
        core::Outcome::Checked => Outcome::Checked,
    }
}

fn refusal(error: Error) -> Refusal {
    match error {
        Error::SessionExpired => Refusal::SessionExpired,
        Error::NoNode => Refusal::NoNode,
        Error::NodeExists => Refusal::NodeExists,
        Error::BadVersion => Refusal::BadVersion,
        Error::NotEmpty => Refusal::NotEmpty,
        Error::NoChildrenForEphemerals => Refusal::NoChildrenForEphemerals,
        other => panic!("unexpected error {other:?}: not in the model"),
    }
}
