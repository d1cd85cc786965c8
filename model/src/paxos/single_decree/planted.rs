//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Paxos;
use crate::{Expectation, Scope};
use quorate_spec::Tier::{self, Full, Quick};

/// A planted defect. The ids are those of the table in [`crate::paxos`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A proposer ignores the reports in the promises and proposes any value. *Paxos Made Simple* §2.2, P2c.
    P01,
    /// An acceptor stores one ballot for both its promise and its vote, so a promise reports an old vote as if it were
    /// cast at the new ballot. Sutra, *On the correctness of Egalitarian Paxos*.
    P03,
    /// The accepted value is not durable.
    P05,
    /// An acceptor answers every prepare, even if that lowers its promise.
    P07,
    /// Both [`Defect::P11Ballots`] and [`Defect::P11Promises`]: ballots are not unique, and an acceptor
    /// answers a second prepare at the same ballot.
    P11,
    /// The first half of P11: ballots are not unique. By itself it does not break agreement.
    P11Ballots,
    /// The second half of P11: an acceptor answers a second prepare at the same ballot. Breaks nothing by itself.
    P11Promises,
    /// Promises are counted as they arrive instead of being collected in a set, and the network duplicates them.
    P13,
    /// A learner counts acceptors that voted for any value, and reports the last one. *Paxos Made Simple* §2.3.
    P15a,
    /// A learner counts acceptors that voted for the value at any ballot.
    P15b,
}

/// One defect, in a scope that either exposes it or is expected to miss it.
pub struct Planted {
    /// The defect's id, such as `P01`.
    pub id: &'static str,
    /// The id of the property that the defect must violate; `None` if the defect is harmless in this scope.
    pub property: Option<&'static str>,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Paxos>,
}

impl Planted {
    /// A scope for the defect `id`. `expect` lists each violated claim with the number of steps in its
    /// shortest counterexample; the first is the defect's main property.
    fn new(
        id: &'static str,
        name: &'static str,
        says: &'static str,
        model: Paxos,
        expect: &[(&'static str, u32)],
    ) -> Self {
        let depth = expect.iter().map(|(_, steps)| *steps).max();
        let property = expect.first().map(|(claim, _)| *claim);
        let expect = expect.iter().map(|(claim, steps)| (*claim, Expectation::Violated { steps: *steps }));
        Planted { id, property, scope: Scope { name, says, model, depth, expect: expect.collect() } }
    }

    /// Removes the depth limit, so that every claim without an expected violation must hold.
    fn and_nothing_else(mut self) -> Self {
        self.scope.depth = None;
        self
    }
}

fn broken(defect: Defect) -> Paxos {
    Paxos { planted: Some(defect), ..Paxos::new() }
}

/// Every planted variant, in order.
pub fn all() -> Vec<Planted> {
    Full.select(tiered())
}

/// The same list as [`all`], with the tier of each element.
pub fn tiered() -> Vec<(Tier, Planted)> {
    let mut all = of_proposers();
    all.extend(of_acceptors());
    all.extend(of_ballots());
    all.extend(of_learners());
    all.sort_by_key(|(_, planted)| planted.id);
    all
}

/// The defects in how proposers count promises and use their reports.
///
/// A pair such as `("PX-S1", 12)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample.
fn of_proposers() -> Vec<(Tier, Planted)> {
    let ignored = "a proposer that ignores reported votes overwrites a chosen value";
    let one = "two quorums of one need not intersect";
    let half = "two halves of four acceptors need not intersect";
    let counted = "one promise that arrives twice counts as two";
    let quorum_of_one = Paxos { quorum: 1, ..Paxos::new() };
    let four_acceptors = Paxos { acceptors: 4, ..Paxos::new() };
    let twice = broken(Defect::P13);

    vec![
        (Quick, Planted::new("P01", "p01", ignored, broken(Defect::P01), &[("PX-S1", 12), ("PX-S10", 9)])),
        (Quick, Planted::new("P09", "p09", one, quorum_of_one, &[("PX-S1", 8), ("PX-S10", 3)])),
        (
            Quick,
            Planted::new("P09", "p09-four-acceptors", half, four_acceptors, &[("PX-S1", 12), ("PX-S10", 4)]),
        ),
        (Quick, Planted::new("P13", "p13", counted, twice, &[("PX-S12", 3), ("PX-S10", 3), ("PX-S1", 10)])),
    ]
}

/// The defects in what acceptors store and report.
///
/// A pair such as `("PX-S7", 4)` is a claim that the defect violates, and the number of steps in its shortest
/// counterexample.
fn of_acceptors() -> Vec<(Tier, Planted)> {
    let newest = "an old vote is reported at the new ballot, so it seems to be the latest";
    let harmless = "with two ballots an old vote that is reported at a new ballot does no harm";
    let forgets = "an acceptor that forgets its vote lets another value be chosen";
    let lowers = "an acceptor that lowers its promise votes at a ballot that it promised to ignore";
    let three_ballots = Paxos { ballots: 3, ..broken(Defect::P03) };
    let restart = Paxos { restarts: 1, ..broken(Defect::P05) };
    let lowering = broken(Defect::P07);
    let lowered = [("PX-S7", 4), ("PX-S10", 6), ("PX-S9", 10), ("PX-S1", 12)];

    vec![
        (
            Full,
            Planted::new("P03", "p03", newest, three_ballots, &[("PX-S9", 7), ("PX-S10", 14), ("PX-S1", 17)]),
        ),
        (
            Quick,
            Planted::new("P03", "p03-two-ballots", harmless, broken(Defect::P03), &[("PX-S9", 7)])
                .and_nothing_else(),
        ),
        (Quick, Planted::new("P05", "p05", forgets, restart, &[("PX-S1", 13), ("PX-S9", 6), ("PX-S10", 10)])),
        (Quick, Planted::new("P07", "p07", lowers, lowering, &lowered)),
    ]
}

/// The defect P11, which lets two proposers share a ballot, and each of its two halves alone.
///
/// A pair such as `("PX-S5", 2)` is a claim that the defect violates, and the number of steps in its shortest
/// counterexample.
fn of_ballots() -> Vec<(Tier, Planted)> {
    let both = "two proposers share a ballot, both get promises, and they propose different values";
    let shared =
        "two proposers share a ballot but only one gets promises: only ballot uniqueness is violated";
    let twice = "an acceptor answers a second prepare at the same ballot, which violates nothing";
    let one_ballot = Paxos { ballots: 1, ..broken(Defect::P11) };
    let numbering = broken(Defect::P11Ballots);
    let answering = broken(Defect::P11Promises);

    vec![
        (Quick, Planted::new("P11", "p11", both, one_ballot, &[("PX-S5", 2), ("PX-S6", 8), ("PX-S1", 12)])),
        (Full, Planted::new("P11", "p11-ballots", shared, numbering, &[("PX-S5", 2)]).and_nothing_else()),
        (Full, Planted::new("P11", "p11-promises", twice, answering, &[])),
    ]
}

/// The defects in how learners count votes.
///
/// A pair such as `("PX-S3", 10)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample.
fn of_learners() -> Vec<(Tier, Planted)> {
    let anything = "a learner counts votes for different values as a quorum for the last one";
    let whenever = "a learner counts votes for one value at different ballots as a quorum";
    vec![
        (Quick, Planted::new("P15", "p15a", anything, broken(Defect::P15a), &[("PX-S3", 10), ("PX-S1", 10)])),
        (
            Quick,
            Planted::new("P15", "p15b", whenever, broken(Defect::P15b), &[("PX-S3", 10)]).and_nothing_else(),
        ),
    ]
}
