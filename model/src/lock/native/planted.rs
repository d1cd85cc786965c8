//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Native;
use crate::{Expectation, Scope};

/// A planted defect. Each is implemented in `step.rs`, at the tests of `self.planted`. The ids are those of
/// the table in [`crate::lock`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// The first waiter cancels, and the lock is not offered to the next one.
    C03,
    /// A client releases a lock that it does not hold.
    L08,
    /// A session ends, and the lock is not offered to the next waiter.
    L09,
    /// A waiter that is granted the lock gets the token of the previous request.
    L11,
    /// A session ends, but keeps its share of the lock.
    L13,
    /// A lock is granted although other clients hold its whole capacity.
    Taken,
    /// A client that holds part of the capacity requests all of it, and is told that it succeeded without
    /// getting more.
    Misled,
    /// A new request for a small share overtakes the waiters.
    Barging,
    /// The lock-delay applies to closed sessions instead of expired ones.
    Swapped,
    /// The lock-delay ends as soon as any time has passed.
    Hasty,
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id, such as `C03`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Native>,
}

/// Every planted variant, in order.
///
/// A pair such as `("LK-L1", 4)` is a claim that the defect violates, and the number of steps in its shortest
/// counterexample.
pub fn all() -> Vec<Planted> {
    vec![
        plant(
            "C03-next",
            Defect::C03,
            "a cancelled waiter leaves the next one waiting for a free lock",
            ("LK-L1", 4),
        ),
        plant("L08", Defect::L08, "a client releases a lock that it does not hold", ("LK-S8", 2)),
        plant(
            "L09-next",
            Defect::L09,
            "an ended session leaves the next client waiting for a free lock",
            ("LK-L1", 3),
        ),
        plant(
            "L11-wait",
            Defect::L11,
            "a waiter is granted the lock with the token of an earlier request",
            ("LK-S3", 3),
        ),
        plant("taken", Defect::Taken, "a lock is granted although it is taken", ("LK-S1", 2)),
        plant("misled", Defect::Misled, "a reader believes that it may write", ("LK-S1-told", 2)),
        plant("L13-locks", Defect::L13, "a lock outlives its session", ("LK-S1", 2)),
        plant("barging", Defect::Barging, "a new request overtakes the queue", ("LK-S5", 3)),
        plant(
            "delay-swapped",
            Defect::Swapped,
            "the lock-delay applies to closed sessions instead of expired ones",
            ("LK-S18", 2),
        ),
        plant("delay-cut", Defect::Hasty, "a lock-delay ends too early", ("LK-S18", 3)),
    ]
}

/// The scope in which `defect` must violate `property`, with a shortest counterexample of `steps` steps.
/// `says` describes the defect.
fn plant(
    id: &'static str,
    defect: Defect,
    says: &'static str,
    (property, steps): (&'static str, u32),
) -> Planted {
    // Use capacity 1 for this defect, so that the counterexample is easy to read: a mutex with two holders.
    let capacity = if defect == Defect::Taken { 1 } else { 2 };
    let model = Native { planted: Some(defect), capacity, ..Native::new(steps.into()) };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps), expect } }
}
