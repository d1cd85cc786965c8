//! The properties of the model.

use super::Sessions;
use super::action::Action;
use super::state::{Entry, State, Watch};
use quorate_spec::words::plural;
use quorate_spec::{Claims, Violation};

/// Adds the claims about the clock.
pub(super) fn claims(claims: &mut Claims<Sessions>) {
    claims
        .always(
            "LK-S10",
            "no premature expiry: a session expires only after a full timeout without a heartbeat",
            no_premature_expiry,
        )
        .because(why_premature)
        .when(has_ended)
        .always_step(
            "LK-L2",
            "timely expiry: the leader proposes a session's expiry at most one tick after its timeout",
            in_time,
        )
        .because(why_late)
        .when_step(the_clock_ticks)
        .sometimes("LK-R7", "an expiry proposed by a deposed leader has no effect", overruled)
        .sometimes("LK-R8", "a session expires in the second leader term", ended_later);
}

/// LK-S10: a session expires only after a full timeout without a heartbeat. The first tick may come just
/// after the last heartbeat, so the leader must count one tick more than the timeout. Sources: ZooKeeper's
/// programmer's guide, *ZooKeeper Sessions*; etcd#9888.
pub fn no_premature_expiry(model: &Sessions, state: &State) -> bool {
    state.ended_after.is_none_or(|quiet| quiet > model.timeout)
}

/// LK-L2: the leader proposes an expiry at most one tick after the timeout. Compare consul#1172, where
/// sessions took up to twice their timeout to expire.
pub fn in_time(model: &Sessions, _: &State, _: &Action, after: &State) -> bool {
    let is_over = |watch: &Watch| watch.closing || !after.is_open(watch.applied);
    after.servers.iter().all(|watch| is_over(watch) || watch.silence <= model.timeout + 1)
}

/// LK-R7: an expiry is in the log, but the session is still open.
pub fn overruled(_: &Sessions, state: &State) -> bool {
    let end = state.log.len() as u8;
    state.log.iter().any(|entry| matches!(entry, Entry::Expire { .. })) && state.is_open(end)
}

/// LK-R8: the session has expired, and two terms have begun.
pub fn ended_later(_: &Sessions, state: &State) -> bool {
    has_ended(&Sessions::new(), state) && state.terms(state.log.len() as u8).count() == 2
}

fn has_ended(_: &Sessions, state: &State) -> bool {
    state.ended_after.is_some()
}

fn the_clock_ticks(_: &Sessions, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Tick(_))
}

/// Explains a violation of LK-S10 (a session expires only after a full timeout without a heartbeat).
fn why_premature(run: &Violation<Sessions>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    Some(format!(
        "the session expires after {} of its leader without a heartbeat, but it takes {} to be sure \
         that a full timeout of {} has passed",
        plural(state.ended_after?, "tick"),
        model.timeout + 1,
        plural(model.timeout, "tick")
    ))
}

/// Explains a violation of LK-L2 (the leader proposes a session's expiry at most one tick after its timeout).
fn why_late(run: &Violation<Sessions>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let waiting =
        (0..).zip(&state.servers).filter(|(_, watch)| !watch.closing && state.is_open(watch.applied));
    let (server, watch) = waiting.max_by_key(|(_, watch)| watch.silence)?;

    Some(format!(
        "server {server} has not proposed the expiry after {} ticks without a heartbeat, although the \
         timeout is {}",
        watch.silence, model.timeout
    ))
}
