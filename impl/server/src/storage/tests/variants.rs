//! Finds out which variants of which enums an encoded value holds, and which others its types have. It needs no access to those types.

use postcard::{DeserializerError, UnexpectedEnd, de_flavors::Slice};
use serde::de::{self, Deserialize, DeserializeSeed, Deserializer, IntoDeserializer, Visitor};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;

type Error = DeserializerError<UnexpectedEnd, Infallible>;
type Names = &'static [&'static str];

/// For each enum that was met, with all its variants: the indexes of those that were met.
#[derive(Default)]
pub(super) struct Variants(BTreeMap<(&'static str, Names), BTreeSet<usize>>);

impl Variants {
    pub(super) fn note<'de, T: Deserialize<'de>>(&mut self, bytes: &'de [u8]) {
        T::deserialize(&mut Spy { input: postcard::Deserializer::from_bytes(bytes), variants: self })
            .unwrap();
    }

    pub(super) fn missing(&self) -> Vec<String> {
        let mut missing = Vec::new();
        for ((name, variants), met) in &self.0 {
            let others = variants.iter().enumerate().filter(|(index, _)| !met.contains(index));
            missing.extend(others.map(|(_, variant)| format!("{name}::{variant}")));
        }
        missing
    }
}

/// Decodes postcard's compound types itself, and leaves the others to postcard.
struct Spy<'v, 'de> {
    input: postcard::Deserializer<'de, Slice<'de>>,
    variants: &'v mut Variants,
}

/// With the number of elements that are left, or the index of a variant.
struct Within<'s, 'v, 'de>(&'s mut Spy<'v, 'de>, usize);

macro_rules! leave_to_postcard {
    ($($method:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.input.$method(visitor)
        }
    )*};
}

impl<'de> Deserializer<'de> for &mut Spy<'_, 'de> {
    type Error = Error;

    leave_to_postcard! {
        deserialize_any deserialize_bool deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_i32 deserialize_i64
        deserialize_str deserialize_string deserialize_bytes deserialize_byte_buf deserialize_unit
    }

    // No stored type has these; postcard refuses them.
    serde::forward_to_deserialize_any! { i8 i16 f32 f64 char unit_struct tuple_struct identifier ignored_any }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if bool::deserialize(&mut self.input)? { visitor.visit_some(self) } else { visitor.visit_none() }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(Within(self, length))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        fields: Names,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_tuple(fields.len(), visitor)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let length = usize::deserialize(&mut self.input)?;
        self.deserialize_tuple(length, visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let length = usize::deserialize(&mut self.input)?;
        visitor.visit_map(Within(self, length))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: Names,
        visitor: V,
    ) -> Result<V::Value, Error> {
        let index = usize::deserialize(&mut self.input)?;
        self.variants.0.entry((name, variants)).or_default().insert(index);
        visitor.visit_enum(Within(self, index))
    }
}

impl<'de> de::SeqAccess<'de> for Within<'_, '_, 'de> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        let Some(left) = self.1.checked_sub(1) else { return Ok(None) };
        self.1 = left;
        seed.deserialize(&mut *self.0).map(Some)
    }
}

impl<'de> de::MapAccess<'de> for Within<'_, '_, 'de> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        de::SeqAccess::next_element_seed(self, seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(&mut *self.0)
    }
}

impl<'de> de::EnumAccess<'de> for Within<'_, '_, 'de> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), Error> {
        Ok((seed.deserialize(IntoDeserializer::<Error>::into_deserializer(self.1 as u32))?, self))
    }
}

impl<'de> de::VariantAccess<'de> for Within<'_, '_, 'de> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self.0)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        self.0.deserialize_tuple(length, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, fields: Names, visitor: V) -> Result<V::Value, Error> {
        self.0.deserialize_tuple(fields.len(), visitor)
    }
}
