//! The events about the lock service: what an entry does to the tree, and what a reply says.

use super::digest::Digests;
use quorate_core::lock::{self, Change, Kind, Lifetime, Outcome, SessionId, Stat};
use quorate_core::node::tree_step::{self, TreeStep};
use quorate_core::node::{Body, Entry, Error, Operation, State};
use quorate_core::paxos;
use serde_json::{Value, json};

/// The length of the number at the end of a sequential node's name.
const SEQUENCE_DIGITS: usize = 10;

/// Executes an entry, and describes it. An entry that the model has no action for is described by its changes.
pub(super) fn execute(digests: Digests, state: &mut State, value: &paxos::Value<Entry>) -> Value {
    let (step, changes) = tree_step::execute(state, value);
    // In the model a session ends in one step, but its ephemeral nodes may take several entries.
    let is_ending = |session| state.session(session).is_none() && state.tree().session(session).is_some();

    let described = match step {
        TreeStep::Open => Some(json!("Open")),
        TreeStep::Lead => Some(json!("Lead")),
        TreeStep::Close(session) => Some(json!({ "Close": session.0 })),
        TreeStep::Expire(session) => Some(json!({ "Expire": session.0 })),
        TreeStep::Reap(path) => Some(json!({ "Reap": digests.path(path) })),
        TreeStep::Write(session, operations, body) if !is_ending(session) => {
            write(digests, session, operations, &body)
        }
        TreeStep::Other if changes.is_empty() => Some(json!("Nothing")),
        _ => None,
    };
    described.unwrap_or_else(|| describe_changes(digests, state, &changes))
}

/// `None` if the model cannot decide the result, which may depend on access lists, limits or the text of a name.
fn write(digests: Digests, session: SessionId, operations: &[Operation], body: &Body) -> Option<Value> {
    let mut described = Vec::new();
    let mut numbers = Vec::new();
    let mut sequential_paths = Vec::new();

    for (index, operation) in operations.iter().enumerate() {
        let version = |expected: &Option<i32>| json!({ "expected": expected.map(i32::cast_unsigned) });
        let (kind, path, mut fields) = match tree_step::on_tree(operation) {
            lock::Operation::Create(create) if create.sequential => {
                let Outcome::Created { path, .. } = outcomes(body)?.get(index)? else { return None };
                let digits = path.get(path.len().checked_sub(SEQUENCE_DIGITS)?..)?;
                numbers.push(digits.parse::<u64>().ok()?);
                ("Create", path, creation(create.lifetime, true))
            }
            lock::Operation::Create(create) => ("Create", &create.path, creation(create.lifetime, false)),
            lock::Operation::Delete { path, expected } => ("Delete", path, version(expected)),
            lock::Operation::Set { path, expected, .. } => ("Set", path, version(expected)),
            lock::Operation::Check { path, expected } => ("Check", path, version(expected)),
            lock::Operation::SetAcl { .. } => return None,
        };

        // The operation has guessed the name of a sequential node of the same transaction.
        if sequential_paths.iter().any(|created| path.starts_with(created)) {
            return None;
        }
        if fields["sequential"] == true {
            sequential_paths.push(path.as_str());
        }

        fields["path"] = digests.path(path).into();
        described.push(json!({ kind: fields }));
    }

    Some(json!({ "Write": {
        "session": session.0,
        "request": digests.of(operations),
        "operations": described,
        "numbers": numbers,
        "result": result(digests, body)?,
    }}))
}

fn creation(lifetime: Lifetime, is_sequential: bool) -> Value {
    let lifetime = match lifetime {
        Lifetime::Ephemeral => "Ephemeral",
        Lifetime::Container => "Container",
        Lifetime::Persistent | Lifetime::Ttl(_) => "Persistent",
    };
    json!({ "lifetime": lifetime, "sequential": is_sequential })
}

/// The unconditional operations that make these changes, with the owner of the ephemeral nodes among them.
fn describe_changes(digests: Digests, state: &State, changes: &[Change]) -> Value {
    let mut owner = None;
    let mut operations = Vec::new();

    for change in changes {
        let (kind, path, mut fields) = match change {
            Change::Created(path) => {
                let lifetime = match state.tree().node(path).map(|node| node.kind) {
                    Some(Kind::Ephemeral(session)) => {
                        owner = Some(session.0);
                        Lifetime::Ephemeral
                    }
                    Some(Kind::Container) => Lifetime::Container,
                    _ => Lifetime::Persistent,
                };
                ("Create", path, creation(lifetime, false))
            }
            Change::Deleted(path) => ("Delete", path, json!({})),
            Change::Data(path) => ("Set", path, json!({})),
            Change::Children(_) => continue,
        };

        fields["path"] = digests.path(path).into();
        operations.push(json!({ kind: fields }));
    }
    json!({ "Changes": { "owner": owner, "operations": operations } })
}

/// The fields of a reply that the model can check.
pub(super) fn reply(digests: Digests, body: &Body) -> Value {
    match body {
        Body::Stat(stat) | Body::Data(_, stat) | Body::Acl(_, stat) => json!({ "node": node(stat) }),
        Body::Children(names, stat) => listing(digests, names.iter().map(String::as_str), stat),
        Body::Listing(names, stat) => listing(digests, names.iter(), stat),
        _ => match result(digests, body) {
            Some(result) => json!({ "result": result }),
            None => json!({}),
        },
    }
}

fn listing<'a>(digests: Digests, names: impl Iterator<Item = &'a str>, stat: &Stat) -> Value {
    let names: Value = names.map(|name| digests.of(name)).collect();
    json!({ "node": node(stat), "names": names })
}

fn node(stat: &Stat) -> Value {
    json!({
        "created": stat.created.0,
        "changed": stat.changed.0,
        "version": stat.version.cast_unsigned(),
        "owner": stat.owner.map(|session| session.0),
        "children": stat.children,
    })
}

fn outcomes(body: &Body) -> Option<&[Outcome]> {
    match body {
        Body::Written(outcome) => Some(std::slice::from_ref(outcome)),
        Body::Multi(outcomes) => Some(outcomes),
        _ => None,
    }
}

/// The outcomes of a write, or a refusal that the model has.
fn result(digests: Digests, body: &Body) -> Option<Value> {
    use lock::Error::{BadVersion, NoChildrenForEphemerals, NoNode, NodeExists, NotEmpty, SessionExpired};

    let (index, error) = match body {
        Body::Refused(Error::Tree(error)) => (0, error),
        Body::MultiFailed(index, Error::Tree(error)) => (*index, error),
        _ => {
            let outcomes: Value = outcomes(body)?.iter().map(|done| outcome(digests, done)).collect();
            return Some(json!({ "Done": outcomes }));
        }
    };

    let is_modelled = matches!(
        error,
        BadVersion | NoChildrenForEphemerals | NoNode | NodeExists | NotEmpty | SessionExpired
    );
    is_modelled.then(|| json!({ "Refused": [index, error] }))
}

fn outcome(digests: Digests, outcome: &Outcome) -> Value {
    match outcome {
        Outcome::Created { path, .. } => json!({ "Created": digests.path(path) }),
        Outcome::Set(stat) => json!({ "Set": stat.version.cast_unsigned() }),
        Outcome::Deleted => json!("Deleted"),
        Outcome::Checked => json!("Checked"),
    }
}
