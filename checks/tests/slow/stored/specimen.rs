//! Builds values that together contain every variant of every enum within a type.
//!
//! A deserializer invents the data that the type's `Deserialize` asks for. `serde-reflection` works in the same way, but
//! it identifies a type by its bare name, and several stored types are called `Command` or `Chunk`.

use serde::de::value::{Error, U32Deserializer};
use serde::de::{
    self, DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, SeqAccess, VariantAccess, Visitor,
};
use std::any::type_name;
use std::collections::{BTreeSet, VecDeque};

/// Values of `T` that contain every variant. Options are `Some`, collections have one element, and neighbouring fields differ.
///
/// # Panics
/// If `T` rejects the invented data.
pub(crate) fn specimens<T: DeserializeOwned>() -> Vec<T> {
    let mut source = Source { pending: VecDeque::from([Vec::new()]), ..Source::default() };
    let mut values = Vec::new();
    while let Some(choices) = source.pending.pop_front() {
        (source.choices, source.enums, source.count) = (choices, 0, 0);
        values.push(T::deserialize(&mut source).expect("expected the type to accept the invented data"));
    }
    values
}

#[derive(Default)]
struct Source {
    /// The variant of each enum of the current value, in the order in which they are met. Further enums get their first.
    choices: Vec<u32>,
    /// How many enums the current value has asked for.
    enums: usize,
    /// How many primitives the current value has asked for.
    count: u8,
    /// The enums whose variants are all covered by past or pending values.
    covered: BTreeSet<&'static str>,
    /// The choices of the values that are still to be built.
    pending: VecDeque<Vec<u32>>,
}

impl Source {
    fn number(&mut self) -> u8 {
        self.count += 1;
        self.count
    }
}

/// Each integer is too large for a narrower type, and each signed one is negative.
macro_rules! integers {
    ($($deserialize:ident => $visit:ident($base:expr),)*) => {$(
        fn $deserialize<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            visitor.$visit(($base + i64::from(self.number())).try_into().map_err(de::Error::custom)?)
        }
    )*};
}

impl<'de> Deserializer<'de> for &mut Source {
    type Error = Error;

    integers! {
        deserialize_u8 => visit_u8(128),
        deserialize_u16 => visit_u16(1_000),
        deserialize_u32 => visit_u32(100_000),
        deserialize_u64 => visit_u64(10_000_000_000),
        deserialize_i32 => visit_i32(-100_000),
    }

    serde::forward_to_deserialize_any! {
        i8 i16 i64 i128 u128 f32 f64 char bytes unit_struct identifier ignored_any
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(de::Error::custom(format!("no specimen of {} can be invented", type_name::<V::Value>())))
    }

    fn is_human_readable(&self) -> bool {
        false
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_bool(self.number() % 2 == 1)
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_string(visitor)
    }

    /// Each string is a valid path of the lock service.
    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_string(format!("/s{}", self.number()))
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_tuple(1, visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_map(Elements { source: self, left: 1 })
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, left: usize, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(Elements { source: self, left })
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_tuple(length, visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        fields: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_tuple(fields.len(), visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        variants: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        if self.covered.insert(type_name::<V::Value>()) {
            let others = (1..variants.len() as u32).map(|variant| [&self.choices[..], &[variant]].concat());
            self.pending.extend(others);
        }
        if self.enums == self.choices.len() {
            self.choices.push(0);
        }
        visitor.visit_enum(self)
    }
}

impl<'de> EnumAccess<'de> for &mut Source {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), Error> {
        let variant = self.choices[self.enums];
        self.enums += 1;
        Ok((seed.deserialize(U32Deserializer::new(variant))?, self))
    }
}

impl<'de> VariantAccess<'de> for &mut Source {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_tuple(length, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, fields: &[&str], visitor: V) -> Result<V::Value, Error> {
        self.deserialize_tuple(fields.len(), visitor)
    }
}

/// The rest of a sequence or a map.
struct Elements<'a> {
    source: &'a mut Source,
    left: usize,
}

impl<'de> SeqAccess<'de> for Elements<'_> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        let Some(left) = self.left.checked_sub(1) else { return Ok(None) };
        self.left = left;
        seed.deserialize(&mut *self.source).map(Some)
    }
}

impl<'de> de::MapAccess<'de> for Elements<'_> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        self.next_element_seed(seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(&mut *self.source)
    }
}

#[test]
fn specimens_have_every_variant_and_different_neighbours() {
    let values = specimens::<Result<(bool, bool), Result<Vec<u8>, Option<String>>>>();
    assert_eq!(values, [Ok((true, false)), Err(Ok(vec![129])), Err(Err(Some("/s1".to_owned())))]);
}
