//! [`State`]: the states in which a specification may be.

use crate::error::{Error, Result, or_stop};
use crate::program::{Breach, Program};
use crate::value::{Sequence, Shown, Value};
use serde::ser::{Serialize, SerializeStruct, Serializer};
use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::{fmt, slice};

/// A message lists this many candidates.
const MAX_SHOWN: usize = 3;

/// The state of a specification, which a mapping reads by TLA+ expressions.
///
/// In a search of a [`Tla`](crate::Tla) it is one TLA+ state. Beside code it is the set of *candidates*: all TLA+
/// states to which the named steps can have led. A trace shows a variable in which they differ as `OneOf`, with one
/// value for each candidate.
#[derive(Clone)]
#[non_exhaustive]
pub struct State {
    pub(crate) program: Arc<Program>,
    first: Sequence,
    /// Most states have none, and then take 24 bytes beside their values.
    extras: Option<Arc<Extras>>,
}

#[derive(Default, PartialEq)]
pub(crate) struct Extras {
    /// All candidates in order, if there are several.
    pub candidates: Vec<Sequence>,
    /// What stands for the values when states are compared, under a `SYMMETRY` or a `VIEW`.
    pub identity: Option<Sequence>,
    /// The properties that the step to this state has violated. A claim sees only states, and could not tell which
    /// candidate has led to which.
    pub breaches: Vec<Breach>,
    pub standing: Standing,
}

/// How a state stands to the constraints of a search.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) enum Standing {
    #[default]
    Within,
    Excluded,
    /// It is excluded, but shows a violation. TLC reports that, so the search visits the state, but does not expand it.
    Offending,
}

impl State {
    pub(crate) fn new(program: &Arc<Program>, first: Sequence, mut extras: Extras) -> State {
        // The level is no part of a state.
        if extras.identity.is_none() && program.level_of(&first).is_some() {
            extras.identity = Some(Sequence::new(first[..first.len() - 1].iter().cloned()));
        }
        let extras = (extras != Extras::default()).then(|| Arc::new(extras));
        State { program: Arc::clone(program), first, extras }
    }

    /// There must be at least one candidate.
    pub(crate) fn of_candidates(
        program: &Arc<Program>,
        mut candidates: Vec<Sequence>,
        breaches: Vec<Breach>,
    ) -> State {
        candidates.sort_by(|one, other| one[..].cmp(other));
        candidates.dedup();

        let first = candidates[0].clone();
        if candidates.len() == 1 {
            candidates.clear();
        }
        State::new(program, first, Extras { candidates, breaches, ..Extras::default() })
    }

    /// Whether a state predicate is true, such as `next <= 3`.
    ///
    /// # Panics
    /// If the predicate cannot be evaluated, or is true of only some candidates. Either answer could then hide a
    /// defect.
    pub fn holds(&self, predicate: impl AsRef<str>) -> bool {
        let predicate = predicate.as_ref();
        or_stop(self.evaluate(predicate).and_then(|value| match value {
            Value::Bool(truth) => Ok(truth),
            other => Err(Error(format!("expected `{predicate}` to be TRUE or FALSE, got {}", other.brief()))),
        }))
    }

    /// The value of an expression, as TLA+ text. Use it in a formula, or `parse` it if it is a number.
    ///
    /// # Panics
    /// If the expression cannot be evaluated, or the candidates differ in it.
    pub fn value(&self, expression: impl AsRef<str>) -> String {
        or_stop(self.evaluate(expression.as_ref())).shown().to_string()
    }

    /// The values of the variables in the only candidate of a search.
    pub(crate) fn values(&self) -> &Sequence {
        &self.first
    }

    pub(crate) fn candidates(&self) -> &[Sequence] {
        match &self.extras {
            Some(extras) if !extras.candidates.is_empty() => &extras.candidates,
            _ => slice::from_ref(&self.first),
        }
    }

    pub(crate) fn breaches(&self) -> &[Breach] {
        self.extras.as_ref().map_or(&[], |extras| &extras.breaches)
    }

    pub(crate) fn standing(&self) -> Standing {
        self.extras.as_ref().map_or(Standing::Within, |extras| extras.standing)
    }

    pub(crate) fn identity(&self) -> &[Sequence] {
        match self.extras.as_ref().and_then(|extras| extras.identity.as_ref()) {
            Some(identity) => slice::from_ref(identity),
            None => self.candidates(),
        }
    }

    /// Which step has violated a property makes no difference to what follows.
    fn breached(&self) -> impl Iterator<Item = (usize, bool)> {
        self.breaches().iter().map(|breach| (breach.property, breach.before.is_some()))
    }

    fn evaluate(&self, text: &str) -> Result<Value> {
        let formula = self.program.formula(text)?;
        let values = self.candidates().iter().map(|state| self.program.value(text, &formula, state));
        let mut values = values.collect::<Result<Vec<_>>>()?;
        values.dedup();
        match &values[..] {
            [value] => Ok(value.clone()),
            _ => Err(Error(format!(
                "`{text}` has no single value: pin the results of earlier steps, or use `starting_in`. The state is {}",
                self.describe()
            ))),
        }
    }

    pub(crate) fn describe(&self) -> String {
        let candidates = self.candidates();
        let mut parts =
            Vec::from_iter(candidates.iter().take(MAX_SHOWN).map(|state| self.program.describe(state)));
        if candidates.len() > MAX_SHOWN {
            parts.push(format!("one of {} more", candidates.len() - MAX_SHOWN));
        }
        parts.join(", or ")
    }

    fn variables(&self) -> Vec<(&'static str, Variable)> {
        let shown = |state: &Sequence| Vec::from_iter(state.iter().map(Value::shown));
        let candidates = BTreeSet::from_iter(self.candidates().iter().map(shown));

        let mut variables = Vec::new();
        for (index, name) in self.program.evaluator.variables.iter().enumerate() {
            let mut values = Vec::from_iter(candidates.iter().map(|state| state[index].clone()));
            if values.iter().all(|value| *value == values[0]) {
                values.truncate(1);
            }
            variables.push((*name, Variable(values)));
        }
        variables
    }
}

impl PartialEq for State {
    fn eq(&self, other: &State) -> bool {
        self.identity() == other.identity()
            && self.standing() == other.standing()
            && self.breached().eq(other.breached())
    }
}

impl Eq for State {}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.identity(), self.standing(), self.breaches().len()).hash(hasher);
        for breach in self.breached() {
            breach.hash(hasher);
        }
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
        let mut fields = serializer.serialize_struct("State", self.program.evaluator.variables.len())?;
        for (name, variable) in self.variables() {
            fields.serialize_field(name, &variable)?;
        }
        fields.end()
    }
}

/// The value that all candidates share, or else the value of each.
struct Variable(Vec<Shown>);

impl fmt::Debug for Variable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0[..] {
            [value] => fmt::Debug::fmt(value, f),
            values => f.debug_tuple("OneOf").field(&values).finish(),
        }
    }
}

impl Serialize for Variable {
    fn serialize<S: Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
        match &self.0[..] {
            [value] => value.serialize(serializer),
            values => serializer.serialize_newtype_variant("Variable", 0, "OneOf", values),
        }
    }
}
