//! The safety of a `PROPERTY`: its conjuncts on the first state, on each state and on each step.

use super::temporal::{self, Form};
use crate::compile::Resolver;
use crate::expr::{Ref, Traits};
use crate::intern::intern;
use crate::value::Sequence;
use std::sync::Arc;

pub(super) const LEFT_TO_TLC: &str = "temporal formulas are left to TLC";

/// A part of the specification or its configuration that a check does not evaluate, and the reason.
pub(crate) type Caveat = (&'static str, &'static str);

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

impl Property {
    /// The parts that can be checked, if there are any. The others are added to the `caveats`.
    pub(super) fn new(name: &str, resolver: &Resolver, caveats: &mut Vec<Caveat>) -> Option<Property> {
        let formula = match resolver.compile_text(name) {
            Ok(formula) => formula,
            Err(error) => {
                caveats.push((intern(&format!("PROPERTY {name}")), intern(&error.0)));
                return None;
            }
        };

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
            let caveat = if conjunct.form == Form::Other {
                let rest = if is_checked { "the rest of " } else { "" };
                (intern(&format!("{rest}PROPERTY {name}")), LEFT_TO_TLC)
            } else if conjunct.body.has(Traits::UNSUPPORTED) {
                let what = format!("`{}` in PROPERTY {name}", conjunct.whole.node.brief());
                (intern(&what), "it uses a part of TLA+ that is not supported")
            } else {
                return None;
            };
            if !caveats.contains(&caveat) {
                caveats.push(caveat);
            }
            None
        });
        is_checked.then_some(property)
    }
}
