//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::{Choose, Policy};
use crate::{Expectation, Scope};

/// A planted defect. The ids are those of the table in [`crate::balance`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A pick may take the previous snapshot after the newest was announced.
    B03,
    /// In panic mode, hosts of weight zero are used too.
    B05,
    /// Panic mode begins at the threshold instead of below it, so even a threshold of 0 enables it.
    B09,
    /// A cancelled request stays counted.
    B11,
    /// A request is not counted as in flight until its host has answered.
    B13,
    /// A host's ejection time never runs out.
    B19,
    /// Requests from before a host's ejection fail later, and these failures count against the readmitted
    /// host.
    Grudge,
    /// Slow start is timed from a host's first admission, so a readmitted host skips it.
    B25,
    /// A pick sees the new version number with the contents of the previous snapshot.
    C01,
    /// A finished request is subtracted from the in-flight counter twice.
    C05,
    /// A pick combines the hosts of one snapshot with the weights of the previous one.
    Torn,
    /// Hosts are used whether they are up or not.
    Blind,
    /// Power of two choices picks nothing if there is only one host.
    Lonely,
    /// Power of two choices may pick the same host twice.
    Alike,
    /// The comparison of loads leaves out the weights.
    Unweighted,
    /// The limit on the number of ejected hosts is rounded up instead of down.
    Rounded,
    /// The last available host may be ejected.
    Last,
}

// The steps use these names, which say what each defect does.
impl Defect {
    pub(super) const USES_REPLACED_SNAPSHOT: Defect = Defect::B03;
    pub(super) const PANIC_USES_WEIGHT_ZERO: Defect = Defect::B05;
    pub(super) const PANICS_AT_THRESHOLD: Defect = Defect::B09;
    pub(super) const CANCELLED_STAYS_COUNTED: Defect = Defect::B11;
    pub(super) const START_NOT_COUNTED: Defect = Defect::B13;
    pub(super) const EJECTS_FOREVER: Defect = Defect::B19;
    pub(super) const COUNTS_OLD_FAILURES: Defect = Defect::Grudge;
    pub(super) const SKIPS_SLOW_START: Defect = Defect::B25;
    pub(super) const NEWEST_HAS_OLD_CONTENTS: Defect = Defect::C01;
    pub(super) const END_COUNTED_TWICE: Defect = Defect::C05;
    pub(super) const MIXES_SNAPSHOTS: Defect = Defect::Torn;
    pub(super) const IGNORES_HEALTH: Defect = Defect::Blind;
    pub(super) const REFUSES_SINGLE_HOST: Defect = Defect::Lonely;
    pub(super) const DRAWS_HOST_TWICE: Defect = Defect::Alike;
    pub(super) const IGNORES_WEIGHTS: Defect = Defect::Unweighted;
    pub(super) const EJECTION_LIMIT_ROUNDS_UP: Defect = Defect::Rounded;
    pub(super) const EJECTS_LAST_HOST: Defect = Defect::Last;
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
        plant("B03", Defect::B03, replaced, ("RB-S1", 3), changing(&[1, 1])),
        plant(
            "B05-panic",
            Defect::B05,
            "a host of weight zero is picked in panic mode",
            ("RB-S6", 2),
            panicking,
        ),
        plant("B09", Defect::B09, disabled, ("RB-S4", 2), changing(&[1])),
        plant(
            "C01",
            Defect::C01,
            "a pick sees the new version with the old contents",
            ("RB-S18", 2),
            changing(&[1, 1]),
        ),
        plant("torn", Defect::Torn, torn, ("RB-S18", 2), Choose { threshold: 60, ..warming.clone() }),
        plant("B25", Defect::B25, at_once, ("RB-S11", 3), warming),
        plant("down-and-used", Defect::Blind, blind, ("RB-S2", 4), changing(&[1, 1, 1])),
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
        plant("B11", Defect::B11, "a cancelled request stays counted", ("RB-S9", 4), one_host()),
        plant("B13", Defect::B13, unanswered, ("RB-S9", 3), one_host()),
        plant(
            "C05",
            Defect::C05,
            "a finished request is subtracted from the counter twice",
            ("RB-S9", 4),
            one_host(),
        ),
        plant(
            "one-host",
            Defect::Lonely,
            "the only host gets no requests",
            ("RB-S3", 1),
            two_choices(&[1], 1),
        ),
        plant(
            "alike",
            Defect::Alike,
            "a host is compared with itself",
            ("RB-S8", 4),
            two_choices(&[1, 1], 1),
        ),
        plant("unweighted", Defect::Unweighted, unweighted, ("RB-S8", 14), two_choices(&[1, 2], 3)),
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
        plant("B19", Defect::B19, "an ejected host never returns", ("RB-L2", 7), ejecting(&[1, 1], 50, 1)),
        plant("B19-again", Defect::Grudge, again, ("RB-L2", 11), ejecting(&[1, 1], 50, 2)),
        plant("ejection-rounded", Defect::Rounded, rounded, ("RB-S5", 5), ejecting(&[1, 1], 40, 1)),
        plant("last-ejected", Defect::Last, "the last host is ejected", ("RB-S5", 5), ejecting(&[1], 100, 1)),
    ]
}

/// The scope in which `defect` must violate `property`, with a shortest counterexample of `steps` steps.
/// `says` describes the defect.
fn plant(
    id: &'static str,
    defect: Defect,
    says: &'static str,
    (property, steps): (&'static str, u32),
    model: Choose,
) -> Planted {
    let model = Choose { planted: Some(defect), ..model };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps), expect } }
}
