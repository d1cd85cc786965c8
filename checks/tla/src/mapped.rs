//! [`Mapped`]: a specification that takes the steps which a mapping names.

use crate::cache::{Cache, intern};
use crate::error::{Error, Result, or_stop};
use crate::evaluator::on_large_stack;
use crate::program::Program;
use crate::settings;
use crate::state::{State, add_invariants};
use quorate::prelude::{Claims, Kind, Model, Spec};
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

/// A TLA+ action formula that names a step of the code. [`step!`](crate::step) builds one.
#[derive(Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Formula(Arc<str>);

impl From<String> for Formula {
    fn from(text: String) -> Formula {
        Formula(text.into())
    }
}

impl fmt::Debug for Formula {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A specification as the model of a refinement, a property test or an oracle. [The crate](crate) has an example.
///
/// Its actions are [`Formula`]s. A formula leads to every successor by `Next` that satisfies it, and is refused if there
/// is none. The model lists no actions itself, so it can neither be searched nor drive a lockstep test.
#[derive(Clone)]
#[non_exhaustive]
pub struct Mapped {
    program: Arc<Program>,
    initial: State,
    steps: Arc<Cache<(State, Formula), Outcome>>,
}

#[derive(Clone)]
enum Outcome {
    Allowed(State),
    Disabled,
    /// The formula has a successor, but `Next` does not lead there.
    OutsideNext,
}

impl Mapped {
    pub(crate) fn new(program: &Arc<Program>) -> Result<Mapped> {
        if program.initial.is_empty() {
            return Err(Error(format!(
                "there is no initial state with {}",
                settings::describe(&program.sources)
            )));
        }
        let initial = State::new(program, program.initial.clone());
        Ok(Mapped { program: Arc::clone(program), initial, steps: Arc::new(Cache::new()) })
    }

    /// Keeps only the initial states that satisfy `predicate`. By default the code may start in any of them.
    ///
    /// # Panics
    /// If the predicate cannot be evaluated, or no initial state satisfies it.
    #[must_use]
    pub fn starting_in(self, predicate: impl AsRef<str>) -> Mapped {
        let predicate = predicate.as_ref();
        let mut kept = self.initial.candidates.to_vec();
        kept.retain(|values| State::new(&self.program, [values.clone()]).holds(predicate));
        assert!(!kept.is_empty(), "no initial state satisfies `{predicate}`");
        Mapped { initial: State::new(&self.program, kept), ..self }
    }

    /// Adds the claims of this model to those of a type that wraps it.
    #[doc(hidden)]
    pub fn add_claims<M: Model<State = State>>(&self, claims: &mut Claims<M>) {
        add_invariants(&self.program, claims);

        // A result names each `at_end` claim that an oracle skips, or that a mapping lists as unevaluated.
        for (what, why) in self.unevaluated() {
            claims.at_end(what, why, |_, _| -> bool {
                panic!("expected the mapping's `unevaluated` to return `Mapped::unevaluated`")
            });
        }
    }

    /// The parts of the specification and its configuration that a check of code does not evaluate, each with a reason.
    /// [`mapping!`](crate::mapping) makes them caveats of the result.
    pub fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        let config = &self.program.sources.config;
        let mut lines = config.reductions();
        lines.extend(config.lines.constraints.iter().map(|name| format!("CONSTRAINT {name}")));
        lines.extend(config.lines.action_constraints.iter().map(|name| format!("ACTION_CONSTRAINT {name}")));
        if config.lines.check_deadlock == Some(true) {
            lines.push("CHECK_DEADLOCK TRUE".to_owned());
        }

        let own = lines.iter().map(|line| (intern(line), "it applies only to a search of the specification"));
        Vec::from_iter(BTreeSet::from_iter(self.program.caveats.iter().copied().chain(own)))
    }

    fn outcome(&self, state: &State, formula: &Formula) -> Outcome {
        let key = (state.clone(), formula.clone());
        or_stop(self.steps.get(&key, || on_large_stack(|| self.take(state, formula))))
    }

    fn take(&self, state: &State, formula: &Formula) -> Result<Outcome> {
        let evaluator = &self.program.evaluator;
        let action = &self.program.formula(&formula.0)?.predicate;

        let mut reached = Vec::new();
        for before in state.candidates.iter() {
            for successor in self.program.successors(before)?.iter() {
                if evaluator.holds(action, before, &successor.values)? {
                    reached.push(successor.values.clone());
                }
            }
        }
        if !reached.is_empty() {
            return Ok(Outcome::Allowed(State::new(&self.program, reached)));
        }

        // This also finds an error in a part of the formula that no successor has got to.
        for before in state.candidates.iter() {
            if evaluator.is_enabled(action, before)? {
                return Ok(Outcome::OutsideNext);
            }
        }
        Ok(Outcome::Disabled)
    }
}

impl Model for Mapped {
    type State = State;
    type Action = Formula;

    fn init_states(&self) -> Vec<State> {
        vec![self.initial.clone()]
    }

    fn actions(&self, _: &State, _: &mut Vec<Formula>) {}

    fn next_state(&self, state: &State, formula: Formula) -> Option<State> {
        match self.outcome(state, &formula) {
            Outcome::Allowed(next) => Some(next),
            Outcome::Disabled | Outcome::OutsideNext => None,
        }
    }
}

impl Spec for Mapped {
    fn kinds(&self) -> Vec<Kind> {
        self.program.kinds()
    }

    fn kind(&self, formula: &Formula) -> Kind {
        or_stop(self.program.formula(&formula.0)).kind
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        self.add_claims(claims);
    }

    fn is_guarded(&self) -> bool {
        true
    }

    fn refusal(&self, state: &State, formula: &Formula) -> Option<String> {
        let cause = match self.outcome(state, formula) {
            Outcome::Allowed(_) => return None,
            Outcome::Disabled => "no step of Next satisfies it",
            Outcome::OutsideNext => {
                "it is enabled, but is no step of Next. An argument may lie outside a constant set, or Next adds a guard"
            }
        };
        let sources = &self.program.sources;
        Some(format!(
            "{} does not allow `{formula:?}`: {cause}. The state is {}, with {}",
            sources.modules.root,
            state.describe(),
            settings::describe(sources)
        ))
    }
}

impl fmt::Debug for Mapped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Mapped").field(&self.program.sources.modules.root).finish()
    }
}
