//! The commands that the benches submit, and their number.

use quorate_core::batch::Batch;

/// The numbers of commands that a client keeps in flight.
pub(crate) const WINDOWS: [usize; 3] = [1, 64, 256];

const COMMAND_BYTES: usize = 100;

/// A command whose bytes are copied whenever a protocol clones its entry.
pub(crate) fn owned() -> Vec<u8> {
    vec![7; COMMAND_BYTES]
}

/// A command whose bytes are reference-counted.
pub(crate) fn shared() -> Batch<u8> {
    owned().into()
}

/// The number of entries in one run, which takes about 50 ms.
pub(crate) fn entries(window: usize) -> usize {
    if window == 1 { 50_000 } else { 200_000 }
}
