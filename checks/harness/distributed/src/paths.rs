//! Sorted lists of paths of one length, front-coded: each path is the number of elements that it shares with the path
//! before it, followed by its other elements. Neighbours differ only near their ends, so a path takes a few bytes.
//!
//! The frontier's paths are all that a distributed search keeps in order to rebuild states and runs.

/// A number below this takes one byte. Any other takes this byte and four more.
const WIDE: u8 = u8::MAX;

#[inline(always)]
pub(crate) fn put(bytes: &mut Vec<u8>, number: u32) {
    if number < WIDE.into() {
        bytes.push(number as u8);
    } else {
        bytes.push(WIDE);
        bytes.extend(number.to_le_bytes());
    }
}

#[inline(always)]
pub(crate) fn get(bytes: &mut &[u8]) -> Option<u32> {
    let number;
    (number, *bytes) = match **bytes {
        [WIDE, a, b, c, d, ref rest @ ..] => (u32::from_le_bytes([a, b, c, d]), rest),
        [small, ref rest @ ..] => (small.into(), rest),
        [] => return None,
    };
    Some(number)
}

/// Appends `parent` followed by `action`. The first `shared` elements are those of the last path in `list`, if any.
#[inline]
pub(crate) fn push(list: &mut Vec<u8>, shared: usize, parent: &[u32], action: u32) {
    let shared = if list.is_empty() { 0 } else { shared };
    put(list, shared as u32);
    for number in &parent[shared..] {
        put(list, *number);
    }
    put(list, action);
}

/// Reads a list of paths, or several lists that were concatenated.
pub(crate) struct Reader<'a> {
    rest: &'a [u8],
    path: Vec<u32>,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(list: &'a [u8], length: usize) -> Self {
        Reader { rest: list, path: vec![0; length] }
    }

    /// The number of elements that the next path shares with the one before it, and that path.
    #[inline]
    pub(crate) fn next(&mut self) -> Option<(usize, &[u32])> {
        let shared = get(&mut self.rest)? as usize;
        for number in &mut self.path[shared..] {
            *number = get(&mut self.rest)?;
        }
        Some((shared, &self.path))
    }

    /// The paths at these ascending indices.
    pub(crate) fn select(mut self, indices: &[u32]) -> Vec<Vec<u32>> {
        let (mut paths, mut read) = (Vec::new(), 0);
        for index in indices {
            while read <= *index {
                self.next();
                read += 1;
            }
            paths.push(self.path.clone());
        }
        paths
    }
}
