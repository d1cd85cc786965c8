//! The checks that the defects planted in the Paxos core are caught. Each defect runs in the smallest scope
//! that catches it. Some also run in a scope with one bound lowered, where they must go undetected.

use super::mapping::claim::refining_with_a_defect;
use super::{
    USES, check,
    history::Scope,
    planted::{Defect, P01, P03, P05, P07, P09, P09Observer, P11, P13, P15, P17, P21, P23, P27},
    scopes,
};
use quorate::{check::Check, engine::Stop, judge::Expect};
use quorate_spec::Tier;

/// A planted defect in a scope.
pub struct Case {
    /// The defect's id.
    pub id: &'static str,
    /// A short description of the defect.
    pub what: &'static str,
    /// The scope's name.
    pub scope: &'static str,
    /// The length of the shortest counterexample; `None` if this scope does not catch the defect.
    pub steps: Option<u32>,
    /// The check, which expects the defect to be caught or to go undetected according to `steps`.
    pub check: Check,
}

impl Case {
    fn in_tier(self, tier: Tier) -> Case {
        Case { check: self.check.in_tier(tier), ..self }
    }
}

/// Every planted defect, in the scope that catches it and in some smaller scopes that do not.
#[inline]
pub fn all() -> Vec<Case> {
    let mut all = agreement();
    all.extend(mechanisms());
    all
}

// The macro also records its arguments as source text, from which an exported test rebuilds the model.
macro_rules! case {
    ($defect:ident, $scope:expr, $steps:expr) => {
        case!($defect, $scope, "refines", $steps)
    };
    ($defect:ident, $scope:expr, $property:expr, $steps:expr) => {
        case(
            &$defect,
            $scope,
            $property,
            $steps,
            concat!("refining(scopes::planted(&", stringify!($defect), ", ", stringify!($scope), "))"),
        )
    };
}

#[inline]
fn agreement() -> Vec<Case> {
    vec![
        case!(P01, scopes::duel(), Some(8)),
        case!(P03, scopes::duel(), Some(12)).in_tier(Tier::Full),
        case!(P03, scopes::two_ballots(scopes::duel()), None).in_tier(Tier::Full),
        case!(P05, scopes::crash(), Some(4)),
        // The scope `crash` chooses the crashing replica in advance (`foretold`), which restricts the search.
        // The defect is also caught without that restriction.
        case!(P05, scopes::at_any_time(scopes::crash()), Some(7)),
        case!(P07, scopes::duel(), Some(3)).in_tier(Tier::Full),
        case!(P09, scopes::duel(), Some(2)),
        // The first campaign already exposes this defect, so no smaller scope could miss it.
        case!(P11, scopes::duel(), Some(1)).in_tier(Tier::Full),
        case!(P13, scopes::five(), Some(5)),
        // With three replicas, a quorum is the leader and one follower. Counting that follower twice changes
        // nothing.
        case!(P13, scopes::duel(), None).in_tier(Tier::Full),
        // P15 goes undetected with three replicas. The defect counts the leader's own vote and a vote from an
        // earlier ballot. The leader of that earlier ballot had voted too, so the value was already chosen,
        // and every later ballot proposes it. The searches of the models do catch P15.
        case!(P15, scopes::duel(), None).in_tier(Tier::Full),
        case!(P17, scopes::holes(), "PX-L2", Some(13)).in_tier(Tier::Full),
        // P17 goes undetected with one slot, because the log cannot have a hole.
        case!(P17, scopes::two_ballots(scopes::duel()), "PX-L2", None).in_tier(Tier::Full),
        case!(P27, scopes::gap(), Some(7)).in_tier(Tier::Full),
        // P27 goes undetected with one slot, because the log cannot have a gap.
        case!(P27, scopes::two_ballots(scopes::duel()), None).in_tier(Tier::Full),
    ]
}

#[inline]
fn mechanisms() -> Vec<Case> {
    vec![
        case!(P09Observer, scopes::observer(), Some(1)),
        case!(P21, scopes::snapshot(), Some(10)).in_tier(Tier::Full),
        // P21 goes undetected with one leader, which never needs a promise from a replica with a compacted
        // log.
        case!(P21, scopes::one_leader(scopes::snapshot()), None).in_tier(Tier::Full),
        case!(P23, scopes::reads(), "PX-S17", Some(10)).in_tier(Tier::Full),
        // P23 goes undetected with one leader: a leader that is never replaced needs no quorum to answer
        // reads.
        case!(P23, scopes::one_leader(scopes::reads()), "PX-S17", None).in_tier(Tier::Full),
    ]
}

#[inline]
fn case(defect: &'static dyn Defect, scope: Scope, property: &str, steps: Option<u32>, model: &str) -> Case {
    let (id, what, name) = (defect.id(), defect.what(), scope.name);
    let number = id.split('-').next().unwrap_or(id);
    let label = format!("{}-{name}", number.to_lowercase());
    let search = check(scopes::planted(defect, scope), "planted", what, refining_with_a_defect);
    let (file, text) = defect.source();
    let search =
        search.planted(id).planted_at(file, &text).scope(&label, what).only(&[property]).rust(USES, model);
    let check = match steps {
        Some(_) if property == "refines" => {
            search.stop(Stop::FirstViolation).expect(property, Expect::Violated { steps }).into()
        }
        Some(_) => search.expect(property, Expect::Violated { steps }).into(),
        None => search.waive("planted", "the defect is harmless in this scope").into(),
    };
    Case { id, what, scope: name, steps, check }
}
