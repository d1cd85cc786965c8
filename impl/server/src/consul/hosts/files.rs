//! Consul's service definition files. Each definition is read like the body of its endpoint, so both have the same rules.

use super::dialect::{self, CHECK_ORDER, OLD_CHECK_ORDER};
use super::directory::{Directory, Item};
use super::{REGISTER_CHECK, REGISTER_SERVICE};
use crate::consul::api::Api;
use crate::consul::call::Call;
use crate::consul::input::Input;
use crate::consul::uplink::ServiceTokens;
use crate::consul::{Settings, endpoints, refusal};
use crate::engine::{Command, Handle};
use anyhow::{Context, Result, anyhow, ensure};
use quorate_core::catalog::{Member, Name, Operation, Record, Refusal, Target};
use quorate_core::node::{CatalogReply, CatalogRequest, HostAgent, Message};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(super) struct Definitions {
    pub(super) operations: Vec<Operation>,
    pub(super) tokens: ServiceTokens,
    /// For each instance that a check names, the location of the first such check.
    pub(super) references: BTreeMap<Name, String>,
}

/// The registrations of all definitions. `stored` has the records with which the agent has started.
pub(super) async fn read(directory: Directory, stored: &[Record], api: &Api) -> Result<Definitions> {
    let mut operations = Vec::new();
    let mut tokens = ServiceTokens::new();
    let mut references = BTreeMap::new();
    let mut defined = BTreeSet::new();

    for Item { location, key, value } in directory.definitions {
        let token = Input::body(&value).text("Token").unwrap_or_default();
        let registrations = if key.starts_with("service") {
            service(value, stored, api).await
        } else {
            check(value, api).await
        };

        for operation in registrations.with_context(|| location.clone())? {
            if let Some(name) = name_of(&operation) {
                ensure!(defined.insert(name.to_ascii_lowercase()), "{location}: {name} is defined twice");
            }
            if let Operation::Define(check) = &operation {
                references.entry(check.service.clone()).or_insert_with(|| location.clone());
            }
            if let Operation::Put(Record::Service(service), _) = &operation
                && !token.is_empty()
            {
                tokens.push((service.name.clone(), token.clone()));
            }
            operations.push(operation);
        }
    }

    // A check may name an instance from a later file.
    operations.sort_by_key(|operation| !matches!(operation, Operation::Put(..)));
    Ok(Definitions { operations, tokens, references })
}

/// Fails if this agent would refuse these definitions.
pub(crate) async fn check_definitions(
    settings: Settings,
    member: Member,
    mut agent: HostAgent,
    directory: Directory,
) -> Result<()> {
    let (unused, _) = Handle::without_cluster();
    let Definitions { operations, references, .. } =
        read(directory, agent.registrations().records(), &Api::new(settings, member, unused)).await?;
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

/// Applications report to the ids of checks, so stored checks keep the numbers that an older release gave them.
async fn service(definition: Value, stored: &[Record], api: &Api) -> Result<Vec<Operation>> {
    let [body, old_body] =
        [CHECK_ORDER, OLD_CHECK_ORDER].map(|order| dialect::service_body(definition.clone(), order));
    let operations = dry_run(api, REGISTER_SERVICE, &body).await?;
    if body == old_body {
        return Ok(operations);
    }

    let old = dry_run(api, REGISTER_SERVICE, &old_body).await?;
    Ok(if resemblance(&old, stored) > resemblance(&operations, stored) { old } else { operations })
}

/// Counts the properties that these checks share with the stored ones of the same ids.
fn resemblance(operations: &[Operation], stored: &[Record]) -> usize {
    let mut count = 0;
    for operation in operations {
        for record in stored {
            if let (Operation::Define(new), Record::Check(old)) = (operation, record)
                && new.id == old.id
            {
                let same = [
                    new.kind == old.kind,
                    new.name == old.name,
                    new.notes == old.notes,
                    new.definition == old.definition,
                ];
                count += same.into_iter().filter(|is_same| *is_same).count();
            }
        }
    }
    count
}

async fn check(definition: Value, api: &Api) -> Result<Vec<Operation>> {
    let (body, has_name) = dialect::check_body(definition);
    let mut operations = dry_run(api, REGISTER_CHECK, &body).await?;

    if !has_name && let [Operation::Define(check)] = &mut operations[..] {
        Arc::make_mut(check).name = Name::default();
    }
    Ok(operations)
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
