//! [`State`]: the states in which a specification may be.

use crate::cache::intern;
use crate::error::{Error, Result, or_stop};
use crate::evaluator::{Values, on_large_stack, truth};
use crate::program::Program;
use crate::value::{self, Data};
use quorate::prelude::{Claims, Model};
use serde::ser::{Serialize, SerializeStruct, Serializer};
use std::collections::BTreeSet;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use tla_checker::ast::Value;

/// A message lists this many candidates.
const MAX_SHOWN: usize = 3;

/// The state of a specification, which a mapping reads by TLA+ expressions.
///
/// In a search of a [`Tla`](crate::Tla) it is one TLA+ state. Beside code it is the set of *candidates*: all TLA+ states
/// to which the named steps can have led. A trace shows a variable in which they differ as `OneOf`, with one value for
/// each candidate.
#[derive(Clone)]
#[non_exhaustive]
pub struct State {
    program: Arc<Program>,
    /// Sorted, and never empty.
    pub(crate) candidates: Arc<[Values]>,
}

impl State {
    pub(crate) fn new(program: &Arc<Program>, candidates: impl IntoIterator<Item = Values>) -> State {
        let candidates = BTreeSet::from_iter(candidates).into_iter().collect();
        State { program: Arc::clone(program), candidates }
    }

    /// Whether a state predicate is true, such as `next <= 3`.
    ///
    /// # Panics
    /// If the predicate cannot be evaluated, or is true of only some candidates. Either answer could then hide a defect.
    pub fn holds(&self, predicate: impl AsRef<str>) -> bool {
        or_stop(truth(predicate.as_ref(), &or_stop(self.evaluate(predicate.as_ref()))))
    }

    /// The value of an expression, as TLA+ text. Use it in a formula, or `parse` it if it is a number.
    ///
    /// # Panics
    /// If the expression cannot be evaluated, or the candidates differ in it.
    pub fn value(&self, expression: impl AsRef<str>) -> String {
        value::text(&or_stop(self.evaluate(expression.as_ref())))
    }

    fn evaluate(&self, text: &str) -> Result<Value> {
        let formula = self.program.formula(&text.into())?;
        let value_in =
            |state: &Values| self.program.evaluator.value(text, &formula.predicate.expr, state, &[]);
        let values: BTreeSet<Value> =
            on_large_stack(|| self.candidates.iter().map(value_in).collect::<Result<_>>())?;
        match values.first() {
            Some(value) if values.len() == 1 => Ok(value.clone()),
            _ => Err(Error(format!(
                "`{text}` has no single value: pin the results of earlier steps, or use `starting_in`. The state is {}",
                self.describe()
            ))),
        }
    }

    pub(crate) fn describe(&self) -> String {
        let shown =
            self.candidates.iter().take(MAX_SHOWN).map(|state| self.program.evaluator.describe(state));
        let mut parts = Vec::from_iter(shown);
        if self.candidates.len() > MAX_SHOWN {
            parts.push(format!("one of {} more", self.candidates.len() - MAX_SHOWN));
        }
        parts.join(", or ")
    }

    fn variables(&self) -> impl Iterator<Item = (&str, Variable<'_>)> {
        self.program.evaluator.variables().iter().enumerate().map(|(index, name)| {
            let mut values = Vec::from_iter(self.candidates.iter().map(|state| Data(&state[index])));
            if values.iter().all(|value| value.0 == values[0].0) {
                values.truncate(1);
            }
            (&**name, Variable(values))
        })
    }
}

/// Adds a claim for each invariant. It must hold of every candidate, because the specification can reach each of them.
pub(crate) fn add_invariants<M: Model<State = State>>(program: &Program, claims: &mut Claims<M>) {
    for (index, invariant) in program.invariants.iter().enumerate() {
        // The closure is never freed, so it must not own the program.
        claims.named(&invariant.name, "an invariant of the specification").always(move |_, state| {
            let Program { evaluator, invariants, .. } = &*state.program;
            let invariant = &invariants[index];
            match state.candidates.iter().find(|values| !or_stop(evaluator.holds(invariant, values, &[]))) {
                Some(values) => Err(format!("{} is false in {}", invariant.name, evaluator.describe(values))),
                None => Ok(()),
            }
        });
    }
}

impl PartialEq for State {
    fn eq(&self, other: &State) -> bool {
        self.candidates == other.candidates
    }
}

impl Eq for State {}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.candidates.hash(hasher);
    }
}

impl fmt::Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fields = f.debug_struct("State");
        for (name, variable) in self.variables() {
            fields.field(name, &variable);
        }
        fields.finish()
    }
}

impl Serialize for State {
    fn serialize<S: Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
        let mut fields = serializer.serialize_struct("State", self.program.evaluator.variables().len())?;
        for (name, variable) in self.variables() {
            fields.serialize_field(intern(name), &variable)?;
        }
        fields.end()
    }
}

/// The value that all candidates share, or else the value of each.
struct Variable<'a>(Vec<Data<'a>>);

impl fmt::Debug for Variable<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0[..] {
            [value] => value.fmt(f),
            values => f.debug_tuple("OneOf").field(&values).finish(),
        }
    }
}

impl Serialize for Variable<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
        match &self.0[..] {
            [value] => value.serialize(serializer),
            values => serializer.serialize_newtype_variant("Variable", 0, "OneOf", values),
        }
    }
}
