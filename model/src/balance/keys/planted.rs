//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Keys;
use crate::{Expectation, Scope};

/// A planted defect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A session acquires a key that another session holds.
    Stolen,
    /// A session that has ended still holds its key.
    Outlives,
    /// The lock-delay is skipped: a key is free as soon as its holder's session has ended.
    Undelayed,
    /// Every holder has the token 1.
    Token,
    /// Deleting a key resets its index to 1, the index of a key that never existed.
    Vanished,
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Keys>,
}

/// Every planted variant, in order.
///
/// A pair such as `("RB-S19-free", 2)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample.
pub fn all() -> Vec<Planted> {
    vec![
        plant(
            "stolen",
            Defect::Stolen,
            "a session acquires a key that another session holds",
            ("RB-S19-free", 2),
        ),
        plant(
            "outlives",
            Defect::Outlives,
            "a session that has ended still holds its key",
            ("RB-S19-open", 2),
        ),
        plant(
            "undelayed",
            Defect::Undelayed,
            "a key is free as soon as its holder's session ends, without a lock-delay",
            ("RB-S19-delay", 2),
        ),
        plant("token", Defect::Token, "every holder has the same token", ("RB-S19-token", 1)),
        plant(
            "deleted",
            Defect::Vanished,
            "the index of a key decreases when it is deleted",
            ("RB-S17-key", 2),
        ),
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
    let model = Keys { planted: Some(defect), ..Keys::new(2, steps.into()) };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps), expect } }
}
