//! `/v1/txn`

use crate::access::Rejection;
use crate::consul::api::{Api, Rejections};
use crate::consul::input::{self, Input};
use crate::consul::object::{List, object};
use crate::consul::reply::{Answer, Reply, ensure};
use crate::consul::{call::Call, definitions, refusal, render};
use base64::prelude::{BASE64_STANDARD, Engine};
use quorate_core::catalog::{
    Condition, Entry, Name, Operation, Record, Refusal, Requirement, Target, Transaction,
};
use serde_json::{Value, json};

const MAX_OPERATIONS: usize = 128;

/// One operation as the client wrote it.
struct Step {
    kind: &'static str,
    verb: Name,
    record: Record,
    index: u64,
    session: Name,
}

/// Why a step is refused before the transaction is executed.
#[derive(Debug, thiserror::Error)]
enum InvalidStep {
    #[error("unknown {kind} verb {verb:?}")]
    UnknownVerb { kind: &'static str, verb: Name },
    #[error("Must provide key")]
    MissingKey,
    #[error("A node can be read only by its name, but ID is set")]
    NodeById,
    #[error(transparent)]
    Record(#[from] definitions::InvalidRecord),
}

/// An entry of `Errors` in the response.
struct StepError {
    position: u32,
    message: String,
}

/// `PUT /v1/txn`: executes all steps or none. Invalid or refused steps are listed with status 409.
pub(super) async fn execute(api: &Api, call: &Call) -> Answer {
    let steps = read_steps(call)?;
    // A step with an unknown verb has no operation. Its validation fails below, so nothing is
    // executed then.
    let transaction = Transaction::from(steps.iter().filter_map(Step::operation).collect::<Vec<_>>());
    let consistency = call.consistency()?;
    let is_read_only = transaction.is_read_only();

    let errors = validate_steps(&steps);
    let reply = if errors.is_empty() {
        match api.execute(call, transaction, consistency).await? {
            Ok(records) if records.len() <= MAX_OPERATIONS => render_results(call, &steps, &records)?,
            // `get-tree` can return any number of records.
            Ok(records) => {
                let call = call.clone();
                api.in_background(move || render_results(&call, &steps, &records)).await?
            }
            Err(refusals) => render_errors(call, &explain_refusals(&steps, refusals))?,
        }
    } else {
        render_errors(call, &errors)?
    };

    Ok(if is_read_only { api.with_leader(reply, consistency) } else { reply })
}

/// Parses the body's list of at most [`MAX_OPERATIONS`] steps.
fn read_steps(call: &Call) -> Result<Vec<Step>, Reply> {
    let json = input::parse(&call.body)?;
    let input = Input::body(&json);
    let count = input.items()?.count();
    ensure(
        count <= MAX_OPERATIONS,
        413,
        format_args!("Transaction contains too many operations ({count} > {MAX_OPERATIONS})"),
    )?;

    let mut steps = Vec::new();
    for item in input.items()? {
        call.check_datacenter(&item.field("Node")?.field("Node")?.text("Datacenter")?)?;
        if let Some(step) = Step::read(item)? {
            steps.push(step);
        }
    }
    Ok(steps)
}

/// One error for each invalid step.
fn validate_steps(steps: &[Step]) -> Vec<StepError> {
    let mut errors = Vec::new();
    for (position, step) in (0..).zip(steps) {
        if let Err(error) = step.validate() {
            errors.push(StepError { position, message: error.to_string() });
        }
    }
    errors
}

/// Puts each refusal, which comes with the position of its step, into Consul's words.
fn explain_refusals(steps: &[Step], mut refusals: Rejections) -> Vec<StepError> {
    // Consul tests the lock-delay before it executes anything.
    if refusals.iter().any(|(_, refusal)| *refusal == Rejection::Refused(Refusal::Delayed)) {
        refusals.retain(|(_, refusal)| *refusal == Rejection::Refused(Refusal::Delayed));
    }

    refusals
        .into_iter()
        .map(|(position, refusal)| StepError {
            position,
            message: match refusal {
                Rejection::Denied(denial) => denial.to_string(),
                Rejection::Refused(refusal) => steps[position as usize].explain(&refusal),
            },
        })
        .collect()
}

/// Each record comes with the position of the step that returned it.
fn render_results(call: &Call, steps: &[Step], records: &[(u32, Record)]) -> Answer {
    let datacenter = &call.settings.datacenter;
    let mut results = Vec::new();
    let mut rest = records;
    for (position, step) in (0..).zip(steps) {
        let (own, later) = rest.split_at(rest.partition_point(|(owner, _)| *owner == position));
        rest = later;

        if step.verb == "get-or-empty" {
            // It was executed as `get-tree`, whose first record is the key itself if that exists.
            let exact = own.first().filter(|(_, record)| record.target() == step.record.target());
            results.push((step, exact.map_or(&step.record, |(_, record)| record)));
        } else {
            results.extend(own.iter().map(|(_, record)| (step, record)));
        }
    }

    let rows = results.iter().map(|(step, record)| step.result(record, datacenter));
    call.json(object().with("Results", List(rows)).with("Errors", Value::Null))
}

fn render_errors(call: &Call, errors: &[StepError]) -> Answer {
    let rows =
        errors.iter().map(|error| object().with("OpIndex", error.position).with("What", &error.message));
    let body = object().with("Results", Value::Null).with("Errors", List(rows));
    Ok(call.json(body)?.with_status(409))
}

/// Reads the key, the flags and the Base64 value of a `KV` step.
fn read_entry(input: Input) -> Result<Entry, Reply> {
    input.deny_other_tenants()?;
    let mut value = BASE64_STANDARD
        .decode(input.text("Value")?.replace(['\r', '\n'], ""))
        .map_err(|error| input::invalid(format!("expected Base64 for Value: {error}")))?;
    // This entry is the result if the key is missing.
    if input.text("Verb")? == "get-or-empty" {
        value.clear();
    }

    let mut entry = Entry::new(&input.text("Key")?, &value);
    entry.flags = input.number("Flags")?;
    Ok(entry)
}

impl Step {
    /// Reads `{KIND: {"Verb": VERB, KIND: RECORD}}`; for `KV`, the record's fields stand beside the verb. An empty object is no step.
    fn read(input: Input) -> Result<Option<Step>, Reply> {
        for kind in ["KV", "Node", "Service", "Check"] {
            let Some(outer) = input.field(kind)?.given() else { continue };
            let inner = outer.field(kind)?;
            let record = match kind {
                "Node" => definitions::read_node(inner, "Meta")?.into(),
                "Service" => definitions::read_service(inner, &outer.text("Node")?, "Service")?.into(),
                "Check" => definitions::read_stored_check(inner, "")?.into(),
                _ => read_entry(outer)?.into(),
            };

            let verb = outer.text("Verb")?;
            let is_condition = matches!(verb.as_str(), "cas" | "delete-cas" | "check-index");
            let index = match kind {
                "KV" => outer.index("Index", is_condition)?,
                _ => inner.index("ModifyIndex", is_condition)?,
            };
            return Ok(Some(Step { kind, verb, record, index, session: outer.text("Session")? }));
        }

        // No known kind is present, so any field with a value is unknown.
        input.deny_unknown_fields("")?;
        Ok(None)
    }

    /// The catalog's operation for this step; `None` if its kind of record has no such verb.
    fn operation(&self) -> Option<Operation> {
        let target = self.record.target();
        let session = self.session.clone();
        Some(match (self.verb.as_str(), self.record.clone()) {
            ("set", record) => Operation::put(record),
            ("cas", record) => Operation::Put(record, Condition::Index(self.index)),
            ("get", _) => Operation::Get(target),
            ("delete", _) => Operation::Delete(target, None),
            ("delete-cas", _) => Operation::Delete(target, Some(self.index)),
            ("lock", Record::Entry(entry)) => Operation::Acquire(entry, session),
            ("unlock", Record::Entry(entry)) => Operation::Release(entry, session),
            ("get-tree" | "get-or-empty", Record::Entry(entry)) => Operation::GetTree(entry.key.clone()),
            ("delete-tree", Record::Entry(entry)) => Operation::DeleteTree(entry.key.clone()),
            ("check-index", Record::Entry(entry)) => {
                Operation::Require(entry.key.clone(), Requirement::Index(self.index))
            }
            ("check-session", Record::Entry(entry)) => {
                Operation::Require(entry.key.clone(), Requirement::Holder(session))
            }
            ("check-not-exists", Record::Entry(entry)) => {
                Operation::Require(entry.key.clone(), Requirement::Missing)
            }
            _ => return None,
        })
    }

    /// Checks what needs no state: the verb, and the fields that it requires.
    fn validate(&self) -> Result<(), InvalidStep> {
        if self.operation().is_none() {
            return Err(InvalidStep::UnknownVerb { kind: self.kind, verb: self.verb.clone() });
        }

        match &self.record {
            Record::Entry(entry) if entry.key.is_empty() && self.verb != "delete-tree" => {
                Err(InvalidStep::MissingKey)
            }
            Record::Node(node) if self.verb == "get" && !node.id.is_empty() => Err(InvalidStep::NodeById),
            Record::Node(node) => Ok(definitions::validate_node(node)?),
            Record::Service(service) if self.verb == "set" || self.verb == "cas" => {
                Ok(definitions::validate_service(service)?)
            }
            _ => Ok(()),
        }
    }

    /// An item of `Results`. Only a read returns the value of a key.
    fn result(&self, record: &Record, datacenter: &str) -> Value {
        match record {
            Record::Entry(entry) => json!({ "KV": render::entry(entry, self.verb.starts_with("get")) }),
            Record::Node(node) => json!({ "Node": render::node(node, datacenter) }),
            Record::Service(service) => json!({ "Service": render::service(service) }),
            Record::Check(check) => json!({ "Check": render::check(check) }),
            _ => Value::Null,
        }
    }

    /// Consul's text for the refusal of this step.
    fn explain(&self, refusal: &Refusal) -> String {
        let Step { verb, index, session, .. } = self;
        let subject = match self.record.target() {
            Target::Entry(key) => format!("key {key:?}"),
            Target::Node(name) => format!("node {name:?}"),
            Target::Service(node, id) | Target::Check(node, id) => {
                format!("{} {id:?} on node {node:?}", self.kind.to_lowercase())
            }
            other => format!("{other:?}"),
        };

        match (verb.as_str(), refusal) {
            (_, Refusal::Quota(_)) => refusal::text(refusal),
            ("get", _) => format!("{subject} doesn't exist"),
            ("cas", Refusal::Index(_)) => format!("failed to set {subject}, index is stale"),
            ("delete-cas", _) => format!("failed to delete {subject}, index is stale"),
            ("lock", Refusal::Holder(_)) => format!("failed to lock {subject}, lock is already held"),
            ("lock", Refusal::Delayed) => format!("failed to lock {subject} due to lock delay"),
            ("unlock", _) if session.is_empty() => "missing session".to_owned(),
            ("unlock", _) => {
                format!("failed to unlock {subject}, lock isn't held, or is held by another session")
            }
            ("check-index", Refusal::Index(found)) => {
                format!("failed index check for {subject}, current modify index {found} != {index}")
            }
            ("check-session", Refusal::Holder(found)) => {
                format!("failed session check for {subject}, current session {found:?} != {session:?}")
            }
            ("check-index" | "check-session", _) => {
                format!("failed to {}, {subject} doesn't exist", verb.replace('-', " "))
            }
            ("check-not-exists", _) => format!("{subject} exists"),
            _ => refusal::text(refusal),
        }
    }
}
