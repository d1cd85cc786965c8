//! The names of a check: [`Identity`].

use quorate_spec::Spec;
use serde_json::{Map, Value};

/// The default name of a scope.
pub(crate) const UNNAMED: &str = "world";

/// The name of the bound on deviations.
pub(crate) const DEVIATIONS: &str = "deviations";

/// Identifies a check by its protocol, kind, model and scope. The combination is unique within a registry.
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
    /// Where that defect is planted: a file of the workspace, and a text of its line.
    pub defect_source: Option<(&'static str, String)>,
    /// Whether the check runs production code, and not a model alone.
    pub runs_code: bool,
}

impl Identity {
    /// The identity of a check of `model` in `protocol`. `kind` is, for example, `random` or `lockstep`.
    pub fn new(protocol: &str, kind: &str, model: &str) -> Identity {
        let [protocol, kind, model] = [protocol, kind, model].map(str::to_owned);
        Identity { protocol, kind, model, ..Identity::default() }
    }

    /// Like [`Identity::new`], and takes `runs_code` and the bounds from `model`.
    pub(crate) fn of(protocol: &str, kind: &str, name: &str, model: &impl Spec) -> Identity {
        Identity::new(protocol, kind, name).of_model(model.runs_code(), model.bounds())
    }

    fn of_model(self, runs_code: bool, bounds: String) -> Identity {
        let identity = Identity { runs_code, ..self };
        if bounds.is_empty() { identity } else { identity.bound("scope", bounds) }
    }

    /// Sets the scope's name and its one-sentence description.
    #[must_use]
    pub fn scope(mut self, name: &str, says: &str) -> Identity {
        name.clone_into(&mut self.scope);
        says.clone_into(&mut self.says);
        self
    }

    /// Adds a named bound, as in `.bound("ballots", 3)`.
    #[must_use]
    pub fn bound(mut self, name: &str, value: impl Into<Value>) -> Identity {
        self.bounds.insert(name.to_owned(), value.into());
        self
    }

    /// Marks the model as having the planted defect with the id `defect`. The check's kind becomes `planted`, and
    /// an unnamed scope is named after the defect.
    #[must_use]
    pub fn planted(mut self, defect: &str) -> Identity {
        "planted".clone_into(&mut self.kind);
        self.defect = Some(defect.to_owned());
        if self.scope.is_empty() || self.scope == UNNAMED {
            defect.clone_into(&mut self.scope);
        }
        self
    }

    /// The bound on deviations, if the check has one.
    pub(crate) fn deviations(&self) -> Option<u8> {
        self.bounds.get(DEVIATIONS)?.as_u64()?.try_into().ok()
    }

    /// The name of the check in a headline: its protocol, its model, its kind unless it is a plain search, and its scope.
    pub(crate) fn title(&self) -> String {
        let kind = if self.kind == "exhaustive" { "" } else { &self.kind };
        let words = [&self.protocol, &self.model, kind, &self.scope];
        Vec::from_iter(words.into_iter().filter(|word| !word.is_empty())).join(" ")
    }

    /// The unique name of the check: `paxos/exhaustive/naive-n1/two-proposers`.
    pub(crate) fn full_name(&self) -> String {
        format!("{}/{}/{}/{}", self.protocol, self.kind, self.model, self.scope)
    }

    /// The model's name, preceded by its protocol unless that is the `heading` under which it is printed.
    pub(crate) fn model_under(&self, heading: &str) -> String {
        if self.protocol == heading {
            self.model.clone()
        } else {
            format!("{} {}", self.protocol, self.model)
        }
    }

    /// Whether this is the identity with these names.
    pub(crate) fn is(&self, protocol: &str, kind: &str, model: &str, scope: &str) -> bool {
        self.protocol == protocol && self.kind == kind && self.model == model && self.scope == scope
    }
}
