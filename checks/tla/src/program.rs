//! A specification whose constants are fixed, and whose formulas are translated.

use crate::actions::{self, Action};
use crate::cache::{Cache, intern};
use crate::error::{Error, Result};
use crate::evaluator::{Evaluator, Predicate, Values, on_large_stack};
use crate::scope::Sources;
use crate::translate::{self, Role, TRUE, Translated, and, translate};
use crate::{settings, syntax, value};
use quorate::spec::Kind;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use tla_checker::ast::Expr;

const LEFT_TO_TLC: &str = "temporal formulas are left to TLC";

/// A part of the specification or its configuration that a check does not evaluate, and the reason.
pub(crate) type Caveat = (&'static str, &'static str);

/// A step of `Next`.
pub(crate) struct Successor {
    pub kind: Kind,
    /// Such as `Take(c1)`. It is unique among the steps from one state.
    pub label: Arc<str>,
    pub values: Values,
}

/// The formula of a test.
pub(crate) struct Compiled {
    pub predicate: Predicate,
    pub kind: Kind,
}

pub(crate) struct Program {
    pub sources: Sources,
    pub evaluator: Evaluator,
    pub initial: Vec<Values>,
    pub actions: Vec<Action>,
    pub invariants: Vec<Predicate>,
    /// What no kind of check evaluates.
    pub caveats: Vec<Caveat>,
    formulas: Cache<Arc<str>, Arc<Compiled>>,
    successors: Cache<Values, Arc<[Successor]>>,
}

impl Program {
    pub(crate) fn new(sources: &Sources) -> Result<Program> {
        settings::check(sources)?;
        let modules = &sources.modules;
        let variables = modules.extended().into_iter().flat_map(|name| &modules.by_name[name].variables);
        let variables = variables.map(|name| name.as_str().into()).collect();
        let evaluator = Evaluator::new(variables, translate::definitions(sources.config.model_values()));
        check_assumptions(sources, &evaluator)?;

        let mut caveats = caveats(sources);
        let (init, actions) = behaviour(sources, &mut caveats)?;
        Ok(Program {
            initial: evaluator.initial_states(&init)?,
            invariants: predicates(sources, &sources.config.lines.invariants)?,
            sources: sources.clone(),
            evaluator,
            actions,
            caveats,
            formulas: Cache::new(),
            successors: Cache::new(),
        })
    }

    /// The kinds of action, in the order of `Next`.
    pub(crate) fn kinds(&self) -> Vec<Kind> {
        let mut seen = BTreeSet::new();
        let required = self.actions.iter().filter(|action| !action.is_unnamed_stutter);
        required.map(|action| action.kind).filter(|kind| seen.insert(*kind)).collect()
    }

    pub(crate) fn formula(&self, text: &Arc<str>) -> Result<Arc<Compiled>> {
        self.formulas.get(text, || {
            on_large_stack(|| {
                let formula = in_root(&self.sources, text, Role::Plain)?;
                let kind = actions::kind_of(&formula, &self.actions);
                Ok(Arc::new(Compiled {
                    predicate: Predicate { name: text.to_string(), expr: formula.expr },
                    kind,
                }))
            })
        })
    }

    pub(crate) fn successors(&self, state: &Values) -> Result<Arc<[Successor]>> {
        self.successors.get(state, || {
            let mut successors = Vec::new();
            let mut counts: HashMap<String, usize> = HashMap::new();
            for action in &self.actions {
                for (arguments, values) in self.evaluator.successors(action, state)? {
                    let mut label = action.kind.to_string();
                    if !arguments.is_empty() {
                        label += &format!("({})", value::list(arguments.iter()));
                    }

                    // A replay finds a step by its text.
                    let count = counts.entry(label.clone()).or_default();
                    *count += 1;
                    if *count > 1 {
                        label += &format!(" #{count}");
                    }
                    successors.push(Successor { kind: action.kind, label: label.into(), values });
                }
            }
            Ok(successors.into())
        })
    }
}

fn in_root(sources: &Sources, text: &str, role: Role) -> Result<Translated> {
    translate(sources, &syntax::formula(text)?, &sources.root(), role)
}

/// The definitions that the configuration lists after one keyword, each once.
pub(crate) fn predicates(sources: &Sources, names: &[Arc<str>]) -> Result<Vec<Predicate>> {
    let mut seen = BTreeSet::new();
    let mut predicates = Vec::new();
    for name in names.iter().filter(|name| seen.insert(*name)) {
        predicates
            .push(Predicate { name: name.to_string(), expr: in_root(sources, name, Role::Plain)?.expr });
    }
    Ok(predicates)
}

fn check_assumptions(sources: &Sources, evaluator: &Evaluator) -> Result<()> {
    for module in sources.modules.extended() {
        for assumption in &sources.modules.by_name[module].assumptions {
            let expr =
                translate(sources, assumption.body(), &sources.module(module, None), Role::Plain)?.expr;
            if !evaluator.holds(&Predicate { name: assumption.excerpt(), expr }, &[], &[])? {
                return Err(assumption.error(&format!("is false with {}", settings::describe(sources))));
            }
        }
    }
    Ok(())
}

fn caveats(sources: &Sources) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    for name in &sources.config.lines.properties {
        caveats.push((intern(&format!("PROPERTY {name}")), LEFT_TO_TLC));
    }
    for (keyword, name) in &sources.config.lines.unsupported {
        caveats.push((intern(&format!("{keyword} {name}")), "only TLC reads it"));
    }

    let extended = sources.modules.extended();
    for (name, units) in &sources.modules.by_name {
        if !units.assumptions.is_empty() && !extended.contains(&name.as_str()) {
            caveats.push((intern(&format!("ASSUME in {name}")), "that module is instantiated, not extended"));
        }
    }
    caveats
}

/// The initial predicate and the actions.
fn behaviour(sources: &Sources, caveats: &mut Vec<Caveat>) -> Result<(Expr, Vec<Action>)> {
    let lines = &sources.config.lines;
    if let (Some(init), Some(next)) = (&lines.init, &lines.next) {
        let next = in_root(sources, next, Role::Plain)?;
        return Ok((in_root(sources, init, Role::Behaviour)?.expr, actions::split(&next.expr, &next.calls)));
    }
    let Some(name) = &lines.specification else {
        return Err(sources.config.error("expected SPECIFICATION, or INIT and NEXT"));
    };

    let specification = in_root(sources, name, Role::Behaviour)?;
    let mut init = TRUE;
    let mut relations = Vec::new();
    let mut has_fairness = false;
    for conjunct in conjuncts(&specification.expr) {
        match conjunct {
            Expr::BoxAction(next, _) => relations.push(next),
            _ if is_liveness(conjunct) => has_fairness = true,
            _ => init = and(init, conjunct.clone()),
        }
    }
    if has_fairness {
        caveats.push((intern(&format!("the fairness in {name}")), LEFT_TO_TLC));
    }

    let [next] = relations[..] else {
        return Err(Error(format!(
            "expected one conjunct `[][Next]_vars` in {name}, got {}",
            relations.len()
        )));
    };
    Ok((init, actions::split(next, &specification.calls)))
}

fn conjuncts(expr: &Expr) -> Vec<&Expr> {
    match expr {
        Expr::And(left, right) => [conjuncts(left), conjuncts(right)].concat(),
        Expr::LabeledAction(_, body) => conjuncts(body),
        _ => vec![expr],
    }
}

fn is_liveness(expr: &Expr) -> bool {
    match expr {
        Expr::Eventually(_) => true,
        Expr::Forall(_, _, body) | Expr::Exists(_, _, body) => is_liveness(body),
        Expr::And(left, right) | Expr::Or(left, right) => is_liveness(left) && is_liveness(right),
        Expr::If(_, then, otherwise) => is_liveness(then) && (**otherwise == TRUE || is_liveness(otherwise)),
        _ => false,
    }
}
