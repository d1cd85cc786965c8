//! [`Mapped`]: a specification that takes the steps which a mapping names.

use crate::error::{Error, Result, or_stop};
use crate::liveness::Liveness;
use crate::program::{self, Program, Refusal, Unjudged};
use crate::stack::on_large_stack;
use crate::state::{self, State};
use crate::value::Sequence;
use quick_cache::sync::Cache;
use quorate::prelude::{Claims, Kind, Model, Spec};
use quorate::spec::hooks::Hooks;
use quorate::spec::temporal::Atoms;
use std::fmt;
use std::sync::Arc;

/// Many states of the code share one state of the specification, so this many of the latest steps are remembered.
const MAX_CACHED: usize = 8_192;

/// A TLA+ action formula that names a step of the code. [`step!`](crate::step) builds one.
#[derive(Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Formula(pub(super) Arc<str>);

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
/// Its actions are [`Formula`]s. A formula leads to every successor by `Next` that satisfies it, and is refused if
/// there is none. A formula without a prime is a read: it keeps the candidates of which it is true. The model lists no
/// actions itself, so it can neither be searched nor drive a lockstep test.
#[derive(Clone)]
#[non_exhaustive]
pub struct Mapped {
    program: Arc<Program>,
    initial: State,
    /// `None` stands for a refusal.
    steps: Arc<Cache<(State, Formula), Option<State>>>,
    /// The properties to whose liveness the code is held.
    demanded: Vec<String>,
    liveness: Arc<Liveness>,
}

impl Mapped {
    pub(super) fn new(program: &Arc<Program>) -> Result<Mapped> {
        if program.initial.is_empty() {
            return Err(Error(format!(
                "there is no initial state with {}",
                program::describe(&program.resolver)
            )));
        }
        if let Some(why) = program.undecided_beside_code().first() {
            return Err(Error(format!("every check of code would be undecided: {why}")));
        }
        let initial = start(program, program.initial.clone())?;
        Ok(Mapped {
            program: Arc::clone(program),
            initial,
            steps: Arc::new(Cache::new(MAX_CACHED)),
            demanded: Vec::new(),
            liveness: Arc::new(Liveness::beside_code(program, &[])?),
        })
    }

    /// Keeps only the initial states that satisfy `predicate`. By default the code may start in any of them.
    ///
    /// # Panics
    /// If the predicate cannot be evaluated, or no initial state satisfies it.
    #[must_use]
    pub fn starting_in(self, predicate: impl AsRef<str>) -> Mapped {
        let predicate = predicate.as_ref();
        let mut kept = self.initial.candidates().to_vec();
        kept.retain(|values| {
            State::of_candidates(&self.program, vec![values.clone()], Vec::new()).holds(predicate)
        });
        assert!(!kept.is_empty(), "no initial state satisfies `{predicate}`");
        Mapped { initial: or_stop(start(&self.program, kept)), ..self }
    }

    /// Holds the code to the liveness of a `PROPERTY` of the configuration. By default, only its safety is checked.
    ///
    /// A search of a refinement then judges it under the fairness of the code. That of the specification is not assumed.
    ///
    /// # Panics
    /// If the configuration has no such property with liveness, or if that is about steps, as `WF` and `<><<A>>_v` are.
    /// The search panics if one of its state predicates is true of only some candidates.
    #[must_use]
    pub fn with_liveness(mut self, property: &str) -> Mapped {
        let is_known = self.program.unjudged.contains(&Unjudged::Liveness(property.to_owned()));
        assert!(is_known, "expected a PROPERTY of the configuration that has liveness, got {property}");
        if !self.demanded.iter().any(|name| name == property) {
            self.demanded.push(property.to_owned());
        }
        Mapped { liveness: Arc::new(or_stop(Liveness::beside_code(&self.program, &self.demanded))), ..self }
    }

    /// Adds the claims of this model to those of a type that wraps it.
    #[doc(hidden)]
    pub fn add_claims<M: Model<State = State>>(&self, claims: &mut Claims<M>) {
        state::add_claims(&self.program, claims);
        self.liveness.add_claims(claims);

        // A result names each liveness claim that an oracle skips, or that a mapping lists as unevaluated. A search that
        // evaluates these stand-ins finds them vacuous, and fails.
        for (what, why) in self.unevaluated() {
            claims.eventually(what, why, |_, _| true);
        }
    }

    /// The parts of the specification and its configuration that a check of code does not evaluate, each with a reason.
    /// [`mapping!`](crate::mapping) makes them caveats of the result.
    pub fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        let demanded =
            Vec::from_iter(self.demanded.iter().map(|name| Unjudged::Liveness(name.clone()).to_string()));
        let mut parts = self.program.unevaluated_beside_code();
        parts.retain(|(what, _)| !demanded.iter().any(|other| other == what));
        parts
    }

    fn why_not(&self, state: &State, formula: &Formula) -> Option<Refusal> {
        if self.next_state(state, formula.clone()).is_some() {
            return None;
        }
        let compiled = or_stop(self.program.formula(&formula.0));
        Some(on_large_stack(|| self.program.why_not(&compiled, state.candidates())))
    }

    fn take(&self, state: &State, Formula(text): &Formula) -> Result<Option<State>> {
        let program = &self.program;
        let formula = program.formula(text)?;

        let mut reached = Vec::new();
        let mut breaches = Vec::new();
        for before in state.candidates() {
            for after in program.follow(text, &formula, before)? {
                if program.takes_step(&formula) {
                    program.add_breaches(Some(before), &after, &mut breaches)?;
                }
                reached.push(after);
            }
        }
        Ok((!reached.is_empty()).then(|| State::of_candidates(program, reached, breaches)))
    }
}

fn start(program: &Arc<Program>, candidates: Vec<Sequence>) -> Result<State> {
    let mut breaches = Vec::new();
    for candidate in &candidates {
        program.add_breaches(None, candidate, &mut breaches)?;
    }
    Ok(State::of_candidates(program, candidates, breaches))
}

impl Model for Mapped {
    type State = State;
    type Action = Formula;

    fn init_states(&self) -> Vec<State> {
        vec![self.initial.clone()]
    }

    fn actions(&self, _: &State, _: &mut Vec<Formula>) {}

    fn next_state(&self, state: &State, formula: Formula) -> Option<State> {
        let key = (state.clone(), formula);
        on_large_stack(|| {
            self.steps.get(&key).unwrap_or_else(|| {
                let next = or_stop(self.take(state, &key.1));
                self.steps.insert(key, next.clone());
                next
            })
        })
    }
}

impl Spec for Mapped {
    fn hooks(&self) -> &dyn Hooks<Self::State, Self::Action> {
        self
    }

    fn kinds(&self) -> Vec<Kind> {
        self.program.kinds()
    }

    fn kind(&self, formula: &Formula) -> Kind {
        let formula = or_stop(self.program.formula(&formula.0));
        on_large_stack(|| self.program.kind_of(&formula))
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        self.add_claims(claims);
    }

    fn is_guarded(&self) -> bool {
        true
    }

    fn refusal(&self, state: &State, formula: &Formula) -> Option<String> {
        let refusal = self.why_not(state, formula)?;
        Some(format!("{} does not allow `{formula:?}`: {refusal}", self.program.sources().modules.root))
    }
}

impl Hooks<State, Formula> for Mapped {
    fn atoms(&self, before: &State, after: &State) -> Atoms {
        self.liveness.atoms(before, after)
    }

    fn has_places(&self) -> bool {
        true
    }

    fn place(&self, state: &State, formula: &Formula) -> Option<String> {
        let of_refusal =
            self.why_not(state, formula).and_then(|refusal| refusal.explanation.place().map(str::to_owned));
        of_refusal.or_else(|| self.program.place_of(self.kind(formula)))
    }
}

impl fmt::Debug for Mapped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Mapped").field(&self.program.sources().modules.root).finish()
    }
}
