//! Planted defects. The initial state has every kind of record, so one transaction exposes each.

use super::Catalog;
use crate::{Expectation, Scope};

/// A planted defect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// A session survives the failure of its check.
    Survivor,
    /// A session that has ended still holds its keys.
    Outlives,
    /// A session acquires a key that another holds.
    Stolen,
    /// There is no lock-delay.
    Undelayed,
    /// An instance that has recovered is still deregistered.
    Unforgiven,
    /// A renewal does not restart the TTL.
    Unrenewed,
    /// An expiry takes effect after a renewal.
    LateExpiry,
    /// A refused transaction keeps its other operations.
    NoRollback,
    /// A result that becomes empty keeps its index.
    NoTombstone,
}

/// Every planted variant, with the property that it must violate. A scope's name is the id of its defect.
pub fn all() -> Vec<(&'static str, Scope<Catalog>)> {
    let defects = [
        ("survivor", Defect::Survivor, "RB-S31-parent", "a session survives the failure of its check"),
        ("outlives", Defect::Outlives, "RB-S32-open", "a session that has ended still holds its key"),
        ("stolen", Defect::Stolen, "RB-S32-free", "a session acquires a key that another session holds"),
        ("undelayed", Defect::Undelayed, "RB-S32-delay", "a key has no lock-delay when its holder ends"),
        ("unforgiven", Defect::Unforgiven, "RB-S33-running", "a recovered instance is still deregistered"),
        ("unrenewed", Defect::Unrenewed, "RB-S33-renewed", "a renewal does not restart the TTL"),
        ("late-expiry", Defect::LateExpiry, "RB-S33-late", "an expiry takes effect after a renewal"),
        ("no-rollback", Defect::NoRollback, "RB-S34-atomic", "a refused transaction takes partial effect"),
        ("no-tombstone", Defect::NoTombstone, "RB-S35-index", "a result that becomes empty keeps its index"),
    ];

    let plant = |(name, defect, property, says)| {
        // A missing rollback shows only if one operation succeeds and another is refused.
        let has_pairs = defect == Defect::NoRollback;
        let model = Catalog { longest: 1, has_pairs, planted: Some(defect) };
        let expect = vec![(property, Expectation::Violated { steps: 1 })];
        (property, Scope { name, says, model, depth: Some(1), expect })
    };
    defects.map(plant).into()
}
