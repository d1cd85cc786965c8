//! How long a check takes, and so which commands run it.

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
    /// About a second or less. It runs under `check --quick`. This is the tier of a check that states none.
    #[default]
    Quick,
    /// It runs under `check` without flags.
    Full,
    /// It runs only under `check --deep`, where a cut search is allowed and reported as such.
    Deep,
}

impl Tier {
    /// The items of this tier and of those before it, in their order.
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
