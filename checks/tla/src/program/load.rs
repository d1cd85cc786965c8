//! Compiles what the configuration names, and evaluates predicates.

use super::actions::{self, Action};
use super::initial;
use super::property::{Breach, Caveat, Property, Unjudged};
use super::settings;
use super::temporal::{self, Form};
use crate::compile::{Resolver, check_names};
use crate::error::{Error, Result};
use crate::eval::{Context, Evaluator, Explanation, Fault, ROOT, Route, Walk};
use crate::expr::{Kind, Ref, Traits};
use crate::intern::intern;
use crate::source::Sources;
use crate::value::{Sequence, Value};
use quick_cache::sync::Cache;
use quorate::spec::Kind as ActionKind;
use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

/// The most formulas of tests that stay compiled, and the most routes to their actions.
const MAX_CACHED: usize = 4_096;

/// The keywords that only TLC reads, and by which it can fail a search.
const DEMANDS: [&str; 2] = ["_PERIODIC", "_POSSIBLE"];

pub(crate) struct Program {
    pub resolver: Resolver,
    pub evaluator: Evaluator,
    /// A state is the sequence of its variables' values, in the order of their declaration.
    pub initial: Vec<Sequence>,
    /// The next-state relation, as it is written.
    pub relation: Ref,
    /// The same with the marks of its actions.
    pub(super) next: Ref,
    pub actions: Vec<Action>,
    pub invariants: Vec<Predicate>,
    pub properties: Vec<Property>,
    /// The conjuncts of the specification that are neither its initial predicate nor its steps.
    pub fairness: Option<Ref>,
    /// The demands that a check of code or of a log does not evaluate.
    pub unjudged: Vec<Unjudged>,
    /// What else no kind of check evaluates. None of it could fail a check.
    pub caveats: Vec<Caveat>,
    /// A search of the specification needs neither.
    caches: OnceLock<Caches>,
}

pub(super) struct Caches {
    formulas: Cache<Arc<str>, Ref>,
    pub(super) routes: Cache<&'static str, Arc<Route>>,
}

/// A state predicate or an action, with the text by which messages name it.
pub(crate) struct Predicate {
    pub name: String,
    pub expr: Ref,
}

impl Program {
    pub(crate) fn new(sources: &Sources) -> Result<Program> {
        check_names(&sources.modules)?;
        let (sources, unused) = settings::checked(sources)?;
        let caveats = caveats(&sources, &unused);
        let resolver = Resolver::new(sources);
        let variables = resolver.variables.iter().map(|name| intern(name)).collect();
        let evaluator =
            Evaluator::new(variables, Arc::clone(&resolver.strings), resolver.sources.modules.folder.clone());
        check_assumptions(&resolver, &evaluator)?;

        let config = &resolver.sources.config;
        let (init, relation, fairness) = behaviour(&resolver)?;
        let (next, actions) = actions::mark(&relation);

        let mut properties = Vec::new();
        let mut unjudged = Vec::new();
        // A predicate that is also an invariant needs no second claim.
        for name in config.properties.iter().filter(|name| !config.invariants.contains(name)) {
            properties.extend(Property::new(name, &resolver, &mut unjudged)?);
        }
        for (keyword, name) in
            config.foreign.iter().filter(|(keyword, _)| DEMANDS.contains(&keyword.as_str()))
        {
            unjudged.push(Unjudged::Line { keyword: keyword.clone(), name: name.clone() });
        }

        Ok(Program {
            properties,
            fairness,
            unjudged,
            invariants: predicates(&resolver, &config.invariants)?,
            initial: initial::states(&init, &evaluator)?,
            resolver,
            evaluator,
            relation,
            next,
            actions,
            caveats,
            caches: OnceLock::new(),
        })
    }

    pub(crate) fn sources(&self) -> &Sources {
        &self.resolver.sources
    }

    /// The kinds of action, in the order of `Next`.
    pub(crate) fn kinds(&self) -> Vec<ActionKind> {
        let mut seen = BTreeSet::new();
        let required = self.actions.iter().filter(|action| !action.is_unnamed_stutter);
        required.map(|action| action.kind).filter(|kind| seen.insert(*kind)).collect()
    }

    /// The names of the parameters of an action.
    pub(crate) fn parameters(&self, kind: ActionKind) -> &[String] {
        let mut actions = self.actions.iter().filter(|action| action.kind == kind);
        actions.find_map(|action| action.parameters.as_deref()).unwrap_or_default()
    }

    pub(crate) fn place_of(&self, kind: ActionKind) -> Option<String> {
        self.actions.iter().find(|action| action.kind == kind).map(|action| action.place.clone())
    }

    /// What a check of code or of a log does not evaluate.
    pub(crate) fn unevaluated_beside_code(&self) -> Vec<Caveat> {
        let config = &self.sources().config;
        let mut lines = config.reductions();
        lines.extend(config.constraints.iter().map(|name| format!("CONSTRAINT {name}")));
        lines.extend(config.action_constraints.iter().map(|name| format!("ACTION_CONSTRAINT {name}")));
        lines.extend(config.postconditions.iter().map(|name| format!("POSTCONDITION {name}")));
        if config.check_deadlock == Some(true) {
            lines.push("CHECK_DEADLOCK TRUE".to_owned());
        }
        // The specification's liveness rests on its own fairness, which code and logs do not have.
        let others = self.unjudged.iter().filter(|part| !matches!(part, Unjudged::Conjunct { .. }));
        lines.extend(others.map(Unjudged::to_string));
        let fair = config.specification.iter().filter(|_| self.fairness.is_some());
        lines.extend(fair.map(|name| format!("the fairness in {name}")));

        let own = lines.iter().map(|line| (intern(line), "it applies only to a search of the specification"));
        Vec::from_iter(BTreeSet::from_iter(self.caveats.iter().copied().chain(own)))
    }

    /// Why a check of code or of a log is undecided, one sentence each.
    pub(crate) fn undecided_beside_code(&self) -> Vec<String> {
        let conjuncts = self.unjudged.iter().filter(|part| matches!(part, Unjudged::Conjunct { .. }));
        let advice = "Write it as `P`, `[]P` or `[][A]_v`, or use a configuration without it.";
        conjuncts
            .map(|conjunct| format!("{conjunct} may be safety, but cannot be checked. {advice}"))
            .collect()
    }

    /// The definitions that the configuration lists after one keyword.
    pub(crate) fn predicates(&self, names: &[String]) -> Result<Vec<Predicate>> {
        predicates(&self.resolver, names)
    }

    /// The formula of a test.
    pub(crate) fn formula(&self, text: &str) -> Result<Ref> {
        self.caches()
            .formulas
            .get_or_insert_with(&Arc::<str>::from(text), || self.resolver.compile_text(text))
    }

    pub(super) fn caches(&self) -> &Caches {
        self.caches
            .get_or_init(|| Caches { formulas: Cache::new(MAX_CACHED), routes: Cache::new(MAX_CACHED) })
    }

    /// Evaluates in a state, or in a step if there is a `next` state.
    fn within<T>(&self, state: &[Value], next: Option<&[Value]>, work: impl FnOnce(&Context<'_>) -> T) -> T {
        match next {
            Some(next) => self.evaluator.in_step(state, next, work),
            None => self.evaluator.in_single_state(state, work),
        }
    }

    /// The value of `expr`, which messages call `name`.
    pub(crate) fn value(&self, name: &str, expr: &Ref, state: &[Value]) -> Result<Value> {
        self.within(state, None, |context| context.owned(expr, ROOT))
            .map_err(|fault| self.error(name, state, &fault))
    }

    pub(crate) fn holds(
        &self,
        name: &str,
        expr: &Ref,
        state: &[Value],
        next: Option<&[Value]>,
    ) -> Result<bool> {
        self.within(state, next, |context| context.truth(expr, ROOT))
            .map_err(|fault| self.error(name, state, &fault))
    }

    /// Adds the reason why `expr` is false, if it gets further than the reason that `explanation` has.
    pub(crate) fn explain(
        &self,
        expr: &Ref,
        state: &[Value],
        next: Option<&[Value]>,
        explanation: &mut Explanation,
    ) {
        // The formula has been evaluated without an error. If going into its parts has one, the reason so far remains.
        let _ = self.within(state, next, |context| {
            Walk::new(&mut |_, _| Ok(true)).explained(explanation).run(expr, context)
        });
    }

    /// Adds the properties that are false of a step, or of a first state if there is no state `before`.
    pub(crate) fn add_breaches(
        &self,
        before: Option<&Sequence>,
        after: &Sequence,
        found: &mut Vec<Breach>,
    ) -> Result<()> {
        for (index, property) in self.properties.iter().enumerate() {
            let holds = match (before, &property.step, &property.initial) {
                (Some(before), Some(step), _) => self.holds(&property.name, step, before, Some(after))?,
                (None, _, Some(initial)) => self.holds(&property.name, initial, after, None)?,
                _ => true,
            };
            if !holds && found.iter().all(|breach| breach.property != index) {
                found.push(Breach { property: index, before: before.cloned(), after: after.clone() });
            }
        }
        Ok(())
    }

    pub(crate) fn describe(&self, state: &[Value]) -> String {
        let pairs = self.evaluator.variables.iter().zip(state);
        Vec::from_iter(pairs.map(|(name, value)| format!("{name} = {}", value.brief()))).join(" /\\ ")
    }

    pub(crate) fn error(&self, name: &str, state: &[Value], fault: &Fault) -> Error {
        let lead = if fault.is_assertion() { "an assertion is false in" } else { "cannot evaluate" };
        Error(format!("{lead} `{name}`: {fault}. The state is {}", self.describe(state)))
    }
}

fn predicates(resolver: &Resolver, names: &[String]) -> Result<Vec<Predicate>> {
    names
        .iter()
        .map(|name| Ok(Predicate { name: name.clone(), expr: resolver.compile_text(name)? }))
        .collect()
}

fn check_assumptions(resolver: &Resolver, evaluator: &Evaluator) -> Result<()> {
    let modules = &resolver.sources.modules;
    for module in modules.extended() {
        for assumption in &modules.by_name[module].assumptions {
            let expr = resolver.compile(assumption.body(), module)?;
            let truth = evaluator.without_state(|context| context.truth(&expr, ROOT));
            if !truth.map_err(|fault| Error(format!("cannot evaluate an assumption: {fault}")))? {
                return Err(assumption.error(&format!("is false with {}", settings::describe(resolver))));
            }
        }
    }
    Ok(())
}

fn caveats(sources: &Sources, unused: &[String]) -> Vec<Caveat> {
    let Sources { modules, config } = sources;
    let mut caveats = Vec::new();
    for (keyword, name) in config.foreign.iter().filter(|(keyword, _)| !DEMANDS.contains(&keyword.as_str())) {
        caveats.push((intern(&format!("{keyword} {name}")), "only TLC reads it"));
    }
    for name in unused {
        caveats.push((
            intern(&format!("the value of {name}")),
            "the specification has no such constant or definition",
        ));
    }
    for name in &modules.unreplaced {
        let why = "the definition differs from the published one, and is evaluated as it is written";
        caveats.push((intern(&format!("TLC's own version of {name}")), why));
    }

    let extended = modules.extended();
    for (name, units) in &modules.by_name {
        if !units.assumptions.is_empty() && !extended.contains(&name.as_str()) {
            caveats.push((intern(&format!("ASSUME in {name}")), "that module is instantiated, not extended"));
        }
        if name == "Randomization" && units.is_built_in {
            caveats.push(("other draws of Randomization", "a draw depends only on its arguments"));
        }
    }
    caveats
}

/// The initial predicate, the next-state relation and the fairness.
fn behaviour(resolver: &Resolver) -> Result<(Ref, Ref, Option<Ref>)> {
    let config = &resolver.sources.config;
    let name = match (&config.specification, &config.init, &config.next) {
        (None, Some(init), Some(next)) => {
            return Ok((resolver.compile_text(init)?, resolver.compile_text(next)?, None));
        }
        (Some(name), None, None) => name,
        _ => return Err(config.error("expected SPECIFICATION, or INIT and NEXT")),
    };
    let specification = resolver.compile_text(name)?;

    let mut relations = 0;
    let mut unsupported = None;
    let next = temporal::part(&specification, |conjunct| {
        match (conjunct.form, &conjunct.body.kind) {
            (Form::Step, Kind::Or(parts))
                if conjunct.body.node.kind == "step_expr_or_stutter" && !conjunct.is_conditional =>
            {
                relations += 1;
                return Some(Arc::clone(&parts[0]));
            }
            (Form::Initial, _) => {}
            (Form::Other, _) if mentions_liveness(conjunct.whole) => {}
            _ => unsupported = Some(conjunct.whole.node.error("is not supported in a SPECIFICATION")),
        }
        None
    });
    if let Some(error) = unsupported {
        return Err(error);
    }

    let fairness = temporal::part(&specification, |conjunct| {
        (conjunct.form == Form::Other).then(|| Arc::clone(conjunct.whole))
    });
    let init = temporal::part(&specification, |conjunct| {
        (conjunct.form == Form::Initial).then(|| Arc::clone(conjunct.body))
    });
    match (init, next) {
        (Some(init), Some(next)) if relations == 1 => Ok((init, next, fairness)),
        (None, _) if relations == 1 => Err(Error(format!("expected an initial predicate in {name}"))),
        _ => Err(Error(format!("expected one conjunct `[][Next]_vars` in {name}, got {relations}"))),
    }
}

/// Whether a conjunct of a specification has fairness or `<>` in it. Any other would restrict the steps.
fn mentions_liveness(expr: &Ref) -> bool {
    let called = expr.definition().filter(|definition| !definition.is_recursive());
    matches!(expr.kind, Kind::Temporal(_))
        || expr.children().into_iter().any(mentions_liveness)
        || called.is_some_and(|definition| {
            definition.body().has(Traits::TEMPORAL) && mentions_liveness(definition.body())
        })
}
