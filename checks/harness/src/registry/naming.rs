//! The setters that all check builders share.

use quorate_spec::Spec;

/// Panics unless `model` declares the action kind `kind`. Otherwise a misspelt name would silently weaken a
/// check.
pub(super) fn must_declare(model: &impl Spec, kind: &str) {
    let known: Vec<&str> = model.kinds().iter().map(|kind| kind.0).collect();
    assert!(known.contains(&kind), "the model has no kind of action {kind}; it has {}", known.join(", "));
}

/// Defines the shared setters inside the `impl` of a builder. The builder must have the fields `identity` and
/// `tier`, directly or inside the given field. The setters are inherent, so callers need not import a trait.
macro_rules! naming_methods {
    ($($within:ident)?) => {
        /// Sets the scope's name and its one-sentence description.
        pub fn scope(mut self, name: &str, says: &str) -> Self {
            self$(.$within)?.identity = self$(.$within)?.identity.scope(name, says);
            self
        }

        /// Adds a named bound, as in `.bound("ballots", 3)`.
        pub fn bound(mut self, name: &str, value: impl Into<serde_json::Value>) -> Self {
            self$(.$within)?.identity = self$(.$within)?.identity.bound(name, value);
            self
        }

        /// Overrides the kind under which the check is listed.
        pub fn kind(mut self, kind: &str) -> Self {
            kind.clone_into(&mut self$(.$within)?.identity.kind);
            self
        }

        /// Declares that the model has a planted defect, which the check must find. `defect` is its id. Use the
        /// same id in every model with that defect, so that `quorate defects` shows it in one row.
        pub fn planted(mut self, defect: &str) -> Self {
            self$(.$within)?.identity = self$(.$within)?.identity.planted(defect);
            self
        }

        /// Says where the defect is planted, so that its traces link there: at the last line of `file` that contains
        /// `text`. `file` is a path from the root of the workspace, as `file!()` gives it.
        pub fn planted_at(mut self, file: &'static str, text: &str) -> Self {
            self$(.$within)?.identity.defect_source = Some((file, text.to_owned()));
            self
        }

        /// Sets the tier, which decides whether `check --quick`, `check` or only `check --deep` runs the check.
        /// The default is the quick tier.
        pub fn in_tier(mut self, tier: quorate_spec::Tier) -> Self {
            self$(.$within)?.tier = tier;
            self
        }

        /// Runs the check only under `--deep`.
        pub fn deep(self) -> Self {
            self.in_tier(quorate_spec::Tier::Deep)
        }
    };
}

pub(super) use naming_methods;
