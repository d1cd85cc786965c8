//! The expected results of checking a model.

/// The expected result for one claim.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Expectation {
    /// The claim holds in the whole state space, and its trigger is reached.
    Holds,
    /// The claim is violated, and the shortest counterexample has this many steps.
    Violated {
        /// Steps of the shortest run.
        steps: u32,
    },
    /// The `sometimes` claim is reached, and the shortest witness has this many steps.
    Reached {
        /// Steps of the shortest witness.
        steps: u32,
    },
}

/// A model with fixed bounds, and the expected results.
pub struct Scope<M> {
    /// The name of the scope, unique among the scopes of its model.
    pub name: &'static str,
    /// The purpose of the scope, in one sentence.
    pub says: &'static str,
    /// The model, with its bounds.
    pub model: M,
    /// The depth that a search needs to find everything named in `expect`. `None`: the search must be complete.
    pub depth: Option<u32>,
    /// Expected results by claim id. If `depth` is `None`, every other claim is expected to hold (or, if its form is
    /// `sometimes`, to be reached); otherwise nothing is expected of it.
    pub expect: Vec<(&'static str, Expectation)>,
}

impl<M> Scope<M> {
    /// The expected result for the claim with this id, if the scope names it.
    pub fn expectation(&self, claim: &str) -> Option<Expectation> {
        self.expect.iter().find(|(id, _)| *id == claim).map(|(_, expectation)| *expectation)
    }
}
