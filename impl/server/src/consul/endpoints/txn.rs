//! `/v1/txn`

use crate::consul::input::{self, Input};
use crate::consul::object::{List, object};
use crate::consul::reply::{Answer, Reply, ensure};
use crate::consul::{api::Api, call::Call, definitions, refusal, render};
use base64::prelude::{BASE64_STANDARD, Engine};
use quorate_core::balance::catalog::{
    Condition, Entry, Name, Operation, Record, Refusal, Requirement, Target, Transaction,
};
use serde_json::{Value, json};

const MAX_OPERATIONS: usize = 64;

/// One operation as the client wrote it.
struct Step {
    kind: &'static str,
    verb: Name,
    record: Record,
    index: u64,
    session: Name,
}

pub(super) async fn execute(api: &Api, call: &Call) -> Answer {
    let body = input::parse(&call.body)?;
    let count = Input::body(&body).items()?.count();
    ensure(
        count <= MAX_OPERATIONS,
        413,
        format_args!("Transaction contains too many operations ({count} > {MAX_OPERATIONS})"),
    )?;

    let steps: Vec<Step> =
        Input::body(&body).items()?.filter_map(|it| Step::read(it).transpose()).collect::<Result<_, _>>()?;
    let transaction = Transaction::from(steps.iter().filter_map(Step::operation).collect::<Vec<_>>());
    let consistency = call.consistency()?;
    let only_reads = transaction.is_read_only();
    let mut errors: Vec<(u32, String)> =
        (0..).zip(&steps).filter_map(|(at, step)| Some((at, step.validate().err()?))).collect();
    let mut records = Vec::new();

    if errors.is_empty() {
        match api.execute(transaction.operations, consistency).await? {
            Ok(found) => records = found,
            Err(mut refusals) => {
                // Consul tests the lock-delay before it executes anything.
                let is_delayed = refusals.iter().any(|(_, refusal)| *refusal == Refusal::Delayed);
                refusals.retain(|(_, refusal)| !is_delayed || *refusal == Refusal::Delayed);
                errors
                    .extend(refusals.iter().map(|(at, refusal)| (*at, steps[*at as usize].explain(refusal))));
            }
        }
    }

    let is_small = records.len() <= MAX_OPERATIONS;
    let call = call.clone();
    let encode = move || {
        let results =
            records.iter().map(|(at, record)| steps[*at as usize].result(record, &call.settings.datacenter));
        let listed = errors.iter().map(|(at, what)| object().with("OpIndex", at).with("What", what));
        let body = object()
            .with("Results", errors.is_empty().then_some(List(results)))
            .with("Errors", (!errors.is_empty()).then_some(List(listed)));
        Ok(call.json(body)?.with_status(if errors.is_empty() { 200 } else { 409 }))
    };
    let reply = if is_small { encode()? } else { api.in_background(encode).await? };
    Ok(if only_reads { api.with_leader(reply, consistency) } else { reply })
}

impl Step {
    fn read(input: Input) -> Result<Option<Step>, Reply> {
        for kind in ["KV", "Node", "Service", "Check"] {
            let Some(outer) = input.field(kind)?.given() else { continue };
            let inner = outer.field(kind)?;
            let record = match kind {
                "Node" => definitions::node(inner, "Meta")?.into(),
                "Service" => definitions::service(inner, &outer.text("Node")?, "Service")?.into(),
                "Check" => definitions::stored_check(inner, "")?.into(),
                _ => {
                    let value = BASE64_STANDARD.decode(outer.text("Value")?.as_bytes());
                    let value = value
                        .map_err(|error| input::invalid(format!("expected Base64 for Value: {error}")))?;
                    let mut entry = Entry::new(&outer.text("Key")?, &value);
                    entry.flags = outer.number("Flags")?;
                    entry.into()
                }
            };

            let index = if kind == "KV" { outer.number("Index")? } else { inner.number("ModifyIndex")? };
            return Ok(Some(Step {
                kind,
                verb: outer.text("Verb")?,
                record,
                index,
                session: outer.text("Session")?,
            }));
        }
        input.only("").and(Ok(None))
    }

    /// `None` for an unknown verb.
    fn operation(&self) -> Option<Operation> {
        let target = self.record.target();
        let session = self.session.clone();
        Some(match (self.verb.as_str(), self.record.clone()) {
            ("set", record) => Operation::put(record),
            ("cas", record) => Operation::Put(record, Condition::Index(self.index)),
            ("get", _) => Operation::Get(target),
            ("delete", _) => Operation::Delete(target, None),
            ("delete-cas", _) => Operation::Delete(target, Some(self.index)),
            ("lock", Record::Entry(it)) => Operation::Acquire(it, session),
            ("unlock", Record::Entry(it)) => Operation::Release(it, session),
            ("get-tree", Record::Entry(it)) => Operation::GetTree(it.key.clone()),
            ("delete-tree", Record::Entry(it)) => Operation::DeleteTree(it.key.clone()),
            ("check-index", Record::Entry(it)) => {
                Operation::Require(it.key.clone(), Requirement::Index(self.index))
            }
            ("check-session", Record::Entry(it)) => {
                Operation::Require(it.key.clone(), Requirement::Holder(session))
            }
            ("check-not-exists", Record::Entry(it)) => {
                Operation::Require(it.key.clone(), Requirement::Missing)
            }
            _ => return None,
        })
    }

    fn validate(&self) -> Result<(), String> {
        match &self.record {
            _ if self.operation().is_none() => Err(format!("unknown {} verb {:?}", self.kind, self.verb)),
            Record::Entry(entry) if entry.key.is_empty() && self.verb != "delete-tree" => {
                Err("Must provide key".to_owned())
            }
            Record::Node(node) => Ok(definitions::validate_node(node)?),
            Record::Service(service) if self.verb == "set" || self.verb == "cas" => {
                Ok(definitions::validate_service(service)?)
            }
            _ => Ok(()),
        }
    }

    fn result(&self, record: &Record, datacenter: &str) -> Value {
        match record {
            Record::Entry(it) => json!({ "KV": render::entry(it, self.verb.starts_with("get")) }),
            Record::Node(it) => json!({ "Node": render::node(it, datacenter) }),
            Record::Service(it) => json!({ "Service": render::service(it) }),
            Record::Check(it) => json!({ "Check": render::check(it) }),
            _ => Value::Null,
        }
    }

    fn explain(&self, refusal: &Refusal) -> String {
        let Step { verb, index, session, .. } = self;
        let it = match self.record.target() {
            Target::Entry(key) => format!("key {key:?}"),
            Target::Node(name) => format!("node {name:?}"),
            Target::Service(node, id) | Target::Check(node, id) => {
                format!("{} {id:?} on node {node:?}", self.kind.to_lowercase())
            }
            other => format!("{other:?}"),
        };

        match (verb.as_str(), refusal) {
            ("get", _) => format!("{it} doesn't exist"),
            ("cas", Refusal::Index(_)) => format!("failed to set {it}, index is stale"),
            ("delete-cas", _) => format!("failed to delete {it}, index is stale"),
            ("lock", Refusal::Holder(_)) => format!("failed to lock {it}, lock is already held"),
            ("lock", Refusal::Delayed) => format!("failed to lock {it} due to lock delay"),
            ("unlock", _) if session.is_empty() => "missing session".to_owned(),
            ("unlock", _) => format!("failed to unlock {it}, lock isn't held, or is held by another session"),
            ("check-index", Refusal::Index(found)) => {
                format!("failed index check for {it}, current modify index {found} != {index}")
            }
            ("check-session", Refusal::Holder(found)) => {
                format!("failed session check for {it}, current session {found:?} != {session:?}")
            }
            ("check-index" | "check-session", _) => {
                format!("failed to {}, {it} doesn't exist", verb.replace('-', " "))
            }
            ("check-not-exists", _) => format!("{it} exists"),
            _ => refusal::text(refusal),
        }
    }
}
