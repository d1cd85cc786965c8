//! The properties of the model.

mod reason;

use super::Registry;
use super::action::Action;
use super::state::{Index, LISTS, Number, Record, Reply, State};
use quorate_spec::Claims;

/// Adds the claims about the registry.
pub(super) fn claims(claims: &mut Claims<Registry>) {
    claims
        .always(
            "RB-S13-checked",
            "no unchecked instance: an instance is passing only after a successful health check",
            nothing_unchecked_passes,
        )
        .because(reason::nothing_unchecked_passes)
        .when(|_, state| records(state).next().is_some())
        .always_step("RB-S13-twice", "registering an instance twice changes nothing", twice_is_once)
        .because(reason::twice_is_once)
        .when_step(is_repeated)
        .always_step(
            "RB-S14-report",
            "a health report for an earlier registration, or older than the last report, has no effect",
            late_results_are_void,
        )
        .because(reason::late_results_are_void)
        .when_step(is_late)
        .always_step(
            "RB-S16-register",
            "no resurrection: a registration that was sent before the instance was removed has no effect",
            nothing_comes_back,
        )
        .because(reason::nothing_comes_back)
        .when_step(is_sent_before_removal)
        .always_step("RB-S17", "the index of a service list never decreases", indices_never_go_back)
        .because(reason::indices_never_go_back)
        .when_step(|_, before, _, _| before.now > Index(1))
        .always_step(
            "RB-S17-change",
            "the index of a service list increases if and only if the list changes",
            an_index_is_that_of_the_last_change,
        )
        .because(reason::an_index_is_that_of_the_last_change)
        .when_step(|_, before, _, after| before.records != after.records || before.lists != after.lists)
        .sometimes(
            "RB-R6",
            "a stale registration that would resurrect a removed instance is refused",
            resurrection_refused,
        );
}

fn records(state: &State) -> impl Iterator<Item = &Record> {
    state.records.iter().flatten()
}

/// RB-S13: an instance is passing only after a successful health check. Consul, *Define health checks*: the
/// initial status is critical, "to prevent services from being added to the service pool before they are
/// confirmed to be healthy".
pub fn nothing_unchecked_passes(_: &Registry, state: &State) -> bool {
    records(state).all(|record| !record.is_passing || record.number > Number(0))
}

/// RB-S13: repeating a registration changes no record and no index.
pub fn twice_is_once(model: &Registry, before: &State, action: &Action, after: &State) -> bool {
    let is_unchanged = before.records == after.records && before.lists == after.lists;
    !is_repeated(model, before, action, after) || is_unchanged
}

/// Whether `action` registers an instance exactly as it is already registered.
fn is_repeated(_: &Registry, before: &State, action: &Action, _: &State) -> bool {
    let Action::Register { instance, is_tagged, .. } = action else { return false };
    before.records[usize::from(*instance)].is_some_and(|record| record.is_tagged == *is_tagged)
}

/// RB-S14: a stale health report changes no record.
pub fn late_results_are_void(model: &Registry, before: &State, action: &Action, after: &State) -> bool {
    !is_late(model, before, action, after) || before.records == after.records
}

fn is_late(_: &Registry, before: &State, action: &Action, _: &State) -> bool {
    let Action::Report { instance, registration, number, .. } = action else { return false };
    before.records[usize::from(*instance)]
        .is_some_and(|record| record.registration != *registration || record.number >= *number)
}

/// RB-S16: a registration that was sent before the instance's removal changes no record.
pub fn nothing_comes_back(model: &Registry, before: &State, action: &Action, after: &State) -> bool {
    !is_sent_before_removal(model, before, action, after) || before.records == after.records
}

/// Whether `action` is a registration that was sent before the instance was removed.
fn is_sent_before_removal(_: &Registry, before: &State, action: &Action, _: &State) -> bool {
    let Action::Register { instance, seen, .. } = action else { return false };
    let instance = usize::from(*instance);
    before.records[instance].is_none() && *seen < before.removed[instance]
}

/// RB-S17: the index of a list never decreases. Otherwise clients miss changes until they reset their index
/// (Consul, *Blocking queries*).
pub fn indices_never_go_back(_: &Registry, before: &State, _: &Action, after: &State) -> bool {
    before.lists.iter().zip(&after.lists).all(|(before, after)| before <= after)
}

/// RB-S17: a list's index increases if and only if the list changes. So a blocking query is woken by every
/// change to its list, and by nothing else.
pub fn an_index_is_that_of_the_last_change(_: &Registry, before: &State, _: &Action, after: &State) -> bool {
    let indices = before.lists.iter().zip(&after.lists);
    let changes = LISTS.map(|list| before.members(list) != after.members(list));
    indices.zip(changes).all(|((before, after), has_changed)| (after > before) == has_changed)
}

/// RB-R6: a request was refused as stale while no instance is registered.
pub fn resurrection_refused(_: &Registry, state: &State) -> bool {
    state.reply == Some(Reply::Stale) && records(state).next().is_none()
}
