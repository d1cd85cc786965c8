//! The ways in which a step can fail to refine the specification.

/// The reason why a concrete step is not a step of the specification. `Display` prints only the parts that
/// differ.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Mismatch<A, S> {
    /// The step maps to an action that the specification does not allow in its current state.
    Refused {
        /// The earlier actions of the same step, which were allowed.
        taken: Vec<A>,
        /// The action that was not allowed.
        action: A,
        /// Why the action was not allowed.
        why: String,
        /// A similar action that is allowed, if any. It differs from `action` in one field.
        allowed: Option<A>,
    },
    /// The step's actions lead to one abstract state, but the new concrete state maps to another.
    Differs {
        /// The specification actions that the step maps to.
        taken: Vec<A>,
        /// The abstract state that the actions lead to.
        expected: S,
        /// The abstraction of the concrete state after the step.
        found: S,
    },
}
