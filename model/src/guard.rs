//! The enabling conditions of actions.

/// A guard of a step that returns `None` if its action is not enabled: `require(ballot > promised)?;`.
#[inline]
#[must_use]
pub(crate) fn require(condition: bool) -> Option<()> {
    condition.then_some(())
}
