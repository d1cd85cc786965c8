//! Fairness: the assumptions about scheduling under which liveness claims are checked.

use crate::Kind;
use crate::temporal::Temporal;
use std::fmt;
use std::sync::Arc;

/// The assumption that some actions are not postponed forever. Liveness claims need to hold only in the runs that
/// satisfy every assumption of [`Spec::fairness`](crate::Spec::fairness).
///
/// * *Weak* fairness: if the actions are enabled from some point on without a break, one of them is taken.
/// * *Strong* fairness: if the actions are enabled again and again, one of them is taken.
///
/// As in TLA+, an action that leaves the state unchanged is neither enabled nor taken, and a run may stop wherever
/// no fair action is enabled. A fault ([`Spec::is_fault`](crate::Spec::is_fault)) is never fair.
///
/// ```
/// use quorate_spec::Fairness;
///
/// assert_eq!(Fairness::weak("send").or("retry").to_string(), "weak fairness of send or retry");
/// assert_eq!(Fairness::strong("take").per("philosopher").to_string(), "strong fairness of take for each philosopher");
/// assert_eq!(Fairness::progress().per("node").to_string(), "weak fairness of all actions for each node");
/// ```
#[derive(Clone, PartialEq, Eq, Debug)]
#[must_use]
pub struct Fairness {
    is_strong: bool,
    /// `None` for all kinds.
    kinds: Option<Vec<Kind>>,
    owner: Option<&'static str>,
    /// An assumption that names no kinds, with its text.
    formula: Option<Arc<(Temporal, String)>>,
}

impl Fairness {
    /// Weak fairness of the actions of one kind, taken together.
    pub fn weak(kind: &'static str) -> Fairness {
        Fairness { kinds: Some(vec![Kind(kind)]), ..Fairness::progress() }
    }

    /// Strong fairness of the actions of one kind, taken together.
    pub fn strong(kind: &'static str) -> Fairness {
        Fairness { is_strong: true, ..Fairness::weak(kind) }
    }

    /// Weak fairness of all actions together: a run does not stop while it can go on. This is assumed of a model
    /// that states no fairness. With [`Fairness::per`], no single node stops.
    pub fn progress() -> Fairness {
        Fairness { is_strong: false, kinds: None, owner: None, formula: None }
    }

    /// Strong fairness of all actions together. It differs from [`Fairness::progress`] only with [`Fairness::per`].
    pub fn strong_progress() -> Fairness {
        Fairness { is_strong: true, ..Fairness::progress() }
    }

    /// No assumption at all: a run may stop anywhere.
    pub fn none() -> Fairness {
        Fairness { kinds: Some(Vec::new()), ..Fairness::progress() }
    }

    /// The assumption that a temporal formula is true. It applies only to claims that are formulas too.
    #[doc(hidden)]
    pub fn of_formula(formula: Temporal, text: String) -> Fairness {
        Fairness { formula: Some(Arc::new((formula, text))), ..Fairness::none() }
    }

    /// The formula of [`Fairness::of_formula`].
    #[doc(hidden)]
    pub fn formula(&self) -> Option<&Temporal> {
        self.formula.as_deref().map(|(formula, _)| formula)
    }

    /// Adds another kind. An action of any of the named kinds satisfies the assumption.
    pub fn or(mut self, kind: &'static str) -> Fairness {
        if let Some(kinds) = &mut self.kinds {
            kinds.push(Kind(kind));
        }
        self
    }

    /// Makes the assumption separately for each [`Spec::owner`](crate::Spec::owner) of the actions. `owner` is the
    /// word for one in reports, such as `node`.
    pub fn per(self, owner: &'static str) -> Fairness {
        Fairness { owner: Some(owner), ..self }
    }

    /// Whether this is strong fairness.
    pub fn is_strong(&self) -> bool {
        self.is_strong
    }

    /// Whether the assumption is made separately for each owner.
    pub fn is_per_owner(&self) -> bool {
        self.owner.is_some()
    }

    /// The kinds that the assumption names. It names none if it is about all actions.
    pub fn kinds(&self) -> &[Kind] {
        self.kinds.as_deref().unwrap_or_default()
    }

    /// Whether the assumption is about the actions of this kind.
    pub fn covers(&self, kind: Kind) -> bool {
        self.kinds.as_ref().is_none_or(|kinds| kinds.contains(&kind))
    }
}

impl fmt::Display for Fairness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some((_, text)) = self.formula.as_deref() {
            return f.write_str(text);
        }
        let kinds = match self.kinds.as_deref() {
            None => "all actions".to_owned(),
            Some([]) => return f.write_str("no fairness"),
            Some(kinds) => kinds.iter().map(|kind| kind.0).collect::<Vec<_>>().join(" or "),
        };
        write!(f, "{} fairness of {kinds}", if self.is_strong { "strong" } else { "weak" })?;
        self.owner.map_or(Ok(()), |owner| write!(f, " for each {owner}"))
    }
}
