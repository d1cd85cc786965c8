//! Compares the models' pinned results with stateright's checker.
//!
//! The registered checks search these scopes with our engine, and the gate holds them to the pinned results.

use quorate_model::Scope;
use quorate_spec::Spec;
use stateright::Checker;
use std::fmt::Debug;
use std::hash::Hash;

/// What our engine finds in one scope.
pub(crate) struct Found {
    pub(crate) states: u64,
    /// The claims that have a run: the violated and the reached ones.
    pub(crate) with_run: Vec<&'static str>,
}

/// The pinned result of the exhaustive search of `model`, such as `paxos/log`, in `scope`.
pub(crate) fn pinned(model: &str, scope: &str) -> Found {
    let key = format!("{}/{scope}\t", model.replace('/', "/exhaustive/"));
    let mut rows = include_str!("../../../../ci/expected-results.tsv").lines();
    let row = rows.find_map(|row| row.strip_prefix(&key)).unwrap_or_else(|| panic!("{key} is not pinned"));
    let (states, verdicts) = row.split_once('\t').unwrap();

    let mut with_run = Vec::new();
    for verdict in verdicts.split(' ') {
        if let Some(("violated" | "reached", claims)) = verdict.split_once('=') {
            with_run.extend(claims.split(','));
        }
    }
    Found { states: states.parse().unwrap(), with_run }
}

/// Searches each scope of `model` with stateright's checker, and compares the results with the pinned ones.
pub(crate) fn all_agree<M>(model: &str, scopes: Vec<Scope<M>>)
where
    M: Spec + Clone + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq + Send + Sync + 'static,
{
    assert!(!scopes.is_empty(), "{model} has no scope in this tier");
    for scope in scopes {
        stateright_agrees(scope.model, &pinned(model, scope.name));
    }
}

/// Searches a model with stateright's own checker, which must find as many states as ours, and the same result for
/// every claim on states.
pub(crate) fn stateright_agrees<M>(model: M, ours: &Found)
where
    M: Spec + Clone + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq + Send + Sync + 'static,
{
    let properties = model.properties();
    assert!(!properties.is_empty());
    let theirs = model.checker().spawn_bfs().join();

    // Stateright stops as soon as every property is decided. It only visits all states if some claim holds.
    if properties.iter().any(|property| theirs.discovery(property.name).is_none()) {
        assert_eq!(theirs.unique_state_count() as u64, ours.states);
    }
    for property in properties {
        let has_run = ours.with_run.contains(&property.name);
        assert_eq!(theirs.discovery(property.name).is_some(), has_run, "{}", property.name);
    }
}
