//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Agreed;
use crate::{Expectation, Scope};

/// A planted defect. The ids are those of the table in [`crate::paxos`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A new leader ignores what was agreed before its term, and the newest entry is lost.
    P01,
    /// A server applies an entry without waiting for those before it.
    P17Skip,
    /// A retried command takes effect again, as if there were no client table. The other P19 variants have a
    /// client table but misuse it.
    P19,
    /// A retry is recognised, but answered from the current state instead of with the first reply.
    P19Answer,
    /// An evicted client is treated as a new one, so its command takes effect after the eviction.
    P19Evicted,
    /// A snapshot contains one more entry than its index claims.
    P21Label,
    /// A server installs any snapshot, even one that is older than its state.
    P21Older,
    /// A server that lags answers a read before it has applied up to the read's index.
    P23Early,
    /// A read gets an index that does not cover all earlier replies.
    P23Index,
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id, such as `P01`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Agreed>,
}

/// Every planted variant, in order.
///
/// A pair such as `("PX-S4", 3)` is a claim that the defect violates, and the number of steps in its shortest
/// counterexample.
pub fn all() -> Vec<Planted> {
    let plain = Agreed::new;
    let reading = Agreed::reading;
    let evicting = Agreed { evictions: 1, ..plain() };
    vec![
        plant("P01", Defect::P01, "a leader change removes an entry from the log", plain(), ("PX-S4", 3)),
        plant(
            "P17-skip",
            Defect::P17Skip,
            "a server applies an entry before its predecessor",
            plain(),
            ("PX-S13", 4),
        ),
        plant("P19", Defect::P19, "a command takes effect twice", plain(), ("PX-S14", 3)),
        plant("P19-answer", Defect::P19Answer, "a retry gets a different reply", plain(), ("PX-S14", 6)),
        plant(
            "P19-evicted",
            Defect::P19Evicted,
            "an evicted client's command takes effect",
            evicting,
            ("PX-S25", 3),
        ),
        plant(
            "P21-label",
            Defect::P21Label,
            "a snapshot holds one entry more than its index says",
            plain(),
            ("PX-S15", 5),
        ),
        plant(
            "P21-older",
            Defect::P21Older,
            "an older snapshot replaces a newer state",
            plain(),
            ("PX-S4", 4),
        ),
        plant(
            "P23-early",
            Defect::P23Early,
            "a lagging server answers a read before it reaches the read index",
            reading(),
            ("PX-S17", 7),
        ),
        plant("P23-index", Defect::P23Index, "a read index is too low", reading(), ("PX-S17", 7)),
    ]
}

/// The scope in which `defect` must violate `property`, with a shortest counterexample of `steps` steps.
/// `says` describes the defect.
fn plant(
    id: &'static str,
    defect: Defect,
    says: &'static str,
    model: Agreed,
    (property, steps): (&'static str, u32),
) -> Planted {
    let model = Agreed { planted: Some(defect), ..model };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps), expect } }
}
