//! Consul's service definition files. Each definition is read like the body of its endpoint, so both have the same rules.

use super::hcl::{self, Block, into_items};
use super::{REGISTER_CHECK, REGISTER_SERVICE};
use crate::consul::api::Api;
use crate::consul::call::Call;
use crate::consul::input::is_named;
use crate::consul::{Settings, endpoints, refusal};
use crate::engine::{Command, Handle};
use crate::system::text;
use anyhow::{Context, Result, anyhow, bail, ensure};
use quorate_core::catalog::{Member, Name, Operation, Record, Refusal, Target};
use quorate_core::node::{CatalogReply, CatalogRequest, HostAgent, Message};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(super) struct Definitions {
    pub(super) operations: Vec<Operation>,
    /// For each instance that a check names, the location of the first such check.
    pub(super) references: BTreeMap<Name, String>,
}

/// The registrations of all `*.json` and `*.hcl` files in these directories.
pub(super) async fn read(directories: &[PathBuf], api: &Api) -> Result<Definitions> {
    let mut operations = Vec::new();
    let mut references = BTreeMap::new();
    let mut defined = BTreeSet::new();

    for (location, block) in read_blocks(directories)? {
        for operation in registrations(block, api).await.with_context(|| location.clone())? {
            if let Some(name) = name_of(&operation) {
                ensure!(defined.insert(name.to_ascii_lowercase()), "{location}: {name} is defined twice");
            }
            if let Operation::Define(check) = &operation {
                references.entry(check.service.clone()).or_insert_with(|| location.clone());
            }
            operations.push(operation);
        }
    }

    // A check may name an instance from a later file.
    operations.sort_by_key(|operation| !matches!(operation, Operation::Put(..)));
    Ok(Definitions { operations, references })
}

/// Fails if this agent would refuse the files in these directories.
pub(crate) async fn check_definitions(
    settings: Settings,
    member: Member,
    mut agent: HostAgent,
    directories: &[PathBuf],
) -> Result<()> {
    let (unused, _) = Handle::without_cluster();
    let Definitions { operations, references } =
        read(directories, &Api::new(settings, member, unused)).await?;
    agent.declare(operations).map_err(|refusal| explain(&refusal, &references))
}

/// Why an agent has refused the definitions.
pub(super) fn explain(refusal: &Refusal, references: &BTreeMap<Name, String>) -> anyhow::Error {
    match refusal {
        Refusal::Missing(Target::Service(_, id)) if let Some(location) = references.get(id) => {
            anyhow!("{location}: the check names the unknown service {id:?}")
        }
        other => anyhow!(refusal::text(other)),
    }
}

fn name_of(operation: &Operation) -> Option<String> {
    match operation {
        Operation::Put(Record::Service(service), _) => Some(format!("the service {:?}", service.id)),
        Operation::Define(check) => Some(format!("the check {:?}", check.id)),
        _ => None,
    }
}

fn has_extension(path: &Path, wanted: &str) -> bool {
    path.extension().is_some_and(|extension| extension == wanted)
}

fn list(directory: &Path) -> Result<BTreeSet<PathBuf>> {
    let mut paths = BTreeSet::new();
    for entry in directory.read_dir()? {
        let path = entry?.path();
        if (has_extension(&path, "json") || has_extension(&path, "hcl")) && path.is_file() {
            paths.insert(path);
        }
    }
    Ok(paths)
}

/// The blocks of all files, each with its location for errors.
fn read_blocks(directories: &[PathBuf]) -> Result<Vec<(String, Block)>> {
    let mut blocks = Vec::new();
    for directory in directories {
        for path in list(directory).with_context(|| format!("cannot read {}", directory.display()))? {
            for block in read_file(&path).with_context(|| path.display().to_string())? {
                let line = block.line.map(|line| format!(": line {line}")).unwrap_or_default();
                blocks.push((format!("{}{line}", path.display()), block));
            }
        }
    }
    Ok(blocks)
}

fn read_file(path: &Path) -> Result<Vec<Block>> {
    let text = text::read(path)?;
    let is_json = has_extension(path, "json") || text.trim_start().starts_with('{');
    if !is_json {
        return hcl::parse(&text);
    }

    let mut blocks = Vec::new();
    for (key, items) in serde_json::from_str::<Map<String, Value>>(&text)? {
        for value in into_items(items) {
            blocks.push(Block { key: key.clone(), value, line: None });
        }
    }
    Ok(blocks)
}

async fn registrations(Block { key, value, .. }: Block, api: &Api) -> Result<Vec<Operation>> {
    match key.to_ascii_lowercase().as_str() {
        "service" | "services" => dry_run(api, REGISTER_SERVICE, &service_body(value)).await,
        "check" | "checks" => dry_run(api, REGISTER_CHECK, &value).await,
        _ => bail!(
            "expected service, services, check or checks, got {key:?}; a definition goes inside one of those, and the agent's settings are flags"
        ),
    }
}

/// In a file, `check` and `checks` may each be one block or several, and the id of such a check is `id`.
fn service_body(definition: Value) -> Value {
    let Value::Object(fields) = definition else { return definition };
    let mut body = Map::new();
    let mut checks = Vec::new();
    for (key, value) in fields {
        if is_named(&key, "Check") || is_named(&key, "Checks") {
            checks.extend(into_items(value));
        } else {
            body.insert(key, value);
        }
    }

    for check in checks.iter_mut().filter_map(Value::as_object_mut) {
        let rename = |(key, value): (String, Value)| {
            (if is_named(&key, "ID") { "CheckID".into() } else { key }, value)
        };
        *check = std::mem::take(check).into_iter().map(rename).collect();
    }
    body.insert("Checks".to_owned(), checks.into());
    body.into()
}

/// The operations that an endpoint would execute for this body.
async fn dry_run(api: &Api, endpoint: &'static str, body: &Value) -> Result<Vec<Operation>> {
    let (recorder, mut commands) = Handle::without_cluster();
    let call = Call::put(&api.settings, endpoint, body.to_string().into_bytes());
    let api = Api::new(Arc::clone(&api.settings), api.member.clone(), recorder);
    let mut answer = std::pin::pin!(endpoints::dispatch(&api, call));

    let mut operations = Vec::new();
    loop {
        let command = tokio::select! {
            command = commands.recv() => command,
            answer = &mut answer => {
                answer.map_err(|error| anyhow!("{}", String::from_utf8_lossy(&error.body)))?;
                return Ok(operations);
            }
        };

        if let Some(Command::Call(connection, Message::CatalogCall(_, request), Some(reply))) = command
            && let CatalogRequest::Execute(transaction, _) = *request
        {
            operations.extend(transaction.operations);
            let _ = reply.send(Message::CatalogReply(connection, CatalogReply::Executed(Ok(Vec::new()))));
        }
    }
}
