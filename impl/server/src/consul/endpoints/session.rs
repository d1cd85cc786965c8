//! `/v1/session`

use crate::consul::duration::{self, MS};
use crate::consul::input::{self, Input};
use crate::consul::object::{List, object};
use crate::consul::reply::{Answer, Reply, ensure};
use crate::consul::{api::Api, call::Call, definitions, refusal, render, settings};
use quorate_core::catalog::{Found, Name, Operation, Record, SERVER_CHECK, Session, Target};

const DEFAULT_LOCK_DELAY_NS: u64 = 15_000 * MS;
const MAX_TTL_MS: u64 = 24 * 3_600_000;

/// The session in the path.
pub(super) fn id(call: &Call) -> Result<Name, Reply> {
    let id = call.required_name("session")?;
    ensure(definitions::is_uuid(&id), 500, refusal::NOT_A_UUID)?;
    Ok(id)
}

pub(super) fn list(call: &Call, found: &Found) -> Answer {
    call.json(List(found.sessions.iter().map(|session| render::session(session))))
}

pub(super) fn of_node(call: &Call, found: &Found) -> Answer {
    let sessions = found.sessions.iter().filter(|session| session.node.eq_ignore_ascii_case(&call.name));
    call.json(List(sessions.map(|session| render::session(session))))
}

/// `PUT /v1/session/create`: stores a session under a random id, and returns the id. The body is
/// optional.
pub(super) async fn create(api: &Api, call: &Call) -> Answer {
    let body = input::parse(if call.body.is_empty() { b"{}" } else { &call.body })?;
    let input = Input::body(&body);
    input.deny_other_tenants()?;

    let mut random = [0; 16];
    getrandom::fill(&mut random)
        .map_err(|error| Reply::text(500, format!("Cannot draw a session id: {error}")))?;

    let mut session = Session::new(&settings::uuid(random), &input.text_or("Node", &call.settings.node)?);
    session.name = input.text("Name")?;
    session.ttl = input.text("TTL")?;
    read_checks(input, &mut session)?;
    session.lock_delay_ns = lock_delay_ns(input)?;
    session.deletes = match input.text("Behavior")?.as_str() {
        "" | "release" => false,
        "delete" => true,
        other => return Err(Reply::text(500, format!("Invalid Behavior setting '{other}'"))),
    };
    session.ttl_ms = ttl_ms(&session.ttl, call.settings.min_session_ttl_ms)?;

    let id = session.id.clone();
    api.write(call, vec![Operation::put(session)]).await??;
    call.json(object().with("ID", id))
}

/// Reads the checks whose failure ends the session.
fn read_checks(input: Input, session: &mut Session) -> Result<(), Reply> {
    session.checks = input.texts("Checks")?;
    session.node_checks = input.texts("NodeChecks")?;
    for check in input.field("ServiceChecks")?.items()? {
        check.deny_other_tenants()?;
        session.service_checks.push(check.text("ID")?);
    }

    // `NodeChecks` defaults to the server's own check, unless an empty `Checks` asks for none at all.
    let wants_none = input.field("Checks")?.given().is_some() && session.all_checks().next().is_none();
    if input.field("NodeChecks")?.given().is_none() && !wants_none {
        session.node_checks.push(SERVER_CHECK.into());
    }
    Ok(())
}

/// As in Consul, a number below 1,000 counts seconds, and any other nanoseconds.
fn lock_delay_ns(input: Input) -> Result<u64, Reply> {
    let Some(field) = input.field("LockDelay")?.given() else { return Ok(DEFAULT_LOCK_DELAY_NS) };
    match field.as_ns()? {
        seconds @ ..1_000 => Ok(seconds * 1_000 * MS),
        ns => Ok(ns),
    }
}

/// Parses a TTL, and checks its range. 0 stands for none.
fn ttl_ms(text: &str, min_ms: u64) -> Result<u64, Reply> {
    if text.is_empty() {
        return Ok(0);
    }

    let ns = duration::parse(text)
        .map_err(|error| Reply::text(500, format!("Session TTL '{text}' invalid: {error}")))?;
    // A negative duration wraps around, and so is out of range.
    let ms = (ns as u64).div_ceil(MS);
    if ms != 0 && !(min_ms..=MAX_TTL_MS).contains(&ms) {
        let min = duration::format(min_ms);
        let max = duration::format(MAX_TTL_MS);
        return Err(Reply::text(500, format!("Invalid Session TTL '{ns}', must be between [{min}={max}]")));
    }
    Ok(ms)
}

pub(super) async fn renew(api: &Api, call: &Call) -> Answer {
    match api.write(call, vec![Operation::Renew(id(call)?)]).await? {
        Ok(Some(Record::Session(session))) => call.json([render::session(&session)]),
        _ => Err(Reply::text(404, format!("Session id '{}' not found", call.name))),
    }
}

pub(super) async fn destroy(api: &Api, call: &Call) -> Answer {
    api.write(call, vec![Operation::Delete(Target::Session(id(call)?), None)]).await??;
    call.json(true)
}
