//! Which kind of check decides which kind of claim.

use quorate_spec::{Claim, Shape};
use stateright::Model;

/// A way in which a check produces its runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Method {
    /// Every run of a model or a scope.
    Search,
    /// Every run within a bound on deviations.
    Deviations,
    /// Seeded random runs, or those that proptest draws.
    Random,
    /// Runs in which the code follows the model.
    Lockstep,
    /// Runs in simulated time.
    Timed,
    /// Runs of a program on simulated sockets and files, within a bound on deviations.
    Simulation,
    /// Runs that a test reports.
    Oracle,
    /// A recorded run.
    Log,
    /// One step from every state that satisfies an invariant.
    Induction,
    /// One run that reaches a goal.
    Demonstration,
}

/// A kind of claim.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ClaimKind {
    /// A claim about every state or every step, or a deadline.
    Invariant,
    /// An `at_end` claim.
    AtEnd,
    /// A `sometimes` claim.
    Sometimes,
    /// A liveness claim.
    Liveness,
}

/// What a kind of check does with a kind of claim.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Ability {
    /// A violation fails the check, and a claim that is never triggered or reached is a gap.
    Decides,
    /// A violation fails the check. Whatever its runs do not meet is left to a search.
    Refutes,
    /// The claim is left to a search.
    Leaves,
    /// The claim keeps the check from passing.
    Undecided,
}

impl Method {
    /// Every method, with its name in the manual.
    pub const ALL: [(Method, &str); 10] = [
        (Method::Search, "search, refinement"),
        (Method::Deviations, "search with a bound on deviations"),
        (Method::Random, "random runs, property test"),
        (Method::Lockstep, "lockstep test"),
        (Method::Timed, "timed runs"),
        (Method::Simulation, "simulation"),
        (Method::Oracle, "oracle"),
        (Method::Log, "trace validation"),
        (Method::Induction, "induction"),
        (Method::Demonstration, "demonstration"),
    ];

    /// What this method does with claims of that kind. The claim that a check is named after, such as the invariant of
    /// an induction, is always decided.
    pub fn ability(self, claim: ClaimKind) -> Ability {
        use Ability::{Decides, Leaves, Refutes, Undecided};

        let [invariant, at_end, sometimes, liveness] = match self {
            Method::Search => [Decides, Decides, Decides, Decides],
            Method::Deviations => [Decides, Decides, Decides, Undecided],
            Method::Random | Method::Lockstep => [Decides, Decides, Decides, Refutes],
            Method::Timed | Method::Simulation => [Decides, Refutes, Decides, Refutes],
            Method::Oracle | Method::Log | Method::Demonstration => [Refutes, Refutes, Leaves, Refutes],
            Method::Induction => [Leaves, Leaves, Leaves, Leaves],
        };
        match claim {
            ClaimKind::Invariant => invariant,
            ClaimKind::AtEnd => at_end,
            ClaimKind::Sometimes => sometimes,
            ClaimKind::Liveness => liveness,
        }
    }

    pub(crate) fn is_search(self) -> bool {
        matches!(self, Method::Search | Method::Deviations)
    }
}

impl ClaimKind {
    /// Every kind, with its name in the manual.
    pub const ALL: [(ClaimKind, &str); 4] = [
        (ClaimKind::Invariant, "`always`, `every_step`"),
        (ClaimKind::AtEnd, "`at_end`"),
        (ClaimKind::Sometimes, "`sometimes`"),
        (ClaimKind::Liveness, "liveness"),
    ];

    pub(crate) fn of<M: Model>(claim: &Claim<M>) -> ClaimKind {
        match claim.shape() {
            _ if claim.liveness().is_some() => ClaimKind::Liveness,
            Shape::Always(_) | Shape::AlwaysStep(_) => ClaimKind::Invariant,
            Shape::AtEnd(_) => ClaimKind::AtEnd,
            Shape::Sometimes(_) => ClaimKind::Sometimes,
        }
    }
}

impl Ability {
    /// One word, as in the manual.
    pub fn word(self) -> &'static str {
        match self {
            Ability::Decides => "decides",
            Ability::Refutes => "refutes",
            Ability::Leaves => "leaves",
            Ability::Undecided => "undecided",
        }
    }
}
