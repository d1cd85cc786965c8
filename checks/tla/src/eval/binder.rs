//! [`Bindings`]: the values that a quantifier or a constructor gives to its names.

use super::context::Context;
use super::fault::{Fault, MAX_VISITED, Outcome};
use super::frame::{Frame, Slot};
use super::listing::{Listing, product_size};
use crate::expr::{Binder, Expr};
use crate::value::Set;
use smallvec::SmallVec;
use std::borrow::Cow;

pub(super) enum Bindings<'a> {
    One(Listing<'a>),
    Several(SmallVec<Cow<'a, Set>, 3>),
}

impl<'a> Context<'a> {
    /// As in TLC, all sets are evaluated before the body.
    #[inline]
    pub(super) fn bindings(
        &self,
        binder: &'a Binder,
        frame: &'a Frame<'a>,
        mut listing: impl FnMut(&Context<'a>, &'a Expr, &'a Frame<'a>) -> Outcome<Listing<'a>>,
    ) -> Outcome<Bindings<'a>> {
        if let [set] = &binder.sets[..] {
            return listing(self, set, frame).map(Bindings::One);
        }

        let mut sets = SmallVec::new();
        for set in &binder.sets {
            sets.push(self.list(listing(self, set, frame)?).map_err(|fault| fault.at(set))?);
        }
        if product_size(sets.iter().map(|set: &Cow<'_, Set>| set.len() as u128)) > MAX_VISITED {
            return Err(Fault::too_large());
        }
        Ok(Bindings::Several(sets))
    }
}

impl Bindings<'_> {
    /// Visits the frame of each binding until `visit` returns true, and returns whether it has. As in TLC, the first
    /// name changes fastest.
    #[inline]
    pub(super) fn any(
        &self,
        binder: &Expr,
        frame: &Frame<'_>,
        mut visit: impl FnMut(&Frame<'_>) -> Outcome<bool>,
    ) -> Outcome<bool> {
        let depth = binder.depth + 1;
        let sets = match self {
            Bindings::One(listing) => {
                return listing.any(|element| visit(&frame.push(depth, &[Slot::Value(element)])));
            }
            Bindings::Several(sets) if sets.iter().any(|set| set.is_empty()) => return Ok(false),
            Bindings::Several(sets) => sets,
        };

        let mut picked: SmallVec<usize, 4> = std::iter::repeat_n(0, sets.len()).collect();
        let mut slots = SmallVec::<Slot<'_>, 3>::from_iter(sets.iter().map(|set| Slot::Value(&set[0])));
        while !visit(&frame.push(depth, &slots))? {
            let Some(moved) = (0..sets.len()).find(|name| picked[*name] + 1 < sets[*name].len()) else {
                return Ok(false);
            };
            picked[moved] += 1;
            picked[..moved].fill(0);
            for name in 0..=moved {
                slots[name] = Slot::Value(&sets[name][picked[name]]);
            }
        }
        Ok(true)
    }
}
