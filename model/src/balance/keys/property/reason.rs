//! The reason for a violation of each claim.

use super::*;
use quorate_spec::words::named;
use quorate_spec::{Step, Violation};

pub(super) fn index_grows(run: &Violation<Keys>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    Some(format!(
        "the key changes, but its index goes from {} to {} instead of increasing",
        before.index().0,
        after.index().0
    ))
}

pub(super) fn holder_is_open(run: &Violation<Keys>) -> Option<String> {
    let state = run.last;
    Some(format!("session {} has ended, but still holds the key", state.holder()?.session))
}

pub(super) fn only_free_keys_are_taken(run: &Violation<Keys>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let new = named("session", after.holder().map(|holder| holder.session));
    let when = run.when(|past| past.holder() == before.holder());
    Some(format!(
        "the key passes to {new}, although session {} acquired it {when} and has not released it",
        before.holder()?.session
    ))
}

pub(super) fn delay_honoured(run: &Violation<Keys>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    if loses(before, event) {
        let session = before.holder()?.session;
        return Some(format!("session {session} ends while it holds the key, but no lock-delay starts"));
    }

    Some(match after.holder() {
        Some(holder) => format!(
            "session {} acquires the key during the lock-delay that began {}",
            holder.session,
            run.when(|past| past.is_resting)
        ),
        None => format!("the lock-delay that began {} ends early", run.when(|past| past.is_resting)),
    })
}

pub(super) fn tokens_grow(run: &Violation<Keys>) -> Option<String> {
    let state = run.last;
    let holder = state.holder()?;
    Some(format!(
        "session {} is granted the key by the entry with index {}, but gets the token {}",
        holder.session, state.now.0, holder.token.0
    ))
}
