//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.
//! `run.when(condition)` is a phrase that names the step at which the condition last became true.

use super::*;
use quorate_spec::words::named;
use quorate_spec::{Step, Violation};

/// Explains a violation of RB-S17-key (a key's index increases when the key changes, and never decreases).
pub(super) fn index_grows(run: &Violation<Keys>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    Some(format!(
        "the key changes, but its index goes from {} to {} instead of increasing",
        before.index().0,
        after.index().0
    ))
}

/// Explains a violation of RB-S19-open (the session that holds a key is open).
pub(super) fn holder_is_open(run: &Violation<Keys>) -> Option<String> {
    let state = run.last;
    Some(format!("session {} has ended, but still holds the key", state.holder()?.session))
}

/// Explains a violation of RB-S19-free (a session acquires a key only if no other session holds it).
pub(super) fn only_free_keys_are_taken(run: &Violation<Keys>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let new = named("session", after.holder().map(|holder| holder.session));
    let when = run.when(|past| past.holder() == before.holder());
    Some(format!(
        "the key passes to {new}, although session {} acquired it {when} and has not released it",
        before.holder()?.session
    ))
}

/// Explains a violation of RB-S19-delay (a key whose holder's session ended cannot be acquired until the
/// delay is over).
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

/// Explains a violation of RB-S19-token (a holder's fencing token is the index of the entry that granted it
/// the key).
pub(super) fn tokens_grow(run: &Violation<Keys>) -> Option<String> {
    let state = run.last;
    let holder = state.holder()?;
    Some(format!(
        "session {} is granted the key by the entry with index {}, but gets the token {}",
        holder.session, state.now.0, holder.token.0
    ))
}
