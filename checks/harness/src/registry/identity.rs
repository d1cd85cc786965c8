//! The names of a check: [`Identity`].

use crate::world::UNNAMED;
use quorate_spec::Spec;
use serde_json::{Map, Value};

/// Identifies a check: by its protocol, kind, model and scope. No two checks agree in all four.
#[derive(Clone, Debug, PartialEq, Default)]
pub struct Identity {
    /// The protocol.
    pub protocol: String,
    /// The kind of check.
    pub kind: String,
    /// The model's name.
    pub model: String,
    /// The scope's name.
    pub scope: String,
    /// The scope in one sentence.
    pub says: String,
    /// The bounds, by name.
    pub bounds: Map<String, Value>,
    /// The id of the planted defect, if the check is about one. The same defect has the same id in every model.
    pub defect: Option<String>,
    /// Whether the check runs production code, and not a model alone.
    pub runs_code: bool,
}

impl Identity {
    /// The checks of `model`, of `protocol`, that are of this kind: `random`, `lockstep`, `demonstration`.
    pub fn new(protocol: &str, kind: &str, model: &str) -> Identity {
        let [protocol, kind, model] = [protocol, kind, model].map(str::to_owned);
        Identity { protocol, kind, model, ..Identity::default() }
    }

    /// As [`Identity::new`]; `model` says whether the check runs production code, and names its own bounds.
    pub(super) fn of(protocol: &str, kind: &str, name: &str, model: &impl Spec) -> Identity {
        let identity = Identity { runs_code: model.runs_code(), ..Identity::new(protocol, kind, name) };
        let bounds = model.bounds();
        if bounds.is_empty() { identity } else { identity.bound("scope", bounds) }
    }

    /// The scope: its name, and what it is in one sentence.
    #[must_use]
    pub fn scope(mut self, name: &str, says: &str) -> Identity {
        name.clone_into(&mut self.scope);
        says.clone_into(&mut self.says);
        self
    }

    /// One bound, by name: `ballots`, 3.
    #[must_use]
    pub fn bound(mut self, name: &str, value: impl Into<Value>) -> Identity {
        self.bounds.insert(name.to_owned(), value.into());
        self
    }

    /// A defect is planted in the model; `defect` is its id. The kind of the check becomes `planted`, and a scope without
    /// a name is named after the defect.
    #[must_use]
    pub fn planted(mut self, defect: &str) -> Identity {
        "planted".clone_into(&mut self.kind);
        self.defect = Some(defect.to_owned());
        if self.scope.is_empty() || self.scope == UNNAMED {
            defect.clone_into(&mut self.scope);
        }
        self
    }

    /// Whether this is the identity with these names.
    pub(crate) fn is(&self, protocol: &str, kind: &str, model: &str, scope: &str) -> bool {
        self.protocol == protocol && self.kind == kind && self.model == model && self.scope == scope
    }
}
