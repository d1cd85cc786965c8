//! The properties of the model.

mod reason;

use super::Native;
use super::action::Action;
use super::state::{Client, Reply, State, Token};
use quorate_spec::Claims;

/// Adds the claims about the lock.
pub(super) fn claims(claims: &mut Claims<Native>) {
    claims
        .always(
            "LK-S1",
            "mutual exclusion: only live sessions hold a lock, and their shares fit its capacity",
            mutual_exclusion,
        )
        .when(a_client_holds)
        .always_step(
            "LK-S1-told",
            "a client whose acquire is granted or queued has exactly the share that it requested",
            told_right,
        )
        .because(reason::told_right)
        .when_step(an_acquire_is_accepted)
        .always_step(
            "LK-S3",
            "monotonic tokens: a grant's fencing token is greater than the index of every earlier entry",
            tokens_grow,
        )
        .because(reason::tokens_grow)
        .when_step(a_client_is_granted)
        .always_step(
            "LK-S5",
            "FIFO order: no client is granted the lock before a client that has waited longer",
            first_come_first_served,
        )
        .because(reason::first_come_first_served)
        .when_step(a_client_is_granted)
        .always_step("LK-S8", "only the holder of a lock can release it", released_by_its_holder)
        .because(reason::released_by_its_holder)
        .when_step(a_client_releases)
        .always_step(
            "LK-S18",
            "lock-delay: an expired session's lock is blocked for the delay; a release frees it at once",
            delay_honoured,
        )
        .because(reason::delay_honoured)
        .when_step(a_delay_may_apply)
        .always(
            "LK-L1",
            "a free lock is granted: the first waiter gets it as soon as there is enough capacity",
            nobody_waits_in_vain,
        )
        .because(reason::nobody_waits_in_vain)
        .when(a_client_waits)
        .sometimes("LK-R1", "the lock is handed over from one client to another", handed_over)
        .sometimes("LK-R2", "a session ends while a client is waiting", ended_while_waiting);
}

/// LK-S1: only open sessions hold the lock, and their shares fit its capacity. So a client with the whole
/// capacity holds the lock exclusively. Sources: Burrows, *The Chubby lock service* (OSDI'06) §2.4; for
/// shares, Courtois et al., *Concurrent control with "readers" and "writers"* (1971).
pub fn mutual_exclusion(model: &Native, state: &State) -> Result<(), String> {
    if let Some(hold) = state.holders.iter().find(|hold| !state.open.contains(&hold.client)) {
        return Err(format!("client {} holds the lock, but its session has ended", hold.client.0));
    }
    if state.taken() <= model.capacity {
        return Ok(());
    }

    let holders = state.holders.iter().map(|hold| format!("client {}", hold.client.0));
    Err(format!(
        "{} hold the lock, but its capacity is {}",
        holders.collect::<Vec<_>>().join(" and "),
        model.capacity
    ))
}

/// LK-S1 from the client's point of view: a client acts on the reply, so the reply must match the state.
pub fn told_right(_: &Native, _: &State, action: &Action, after: &State) -> bool {
    let Action::Acquire { client, share, .. } = action else { return true };
    after.share(*client) == Some(*share)
}

/// LK-S3: a grant's fencing token is greater than the index of every earlier log entry, and so than every
/// token that an earlier entry granted. Source: sequencers in Burrows §2.4.
pub fn tokens_grow(_: &Native, before: &State, _: &Action, after: &State) -> bool {
    granted(before, after).all(|(_, token)| token > before.now)
}

/// LK-S5. The lock is granted only to the front of the queue, or when the queue is empty.
pub fn first_come_first_served(_: &Native, before: &State, _: &Action, after: &State) -> bool {
    let old_position = |client: Client| before.queue.iter().position(|wait| wait.client == client);
    let Some(first_still_waiting) = after.queue.iter().filter_map(|wait| old_position(wait.client)).min()
    else {
        return true;
    };

    // Each new holder must have been ahead of every client that still waits.
    granted(before, after)
        .all(|(client, _)| old_position(client).is_some_and(|position| position < first_still_waiting))
}

/// LK-S8: only the holder can release the lock. Source: Kleppmann, *How to do distributed locking* (2016).
pub fn released_by_its_holder(_: &Native, before: &State, action: &Action, after: &State) -> bool {
    let Action::Release { client, .. } = action else { return true };
    let mut others = before.holders.iter().filter(|hold| hold.client != *client);
    others.all(|hold| after.holders.contains(hold))
}

/// LK-S18. Burrows §2.4: "if a lock becomes free because the holder has failed or become inaccessible, the lock server will
/// prevent other clients from claiming the lock for a period called the lock-delay".
pub fn delay_honoured(_: &Native, before: &State, action: &Action, after: &State) -> bool {
    let delayed_share = |client: &Client| {
        let holds = before.holders.iter().filter(|hold| hold.client == *client && hold.is_delayed);
        holds.map(|hold| hold.share).sum::<u8>()
    };

    let expected = match action {
        Action::Expire { client } => before.delayed + delayed_share(client),
        Action::Elapsed { is_over: true } => 0,
        _ => before.delayed,
    };
    after.delayed == expected
}

/// LK-L1 as an invariant: the first waiter never waits while its share fits, because the step that frees
/// capacity also grants it.
pub fn nobody_waits_in_vain(model: &Native, state: &State) -> bool {
    state.queue.first().is_none_or(|next| state.taken() + next.share > model.capacity)
}

/// LK-R1: one request both released the lock and granted it to a waiter.
pub fn handed_over(_: &Native, state: &State) -> bool {
    state.reply == Some(Reply::Free) && state.holders.iter().any(|hold| hold.token == state.now)
}

/// LK-R2: a session has ended, and the queue is not empty.
pub fn ended_while_waiting(model: &Native, state: &State) -> bool {
    state.open.len() < model.clients.into() && !state.queue.is_empty()
}

/// The clients that become holders in a step, each with its token.
fn granted<'s>(before: &'s State, after: &'s State) -> impl Iterator<Item = (Client, Token)> {
    let is_new = |client: Client| !before.holders.iter().any(|hold| hold.client == client);
    after.holders.iter().filter(move |hold| is_new(hold.client)).map(|hold| (hold.client, hold.token))
}

fn a_client_is_granted(_: &Native, before: &State, _: &Action, after: &State) -> bool {
    granted(before, after).next().is_some()
}

fn a_delay_may_apply(_: &Native, before: &State, _: &Action, _: &State) -> bool {
    before.delayed > 0 || before.holders.iter().any(|hold| hold.is_delayed)
}

fn a_client_holds(_: &Native, state: &State) -> bool {
    !state.holders.is_empty()
}

fn an_acquire_is_accepted(_: &Native, _: &State, action: &Action, after: &State) -> bool {
    matches!(action, Action::Acquire { .. }) && matches!(after.reply, Some(Reply::Holds(_) | Reply::Waits))
}

fn a_client_waits(_: &Native, state: &State) -> bool {
    !state.queue.is_empty()
}

fn a_client_releases(_: &Native, before: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Release { .. }) && !before.holders.is_empty()
}
