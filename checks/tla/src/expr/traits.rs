//! [`Traits`]: what an expression does, itself or through the definitions that it calls.

use std::ops::BitOr;

#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Traits(pub(super) u8);

impl Traits {
    pub(crate) const NONE: Traits = Traits(0);
    pub(crate) const READS_STATE: Traits = Traits(1);
    /// It has a prime or an `UNCHANGED`, outside of `ENABLED`.
    pub(crate) const ACTION: Traits = Traits(1 << 1);
    pub(crate) const TEMPORAL: Traits = Traits(1 << 2);
    /// It has a part that cannot be evaluated.
    pub(crate) const UNSUPPORTED: Traits = Traits(1 << 3);
    /// It has a mark that names an action of `Next`.
    pub(crate) const MARKED: Traits = Traits(1 << 4);
    pub(crate) const PRINTS: Traits = Traits(1 << 5);
    /// It reads a slot of a frame around it.
    pub(crate) const OPEN: Traits = Traits(1 << 6);
    /// The analysis is not finished.
    pub(super) const UNSETTLED: Traits = Traits(1 << 7);

    #[inline]
    pub(crate) fn has_any(self, wanted: Traits) -> bool {
        self.0 & wanted.0 != 0
    }

    pub(crate) fn without(self, unwanted: Traits) -> Traits {
        Traits(self.0 & !unwanted.0)
    }
}

impl BitOr for Traits {
    type Output = Traits;

    #[inline]
    fn bitor(self, other: Traits) -> Traits {
        Traits(self.0 | other.0)
    }
}
