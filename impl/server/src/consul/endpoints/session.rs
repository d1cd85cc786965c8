//! `/v1/session`

use crate::consul::duration::{self, MS};
use crate::consul::input::{self, Input};
use crate::consul::object::{List, object};
use crate::consul::reply::{Answer, Reply, ensure};
use crate::consul::{api::Api, call::Call, definitions, refusal, render, settings};
use quorate_core::balance::catalog::{Found, Name, Operation, Record, SERVER_CHECK, Session, Target};

const DEFAULT_LOCK_DELAY_NS: u64 = 15_000 * MS;
const MAX_TTL_MS: u64 = 24 * 3_600_000;

/// The session in the path.
pub(super) fn id(call: &Call) -> Result<Name, Reply> {
    let id = call.named("session")?;
    ensure(definitions::is_uuid(&id), 500, refusal::NOT_A_UUID).and(Ok(id))
}

pub(super) fn list(call: &Call, found: &Found) -> Answer {
    call.json(List(found.sessions.iter().map(|it| render::session(it))))
}

pub(super) fn of_node(call: &Call, found: &Found) -> Answer {
    call.json(List(
        found
            .sessions
            .iter()
            .filter(|it| it.node.eq_ignore_ascii_case(&call.name))
            .map(|it| render::session(it)),
    ))
}

pub(super) async fn create(api: &Api, call: &Call) -> Answer {
    let body = input::parse(if call.body.is_empty() { b"{}" } else { &call.body })?;
    let input = Input::body(&body);
    let mut random = [0; 16];
    getrandom::fill(&mut random)
        .map_err(|error| Reply::text(500, format!("Cannot draw a session id: {error}")))?;

    let mut session = Session::new(&settings::uuid(random), &input.text_or("Node", &call.settings.node)?);
    (session.name, session.ttl) = (input.text("Name")?, input.text("TTL")?);
    (session.checks, session.node_checks) = (input.texts("Checks")?, input.texts("NodeChecks")?);
    session.service_checks =
        input.field("ServiceChecks")?.items()?.map(|check| check.text("ID")).collect::<Result<_, _>>()?;

    let wants_none = input.field("Checks")?.given().is_some() && session.all_checks().next().is_none();
    if input.field("NodeChecks")?.given().is_none() && !wants_none {
        session.node_checks.push(SERVER_CHECK.into());
    }

    session.lock_delay_ns =
        match input.field("LockDelay")?.given().map_or(Ok(DEFAULT_LOCK_DELAY_NS), Input::as_ns)? {
            seconds @ ..1_000 => seconds * 1_000 * MS,
            ns => ns,
        };
    session.deletes = match input.text("Behavior")?.as_str() {
        "" | "release" => false,
        "delete" => true,
        other => return Err(Reply::text(500, format!("Invalid Behavior setting '{other}'"))),
    };
    session.ttl_ms =
        ttl_ms(&session.ttl, call.settings.min_session_ttl_ms).map_err(|why| Reply::text(500, why))?;

    let id = session.id.clone();
    api.write(vec![Operation::put(session)]).await??;
    call.json(object().with("ID", id))
}

fn ttl_ms(text: &str, min_ms: u64) -> Result<u64, String> {
    let ns = if text.is_empty() { Ok(0) } else { duration::parse(text) };
    let ns = ns.map_err(|why| format!("Session TTL '{text}' invalid: {why}"))?;
    match (ns as u64).div_ceil(MS) {
        ms if ms == 0 || (min_ms..=MAX_TTL_MS).contains(&ms) => Ok(ms),
        _ => Err(format!(
            "Invalid Session TTL '{ns}', must be between [{}={}]",
            duration::format(min_ms),
            duration::format(MAX_TTL_MS)
        )),
    }
}

pub(super) async fn renew(api: &Api, call: &Call) -> Answer {
    match api.write(vec![Operation::Renew(id(call)?)]).await? {
        Ok(Some(Record::Session(session))) => call.json([render::session(&session)]),
        _ => Err(Reply::text(404, format!("Session id '{}' not found", call.name))),
    }
}

pub(super) async fn destroy(api: &Api, call: &Call) -> Answer {
    api.write(vec![Operation::Delete(Target::Session(id(call)?), None)]).await??;
    call.json(true)
}
