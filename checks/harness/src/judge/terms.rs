//! What a check expects, reports and waives.

use super::evidence::Tested;
use super::identity::Identity;
use super::result::Expect;
use super::table::ClaimKind;
use quorate_spec::{Demand, Gap, Need, Tier};
use std::collections::BTreeMap;

/// The kind of step in which a timer fires. Its waiver covers every timer.
pub(super) const TIMER: &str = "timer";

/// What the author of a check has said about it.
#[derive(Clone)]
pub struct Terms {
    pub(crate) identity: Identity,
    pub(crate) tier: Tier,
    /// The expectations other than the default of each claim.
    pub(crate) expect: BTreeMap<String, Expect>,
    /// The claims to report, besides those with an expectation. Empty stands for all.
    pub(crate) only: Vec<String>,
    /// The claim that stands for all others, if the check has a single result.
    pub(crate) listed: Option<String>,
    pub(crate) waivers: Waivers,
    /// A text that the sentence of an expected violation must contain.
    pub(crate) cause: Option<String>,
    /// The property that the user has selected for this run.
    pub(crate) selected: Option<String>,
    /// Whether the user has chosen the seeds of this run, who may have chosen too few.
    pub(crate) has_chosen_seeds: bool,
}

/// The gaps that a check accepts.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Waivers {
    /// Each name, with its reason.
    pub(crate) named: Vec<(String, String)>,
    /// The kinds of step that must be taken, if all others are waived.
    pub(crate) exercised: Option<&'static [&'static str]>,
}

/// Why a demand need not be met.
pub(super) enum Excuse<'a> {
    Waived(&'a str),
    /// Nobody has asked for it, so the result does not mention it.
    Unasked,
}

impl Terms {
    /// The terms of a check that expects every claim to hold, and waives nothing.
    pub fn new(identity: Identity) -> Terms {
        Terms {
            identity,
            tier: Tier::Quick,
            expect: BTreeMap::new(),
            only: Vec::new(),
            listed: None,
            waivers: Waivers::default(),
            cause: None,
            selected: None,
            has_chosen_seeds: false,
        }
    }

    /// Accepts the gap of this name.
    pub fn waive(&mut self, name: &str, reason: &str) {
        self.waivers.add(name, reason);
    }

    /// Expects a violation of the claim `id`, whose sentence contains `cause`.
    pub fn expect_violation(&mut self, id: &str, cause: &str) {
        self.expect.insert(id.to_owned(), Expect::Violated { steps: None });
        self.cause = Some(cause.to_owned());
    }

    /// Makes `id` stand for all claims. With a planted defect, it is the claim that the runs must violate.
    pub(crate) fn list_under(&mut self, id: &str) {
        if self.identity.defect.is_some() && self.expect.is_empty() {
            self.expect.insert(id.to_owned(), Expect::Violated { steps: None });
        }
        self.listed = Some(id.to_owned());
    }

    pub(crate) fn expectation(&self, id: &str, kind: ClaimKind) -> Expect {
        match self.expect.get(id) {
            Some(expect) => *expect,
            None if kind == ClaimKind::Sometimes && self.listed.is_none() => {
                Expect::Reachable { steps: None }
            }
            None => Expect::Holds,
        }
    }

    pub(crate) fn must_break(&self, id: &str) -> bool {
        matches!(self.expect.get(id), Some(Expect::Violated { .. }))
    }

    pub(crate) fn expects_violation(&self) -> bool {
        self.expect.keys().any(|id| self.must_break(id))
    }

    /// Whether the check reports this claim, even if it is not violated.
    pub(crate) fn reports(&self, id: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|only| only == id) || self.expect.contains_key(id)
    }

    /// Whether the user wants to see this claim in this run. A single result is about all of them.
    pub(super) fn wants(&self, id: &str) -> bool {
        self.listed.is_some() || is_selected(self.selected.as_deref(), id)
    }

    pub(super) fn is_listed(&self, claim: &Tested) -> bool {
        self.listed.as_ref() == Some(&claim.id)
    }

    pub(super) fn excuse<'a>(&'a self, demand: &Demand) -> Option<Excuse<'a>> {
        let is_exercised = match (&demand.gap, self.waivers.exercised) {
            (Gap::Untaken(kind), Some(exercised)) => Some(exercised.contains(&kind.0)),
            (Gap::Unfired(_), Some(exercised)) if !exercised.contains(&TIMER) => Some(false),
            _ => None,
        };
        // A defect may keep steps from happening, just as it keeps the claims that `only` omits from being triggered.
        let is_omitted = !self.only.is_empty()
            && matches!(demand.gap, Gap::Untaken(_) | Gap::Unfired(_) | Gap::Unasked | Gap::Idle);

        match (self.waivers.reason_for(&demand.gap), is_exercised, demand.need) {
            (Some(reason), _, _) => Some(Excuse::Waived(reason)),
            (None, Some(true), _) => None,
            (None, _, Need::Optional) => Some(Excuse::Unasked),
            (None, _, Need::Waived(reason)) => Some(Excuse::Waived(reason)),
            (None, Some(false), Need::Required) => Some(Excuse::Waived("not among the exercised kinds")),
            (None, None, Need::Required) => is_omitted.then_some(Excuse::Unasked),
        }
    }
}

impl Waivers {
    pub(crate) fn add(&mut self, name: &str, reason: &str) {
        self.named.push((name.to_owned(), reason.to_owned()));
    }

    /// Declares that these fields of a log or a history mean nothing to the model.
    pub(crate) fn add_extra_fields(&mut self, fields: impl IntoIterator<Item: Into<String>>) {
        for field in fields {
            self.add(&field.into(), "an extra field");
        }
    }

    pub(crate) fn reason(&self, name: &str) -> Option<&str> {
        self.named.iter().find(|(waived, _)| waived == name).map(|(_, reason)| reason.as_str())
    }

    fn reason_for(&self, gap: &Gap) -> Option<&str> {
        match gap {
            // Runs need not end if nothing is demanded of their ends.
            Gap::Unfinished { claims, .. } if claims.iter().all(|id| self.reason(id).is_some()) => {
                self.reason(claims.first()?)
            }
            Gap::Unfired(timer) => self.reason(timer).or_else(|| self.reason(TIMER)),
            Gap::Misnamed { field, .. } => {
                self.reason(field).or_else(|| self.reason(field.split('.').next()?))
            }
            _ => self.reason(gap.name()),
        }
    }
}

/// Whether `property` is the `selected` one, if there is one. A TLA+ property with several claims is selected as a whole.
pub(crate) fn is_selected(selected: Option<&str>, property: &str) -> bool {
    let whole = ["-states", "-temporal"].iter().find_map(|part| property.strip_suffix(part));
    let names = [property, whole.unwrap_or(property)];
    selected.is_none_or(|only| names.iter().any(|name| only.eq_ignore_ascii_case(name)))
}
