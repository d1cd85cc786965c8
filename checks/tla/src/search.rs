//! [`Tla`]: a specification as a model, which is searched as TLC searches it.

use crate::actions::UNNAMED;
use crate::config::Config;
use crate::error::{Error, or_stop};
use crate::evaluator::{Predicate, Values, on_large_stack};
use crate::mapped::Mapped;
use crate::module::Modules;
use crate::program::{Program, predicates};
use crate::scope::Sources;
use crate::settings;
use crate::state::{State, add_invariants};
use quorate::prelude::{Claims, Kind, Model, Spec};
use quorate::spec::{Diagram, Remarks};
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};
use tla_checker::ast::Value;

/// A TLA+ specification with its configuration. [The crate](crate) has an example.
///
/// It is a model whose claims are the configuration's invariants, and `no-deadlock` unless `CHECK_DEADLOCK` is `FALSE`.
/// The `unique_states` of a complete search are TLC's "distinct states".
///
/// Its first use checks the constants and the assumptions. That and any later error of evaluation is a panic. So is a
/// search of a configuration with `SYMMETRY` or `VIEW`, which would not have TLC's count and might not end.
#[derive(Clone)]
#[non_exhaustive]
pub struct Tla {
    sources: Sources,
    /// Built late, because an assumption may hold only after several constants have been overridden.
    program: Arc<OnceLock<Arc<Program>>>,
    search: Arc<OnceLock<Search>>,
}

/// What only a search of the specification itself needs.
struct Search {
    constraints: Vec<Predicate>,
    action_constraints: Vec<Predicate>,
    was_enabled: BTreeMap<Kind, AtomicBool>,
}

/// A step in a search of a [`Tla`]. It prints as the action with its arguments, such as `Take(c1)`. Further successors
/// by the same call are numbered, as in `Take(c1) #2`.
#[derive(Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Transition {
    kind: Kind,
    label: Arc<str>,
}

impl Tla {
    /// Reads a module such as `Lock.tla`, the modules beside it that it uses, and the configuration `Lock.cfg`.
    ///
    /// # Errors
    /// If a file is missing or has a syntax error.
    pub fn open(module: impl AsRef<Path>) -> Result<Tla, Error> {
        Tla::open_with(&module, module.as_ref().with_extension("cfg"))
    }

    /// Like [`Tla::open`], with another configuration file.
    ///
    /// # Errors
    /// If a file is missing or has a syntax error.
    pub fn open_with(module: impl AsRef<Path>, config: impl AsRef<Path>) -> Result<Tla, Error> {
        on_large_stack(|| {
            let modules = Arc::new(Modules::read(module.as_ref())?);
            Ok(Tla::of(Sources { modules, config: Config::read(config.as_ref())? }))
        })
    }

    /// A copy in which a constant or a definition has this value. It is written as in a configuration, such as `3` or
    /// `{c1, c2}`.
    ///
    /// # Panics
    /// If `value` does not have that syntax.
    #[must_use]
    pub fn constant(&self, name: &str, value: impl fmt::Display) -> Tla {
        let mut sources = self.sources.clone();
        or_stop(sources.config.set(name, &value.to_string()));
        Tla::of(sources)
    }

    /// The specification as a model that code follows.
    ///
    /// # Panics
    /// If an assumption is false, a formula cannot be evaluated, or there is no initial state.
    pub fn mapped(&self) -> Mapped {
        or_stop(Mapped::new(self.program()))
    }

    fn of(sources: Sources) -> Tla {
        Tla { sources, program: Arc::default(), search: Arc::default() }
    }

    fn program(&self) -> &Arc<Program> {
        self.program.get_or_init(|| Arc::new(or_stop(on_large_stack(|| Program::new(&self.sources)))))
    }

    fn search(&self) -> &Search {
        self.search.get_or_init(|| or_stop(on_large_stack(|| Search::new(self.program()))))
    }

    fn all_hold(&self, predicates: &[Predicate], state: &[Value], next: &[Value]) -> bool {
        predicates.iter().all(|predicate| or_stop(self.program().evaluator.holds(predicate, state, next)))
    }

    fn meets_constraints(&self, state: &Values) -> bool {
        self.all_hold(&self.search().constraints, state, &[])
    }

    /// TLC checks the invariants even of a state that a constraint excludes. So no constraint may hide such a state.
    fn is_violation(&self, state: &Values) -> bool {
        !self.all_hold(&self.program().invariants, state, &[])
    }

    /// Unlike at the ends of the harness, a step that changes nothing is no deadlock.
    fn is_deadlock(&self, state: &Values) -> bool {
        self.meets_constraints(state) && or_stop(self.program().successors(state)).is_empty()
    }
}

impl Search {
    fn new(program: &Program) -> Result<Search, Error> {
        let config = &program.sources.config;
        if let Some(line) = config.reductions().first() {
            let advice = "give `Tla::open_with` a configuration without it";
            return Err(config.error(&format!("a search does not support `{line}`: {advice}")));
        }
        Ok(Search {
            constraints: predicates(&program.sources, &config.lines.constraints)?,
            action_constraints: predicates(&program.sources, &config.lines.action_constraints)?,
            was_enabled: program.kinds().into_iter().map(|kind| (kind, AtomicBool::new(false))).collect(),
        })
    }
}

impl Model for Tla {
    type State = State;
    type Action = Transition;

    fn init_states(&self) -> Vec<State> {
        self.program().initial.iter().map(|values| State::new(self.program(), [values.clone()])).collect()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Transition>) {
        let values = &state.candidates[0];
        if !self.meets_constraints(values) {
            return;
        }
        for successor in or_stop(self.program().successors(values)).iter() {
            if let Some(was_enabled) = self.search().was_enabled.get(&successor.kind) {
                was_enabled.store(true, Relaxed);
            }
            actions.push(Transition { kind: successor.kind, label: Arc::clone(&successor.label) });
        }
    }

    fn next_state(&self, state: &State, action: Transition) -> Option<State> {
        let values = &state.candidates[0];
        let successors = or_stop(self.program().successors(values));
        let next = &successors.iter().find(|successor| successor.label == action.label)?.values;

        // Only the first violation of a run passes a constraint, or the search might not end.
        let is_taken = self.all_hold(&self.search().action_constraints, values, next)
            || (self.is_violation(next) && !self.is_violation(values));
        is_taken.then(|| State::new(self.program(), [next.clone()]))
    }

    fn within_boundary(&self, state: &State) -> bool {
        self.meets_constraints(&state.candidates[0]) || self.is_violation(&state.candidates[0])
    }
}

impl Spec for Tla {
    /// A kind that is never taken fails a check, but TLC accepts an action that is never enabled. So all steps have one
    /// kind, and a caveat names such an action.
    fn kinds(&self) -> Vec<Kind> {
        vec![UNNAMED]
    }

    fn kind(&self, _: &Transition) -> Kind {
        UNNAMED
    }

    fn picture(&self, _: &State, action: &Transition, _: &State) -> Diagram {
        Diagram { kind: action.kind.to_string(), label: action.label.to_string(), ..Diagram::default() }
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        // An error in the configuration stops the check before it has begun.
        self.search();

        add_invariants(self.program(), claims);
        if self.sources.config.lines.check_deadlock != Some(false) {
            claims.always("no-deadlock", "Next is enabled in every state", |tla, state| {
                !tla.is_deadlock(&state.candidates[0])
            });
        } else if self.program().invariants.is_empty() {
            // A search needs a claim, and this is all that TLC checks of such a configuration.
            claims.always("no-error", "Next can be evaluated in every state", |tla, state| {
                or_stop(tla.program().successors(&state.candidates[0]));
                true
            });
        }
    }

    fn bounds(&self) -> String {
        let lines = &self.sources.config.lines;
        let mut bounds = format!("{} with {}", self.sources.modules.root, settings::describe(&self.sources));
        for constraint in lines.constraints.iter().chain(&lines.action_constraints) {
            bounds += &format!(", within {constraint}");
        }
        bounds
    }

    fn after_search(&self, complete: bool) -> Remarks {
        let mut remarks = self.after_runs();
        for (kind, was_enabled) in &self.search().was_enabled {
            if complete && !was_enabled.load(Relaxed) {
                remarks.lines.push(format!("note: the action {kind} was never enabled"));
            }
        }
        remarks
    }

    fn after_runs(&self) -> Remarks {
        let lines = self.program().caveats.iter().map(|(what, why)| format!("not evaluated: {what} ({why})"));
        Remarks { lines: lines.collect(), ..Remarks::default() }
    }

    fn is_same(&self, one: &State, other: &State) -> bool {
        one == other
    }
}

impl fmt::Debug for Tla {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Tla").field(&self.sources.modules.root).finish()
    }
}

impl fmt::Debug for Transition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.label)
    }
}
