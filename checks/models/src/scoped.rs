//! The search of a model in one of its scopes.

use quorate::{check::Search, engine::Limits, judge::Expect, trace::Form};
use quorate_model::{Expectation, Scope};
use quorate_spec::Spec;
use serde::Serialize;
use std::{fmt::Debug, hash::Hash};

/// Builds the search of a scope, with the expected results. If the scope limits the search depth, only the
/// properties in `scope.expect` are checked.
pub(crate) fn scoped<M>(protocol: &str, name: &str, scope: Scope<M>, uses: &str) -> Search<M>
where
    M: Spec + Debug + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + Eq + Serialize + Send + Sync + 'static,
    M::Action: Clone + Debug + Serialize + Send + Sync + 'static,
{
    let expression = format!("{:?}", scope.model);
    let mut search = Search::new(protocol, name, scope.model, Form::serde())
        .scope(scope.name, scope.says)
        .rust(uses, &expression);
    if scope.depth.is_some() {
        let named: Vec<&str> = scope.expect.iter().map(|(property, _)| *property).collect();
        search = search.only(&named).limits(Limits { depth: scope.depth, ..Limits::default() });
    }
    scope.expect.into_iter().fold(search, |search, (property, expectation)| {
        search.expect(
            property,
            match expectation {
                Expectation::Holds => Expect::Holds,
                Expectation::Violated { steps } => Expect::Violated { steps: Some(steps) },
                Expectation::Reached { steps } => Expect::Reachable { steps: Some(steps) },
            },
        )
    })
}
