//! The methods that every builder of a check has.

use quorate_spec::Spec;

/// Panics unless `model` has this kind of action: a misspelt name would weaken a check in silence.
pub(super) fn must_declare(model: &impl Spec, kind: &str) {
    let known: Vec<&str> = model.kinds().iter().map(|kind| kind.0).collect();
    assert!(known.contains(&kind), "the model has no kind of action {kind}; it has {}", known.join(", "));
}

/// Defines them inside the `impl` of a builder that has the fields `identity` and `tier`, directly or within the given field.
/// They are inherent methods, so that callers need not import a trait.
macro_rules! naming_methods {
    ($($within:ident)?) => {
        /// The scope: its name, and a sentence that describes it.
        pub fn scope(mut self, name: &str, says: &str) -> Self {
            self$(.$within)?.identity = self$(.$within)?.identity.scope(name, says);
            self
        }

        /// One bound, by name: `ballots`, 3.
        pub fn bound(mut self, name: &str, value: impl Into<serde_json::Value>) -> Self {
            self$(.$within)?.identity = self$(.$within)?.identity.bound(name, value);
            self
        }

        /// Lists the check under another kind than its default.
        pub fn kind(mut self, kind: &str) -> Self {
            kind.clone_into(&mut self$(.$within)?.identity.kind);
            self
        }

        /// A defect is planted in the model, and the check has to find it. `defect` is its id. If the same defect is planted in
        /// several models, it has the same id in each, and `quorate defects` shows it on one line.
        pub fn planted(mut self, defect: &str) -> Self {
            self$(.$within)?.identity = self$(.$within)?.identity.planted(defect);
            self
        }

        /// Sets the tier, which decides whether `check --quick`, `check` or only `check --deep` runs the check. The default is
        /// the quick tier.
        pub fn in_tier(mut self, tier: quorate_spec::Tier) -> Self {
            self$(.$within)?.tier = tier;
            self
        }

        /// Runs the check only under `--deep`, where a cut search is allowed and reported as such.
        pub fn deep(self) -> Self {
            self.in_tier(quorate_spec::Tier::Deep)
        }
    };
}

pub(super) use naming_methods;
