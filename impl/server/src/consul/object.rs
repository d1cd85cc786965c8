//! JSON objects that borrow their values, keep the order of their fields, and need no struct for each of Consul's many shapes.

use serde::ser::{Serialize, SerializeMap, Serializer};

pub(super) struct Object<F>(F);

pub(super) trait Fields {
    fn write<M: SerializeMap>(&self, map: &mut M) -> Result<(), M::Error>;
}

/// The earlier fields, and one more.
pub(super) struct Then<F, V> {
    earlier: F,
    name: &'static str,
    value: Option<V>,
}

pub(super) fn object() -> Object<()> {
    Object(())
}

impl<F> Object<F> {
    pub(super) fn with<V>(self, name: &'static str, value: V) -> Object<Then<F, V>> {
        self.optional(name, Some(value))
    }

    /// Omits the field if it has no value.
    pub(super) fn optional<V>(self, name: &'static str, value: Option<V>) -> Object<Then<F, V>> {
        Object(Then { earlier: self.0, name, value })
    }
}

impl Fields for () {
    fn write<M: SerializeMap>(&self, _: &mut M) -> Result<(), M::Error> {
        Ok(())
    }
}

impl<F: Fields, V: Serialize> Fields for Then<F, V> {
    fn write<M: SerializeMap>(&self, map: &mut M) -> Result<(), M::Error> {
        self.earlier.write(map)?;
        match &self.value {
            Some(value) => map.serialize_entry(self.name, value),
            None => Ok(()),
        }
    }
}

impl<F: Fields> Serialize for Object<F> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        self.0.write(&mut map)?;
        map.end()
    }
}

/// The items of an iterator, as a list.
pub(super) struct List<I>(pub(super) I);

impl<I: Iterator<Item: Serialize> + Clone> Serialize for List<I> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.clone())
    }
}

/// The pairs of an iterator, as an object.
pub(super) struct Map<I>(pub(super) I);

impl<K: Serialize, V: Serialize, I: Iterator<Item = (K, V)> + Clone> Serialize for Map<I> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.clone())
    }
}
