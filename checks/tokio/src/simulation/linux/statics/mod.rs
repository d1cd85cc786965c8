//! Gives each start of each host its own statics, by swapping them when the turn passes to another process.
//!
//! `initial` has their values from before `main`, and `symbols` finds those that are swapped. Only the thread
//! whose turn it is may touch them, which `exclusion` ensures. `parked` keeps apart the waiters of
//! parking_lot's locks in statics.
//!
//! A thread that exceeds the `stall_limit` cannot give its statics back, so it ends the test program.

#![allow(unsafe_code, reason = "overwrites the program's statics, if it has asked for that")]

pub(super) mod exclusion;
mod initial;
mod parked;
mod symbols;

pub(super) use initial::{Probe, save_initial};

use crate::simulation::features::list;
use crate::simulation::run::Owner;
use parked::Parked;
use std::collections::BTreeMap;
use std::ops::Range;
use std::ptr::with_exposed_provenance_mut;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

struct Layout {
    /// The addresses of the swapped statics, in order.
    ranges: Vec<Range<usize>>,
    /// The bytes of all ranges before `main`.
    initial: Vec<u8>,
}

struct Copies {
    /// Whose statics are in place.
    current: Owner,
    saved: BTreeMap<Owner, Vec<u8>>,
    parked: Vec<(Owner, Parked)>,
}

static LAYOUT: OnceLock<Layout> = OnceLock::new();

fn copies() -> MutexGuard<'static, Copies> {
    static COPIES: Mutex<Copies> =
        Mutex::new(Copies { current: None, saved: BTreeMap::new(), parked: Vec::new() });
    COPIES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Finds the statics, and tests the swap. The caller must have [excluded](exclusion::exclude) all other
/// threads.
pub(super) fn prepare() -> Result<(), String> {
    let saved =
        initial::saved().ok_or("`fresh_statics` could not save the statics before `main` in this build")?;
    let statics = symbols::swapped_statics(|range| saved.bytes(range).is_some())?;

    let of_allocator = Vec::from_iter(statics.iter().filter(|symbol| saved.is_of_allocator(&symbol.range)));
    if !of_allocator.is_empty() {
        return Err(format!(
            "`fresh_statics` would swap the state of the global allocator, in {}: hosts share the heap, so give this \
             test program the system's allocator, or one that is written in C",
            list(of_allocator.iter().map(|symbol| &symbol.name))
        ));
    }

    let mut ranges: Vec<Range<usize>> = Vec::new();
    for symbol in statics {
        match ranges.last_mut().filter(|last| last.end >= symbol.range.start) {
            Some(last) => last.end = last.end.max(symbol.range.end),
            None => ranges.push(symbol.range),
        }
    }
    let bytes =
        ranges.iter().map(|range| saved.bytes(range).expect("expected adjacent statics in one segment"));
    let initial = Vec::from_iter(bytes).concat();
    LAYOUT.get_or_init(|| Layout { ranges, initial });
    test_swap(saved.probe)
}

/// A static without a symbol would stay shared in silence.
fn test_swap(probe: Probe) -> Result<(), String> {
    let counts = [None, Some((0, 1)), None, Some((0, 1))].map(|owner| {
        switch_to(owner);
        probe()
    });
    end_run();

    if counts[0] == counts[1] && counts[2] == counts[3] && counts[0] != counts[2] {
        return Ok(());
    }
    Err("`fresh_statics` finds no symbols of the test program's own statics: the program must not be stripped of local \
         symbols, nor have the name of a crate whose statics stay shared, such as `quorate` or `tracing`"
        .to_owned())
}

/// Whether each process has its own memory at this address.
pub(super) fn is_swapped(address: usize) -> bool {
    let Some(Layout { ranges, .. }) = LAYOUT.get() else { return false };
    ranges
        .get(ranges.partition_point(|range| range.end <= address))
        .is_some_and(|range| range.start <= address)
}

/// Puts the statics of `next` in place. No other thread may be awake.
pub(super) fn switch_to(next: Owner) {
    let Some(layout) = LAYOUT.get() else { return };
    let mut copies = copies();
    let previous = std::mem::replace(&mut copies.current, next);
    if previous == next {
        return;
    }

    let incoming = copies.saved.remove(&next);
    let incoming = incoming.as_ref().unwrap_or(&layout.initial);
    let mut outgoing = vec![0; incoming.len()];
    let mut offset = 0;
    for range in &layout.ranges {
        let memory = with_exposed_provenance_mut::<u8>(range.start);
        let length = range.end - range.start;
        // SAFETY: the range is writable, and both buffers are as long as all ranges together. Each thread
        // finds its own values again when it continues, and the user has promised that it has no reference to
        // any others.
        unsafe {
            memory.copy_to_nonoverlapping(outgoing.as_mut_ptr().add(offset), length);
            memory.copy_from_nonoverlapping(incoming.as_ptr().add(offset), length);
        }
        offset += length;
    }
    copies.saved.insert(previous, outgoing);

    for (owner, parked) in &mut copies.parked {
        if *owner == previous {
            parked.hide(is_swapped);
        } else if *owner == next {
            parked.reveal();
        }
    }
}

/// Calls `wait`, in which the running thread waits on the futex at `address`.
pub(super) fn during_wait<T>(address: usize, wait: impl FnOnce() -> T) -> T {
    let Some(parked) = LAYOUT.get().and_then(|_| Parked::at(address)) else { return wait() };
    let owner = copies().current;
    copies().parked.push((owner, parked));

    let result = wait();
    copies().parked.retain(|(_, parked)| parked.futex != address);
    result
}

/// Gives the test its statics back. What those of the hosts own is never freed.
pub(super) fn end_run() {
    switch_to(None);
    let mut copies = copies();
    copies.saved.clear();
    copies.parked.clear();
}
