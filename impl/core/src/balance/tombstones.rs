//! When something was removed, in memory that does not grow.
//!
//! A client that asks for a list that is gone must be told the index of its end, for ever: a smaller index would look like an earlier
//! state.
//! To keep an index for each name would need more memory with each service that ever was. So names share 4,096 places, and a place
//! has the greatest index of all its names. An index is then right or too great. One that is too great costs a client one
//! needless answer.

use crate::pages::{Page, Pages};
use serde::{Deserialize, Serialize};

/// The number of places.
const PLACES: u64 = 4_096;

/// For some thousand groups of names, the last entry that removed one of them.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Graves(Pages<u16, u64>);

impl Graves {
    /// Something with this name is removed by entry `now`.
    pub(super) fn bury<'n>(&mut self, name: impl IntoIterator<Item = &'n str>, now: u64) {
        let place = place(name);
        self.0.insert(place, now);
    }

    /// The last entry that may have removed something with this name; 0 if there is none.
    pub(super) fn last<'n>(&self, name: impl IntoIterator<Item = &'n str>) -> u64 {
        self.0.get(&place(name)).copied().unwrap_or_default()
    }

    pub(super) fn pages(&self) -> &Pages<u16, u64> {
        &self.0
    }

    /// `None` if the pages are not in order.
    pub(super) fn restore(pages: Vec<Page<u16, u64>>) -> Option<Graves> {
        let pages = Pages::restore(pages)?;
        let is_sound = Pages::iter(&pages).all(|(place, _): (&u16, &u64)| u64::from(*place) < PLACES);
        is_sound.then_some(Graves(pages))
    }
}

/// The place of a name in several parts. All replicas must agree on it, whatever they were built with, so it does not come from the
/// standard library. Source: Fowler, Noll and Vo's hash, FNV-1a, with 64 bits.
fn place<'n>(name: impl IntoIterator<Item = &'n str>) -> u16 {
    let bytes = name.into_iter().flat_map(|part| part.bytes().chain([0xFF]));
    let hash = bytes.fold(0xCBF2_9CE4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01B3)
    });
    ((hash ^ hash >> 32) % PLACES) as u16
}
