//! Tiers: the cost classes that decide which commands run a check.

/// The cost class of a check. Each tier includes those before it.
///
/// ```
/// use quorate_spec::Tier;
///
/// let scopes = vec![(Tier::Quick, "two clients"), (Tier::Full, "three clients")];
/// assert_eq!(Tier::Quick.select(scopes), ["two clients"]);
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[non_exhaustive]
pub enum Tier {
    /// Takes about a second or less, and runs under `check --quick`. This is the default.
    #[default]
    Quick,
    /// Runs under `check` without flags.
    Full,
    /// Runs only under `check --deep`, where a search may stop at a limit and is then reported as bounded.
    Deep,
}

impl Tier {
    /// Keeps the items that belong to this tier or a cheaper one, in their original order.
    pub fn select<T>(self, items: impl IntoIterator<Item = (Tier, T)>) -> Vec<T> {
        items.into_iter().filter(|(tier, _)| *tier <= self).map(|(_, item)| item).collect()
    }

    /// The name: `quick`, `full` or `deep`.
    pub fn name(self) -> &'static str {
        match self {
            Tier::Quick => "quick",
            Tier::Full => "full",
            Tier::Deep => "deep",
        }
    }
}
