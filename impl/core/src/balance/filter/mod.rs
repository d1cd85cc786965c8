//! Consul's filter expressions for registry instances: `Service.Meta.env == prod and v2 in Service.Tags`.
//!
//! A [`Filter`] is plain data. A client sends it in a [query](crate::legacy::registry::Query::Filtered), and a server
//! evaluates it. The crate `quorate-filter` parses one from text, and `to_string` prints it. To build a
//! filter by hand, list its parts in postfix order:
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
//! Most selectors have two names: one from Consul's `/health/service` and one from `/catalog/service`.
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
//! Every operator has a negated form, such as `!=`, `not in` and `is not empty`. On a string, `in` and
//! `contains` test for a substring.
//!
//! * **An instance can have several checks.** A comparison holds if any of them matches. So
//!   `Checks.Status != critical` holds if any check is not critical, and `not Checks.Status == critical` if
//!   none is.
//! * **An instance in maintenance** has an additional critical check, named `_service_maintenance:` followed
//!   by the instance's id.
//! * **A missing metadata key** equals nothing and contains nothing.
//!
//! # Limits
//!
//! A filter has at most 64 comparisons, and a value at most 512 bytes. Filters arrive in network messages, so
//! they are stored as a flat list and not as a tree: deep nesting cannot overflow the stack.
//!
//! Sources: Consul's documentation of filtering and of the health and catalog endpoints; the grammar of
//! `go-bexpr`.

mod comparison;
mod pattern;
mod print;
mod selector;

pub use comparison::{Comparison, Invalid, Operator};
pub use pattern::Pattern;
pub use selector::Selector;

use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The maximum number of comparisons in a filter, so that a `u64` can hold one result bit for each.
pub const MAX_COMPARISONS: usize = 64;

/// The maximum length of a compared value, in bytes. No string in the registry is longer.
pub const MAX_VALUE_BYTES: usize = 512;

/// One element of a filter in postfix order.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Part {
    /// A comparison, which is an operand.
    Test(Comparison),
    /// Negates the preceding operand.
    Not,
    /// The conjunction of the two preceding operands.
    And,
    /// The disjunction of the two preceding operands.
    Or,
}

/// A predicate on instances. The default filter is empty and matches every instance.
///
/// Clones share their data.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(try_from = "Vec<Part>")]
pub struct Filter(Arc<[Part]>);

impl Filter {
    /// Builds a filter from its operands and operators in postfix order. Double negations are removed.
    ///
    /// # Errors
    /// If the parts do not form one expression, there are more than 64 comparisons, or a comparison is invalid.
    pub fn new(parts: impl IntoIterator<Item = Part>) -> Result<Filter, Invalid> {
        let mut kept = Vec::new();
        let mut comparisons = 0;
        let mut operands = 0_usize;

        for part in parts {
            let arity = match &part {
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

            // Each part pops its operands from the evaluation stack, and pushes one result.
            operands = operands.checked_sub(arity).ok_or(Invalid::Operands)? + 1;
            if part == Part::Not && kept.last() == Some(&Part::Not) {
                kept.pop();
            } else {
                kept.push(part);
            }
        }
        if operands > 1 { Err(Invalid::Operands) } else { Ok(Filter(kept.into())) }
    }

    /// The filter's operands and operators, in postfix order.
    pub fn parts(&self) -> &[Part] {
        &self.0
    }

    /// Evaluates the filter, calling `meets` to evaluate each comparison.
    pub fn holds(&self, mut meets: impl FnMut(&Comparison) -> bool) -> bool {
        // The operand stack, one bit per operand, with the top in the lowest bit. `Filter::new` has checked
        // that the stack cannot overflow or underflow.
        let mut results = 0_u64;
        for part in self.parts() {
            results = match part {
                Part::Test(comparison) => results << 1 | u64::from(meets(comparison)),
                Part::Not => results ^ 1,
                // A binary operator pops the top bit by the shift, and combines it into the new top.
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
