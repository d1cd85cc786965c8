//! The setters that all check builders share.

use quorate_spec::Spec;

/// Panics unless `model` declares the action kind `kind`. Otherwise a misspelt name would silently weaken a
/// check.
pub(super) fn must_declare(model: &impl Spec, kind: &str) {
    let known: Vec<&str> = model.kinds().iter().map(|kind| kind.0).collect();
    assert!(known.contains(&kind), "the model has no kind of action {kind}; it has {}", known.join(", "));
}

/// Defines the shared setters inside the `impl` of a builder. The builder must have the field `terms`. The
/// setters are inherent, so callers need not import a trait.
macro_rules! check_methods {
    () => {
        /// Sets the scope's name and its one-sentence description.
        pub fn scope(mut self, name: &str, says: &str) -> Self {
            self.terms.identity = self.terms.identity.scope(name, says);
            self
        }

        /// Adds a named bound, as in `.bound("ballots", 3)`.
        pub fn bound(mut self, name: &str, value: impl Into<serde_json::Value>) -> Self {
            self.terms.identity = self.terms.identity.bound(name, value);
            self
        }

        /// Overrides the kind under which the check is listed.
        pub fn kind(mut self, kind: &str) -> Self {
            kind.clone_into(&mut self.terms.identity.kind);
            self
        }

        /// Declares that the model has a planted defect, which the check must find. `defect` is its id. Use the
        /// same id in every model with that defect, so that `quorate defects` shows it in one row.
        pub fn planted(mut self, defect: &str) -> Self {
            self.terms.identity = self.terms.identity.planted(defect);
            self
        }

        /// Says where the defect is planted, so that its traces link there: at the last line of `file` that contains
        /// `text`. `file` is a path from the root of the workspace, as `file!()` gives it.
        pub fn planted_at(mut self, file: &'static str, text: &str) -> Self {
            self.terms.identity.defect_source = Some((file, text.to_owned()));
            self
        }

        /// Lets the check pass although it has the [gap](crate::judge::Gap) of this name, such as a claim that is never
        /// triggered or a kind of step that is never taken. The result prints `reason`. The check fails if it has nothing
        /// of that name.
        pub fn waive(mut self, name: &str, reason: &str) -> Self {
            self.terms.waive(name, reason);
            self
        }

        /// Sets the tier, which decides whether `check --quick`, `check` or only `check --deep` runs the check.
        /// The default is the quick tier.
        pub fn in_tier(mut self, tier: quorate_spec::Tier) -> Self {
            self.terms.tier = tier;
            self
        }

        /// Runs the check only under `--deep`.
        pub fn deep(self) -> Self {
            self.in_tier(quorate_spec::Tier::Deep)
        }
    };
}

pub(super) use check_methods;
