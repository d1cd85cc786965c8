//! Planted defects: what each does to a step, the property that it violates, and the length of the shortest
//! counterexample.

use super::state::Host;
use super::{Choose, Policy};
use crate::guard::require;
use crate::{Expectation, Scope};

/// A planted defect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A pick may take the previous snapshot after the newest was announced.
    UsesReplacedSnapshot,
    /// In panic mode, hosts of weight zero are used too.
    PanicUsesWeightZero,
    /// Panic mode begins at the threshold instead of below it, so even a threshold of 0 enables it.
    PanicsAtThreshold,
    /// A cancelled request stays counted.
    CancelledStaysCounted,
    /// A request is not counted as in flight until its host has answered.
    StartNotCounted,
    /// A host's ejection time never runs out.
    EjectsForever,
    /// Requests from before a host's ejection fail later, and these failures count against the readmitted
    /// host.
    CountsOldFailures,
    /// Slow start is timed from a host's first admission, so a readmitted host skips it.
    SkipsSlowStart,
    /// A pick sees the new version number with the contents of the previous snapshot.
    NewestHasOldContents,
    /// A finished request is subtracted from the in-flight counter twice.
    EndCountedTwice,
    /// A pick combines the hosts of one snapshot with the weights of the previous one.
    MixesSnapshots,
    /// Hosts are used whether they are up or not.
    IgnoresHealth,
    /// Power of two choices picks nothing if there is only one host.
    RefusesSingleHost,
    /// Power of two choices may pick the same host twice.
    DrawsHostTwice,
    /// The comparison of loads leaves out the weights.
    IgnoresWeights,
    /// The limit on the number of ejected hosts is rounded up instead of down.
    EjectionLimitRoundsUp,
    /// The last available host may be ejected.
    EjectsLastHost,
}

impl Defect {
    /// Its id in traces, and in the table in [`crate::balance`].
    pub fn id(self) -> &'static str {
        match self {
            Defect::UsesReplacedSnapshot => "B03",
            Defect::PanicUsesWeightZero => "B05-panic",
            Defect::PanicsAtThreshold => "B09",
            Defect::CancelledStaysCounted => "B11",
            Defect::StartNotCounted => "B13",
            Defect::EjectsForever => "B19",
            Defect::CountsOldFailures => "B19-again",
            Defect::SkipsSlowStart => "B25",
            Defect::NewestHasOldContents => "C01",
            Defect::EndCountedTwice => "C05",
            Defect::MixesSnapshots => "torn",
            Defect::IgnoresHealth => "down-and-used",
            Defect::RefusesSingleHost => "one-host",
            Defect::DrawsHostTwice => "alike",
            Defect::IgnoresWeights => "unweighted",
            Defect::EjectionLimitRoundsUp => "ejection-rounded",
            Defect::EjectsLastHost => "last-ejected",
        }
    }
}

impl Choose {
    /// A guard of a step, which is waived if that defect is planted.
    #[must_use]
    pub(super) fn require(&self, condition: bool, waived_by: Defect) -> Option<()> {
        require(condition || self.has(waived_by))
    }

    /// Whether this defect is planted.
    pub(super) fn has(&self, defect: Defect) -> bool {
        self.planted == Some(defect)
    }

    /// The candidates that two choices can draw, if the planted defect draws others.
    pub(super) fn planted_draws(&self, eligible: &[Host]) -> Option<Vec<Vec<Host>>> {
        require(self.policy == Policy::TwoChoices)?;
        match self.planted? {
            Defect::RefusesSingleHost if eligible.len() == 1 => Some(vec![Vec::new()]),
            Defect::DrawsHostTwice => Some(eligible.iter().map(|host| vec![*host; 2]).collect()),
            _ => None,
        }
    }

    /// What the end of a request subtracts from its host's counter, if the planted defect subtracts other than 1.
    pub(super) fn planted_decrement(&self, is_cancelled: bool) -> Option<i8> {
        match self.planted? {
            Defect::CancelledStaysCounted if is_cancelled => Some(0),
            Defect::EndCountedTwice => Some(2),
            _ => None,
        }
    }

    /// The number of hosts that may be ejected, if the planted defect computes another.
    pub(super) fn planted_ejection_limit(&self) -> Option<usize> {
        self.has(Defect::EjectionLimitRoundsUp)
            .then(|| (self.weights.len() * usize::from(self.ejected)).div_ceil(100))
    }
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id, such as `B03`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Choose>,
}

/// Every planted variant.
pub fn all() -> Vec<Planted> {
    [snapshots(), loads(), ejections()].into_iter().flatten().collect()
}

/// The defects in which a pick misuses a snapshot.
///
/// A pair such as `("RB-S1", 3)` is a claim that the defect violates, and the number of steps in its shortest
/// counterexample. A list such as `&[1, 1]` gives the hosts' weights.
fn snapshots() -> Vec<Planted> {
    let changing = |weights: &[u8]| Choose { changes: 2, ..Choose::new(Policy::Random, weights, 1) };
    let panicking = Choose { threshold: 50, ..changing(&[1, 0]) };
    let warming = Choose { slow_start: 1, ..changing(&[1, 1]) };
    let replaced = "a pick takes a snapshot that was replaced before it began";
    let disabled = "hosts that are down are used although panic mode is disabled";
    let at_once = "a recovered host gets its full weight at once, without slow start";
    let torn = "a pick has the hosts of one snapshot and the weights of another";
    let blind = "a host is used although it has been down for a while";

    vec![
        plant(Defect::UsesReplacedSnapshot, replaced, ("RB-S1", 3), changing(&[1, 1])),
        plant(
            Defect::PanicUsesWeightZero,
            "a host of weight zero is picked in panic mode",
            ("RB-S6", 2),
            panicking,
        ),
        plant(Defect::PanicsAtThreshold, disabled, ("RB-S4", 2), changing(&[1])),
        plant(
            Defect::NewestHasOldContents,
            "a pick sees the new version with the old contents",
            ("RB-S18", 2),
            changing(&[1, 1]),
        ),
        plant(Defect::MixesSnapshots, torn, ("RB-S18", 2), Choose { threshold: 60, ..warming.clone() }),
        plant(Defect::SkipsSlowStart, at_once, ("RB-S11", 3), warming),
        plant(Defect::IgnoresHealth, blind, ("RB-S2", 4), changing(&[1, 1, 1])),
    ]
}

/// The defects in which in-flight requests are counted or compared wrongly.
///
/// A pair such as `("RB-S9", 4)` is a claim that the defect violates, and the number of steps in its shortest
/// counterexample. A list such as `&[1, 1]` gives the hosts' weights.
fn loads() -> Vec<Planted> {
    let one_host = || Choose::new(Policy::Random, &[1], 1);
    let two_choices = |weights: &[u8], requests| Choose::new(Policy::TwoChoices, weights, requests);
    let unanswered = "a request is not counted until its host has answered";
    let unweighted =
        "loads are compared without weights, so a small host gets as many requests as a large one";

    vec![
        plant(Defect::CancelledStaysCounted, "a cancelled request stays counted", ("RB-S9", 4), one_host()),
        plant(Defect::StartNotCounted, unanswered, ("RB-S9", 3), one_host()),
        plant(
            Defect::EndCountedTwice,
            "a finished request is subtracted from the counter twice",
            ("RB-S9", 4),
            one_host(),
        ),
        plant(
            Defect::RefusesSingleHost,
            "the only host gets no requests",
            ("RB-S3", 1),
            two_choices(&[1], 1),
        ),
        plant(
            Defect::DrawsHostTwice,
            "a host is compared with itself",
            ("RB-S8", 4),
            two_choices(&[1, 1], 1),
        ),
        plant(Defect::IgnoresWeights, unweighted, ("RB-S8", 14), two_choices(&[1, 2], 3)),
    ]
}

/// The defects in the ejection of hosts.
///
/// A pair such as `("RB-L2", 7)` is a claim that the defect violates, and the number of steps in its shortest
/// counterexample. A list such as `&[1, 1]` gives the hosts' weights.
fn ejections() -> Vec<Planted> {
    // One failure ejects a host. `ejected` is the limit on ejected hosts, in percent.
    let ejecting = |weights: &[u8], ejected, requests| Choose {
        ticks: 2,
        failures: 1,
        ejected,
        ..Choose::new(Policy::Random, weights, requests)
    };

    let again = "a host is ejected again for a request that began before its ejection";
    let rounded = "more hosts are ejected than the bound allows";
    vec![
        plant(Defect::EjectsForever, "an ejected host never returns", ("RB-L2", 7), ejecting(&[1, 1], 50, 1)),
        plant(Defect::CountsOldFailures, again, ("RB-L2", 11), ejecting(&[1, 1], 50, 2)),
        plant(Defect::EjectionLimitRoundsUp, rounded, ("RB-S5", 5), ejecting(&[1, 1], 40, 1)),
        plant(Defect::EjectsLastHost, "the last host is ejected", ("RB-S5", 5), ejecting(&[1], 100, 1)),
    ]
}

/// The scope in which `defect` must violate `property`, with a shortest counterexample of `steps` steps.
/// `says` describes the defect.
fn plant(
    defect: Defect,
    says: &'static str,
    (property, steps): (&'static str, u32),
    model: Choose,
) -> Planted {
    let id = defect.id();
    let model = Choose { planted: Some(defect), ..model };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps), expect } }
}
