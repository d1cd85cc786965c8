//! The program's writable memory as it was before `main`.

use crate::simulation::linux::real::for_each_writable_segment;
use std::hint::black_box;
use std::ops::Range;
use std::ptr::with_exposed_provenance;
use std::sync::OnceLock;

/// The allocator is tried with a block of each power of two below this one.
const SIZE_CLASSES: usize = 23;

/// Increments two statics of the test program, and returns their earlier values.
pub(crate) type Probe = fn() -> [u64; 2];

pub(super) struct Initial {
    pub(super) probe: Probe,
    before_allocating: Snapshot,
    after_allocating: Snapshot,
}

/// The start and the bytes of each segment. Linkers make one or two, and a third for large data.
struct Snapshot([(usize, &'static [u8]); 8]);

static INITIAL: OnceLock<Initial> = OnceLock::new();

impl Snapshot {
    /// It bypasses the global allocator, whose state it must not change.
    fn take() -> Snapshot {
        let mut snapshot = Snapshot(Default::default());
        let mut entries = snapshot.0.iter_mut();
        for_each_writable_segment(&mut |segment| {
            // SAFETY: the segment is mapped, and the copy has its length and is never freed.
            let bytes = unsafe {
                let copy = libc::malloc(segment.len()).cast::<u8>();
                assert!(!copy.is_null(), "expected memory for a copy of the statics");
                copy.copy_from(with_exposed_provenance(segment.start), segment.len());
                std::slice::from_raw_parts(copy, segment.len())
            };
            *entries.next().expect("expected at most 8 writable segments") = (segment.start, bytes);
        });
        snapshot
    }

    fn bytes(&self, range: &Range<usize>) -> Option<&[u8]> {
        self.0
            .iter()
            .find_map(|(start, bytes)| bytes.get(range.start.checked_sub(*start)?..range.end - start))
    }
}

impl Initial {
    /// `None` unless the addresses are writable.
    pub(super) fn bytes(&self, range: &Range<usize>) -> Option<&[u8]> {
        self.before_allocating.bytes(range)
    }

    /// Whether allocating memory changes these addresses.
    pub(super) fn is_of_allocator(&self, range: &Range<usize>) -> bool {
        self.bytes(range) != self.after_allocating.bytes(range)
    }
}

/// Must be called just before `main`.
pub(crate) fn save_initial(probe: Probe) {
    let before_allocating = Snapshot::take();
    let blocks: [Vec<u8>; SIZE_CLASSES] =
        black_box(std::array::from_fn(|class| Vec::with_capacity(1 << class)));
    INITIAL.get_or_init(|| Initial { probe, before_allocating, after_allocating: Snapshot::take() });
    drop(blocks);
}

pub(super) fn saved() -> Option<&'static Initial> {
    INITIAL.get()
}
