//! The properties of the model. Each returns the values that violate it.

use super::Catalog;
use super::action::{Action, Operation};
use super::state::{Id, Query, State, Timer, Value};
use quorate_spec::words::or_none;
use quorate_spec::{Claims, Step, Violation};

type Verdict = Result<(), String>;

pub(super) fn claims(claims: &mut Claims<Catalog>) {
    claims
        .always("RB-S31-parent", "no record outlives its parent, and no session a failure of its check", parents_are_alive)
        .always("RB-S32-open", "the session that holds a key of the catalog is open", holders_are_open)
        .because(why_held)
        .when(|_, state| (0..2).any(|key| state.lock(key).0.is_some()))
        .always_step("RB-S32-free", "nobody acquires a key that another session holds", holder_stays)
        .when_step(|_, before, action, _| {
            matches!(action[..], [Operation::Acquire(key, session)] if before.lock(key).0 == Some(1 - session))
        })
        .always_step("RB-S32-delay", "the end of its holder starts a key's lock-delay, during which it has no holder", delay_is_honoured)
        .when_step(|_, before, _, after| (0..2).any(|key| is_lost(before, after, key) || is_delayed(after, key)))
        .always("RB-S33-running", "sessions and passing checks can expire, and exactly the critical instances can be deregistered", timers_run)
        .always_step("RB-S33-renewed", "a renewal or a report restarts the TTL", renewal_restarts)
        .when_step(|_, _, action, after| renewed(action, after).is_some())
        .always_step("RB-S33-late", "the expiry of a timer that was restarted has no effect", nothing_changes)
        .because(why_void)
        .when_step(|_, before, action, _| {
            matches!(action[..], [Operation::Elapse(timer, since)] if before.timers.get(&timer) != Some(&since))
        })
        .always_step("RB-S34-atomic", "a transaction with a refused operation changes nothing", nothing_changes)
        .because(why_void)
        .when_step(|_, _, _, after| !after.refused.is_empty())
        .always_step("RB-S35-index", "a query's index is that of the last transaction that changed its result", indexes_follow)
        .sometimes("RB-R8", "a check is critical, and the key of its session is in its lock-delay", |_, state| {
            state.get(Id::InstanceCheck(0)) == Some(Value::Critical) && is_delayed(state, 0)
        });
}

fn parents_are_alive(_: &Catalog, state: &State) -> Verdict {
    state.records.iter().try_for_each(|(id, value)| {
        match id.parent(*value).map(|parent| (parent, state.get(parent))) {
            Some((parent, None)) => Err(format!("{id} exists, but its parent {parent} does not")),
            Some((parent, Some(Value::Critical))) => {
                Err(format!("{id} is still open, but {parent}, to which it is bound, is critical"))
            }
            _ => Ok(()),
        }
    })
}

fn holders_are_open(_: &Catalog, state: &State) -> Verdict {
    (0..2).try_for_each(|key| match state.lock(key).0 {
        Some(holder) if state.get(Id::Session(holder)).is_none() => {
            Err(format!("session {holder} has ended, but holds key {key}"))
        }
        _ => Ok(()),
    })
}

fn why_held(run: &Violation<Catalog>) -> Option<String> {
    (0..2).find_map(|key| {
        let session = Id::Session(run.last.lock(key).0?);
        let parent = session.parent(run.step()?.before.get(session)?)?;
        let held = format!("{session} was bound to {parent} and held key {key}");
        run.last
            .get(session)
            .is_none()
            .then(|| format!("{held}; it has now ended, but the key was not released"))
    })
}

fn holder_stays(_: &Catalog, before: &State, _: &Action, after: &State) -> Verdict {
    (0..2).try_for_each(|key| match (before.lock(key).0, after.lock(key).0) {
        (Some(old), Some(new)) if old != new => {
            Err(format!("session {new} takes key {key} from session {old}"))
        }
        _ => Ok(()),
    })
}

fn is_lost(before: &State, after: &State, key: u8) -> bool {
    before.lock(key).0.is_some_and(|holder| after.get(Id::Session(holder)).is_none())
}

fn is_delayed(state: &State, key: u8) -> bool {
    state.timers.contains_key(&Timer::LockDelay(key))
}

/// A longer transaction may release the key before it ends the session.
fn delay_is_honoured(_: &Catalog, before: &State, action: &Action, after: &State) -> Verdict {
    (0..2).try_for_each(|key| match (is_delayed(after, key), before.lock(key).0, after.lock(key).0) {
        (true, _, Some(holder)) => Err(format!("session {holder} holds key {key} during its lock-delay")),
        (false, Some(holder), _) if action.len() == 1 && is_lost(before, after, key) => {
            Err(format!("session {holder} has ended, but its key {key} has no lock-delay"))
        }
        _ => Ok(()),
    })
}

fn timers_run(_: &Catalog, state: &State) -> Verdict {
    let expect = |timer: Timer, id: Id, must_run: bool| {
        let value = || state.get(id).map_or("missing".to_owned(), |value| value.to_string());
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
        if !is_critical {
            expect(Timer::Ttl(id), id, matches!(state.get(id), Some(Value::Passing | Value::Bound(_))))?;
        }
    }
    Ok(())
}

/// The record that a successful transaction renews last.
fn renewed(action: &Action, after: &State) -> Option<Id> {
    match action.last().filter(|_| after.refused.is_empty())? {
        Operation::Renew(session) => Some(Id::Session(*session)),
        Operation::Report(check, _) => Some(*check),
        _ => None,
    }
}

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

fn nothing_changes(_: &Catalog, before: &State, _: &Action, after: &State) -> Verdict {
    if let Some(id) = Id::all().find(|id| before.get(*id) != after.get(*id)) {
        let [old, new] =
            [before, after].map(|state| state.get(id).map_or("missing".to_owned(), |it| it.to_string()));
        return Err(format!("{id} changes from {old} to {new}"));
    }

    let mut timers = before.timers.keys().chain(after.timers.keys());
    if let Some(timer) = timers.find(|timer| before.timers.get(timer) != after.timers.get(timer)) {
        return Err(format!("{timer} is started or stopped"));
    }

    let changed = Query::ALL.into_iter().find(|query| before.indexes.get(query) != after.indexes.get(query));
    changed.map_or(Ok(()), |query| Err(format!("the index of {query} changes")))
}

/// The second operation of a transaction may undo the change of the first.
fn indexes_follow(_: &Catalog, before: &State, action: &Action, after: &State) -> Verdict {
    Query::ALL.into_iter().try_for_each(|query| {
        let old = before.indexes[&query];
        let new = after.indexes[&query];
        let now = after.now;
        match before.result(query).ne(after.result(query)) {
            true if new != now => Err(format!(
                "the result of {query} changes at index {now}, but the query still reports index {new}"
            )),
            false if new != old && (new != now || action.len() == 1) => {
                Err(format!("the index of {query} moves from {old} to {new}, but its result is the same"))
            }
            _ => Ok(()),
        }
    })
}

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
