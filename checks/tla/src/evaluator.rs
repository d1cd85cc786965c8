//! The calls into the evaluator. None of them depends on a setting of its thread.

use crate::actions::{ARGUMENTS, Action};
use crate::error::{Error, Result};
use crate::value;
use std::sync::Arc;
use tla_checker::ast::{self, Env, Expr, Value};
use tla_checker::eval::{self, Definitions, EvalContext, EvalError};

const STACK_BYTES: usize = 64 << 20;

/// The values of the variables in one TLA+ state, in the order of their declaration.
pub(crate) type Values = Arc<[Value]>;

/// Runs `work` on a stack of its own. That of a loom thread has only a few pages, and the evaluator cannot measure it.
pub(crate) fn on_large_stack<T>(work: impl FnOnce() -> T) -> T {
    stacker::grow(STACK_BYTES, work)
}

/// A state predicate or an action, with the text by which messages name it.
pub(crate) struct Predicate {
    pub name: String,
    pub expr: Expr,
}

pub(crate) struct Evaluator {
    context: EvalContext,
    primed: Vec<Arc<str>>,
    definitions: Definitions,
}

impl Evaluator {
    pub(crate) fn new(variables: Vec<Arc<str>>, definitions: Definitions) -> Evaluator {
        let primed = eval::make_primed_names(&variables);
        Evaluator { context: EvalContext { state_vars: variables }, primed, definitions }
    }

    pub(crate) fn variables(&self) -> &[Arc<str>] {
        &self.context.state_vars
    }

    pub(crate) fn describe(&self, state: &[Value]) -> String {
        let pairs = self.variables().iter().zip(state);
        Vec::from_iter(pairs.map(|(name, value)| format!("{name} = {}", value::text(value)))).join(" /\\ ")
    }

    pub(crate) fn initial_states(&self, init: &Expr) -> Result<Vec<Values>> {
        let states = eval::init_states(init, self.variables(), &Env::new(), &self.definitions);
        let states = states.map_err(|cause| self.error("the initial predicate", &[], &cause))?;
        Ok(states.into_iter().map(|state| state.values.into()).collect())
    }

    /// The successors by `action`, each after the arguments that lead to it.
    pub(crate) fn successors(&self, action: &Action, state: &[Value]) -> Result<Vec<(Values, Values)>> {
        let variables = [self.variables(), &[ARGUMENTS.into()]].concat();
        let primed = eval::make_primed_names(&variables);
        let current = ast::State { values: [state, &[Value::Bool(false)]].concat() };
        let run = |formula| {
            eval::next_states(formula, &current, &variables, &primed, &mut Env::new(), &self.definitions)
        };
        let transitions = run(&action.formula).or_else(|_| run(&action.without_arguments));

        let mut successors = Vec::new();
        for transition in transitions.map_err(|cause| self.error(action.kind.0, state, &cause))? {
            let [next @ .., Value::Tuple(arguments)] = &transition.state.values[..] else {
                unreachable!("expected each action to report its arguments");
            };
            successors.push((arguments[..].into(), next.into()));
        }
        Ok(successors)
    }

    /// The value of `expr`, which messages call `name`. `next` is empty unless it is an action.
    pub(crate) fn value(&self, name: &str, expr: &Expr, state: &[Value], next: &[Value]) -> Result<Value> {
        self.run(expr, state, next).map_err(|cause| self.error(&format!("`{name}`"), state, &cause))
    }

    pub(crate) fn holds(&self, predicate: &Predicate, state: &[Value], next: &[Value]) -> Result<bool> {
        truth(&predicate.name, &self.value(&predicate.name, &predicate.expr, state, next)?)
    }

    /// Whether `action` is known to have a successor, by `Next` or not.
    pub(crate) fn is_enabled(&self, action: &Predicate, state: &[Value]) -> Result<bool> {
        match self.run(&Expr::EnabledOp(action.expr.clone().into()), state, &[]) {
            Ok(value) => truth(&action.name, &value),
            // A formula such as `x' > x` can select a successor, but not produce one.
            Err(EvalError::UndefinedVar { name, .. }) if self.primed.contains(&name) => Ok(false),
            Err(cause) => Err(self.error(&format!("`{}`", action.name), state, &cause)),
        }
    }

    fn run(&self, expr: &Expr, state: &[Value], next: &[Value]) -> std::result::Result<Value, EvalError> {
        let mut env = Env::new();
        for (name, value) in self.variables().iter().zip(state).chain(self.primed.iter().zip(next)) {
            env.insert(name.clone(), value.clone());
        }
        eval::eval_with_context(expr, &mut env, &self.definitions, &self.context)
    }

    fn error(&self, subject: &str, state: &[Value], cause: &EvalError) -> Error {
        let cause = match cause {
            EvalError::UndefinedVar { name, .. } => format!("{name} is read where it has no value"),
            EvalError::TypeMismatch { got, .. } => format!("{cause} ({})", value::text(got)),
            _ => cause.to_string(),
        };
        // The evaluator's advice is about the flags of its own program.
        let cause = cause.split(" (pass --").next().unwrap_or_default();
        let place =
            if state.is_empty() { String::new() } else { format!(". The state is {}", self.describe(state)) };
        Error(format!("cannot evaluate {subject}: {cause}{place}"))
    }
}

pub(crate) fn truth(name: &str, value: &Value) -> Result<bool> {
    match value {
        Value::Bool(truth) => Ok(*truth),
        other => Err(Error(format!("expected `{name}` to be TRUE or FALSE, got {}", value::text(other)))),
    }
}
