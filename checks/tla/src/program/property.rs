//! The safety of a `PROPERTY`: its conjuncts on the first state, on each state and on each step.

use super::temporal::{self, Form};
use crate::compile::Resolver;
use crate::error::Result;
use crate::expr::{Ref, Traits};
use crate::value::Sequence;
use std::fmt;
use std::sync::Arc;

/// A part of the specification or its configuration that a check does not evaluate, and the reason.
pub(crate) type Caveat = (&'static str, &'static str);

/// A demand of the configuration that a check of code or of a log does not judge.
#[derive(PartialEq)]
pub(crate) enum Unjudged {
    /// The conjuncts of this property that no finite run can violate.
    Liveness(String),
    /// A conjunct that may be safety. A search judges it if it `is_temporal`. Otherwise it has an operator that is not
    /// supported.
    Conjunct { property: String, text: String, is_temporal: bool },
    /// A line such as `_PERIODIC Report`, which is about a whole search.
    Line { keyword: String, name: String },
}

impl Unjudged {
    /// The definition that the configuration names.
    pub(crate) fn name(&self) -> &str {
        match self {
            Unjudged::Liveness(name)
            | Unjudged::Conjunct { property: name, .. }
            | Unjudged::Line { name, .. } => name,
        }
    }
}

impl fmt::Display for Unjudged {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Unjudged::Liveness(property) => write!(f, "the liveness of PROPERTY {property}"),
            Unjudged::Conjunct { property, text, .. } => write!(f, "`{text}` in PROPERTY {property}"),
            Unjudged::Line { keyword, name } => write!(f, "{keyword} {name}"),
        }
    }
}

pub(crate) struct Property {
    pub name: String,
    pub initial: Option<Ref>,
    pub always: Option<Ref>,
    pub step: Option<Ref>,
}

/// A first state or a step of which a property is false.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Breach {
    /// The index of the property.
    pub property: usize,
    pub before: Option<Sequence>,
    pub after: Sequence,
}

/// The conjuncts of a property that have none of the three forms. `is_safety_only` leaves out those of pure liveness.
pub(crate) fn temporal_part(name: &str, resolver: &Resolver, is_safety_only: bool) -> Result<Option<Ref>> {
    Ok(temporal::part(&resolver.compile_text(name)?, |conjunct| {
        let is_waived = is_safety_only && temporal::is_liveness(conjunct.whole, false);
        (conjunct.form == Form::Other && !is_waived).then(|| Arc::clone(conjunct.whole))
    }))
}

impl Property {
    /// The parts that can be checked, if there are any. The others are added to `unjudged`.
    pub(super) fn new(
        name: &str,
        resolver: &Resolver,
        unjudged: &mut Vec<Unjudged>,
    ) -> Result<Option<Property>> {
        let formula = resolver.compile_text(name)?;

        let part = |form: Form| {
            temporal::part(&formula, |conjunct| {
                (conjunct.form == form && !conjunct.body.has(Traits::UNSUPPORTED))
                    .then(|| Arc::clone(conjunct.body))
            })
        };
        let property = Property {
            name: name.to_owned(),
            initial: part(Form::Initial),
            always: part(Form::Always),
            step: part(Form::Step),
        };
        let is_checked = property.initial.is_some() || property.always.is_some() || property.step.is_some();

        temporal::part(&formula, |conjunct| {
            let is_other = conjunct.form == Form::Other;
            let part = if is_other && temporal::is_liveness(conjunct.whole, false) {
                Unjudged::Liveness(name.to_owned())
            } else if is_other || conjunct.body.has(Traits::UNSUPPORTED) {
                Unjudged::Conjunct {
                    property: name.to_owned(),
                    text: conjunct.whole.node.brief().to_string(),
                    is_temporal: is_other,
                }
            } else {
                return None;
            };
            if !unjudged.contains(&part) {
                unjudged.push(part);
            }
            None
        });
        Ok(is_checked.then_some(property))
    }
}
