//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.
//! `run.when(condition)` is a phrase that names the step at which the condition last became true.

use super::*;
use quorate_spec::words::or_none;
use quorate_spec::{Step, Violation};

/// Explains a violation of LK-S1-told (a client whose acquire is granted or queued has exactly the share that
/// it requested).
pub(super) fn told_right(run: &Violation<Native>) -> Option<String> {
    let Step { event, after, .. } = run.step()?;
    let Action::Acquire { client, share, .. } = event else { return None };
    Some(format!(
        "client {} is told that its request for a share of {share} is accepted, but its share is {}",
        client.0,
        or_none(after.share(*client))
    ))
}

/// Explains a violation of LK-S3 (a grant's fencing token is greater than the index of every earlier entry).
pub(super) fn tokens_grow(run: &Violation<Native>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let (client, token) = granted(before, after).find(|(_, token)| *token <= before.now)?;
    Some(format!(
        "client {} is granted the lock with token {}, but the log had already reached index {}, so \
         the token must be greater",
        client.0, token.0, before.now.0
    ))
}

/// Explains a violation of LK-S5 (no client is granted the lock before a client that has waited longer).
pub(super) fn first_come_first_served(run: &Violation<Native>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let (winner, _) = granted(before, after).last()?;
    let waiter = after.queue.first()?.client;
    Some(format!(
        "client {} is granted the lock ahead of client {}, which began to wait {}",
        winner.0,
        waiter.0,
        run.when(|past| past.standing(waiter) == Reply::Waits)
    ))
}

/// Explains a violation of LK-S8 (only the holder of a lock can release it).
pub(super) fn released_by_its_holder(run: &Violation<Native>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let Action::Release { client, .. } = event else { return None };
    let hold = before.holders.iter().find(|hold| hold.client != *client && !after.holders.contains(hold))?;
    Some(format!(
        "a release by client {} takes the lock from client {}, which held it with token {}",
        client.0, hold.client.0, hold.token.0
    ))
}

/// Explains a violation of LK-S18 (an expired session's lock is blocked for the delay; a release frees it at
/// once).
pub(super) fn delay_honoured(run: &Violation<Native>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let cause = match event {
        Action::Expire { client } => format!(
            "the session of client {} expires, which must block exactly what it held with a lock-delay",
            client.0
        ),
        Action::Close { client } | Action::Release { client, .. } => {
            format!("client {} gives up the lock on purpose, which must not start a lock-delay", client.0)
        }
        Action::Elapsed { is_over: true } => "every lock-delay is over".to_owned(),
        Action::Elapsed { .. } => "too little time has passed to end the lock-delay".to_owned(),
        _ => "no lock-delay is due to start or end".to_owned(),
    };

    Some(format!(
        "{cause}, but the blocked share of the lock goes from {} to {}",
        before.delayed, after.delayed
    ))
}

/// Explains a violation of LK-L1 (the first waiter gets the lock as soon as there is enough capacity).
pub(super) fn nobody_waits_in_vain(run: &Violation<Native>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let next = state.queue.first()?;
    Some(format!(
        "client {} is first in the queue and still waits for a share of {}, although {} of the lock's \
         capacity of {} is free",
        next.client.0,
        next.share,
        model.capacity - state.taken(),
        model.capacity
    ))
}
