//! What the grammar builds: the selectors that exist, and the parts of a filter in postfix order.

use crate::error::Reason;
use quorate_core::balance::filter::{Comparison, Invalid, Operator, Part, Selector};

pub(crate) trait Language {
    type Selector;
    type Part: Clone;
    const AND: Self::Part;
    const OR: Self::Part;
    const NOT: Self::Part;

    fn selector(&self, path: Vec<String>) -> Result<Self::Selector, Reason>;

    fn test(selector: Self::Selector, operator: Operator, is_negated: bool) -> Result<Self::Part, Reason>;
}

/// Filters on the instances of the core's registry.
pub(crate) struct Registry;

impl Language for Registry {
    type Selector = Selector;
    type Part = Part;
    const AND: Part = Part::And;
    const OR: Part = Part::Or;
    const NOT: Part = Part::Not;

    fn selector(&self, path: Vec<String>) -> Result<Selector, Reason> {
        let parts: Vec<&str> = path.iter().map(String::as_str).collect();
        Selector::named(&parts).ok_or_else(|| Invalid::Selector(path.join(".")).into())
    }

    fn test(selector: Selector, operator: Operator, is_negated: bool) -> Result<Part, Reason> {
        let comparison = Comparison { selector, operator, is_negated };
        comparison.validate()?;
        Ok(Part::Test(comparison))
    }
}
