//! [`Tla`]: a specification as a model, which is searched as TLC searches it.

use super::mapped::{Formula, Mapped};
use super::transition::{Expansion, Step, Transition};
use crate::compile::Resolver;
use crate::error::{Error, or_stop};
use crate::liveness::Liveness;
use crate::log;
use crate::program::{self, Postconditions, Predicate, Program, Reduction, UNNAMED, Unjudged};
use crate::source::Sources;
use crate::stack::on_large_stack;
use crate::state::{self, Extras, Standing, State};
use crate::value::{Sequence, Value};
use quorate::prelude::{Claims, Fairness, Kind, Model, Spec};
use quorate::spec::hooks::Hooks;
use quorate::spec::temporal::Atoms;
use quorate::spec::{Bound, Diagram, Gap, Remarks};
use quorate::validate::Validator;
use serde::de::DeserializeOwned;
use std::any::Any;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};

thread_local! {
    /// The claim `no-deadlock` needs the steps of a state just before the search asks for them.
    static EXPANDED: Cell<Option<Arc<Expansion>>> = const { Cell::new(None) };
}

/// A TLA+ specification with its configuration. [The crate](crate) has an example.
///
/// It is a model whose claims are the configuration's invariants, its properties, and `no-deadlock`
/// unless `CHECK_DEADLOCK` is `FALSE`. The `unique_states` of a complete search are TLC's "distinct states".
///
/// A temporal property is judged under the fairness of the specification, and a `POSTCONDITION` after the search.
///
/// Its first use checks the constants and the assumptions. That and any later error of evaluation is a panic.
#[derive(Clone)]
#[non_exhaustive]
pub struct Tla {
    pub(super) sources: Sources,
    pub(super) is_safety_only: bool,
    /// Whether another search judges the temporal formulas, so that this one may use the `SYMMETRY` and the `VIEW`.
    is_reduced_copy: bool,
    /// Built late, because an assumption may hold only after several constants have been overridden.
    program: Arc<OnceLock<Arc<Program>>>,
    search: Arc<OnceLock<Search>>,
}

/// What only a search of the specification itself needs.
struct Search {
    constraints: Vec<Predicate>,
    action_constraints: Vec<Predicate>,
    /// There is none beside temporal formulas: merging states would both hide loops and invent them.
    reduction: Option<Reduction>,
    postconditions: Postconditions,
    liveness: Option<Liveness>,
    /// For each action of the program.
    was_enabled: Vec<AtomicBool>,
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
        Tla::open_in(module, config, &[])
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
        Tla { is_safety_only: self.is_safety_only, ..Tla::of(sources) }
    }

    /// A copy whose search may pass without judging the liveness of its properties. It waives nothing else.
    #[must_use]
    pub fn safety_only(&self) -> Tla {
        Tla { is_safety_only: true, ..Tla::of(self.sources.clone()) }
    }

    /// The specification as a model that code follows.
    ///
    /// # Panics
    /// If an assumption is false, a formula cannot be evaluated, or there is no initial state. Also if a property has
    /// a conjunct that may be safety, but cannot be checked.
    pub fn mapped(&self) -> Mapped {
        or_stop(Mapped::new(self.program()))
    }

    /// A validator for logs of any shape. `translate` turns each line into the formulas that it stands for, in order,
    /// and may read the state before them. For events that name actions, use [`Validator::new`] instead.
    ///
    /// ```
    /// use quorate_tla::{Tla, step};
    ///
    /// #[derive(serde::Deserialize)]
    /// struct Issued {
    ///     client: u8,
    ///     ticket: u32,
    /// }
    ///
    /// let spec = Tla::open("tests/specs/Tickets.tla").unwrap();
    /// let validator = spec.validator_with(|Issued { client, ticket }, _| {
    ///     vec![step!(r"Take(c{client}) /\ held'[c{client}] = {ticket}")]
    /// });
    ///
    /// let log = tempfile::NamedTempFile::new().unwrap();
    /// std::fs::write(&log, r#"{"client": 2, "ticket": 1}"#).unwrap();
    /// quorate::test::validates(&validator, [&log]);
    /// ```
    ///
    /// # Panics
    /// If an assumption is false. A validation panics if a formula cannot be evaluated.
    pub fn validator_with<E: DeserializeOwned + 'static>(
        &self,
        translate: impl Fn(E, &State) -> Vec<Formula> + Send + Sync + 'static,
    ) -> Validator {
        let texts = move |event, state: &State| {
            translate(event, state).into_iter().map(|Formula(text)| text).collect()
        };
        log::validator_with(self.program(), Box::new(texts))
    }

    pub(super) fn of(sources: Sources) -> Tla {
        Tla {
            sources,
            is_safety_only: false,
            is_reduced_copy: false,
            program: Arc::default(),
            search: Arc::default(),
        }
    }

    pub(super) fn program(&self) -> &Arc<Program> {
        self.program.get_or_init(|| Arc::new(or_stop(on_large_stack(|| Program::new(&self.sources)))))
    }

    fn search(&self) -> &Search {
        self.search.get_or_init(|| or_stop(on_large_stack(|| Search::new(self))))
    }

    fn has_reduced_copy(&self) -> bool {
        self.search().liveness.is_some() && !self.sources.config.reductions().is_empty()
    }

    /// The caveats of every kind of check.
    fn remarks(&self) -> Remarks {
        let bounds = self
            .program()
            .caveats
            .iter()
            .filter_map(|(what, why)| Bound::unevaluated([what.to_string()], why.to_string()));
        Remarks { bounds: bounds.collect(), ..Remarks::default() }
    }

    fn all_hold(&self, predicates: &[Predicate], state: &[Value], next: Option<&[Value]>) -> bool {
        predicates
            .iter()
            .all(|Predicate { name, expr }| or_stop(self.program().holds(name, expr, state, next)))
    }

    fn expand(&self, from: &Sequence) -> Result<Arc<Expansion>, Error> {
        let program = self.program();
        let is_wanted = |known: &Arc<Expansion>| Arc::ptr_eq(&known.program, program) && known.from == *from;
        if let Some(known) = EXPANDED.take().filter(is_wanted) {
            return Ok(known);
        }

        let mut successors = program.successors(from)?;
        let mut identities = Vec::new();
        // With several threads, the search may expand one state of a symmetry class and replay another. It remembers a
        // step by its index, so all states of a class must list their steps in the same order.
        if let Some(reduction) =
            self.search().reduction.as_ref().filter(|_| self.sources.config.view.is_none())
        {
            let pairs =
                successors.into_iter().map(|step| Ok((reduction.identity(program, &step.state)?, step)));
            let mut pairs = pairs.collect::<Result<Vec<_>, Error>>()?;
            pairs.sort_by_key(|(identity, step)| (step.action, identity.digest()));
            (identities, successors) = pairs.into_iter().unzip();
        }

        let program = Arc::clone(program);
        Ok(Arc::new(Expansion {
            program,
            from: from.clone(),
            successors,
            identities,
            labels: OnceLock::new(),
        }))
    }

    /// The state with these `values`. It is an initial state if `before` is `None`.
    fn reach(
        &self,
        before: Option<&Sequence>,
        values: &Sequence,
        identity: Option<&Sequence>,
    ) -> Option<State> {
        let program = self.program();
        let search = self.search();
        let mut extras = Extras::default();
        or_stop(program.add_breaches(before, values, &mut extras.breaches));

        let is_taken =
            before.is_none_or(|before| self.all_hold(&search.action_constraints, before, Some(values)));
        if is_taken && self.all_hold(&search.constraints, values, None) {
            let compute = || Some(or_stop(search.reduction.as_ref()?.identity(program, values)));
            extras.identity = identity.cloned().or_else(compute);
        } else if !extras.breaches.is_empty() || state::is_violated_in(program, values) {
            extras.standing = Standing::Offending;
        } else if is_taken {
            extras.standing = Standing::Excluded;
        } else {
            return None;
        }
        Some(State::new(program, values.clone(), extras))
    }

    /// Unlike at the ends of the harness, a step that changes nothing is no deadlock.
    fn is_deadlock(&self, state: &State) -> Result<bool, Error> {
        if state.standing() != Standing::Within {
            return Ok(false);
        }
        let expansion = match self.expand(state.values()) {
            // `Next` need not make sense in a state that violates an invariant, and TLC reports the violation.
            Err(_) if state::is_violated_in(self.program(), state.values()) => return Ok(false),
            expansion => expansion?,
        };
        let is_deadlock = expansion.successors.is_empty();
        EXPANDED.set(Some(expansion));
        Ok(is_deadlock)
    }
}

impl Search {
    fn new(tla: &Tla) -> Result<Search, Error> {
        let program = tla.program();
        let config = &program.sources().config;
        let liveness =
            if tla.is_reduced_copy { None } else { Liveness::of_search(program, tla.is_safety_only)? };
        Ok(Search {
            constraints: program.predicates(&config.constraints)?,
            action_constraints: program.predicates(&config.action_constraints)?,
            reduction: Reduction::new(program)?.filter(|_| liveness.is_none()),
            postconditions: Postconditions::new(program)?,
            liveness,
            was_enabled: program.actions.iter().map(|_| AtomicBool::new(false)).collect(),
        })
    }
}

impl Model for Tla {
    type State = State;
    type Action = Transition;

    fn init_states(&self) -> Vec<State> {
        // A constraint may be the only formula that reads the level, so it must be compiled by now.
        self.search();
        let first = self.program().initial.iter().map(|values| self.program().at_first_level(values));
        first.filter_map(|values| self.reach(None, &values, None)).collect()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Transition>) {
        if state.standing() != Standing::Within {
            return;
        }
        let expansion = or_stop(self.expand(state.values()));
        let steps = expansion.successors.len();
        self.search().postconditions.count(self.program(), state.values(), &state.identity()[0], steps);
        for (index, successor) in expansion.successors.iter().enumerate() {
            // A write on every step would make the threads compete for the flag.
            let was_enabled = &self.search().was_enabled[successor.action];
            if !was_enabled.load(Relaxed) {
                was_enabled.store(true, Relaxed);
            }
            actions.push(Transition { step: Step { expansion: Arc::clone(&expansion), index } });
        }
    }

    fn next_state(&self, state: &State, Transition { mut step }: Transition) -> Option<State> {
        let before = state.values();
        // A step of another run, as when a run is shortened, stands for the step with its label.
        if step.expansion.from != *before || !Arc::ptr_eq(&step.expansion.program, self.program()) {
            let expansion = or_stop(self.expand(before));
            let index = expansion.labels().iter().position(|label| **label == *step.label())?;
            step = Step { expansion, index };
        }
        self.reach(Some(before), &step.successor().state, step.expansion.identities.get(step.index))
    }

    fn within_boundary(&self, state: &State) -> bool {
        state.standing() != Standing::Excluded
    }
}

impl Spec for Tla {
    fn hooks(&self) -> &dyn Hooks<Self::State, Self::Action> {
        self
    }

    /// A kind that is never taken fails a check, but TLC accepts an action that is never enabled. So all steps have one
    /// kind, and a caveat names such an action.
    fn kinds(&self) -> Vec<Kind> {
        vec![UNNAMED]
    }

    fn kind(&self, _: &Transition) -> Kind {
        UNNAMED
    }

    fn picture(&self, _: &State, action: &Transition, _: &State) -> Diagram {
        let kind = self.program().actions[action.step.successor().action].kind;
        Diagram { kind: kind.to_string(), label: action.step.label().to_owned(), ..Diagram::default() }
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        // An error in the configuration stops the check before it has begun.
        let liveness = &self.search().liveness;

        let program = self.program();
        state::add_claims(program, claims);
        if self.sources.config.check_deadlock != Some(false) {
            claims.always("no-deadlock", "Next is enabled in every state", |tla, state| {
                !or_stop(tla.is_deadlock(state))
            });
        } else if claims.as_slice().is_empty() && (liveness.is_none() || self.has_reduced_copy()) {
            // A search needs a claim, and this is all that TLC checks of such a configuration.
            claims.always("no-error", "Next can be evaluated in every state", |tla, state| {
                or_stop(tla.is_deadlock(state));
                true
            });
        }
        if let Some(liveness) = liveness {
            liveness.add_claims(claims);
        }
    }

    fn fairness(&self) -> Vec<Fairness> {
        self.search().liveness.as_ref().map_or_else(Vec::new, |liveness| liveness.fairness.clone())
    }

    fn reduced_copy(&self) -> Option<Tla> {
        let copy =
            || Tla { is_reduced_copy: true, program: Arc::default(), search: Arc::default(), ..self.clone() };
        self.has_reduced_copy().then(copy)
    }

    fn bounds(&self) -> String {
        let config = &self.sources.config;
        // The constants are described even if they are wrong, so this does not build the program.
        let constants = program::describe(&Resolver::new(self.sources.clone()));
        let mut bounds = format!("{} with {constants}", self.sources.modules.root);
        for constraint in config.constraints.iter().chain(&config.action_constraints) {
            bounds += &format!(", within {constraint}");
        }
        bounds
    }

    fn before_search(&self) {
        self.search().postconditions.restart();
    }

    fn after_search(&self, complete: bool) -> Remarks {
        let mut remarks = self.remarks();
        // The statistics are those of the search that has TLC's count.
        self.search().postconditions.judge(
            self.program(),
            complete && !self.has_reduced_copy(),
            &mut remarks,
        );
        let mut unsupported: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for part in &self.program().unjudged {
            let why = match part {
                Unjudged::Liveness(_) if self.is_safety_only => {
                    remarks
                        .bounds
                        .extend(Bound::unevaluated([part.to_string()], "the search is of safety only"));
                    continue;
                }
                Unjudged::Liveness(_) | Unjudged::Conjunct { is_temporal: true, .. } => continue,
                _ => "is left to TLC; use a configuration without it",
            };
            unsupported.entry(part.name()).or_default().push(format!("{part} {why}"));
        }
        // A property has one result, whatever the number of its parts.
        for (property, reasons) in unsupported {
            remarks.gap(Gap::Unsupported { property: property.to_owned(), why: reasons.join("; ") });
        }

        match &self.search().liveness {
            Some(liveness) => liveness.add_remarks(&self.sources.config, complete, &mut remarks),
            None => {
                for name in self.sources.config.reductions() {
                    remarks.bounds.push(Bound::Note(format!(
                        "as in TLC, the states that {name} merges are assumed to behave alike"
                    )));
                    remarks.reductions.push(quorate::spec::Reduction::Declared(name));
                }
            }
        }

        let actions = self.program().actions.iter().zip(&self.search().was_enabled);
        let enabled =
            Vec::from_iter(actions.filter(|(_, flag)| flag.load(Relaxed)).map(|(action, _)| action.kind));
        for kind in BTreeSet::from_iter(self.program().kinds()) {
            if complete && !enabled.contains(&kind) {
                remarks.bounds.push(Bound::Note(format!("the action {kind} was never enabled")));
            }
        }
        remarks
    }

    fn after_runs(&self) -> Remarks {
        let mut remarks = self.remarks();
        for name in &self.sources.config.postconditions {
            // TLC evaluates it after `-simulate`, so the user of that option expects a verdict.
            if self.sources.config.is_simulated {
                let why = format!("POSTCONDITION {name} needs a search; use a configuration without it");
                remarks.gap(Gap::Unsupported { property: name.to_string(), why });
            } else {
                remarks.bounds.extend(Bound::unevaluated(
                    [format!("POSTCONDITION {name}")],
                    "it applies only to a search",
                ));
            }
        }
        for part in &self.program().unjudged {
            if matches!(part, Unjudged::Conjunct { .. }) {
                let why = format!("{part} may be safety, but cannot be checked");
                remarks.gap(Gap::Unsupported { property: part.name().to_owned(), why });
            } else if self.is_safety_only || !matches!(part, Unjudged::Liveness(_)) {
                remarks.bounds.extend(Bound::unevaluated([part.to_string()], "it applies only to a search"));
            }
        }
        remarks
    }

    fn is_same(&self, one: &State, other: &State) -> bool {
        one == other
    }
}

impl Hooks<State, Transition> for Tla {
    fn atoms(&self, before: &State, after: &State) -> Atoms {
        self.search().liveness.as_ref().map_or_else(Atoms::default, |liveness| liveness.atoms(before, after))
    }

    fn has_places(&self) -> bool {
        true
    }

    fn place(&self, _: &State, action: &Transition) -> Option<String> {
        Some(self.program().actions[action.step.successor().action].place.clone())
    }

    /// A view may hide a variable on which the steps depend.
    fn needs_one_thread(&self) -> bool {
        self.sources.config.view.is_some() && self.search().reduction.is_some()
    }

    fn own_validator(&self) -> Option<Box<dyn Any>> {
        Some(Box::new(log::validator(self.program())))
    }
}

impl fmt::Debug for Tla {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Tla").field(&self.sources.modules.root).finish()
    }
}
