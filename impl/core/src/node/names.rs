//! A list of child names, packed into one buffer.

use serde::{Deserialize, Serialize};
use std::{fmt, iter};

/// A list of names that are packed into one buffer, instead of being allocated one by one.
///
/// ```
/// use quorate_core::node::Names;
///
/// let names = Names::from_iter(["a", "bc"]);
/// assert!(names.iter().eq(["a", "bc"]));
/// assert_eq!(names.as_bytes(), b"\0\0\0\x02\0\0\0\x01a\0\0\0\x02bc");
/// ```
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "Vec<String>", into = "Vec<String>")]
pub struct Names(Box<[u8]>);

impl Names {
    /// The list in ZooKeeper's wire encoding: the count, and then each name prefixed by its length. Numbers
    /// are big-endian `u32`s.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// The names, in order.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        let mut rest = &self.0[size_of::<u32>()..];
        iter::from_fn(move || {
            let (length, after_length) = rest.split_first_chunk()?;
            let (name, after_name) = after_length.split_at(u32::from_be_bytes(*length) as usize);
            rest = after_name;
            str::from_utf8(name).ok()
        })
    }
}

impl<'a> FromIterator<&'a str> for Names {
    fn from_iter<I: IntoIterator<Item = &'a str>>(names: I) -> Names {
        // Collect the names first, so that the buffer can be allocated with its exact size.
        let names = Vec::from_iter(names);
        let name_bytes: usize = names.iter().map(|name| size_of::<u32>() + name.len()).sum();

        let mut bytes = Vec::with_capacity(size_of::<u32>() + name_bytes);
        bytes.extend_from_slice(&(names.len() as u32).to_be_bytes());
        for name in names {
            bytes.extend_from_slice(&(name.len() as u32).to_be_bytes());
            bytes.extend_from_slice(name.as_bytes());
        }
        Names(bytes.into())
    }
}

impl From<Vec<String>> for Names {
    fn from(names: Vec<String>) -> Names {
        names.iter().map(String::as_str).collect()
    }
}

impl From<Names> for Vec<String> {
    fn from(names: Names) -> Vec<String> {
        names.iter().map(str::to_owned).collect()
    }
}

impl fmt::Debug for Names {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}
