//! A reference-counted service instance, with an inline copy of its tags for fast access.

use super::message::Instance;
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use std::{borrow::Cow, fmt, ops::Deref, sync::Arc};

/// The maximum size of the packed tags, in bytes. Up to 23 bytes are stored inline; longer tags cost one cache miss.
const PACKED: usize = 256;

/// A shared [`Instance`]. It dereferences to the instance, and is printed and serialised as one. Create it
/// with `into()`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "Arc<Instance>", into = "Arc<Instance>")]
pub struct Description {
    instance: Arc<Instance>,
    /// The instance's tags in one string, each followed by a comma; `None` if the tags are too long or
    /// contain a comma. Every health change reads the tags. In a large registry, reading them from the
    /// instance instead costs up to three dependent cache misses.
    packed: Option<SmolStr>,
}

impl Description {
    /// The first byte of the packed tags. Callers read it to prefetch the tags into the CPU cache.
    pub(super) fn first_byte(&self) -> Option<u8> {
        self.packed.as_ref()?.bytes().next()
    }

    /// The sorted tags, read from the packed copy if there is one.
    pub(super) fn sorted_tags(&self) -> Cow<'_, [SmolStr]> {
        match &self.packed {
            Some(packed) => packed.split_terminator(',').map(SmolStr::new).collect(),
            None => self.instance.tags.iter().as_slice().into(),
        }
    }
}

impl From<Arc<Instance>> for Description {
    fn from(instance: Arc<Instance>) -> Self {
        let tags = || instance.tags.iter().map(SmolStr::as_str);
        let fits =
            tags().map(|tag| tag.len() + 1).sum::<usize>() <= PACKED && !tags().any(|tag| tag.contains(','));
        let packed = fits.then(|| tags().flat_map(|tag| [tag, ","]).collect());
        Description { instance, packed }
    }
}

impl From<Instance> for Description {
    fn from(instance: Instance) -> Self {
        Arc::new(instance).into()
    }
}

impl From<Description> for Arc<Instance> {
    fn from(description: Description) -> Self {
        description.instance
    }
}

impl Deref for Description {
    type Target = Instance;

    fn deref(&self) -> &Instance {
        &self.instance
    }
}

impl fmt::Debug for Description {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.instance.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::{super::message::Name, *};

    #[test]
    fn sorted_tags_match_the_instance_whether_packed_or_not() {
        let words =
            ["", ",", "a", "a,b", "ü", &"x".repeat(20), &"y".repeat(22), &"z".repeat(24), &"w".repeat(230)];
        for chosen in 0..1 << words.len() {
            let tags = words.iter().enumerate().filter(|(at, _)| chosen >> at & 1 == 1);
            let bare = Instance::new(Name::new("web", "1"), "host", 80);
            let description = Description::from(tags.fold(bare, |instance, (_, tag)| instance.tag(tag)));
            assert_eq!(description.sorted_tags(), description.tags.iter().as_slice());
        }
    }
}
