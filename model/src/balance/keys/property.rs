//! The properties of the model.

mod reason;

use super::Keys;
use super::action::Action;
use super::state::State;
use quorate_spec::Claims;

/// Adds the claims about the key.
pub(super) fn claims(claims: &mut Claims<Keys>) {
    claims
        .always_step(
            "RB-S17-key",
            "a key's index increases when the key changes, and never decreases",
            index_grows,
        )
        .because(reason::index_grows)
        .when_step(changes)
        .always("RB-S19-open", "the session that holds a key is open", holder_is_open)
        .because(reason::holder_is_open)
        .when(|_, state| state.holder().is_some())
        .always_step(
            "RB-S19-free",
            "a session acquires a key only if no other session holds it",
            only_free_keys_are_taken,
        )
        .because(reason::only_free_keys_are_taken)
        .when_step(wants_what_is_held)
        .always_step(
            "RB-S19-delay",
            "lock-delay: a key whose holder's session ended cannot be acquired until the delay is over",
            delay_honoured,
        )
        .because(reason::delay_honoured)
        .when_step(|_, before, action, _| loses(before, action) || before.is_resting)
        .always_step(
            "RB-S19-token",
            "monotonic tokens: a holder's fencing token is the index of the entry that granted it the key",
            tokens_grow,
        )
        .because(reason::tokens_grow)
        .when_step(is_granted)
        .sometimes("RB-R7", "a session holds the key after another session has ended", taken_over);
}

fn changes(_: &Keys, before: &State, _: &Action, after: &State) -> bool {
    before.entry != after.entry
}

/// RB-S17: a key's index increases with every change and never decreases. Clients rely on this when they wait
/// for a greater index (Consul, *Blocking queries*).
pub fn index_grows(_: &Keys, before: &State, _: &Action, after: &State) -> bool {
    after.index() > before.index() || (after.index() == before.index() && before.entry == after.entry)
}

/// RB-S19. Consul, *Sessions*: when a session ends, its locks are released or deleted.
pub fn holder_is_open(_: &Keys, state: &State) -> bool {
    state.holder().is_none_or(|holder| state.open[usize::from(holder.session)])
}

fn wants_what_is_held(_: &Keys, before: &State, action: &Action, _: &State) -> bool {
    let Action::Acquire { session, .. } = action else { return false };
    before.holder().is_some_and(|holder| holder.session != *session)
}

/// RB-S19. Consul, *Sessions*: a key that another session holds cannot be acquired.
pub fn only_free_keys_are_taken(_: &Keys, before: &State, _: &Action, after: &State) -> bool {
    before.holder() == after.holder()
}

/// Whether `action` ends the session that holds the key.
fn loses(before: &State, action: &Action) -> bool {
    let Action::End { session } = action else { return false };
    before.holder().is_some_and(|holder| holder.session == *session)
}

/// RB-S19. *Chubby* §2.4: if a lock becomes free because its holder has failed, no client can acquire it for
/// a while.
pub fn delay_honoured(_: &Keys, before: &State, action: &Action, after: &State) -> bool {
    // `is_resting` says that a lock-delay is running. Only an acquire after its end clears that flag.
    if loses(before, action) && !after.is_resting {
        return false;
    }

    let is_delay_over = matches!(action, Action::Acquire { is_late: true, .. });
    let stays_blocked = after.is_resting && after.holder().is_none();
    !before.is_resting || is_delay_over || stays_blocked
}

/// Whether the key gets a new holder in this step.
fn is_granted(_: &Keys, before: &State, _: &Action, after: &State) -> bool {
    after.holder().is_some() && before.holder() != after.holder()
}

/// RB-S19: each holder gets a greater fencing token (a sequencer in *Chubby* §2.4). Requests are totally
/// ordered, so it suffices to check that the token is the index of the granting request.
pub fn tokens_grow(_: &Keys, _: &State, _: &Action, after: &State) -> bool {
    after.holder().is_none_or(|holder| holder.token == after.now)
}

/// RB-R7: a session has ended, and another one holds the key.
pub fn taken_over(_: &Keys, state: &State) -> bool {
    state.holder().is_some() && state.open.contains(&false)
}
