//! `QUORATE_SEED`, which gives every random check other runs.

use std::cell::Cell;
use std::ops::Range;

thread_local! {
    /// What stands in for the variable while an exported test runs.
    static PINNED: Cell<Option<Option<u64>>> = const { Cell::new(None) };
}

/// The value of the variable, if it is set.
///
/// # Errors
/// If it is no seed.
pub(crate) fn from_environment() -> Result<Option<u64>, String> {
    let Some(text) = std::env::var_os("QUORATE_SEED") else { return Ok(None) };
    match text.to_str().and_then(|text| text.parse().ok()) {
        Some(seed) => Ok(Some(seed)),
        None => Err(format!("QUORATE_SEED expects an integer from 0 to {}, got {text:?}", u64::MAX)),
    }
}

/// The seed that replaces a check's own.
///
/// # Panics
/// If the variable is no seed.
pub(crate) fn requested() -> Option<u64> {
    PINNED.get().unwrap_or_else(|| from_environment().unwrap_or_else(|problem| panic!("{problem}")))
}

/// As many seeds as `own`, from the requested one on. A range that would overflow ends at the last seed instead.
pub(crate) fn range(own: &Range<u64>) -> Range<u64> {
    let Some(seed) = requested() else { return own.clone() };
    let count = own.end.saturating_sub(own.start);
    let start = seed.min(u64::MAX - count);
    start..start + count
}

/// Replaces the variable on this thread, until it is dropped.
pub(crate) struct Pinned(Option<Option<u64>>);

impl Pinned {
    /// With `None`, every check keeps its own seeds.
    pub(crate) fn to(seed: Option<u64>) -> Pinned {
        Pinned(PINNED.replace(Some(seed)))
    }
}

impl Drop for Pinned {
    fn drop(&mut self) {
        PINNED.set(self.0);
    }
}
