//! `/v1/kv`

use super::{reads, redirect};
use crate::consul::reply::{Answer, Reply, ensure};
use crate::consul::{api::Api, call::Call, object::List, render};
use bytes::Bytes;
use quorate_core::catalog::{Condition, Entry, Found, Operation, Query, Refusal, Target};
use std::sync::Arc;

/// The key or the prefix in the path.
fn query(call: &Call) -> Result<Query, Reply> {
    if call.has("keys") || call.has("recurse") {
        Ok(Query::Prefix(call.name.clone()))
    } else {
        Ok(Query::Entry(call.required_name("key name")?))
    }
}

/// Redirects a path such as `kv//a`, unless a key is stored under exactly that name.
async fn require_canonical(api: &Api, call: &Call) -> Result<(), Reply> {
    let Some(redirect) = redirect::to_canonical(call) else { return Ok(()) };
    let found = api.fetch(&call.scope, query(call)?, call.consistency()?).await?;
    if found.entries.is_empty() { Err(redirect) } else { Ok(()) }
}

/// `GET /v1/kv/KEY`: one entry. With `recurse` or `keys`, the entries or keys that have this
/// prefix.
pub(super) async fn get(api: &Api, call: &Call) -> Answer {
    require_canonical(api, call).await?;
    api.read(call, query(call)?, if call.has("keys") { keys } else { entries }).await
}

/// Renders the entries with their values, or the bare value for `raw`; 404 if there is none.
fn entries(call: &Call, found: &Found) -> Answer {
    match &found.entries[..] {
        [] => Err(Reply::text(404, "")),
        [entry] if call.has("raw") && !call.has("recurse") => {
            Ok(Reply::text(200, Bytes::from_owner(Arc::clone(&entry.value))))
        }
        all => call.json(List(all.iter().map(|entry| render::entry(entry, true)))),
    }
}

/// Lists the keys with a prefix. With a separator, each is cut after the first separator behind the prefix.
fn keys(call: &Call, found: &Found) -> Answer {
    ensure(!found.entries.is_empty() || call.name.is_empty(), 404, "")?;
    let prefix_length = call.name.len();
    // Consul accepts the misspelling too.
    let separator = call.value("separator").or(call.value("seperator"));

    let mut keys = Vec::with_capacity(found.entries.len());
    for entry in &found.entries {
        let mut key = entry.key.as_str();
        if let Some(separator) = separator
            && let Some(offset) = key[prefix_length..].find(separator)
        {
            key = &key[..prefix_length + offset + separator.len()];
        }
        keys.push(key);
    }

    keys.dedup();
    Ok(reads::with_version(call.json(keys)?, found.entries.iter().map(|entry| entry.indexes.modified)))
}

/// `PUT /v1/kv/KEY`: stores the body. `acquire` and `release` also take or free the key's lock for
/// a session, and `cas` makes the write depend on the key's index.
pub(super) async fn put(api: &Api, call: &Call) -> Answer {
    require_canonical(api, call).await?;
    let mut entry = Entry::new(&call.required_name("key name")?, &call.body);
    call.exclusive(&["cas", "acquire", "release"])?;
    entry.flags = call.number("flags")?.unwrap_or(0);

    let operation = match (call.get("acquire"), call.get("release")) {
        (Some(session), _) => Operation::Acquire(entry.into(), session.into()),
        (_, Some("")) => return Err(Reply::text(500, "missing session")),
        (_, Some(session)) => Operation::Release(entry.into(), session.into()),
        _ => Operation::Put(entry.into(), call.cas()?.map_or(Condition::Always, Condition::Index)),
    };
    write(api, call, operation).await
}

/// `DELETE /v1/kv/KEY`: deletes one key or, with `recurse`, all that have this prefix.
pub(super) async fn delete(api: &Api, call: &Call) -> Answer {
    require_canonical(api, call).await?;
    call.exclusive(&["recurse", "cas"])?;
    if call.has("recurse") {
        return write(api, call, Operation::DeleteTree(call.name.clone())).await;
    }

    let target = Target::Entry(call.required_name("key name")?);
    write(api, call, Operation::Delete(target, call.cas()?)).await
}

/// Executes a write. A failed compare-and-set or lock is no error, but the answer `false`.
async fn write(api: &Api, call: &Call, operation: Operation) -> Answer {
    match api.write(call, vec![operation]).await? {
        Ok(_) => call.json(true),
        Err(Refusal::Index(_) | Refusal::Holder(_) | Refusal::Delayed) => call.json(false),
        Err(other) => Err(other.into()),
    }
}
