//! What a pass leaves open on purpose.

use std::fmt;

/// Something that a pass leaves open, because the method cannot do more or the user has asked for that. A result names
/// its bounds in one line.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Bound {
    /// Properties that the check has not evaluated, or only in part.
    Unevaluated {
        /// Their ids, or words for what has none.
        what: Vec<String>,
        /// The reason.
        why: String,
    },
    /// The stateright properties that claims of the same name replace.
    Replaced(Vec<&'static str>),
    /// Faults, inputs or runs that the check has not tried.
    Untried(String),
    /// An assumption of liveness claims that the user did not state.
    Assumed(String),
    /// Gaps that are waived.
    Waived {
        /// Their names.
        names: Vec<String>,
        /// The reason that the waiver gives.
        reason: String,
    },
    /// A consequence of the scope or of the model, in one sentence. Unlike the others, it is shown only with the result.
    Note(String),
}

impl Bound {
    /// The bound that names `what` as not evaluated; `None` if that is empty.
    pub fn unevaluated(what: impl IntoIterator<Item: Into<String>>, why: impl Into<String>) -> Option<Bound> {
        let what = Vec::from_iter(what.into_iter().map(Into::into));
        (!what.is_empty()).then(|| Bound::Unevaluated { what, why: why.into() })
    }
}

impl fmt::Display for Bound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Bound::Unevaluated { what, why } => write!(f, "not evaluated: {} ({why})", what.join(", ")),
            Bound::Replaced(names) => {
                let names = names.join(", ");
                write!(f, "not evaluated: `properties()` that claims of the same name replace ({names})")
            }
            Bound::Untried(what) => write!(f, "not tried: {what}"),
            Bound::Assumed(what) => write!(f, "liveness also assumes that {what}"),
            Bound::Waived { names, reason } => write!(f, "waived: {} ({reason})", names.join(", ")),
            Bound::Note(sentence) => f.write_str(sentence),
        }
    }
}
