//! The properties of the model. Each returns the values that violate it.

use super::Catalog;
use super::action::{Action, Operation};
use super::state::{Id, KEYS, Query, State, Timer, Value};
use quorate_spec::words::or_none;
use quorate_spec::{Claims, Step, Violation};

type Verdict = Result<(), String>;

/// Adds the claims, each with its id and its statement.
pub(super) fn claims(claims: &mut Claims<Catalog>) {
    claims
        .always(
            "RB-S31-parent",
            "no record outlives its parent, and no session a failure of its check",
            parents_are_alive,
        )
        .always("RB-S32-open", "the session that holds a key of the catalog is open", holders_are_open)
        .because(why_held)
        .when(a_key_is_held)
        .always_step("RB-S32-free", "nobody acquires a key that another session holds", holder_stays)
        .when_step(acquires_held_key)
        .always_step(
            "RB-S32-delay",
            "the end of its holder starts a key's lock-delay, during which it has no holder",
            delay_is_honoured,
        )
        .when_step(a_delay_applies)
        .always(
            "RB-S33-running",
            "sessions and passing checks can expire, and exactly the critical instances can be deregistered",
            timers_run,
        )
        .always_step("RB-S33-renewed", "a renewal or a report restarts the TTL", renewal_restarts)
        .when_step(|_, _, action, after| renewed(action, after).is_some())
        .always_step("RB-S33-late", "the expiry of a timer that was restarted has no effect", nothing_changes)
        .because(why_void)
        .when_step(is_outdated_expiry)
        .always_step(
            "RB-S34-atomic",
            "a transaction with a refused operation changes nothing",
            nothing_changes,
        )
        .because(why_void)
        .when_step(|_, _, _, after| !after.refused.is_empty())
        .always_step(
            "RB-S35-index",
            "a query's index is that of the last transaction that changed its result",
            indexes_follow,
        )
        .sometimes(
            "RB-R8",
            "a check is critical, and the key of its session is in its lock-delay",
            failure_delays_key,
        );
}

fn a_key_is_held(_: &Catalog, state: &State) -> bool {
    (0..KEYS).any(|key| state.holder(key).is_some())
}

/// Whether a session tries to acquire a key that the other session holds.
fn acquires_held_key(_: &Catalog, before: &State, action: &Action, _: &State) -> bool {
    let [Operation::Acquire(key, session)] = action[..] else { return false };
    before.holder(key).is_some_and(|holder| holder != session)
}

fn a_delay_applies(_: &Catalog, before: &State, _: &Action, after: &State) -> bool {
    (0..KEYS).any(|key| has_holder_ended(before, after, key) || is_delayed(after, key))
}

fn is_outdated_expiry(_: &Catalog, before: &State, action: &Action, _: &State) -> bool {
    let [Operation::Elapse(timer, since)] = action[..] else { return false };
    before.timers.get(&timer) != Some(&since)
}

/// RB-R8. In the initial state, the session that holds key 0 is bound to the check of instance 0.
fn failure_delays_key(_: &Catalog, state: &State) -> bool {
    state.get(Id::InstanceCheck(0)) == Some(Value::Critical) && is_delayed(state, 0)
}

/// RB-S31-parent: the parent of every record exists, and is not a critical check.
fn parents_are_alive(_: &Catalog, state: &State) -> Verdict {
    for (id, value) in &state.records {
        let Some(parent) = id.parent(*value) else { continue };
        match state.get(parent) {
            None => return Err(format!("{id} exists, but its parent {parent} does not")),
            Some(Value::Critical) => {
                return Err(format!("{id} is still open, but {parent}, to which it is bound, is critical"));
            }
            Some(_) => {}
        }
    }
    Ok(())
}

/// RB-S32-open: the session that holds a key is open.
fn holders_are_open(_: &Catalog, state: &State) -> Verdict {
    for key in 0..KEYS {
        if let Some(holder) = state.holder(key)
            && state.get(Id::Session(holder)).is_none()
        {
            return Err(format!("session {holder} has ended, but holds key {key}"));
        }
    }
    Ok(())
}

/// Explains a violation of RB-S32-open (the session that holds a key of the catalog is open).
fn why_held(run: &Violation<Catalog>) -> Option<String> {
    let before = run.step()?.before;
    (0..KEYS).find_map(|key| {
        let session = Id::Session(run.last.holder(key)?);
        if run.last.get(session).is_some() {
            return None;
        }

        let parent = session.parent(before.get(session)?)?;
        let held = format!("{session} was bound to {parent} and held key {key}");
        Some(format!("{held}; it has now ended, but the key was not released"))
    })
}

/// RB-S32-free: no key passes directly from one session to another.
fn holder_stays(_: &Catalog, before: &State, _: &Action, after: &State) -> Verdict {
    for key in 0..KEYS {
        if let Some(old) = before.holder(key)
            && let Some(new) = after.holder(key)
            && old != new
        {
            return Err(format!("session {new} takes key {key} from session {old}"));
        }
    }
    Ok(())
}

/// Whether the step ends the session that held `key`.
fn has_holder_ended(before: &State, after: &State, key: u8) -> bool {
    before.holder(key).is_some_and(|holder| after.get(Id::Session(holder)).is_none())
}

fn is_delayed(state: &State, key: u8) -> bool {
    state.timers.contains_key(&Timer::LockDelay(key))
}

/// RB-S32-delay: the end of its holder starts a key's lock-delay, during which it has no holder.
fn delay_is_honoured(_: &Catalog, before: &State, action: &Action, after: &State) -> Verdict {
    for key in 0..KEYS {
        let is_delayed = is_delayed(after, key);
        if is_delayed && let Some(holder) = after.holder(key) {
            return Err(format!("session {holder} holds key {key} during its lock-delay"));
        }

        // A longer transaction may release the key before it ends the session.
        let needs_delay = action.len() == 1 && has_holder_ended(before, after, key);
        if needs_delay
            && !is_delayed
            && let Some(holder) = before.holder(key)
        {
            return Err(format!("session {holder} has ended, but its key {key} has no lock-delay"));
        }
    }
    Ok(())
}

/// The contents of a record, in words.
fn describe(state: &State, id: Id) -> String {
    state.get(id).map_or("missing".to_owned(), |value| value.to_string())
}

/// RB-S33-running: sessions and passing checks have a TTL, and exactly the critical instances have a
/// deregistration timer.
fn timers_run(_: &Catalog, state: &State) -> Verdict {
    let expect = |timer: Timer, id: Id, must_run: bool| {
        let value = || describe(state, id);
        match (state.timers.get(&timer), must_run) {
            (Some(since), false) => {
                Err(format!("{id} is {}, but {timer} still runs from index {since}", value()))
            }
            (None, true) => Err(format!("{id} is {}, but {timer} does not run", value())),
            _ => Ok(()),
        }
    };

    for id in Id::all() {
        let is_critical = state.get(id) == Some(Value::Critical);
        if let Id::InstanceCheck(node) = id {
            expect(Timer::Deregister(node), id, is_critical)?;
        }
        // A critical check has a TTL if a report made it critical, and none if its TTL expired.
        if !is_critical {
            expect(Timer::Ttl(id), id, matches!(state.get(id), Some(Value::Passing | Value::Bound(_))))?;
        }
    }
    Ok(())
}

/// The record that a successful transaction renews last.
fn renewed(action: &Action, after: &State) -> Option<Id> {
    if !after.refused.is_empty() {
        return None;
    }

    match action.last()? {
        Operation::Renew(session) => Some(Id::Session(*session)),
        Operation::Report(check, _) => Some(*check),
        _ => None,
    }
}

/// RB-S33-renewed: a renewal or a report restarts the TTL.
fn renewal_restarts(_: &Catalog, _: &State, action: &Action, after: &State) -> Verdict {
    let Some(id) = renewed(action, after) else { return Ok(()) };
    match after.timers.get(&Timer::Ttl(id)) {
        Some(since) if *since == after.now => Ok(()),
        Some(since) => {
            Err(format!("{id} is renewed at index {}, but its TTL still runs from index {since}", after.now))
        }
        None => Err(format!("{id} is renewed at index {}, but its TTL does not run", after.now)),
    }
}

/// RB-S33-late and RB-S34-atomic: the step changes no record, no timer and no index.
fn nothing_changes(_: &Catalog, before: &State, _: &Action, after: &State) -> Verdict {
    if let Some(id) = Id::all().find(|id| before.get(*id) != after.get(*id)) {
        let old = describe(before, id);
        let new = describe(after, id);
        return Err(format!("{id} changes from {old} to {new}"));
    }

    let mut timers = before.timers.keys().chain(after.timers.keys());
    if let Some(timer) = timers.find(|timer| before.timers.get(timer) != after.timers.get(timer)) {
        return Err(format!("{timer} is started or stopped"));
    }

    let changed = Query::ALL.into_iter().find(|query| before.indexes.get(query) != after.indexes.get(query));
    match changed {
        Some(query) => Err(format!("the index of {query} changes")),
        None => Ok(()),
    }
}

/// RB-S35-index: a query's index is that of the last transaction that changed its result.
fn indexes_follow(_: &Catalog, before: &State, action: &Action, after: &State) -> Verdict {
    let now = after.now;
    for query in Query::ALL {
        let old = before.indexes[&query];
        let new = after.indexes[&query];
        let has_changed = before.result(query).ne(after.result(query));
        if has_changed && new != now {
            return Err(format!(
                "the result of {query} changes at index {now}, but the query still reports index {new}"
            ));
        }

        // The second operation of a transaction may undo the change of the first.
        let may_be_undone = new == now && action.len() != 1;
        if !has_changed && new != old && !may_be_undone {
            return Err(format!(
                "the index of {query} moves from {old} to {new}, but its result is the same"
            ));
        }
    }
    Ok(())
}

/// Explains RB-S33-late and RB-S34-atomic: what the step changed, and why it should have had no effect.
fn why_void(run: &Violation<Catalog>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let model = run.model;
    let cause = match event[..] {
        [Operation::Elapse(timer, since)] => format!(
            "this expiry is outdated: it counts from index {since}, and the timer was restarted at index {}",
            or_none(before.timers.get(&timer))
        ),
        _ => format!("operation {} of the transaction is refused", after.refused.first()? + 1),
    };
    Some(format!("{}, although {cause}", nothing_changes(model, before, event, after).err()?))
}
