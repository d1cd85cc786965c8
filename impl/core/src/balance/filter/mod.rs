//! Filters for the instances of the registry, as Consul has them: `Service.Meta.env == prod and v2 in Service.Tags`.
//!
//! A [`Filter`] is plain data. It travels in a [question](super::registry::Query::Filtered), and a server
//! evaluates it. The package `quorate-filter` reads one from text, and `to_string` gives the text back. In a filter
//! that is built by hand, operands stand before their operator:
//!
//! ```
//! use quorate_core::balance::filter::{Comparison, Filter, Operator, Part, Selector};
//!
//! let comparison = |selector, operator| Part::Test(Comparison { selector, operator, is_negated: false });
//! let filter = Filter::new([
//!     comparison(Selector::Fact("env".to_owned()), Operator::Equals("prod".to_owned())),
//!     comparison(Selector::Tags, Operator::Contains("old".to_owned())),
//!     Part::Not,
//!     Part::And,
//! ])?;
//! assert_eq!(filter.to_string(), r#"Service.Meta.env == "prod" and not "old" in Service.Tags"#);
//! # Ok::<(), quorate_core::balance::filter::Invalid>(())
//! ```
//!
//! # Selectors
//!
//! A selector has two names: that of Consul's `/health/service`, and that of `/catalog/service`.
//!
//! | selector | in the catalog | operators |
//! |---|---|---|
//! | `Service.Service` | `ServiceName` | `==`, `!=`, `in`, `contains`, `matches` |
//! | `Service.ID` | `ServiceID` | the same |
//! | `Service.Address` | `ServiceAddress` | the same |
//! | `Service.Meta.<key>` | `ServiceMeta.<key>` | the same |
//! | `Service.Port` | `ServicePort` | `==`, `!=` |
//! | `Service.Weights.Passing` | `ServiceWeights.Passing` | `==`, `!=` |
//! | `Service.Tags`, `Service.Meta` | `ServiceTags`, `ServiceMeta` | `in`, `contains`, `is empty` |
//! | `Checks` | | `is empty` |
//! | `Checks.CheckID`, `Checks.Status` | | `==`, `!=`, `in`, `contains`, `matches` |
//!
//! Each operator but `==` and `!=` also has a negated form: `not in`, `is not empty`. On a text, `in` and `contains`
//! look for a part of it.
//!
//! * **An instance has several checks**, and one that meets the comparison is enough. So `Checks.Status != critical`
//!   holds if any check is not critical, and `not Checks.Status == critical` if none is.
//! * **An instance that is out of service** has one more check, which is critical: `_service_maintenance:` with the
//!   instance's id.
//! * **A key that an instance lacks** equals nothing and contains nothing.
//!
//! # Limits
//!
//! A filter has at most 64 comparisons, and a value at most 512 bytes. Filters also arrive in messages, so the data
//! is a list and not a tree: no filter, however deep, can exhaust the stack.
//!
//! Sources: Consul's documentation of filtering and of the health and catalog endpoints; the grammar of `go-bexpr`.

mod comparison;
mod pattern;
mod print;
mod selector;

pub use comparison::{Comparison, Invalid, Operator};
pub use pattern::Pattern;
pub use selector::Selector;

use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The most comparisons of a filter. So many results fit into a word.
pub const MAX_COMPARISONS: usize = 64;

/// The longest value that something is compared with, in bytes. No word of the registry is longer.
pub const MAX_VALUE_BYTES: usize = 512;

/// A part of a filter.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Part {
    /// An operand.
    Test(Comparison),
    /// The operand before it does not hold.
    Not,
    /// Both operands before it hold.
    And,
    /// One of the two operands before it holds.
    Or,
}

/// An expression that holds for some instances and not for others. The default has no parts, and holds for all.
///
/// Cloning it copies nothing.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(try_from = "Vec<Part>")]
pub struct Filter(Arc<[Part]>);

impl Filter {
    /// A filter with these parts, in which operands stand before their operator. A double negation is left out.
    ///
    /// # Errors
    /// If an operator lacks an operand or an operand its operator, if there are more than 64 comparisons, or if one
    /// of them makes no sense.
    pub fn new(parts: impl IntoIterator<Item = Part>) -> Result<Filter, Invalid> {
        let mut kept = Vec::new();
        let (mut comparisons, mut operands) = (0, 0_usize);
        for part in parts {
            let taken = match &part {
                Part::Test(comparison) => {
                    comparison.validate()?;
                    comparisons += 1;
                    0
                }
                Part::Not => 1,
                Part::And | Part::Or => 2,
            };
            if comparisons > MAX_COMPARISONS {
                return Err(Invalid::Many);
            }
            operands = operands.checked_sub(taken).ok_or(Invalid::Operands)? + 1;
            if part == Part::Not && kept.last() == Some(&Part::Not) {
                kept.pop();
            } else {
                kept.push(part);
            }
        }
        if operands > 1 { Err(Invalid::Operands) } else { Ok(Filter(kept.into())) }
    }

    /// The parts, in which operands stand before their operator.
    pub fn parts(&self) -> &[Part] {
        &self.0
    }

    /// Does it hold where `meets` says which comparisons do?
    pub fn holds(&self, mut meets: impl FnMut(&Comparison) -> bool) -> bool {
        // The results that wait for their operator, the last one in the lowest bit. `new` has counted them.
        let mut results = 0_u64;
        for part in self.parts() {
            results = match part {
                Part::Test(comparison) => results << 1 | u64::from(meets(comparison)),
                Part::Not => results ^ 1,
                Part::And => (results >> 1) & (results | !1),
                Part::Or => (results >> 1) | (results & 1),
            };
        }
        self.parts().is_empty() || results & 1 == 1
    }
}

impl TryFrom<Vec<Part>> for Filter {
    type Error = Invalid;

    fn try_from(parts: Vec<Part>) -> Result<Filter, Invalid> {
        Filter::new(parts)
    }
}

#[doc(hidden)]
pub use crate::renamed::balance_filter::*;
