//! Captures any serde value as a type-erased tree.
//!
//! A state has hundreds of types, and serde instantiates each of them once per serializer. To keep compile times
//! down there is only one serializer, and it is minimal. Non-generic code converts its output to the trace formats.

use serde::ser::{self, Serialize, Serializer};
use std::fmt::Display;
use std::hash::{Hash, Hasher};
use std::mem::discriminant;

/// The maximum nesting depth that is captured. The limit keeps a very deep value, such as a long linked list,
/// from overflowing the stack. Each level becomes at most three levels of JSON, which stays within the trace
/// reader's limit.
pub(super) const LEVELS: usize = 300;

/// The reason why a value cannot be written to a trace.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
#[error("{0}")]
pub struct CaptureError(String);

impl ser::Error for Box<CaptureError> {
    fn custom<T: Display>(message: T) -> Self {
        Box::new(CaptureError(message.to_string()))
    }
}

/// A value in serde's data model. Source: <https://serde.rs/data-model.html>.
pub(super) enum Captured {
    Bool(bool),
    Signed(i128),
    Unsigned(u128),
    Single(f32),
    Double(f64),
    Text(String),
    Bytes(Vec<u8>),
    None,
    Unit,
    /// A variant without content.
    Tag(&'static str),
    /// A value that is nested deeper than [`LEVELS`].
    TooDeep,
    Whole(Whole),
}

impl Hash for Captured {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        discriminant(self).hash(hasher);
        match self {
            Captured::Bool(value) => value.hash(hasher),
            Captured::Signed(value) => value.hash(hasher),
            Captured::Unsigned(value) => value.hash(hasher),
            Captured::Single(value) => value.to_bits().hash(hasher),
            Captured::Double(value) => value.to_bits().hash(hasher),
            Captured::Text(text) => text.hash(hasher),
            Captured::Bytes(bytes) => bytes.hash(hasher),
            Captured::Tag(tag) => tag.hash(hasher),
            Captured::Whole(whole) => whole.hash(hasher),
            Captured::None | Captured::Unit | Captured::TooDeep => {}
        }
    }
}

/// A compound value.
#[derive(Hash)]
pub(super) struct Whole {
    pub(super) shape: Shape,
    /// The variant's name, if the value is an enum.
    pub(super) tag: Option<&'static str>,
    /// The field names, if the value is a struct. A map has an empty name for each key.
    pub(super) names: Vec<&'static str>,
    pub(super) parts: Vec<Captured>,
}

/// The kind of a compound value.
#[derive(Clone, Copy, Hash)]
pub(super) enum Shape {
    /// `Some`, with one inner value.
    Some,
    /// A newtype with this name, and one inner value.
    Newtype(&'static str),
    List,
    Tuple,
    /// Alternating keys and values.
    Map,
    Record,
}

/// Captures `value` as a type-erased tree.
pub(super) fn capture<T: Serialize + ?Sized>(value: &T) -> Result<Captured, CaptureError> {
    capture_by(&|writer| value.serialize(writer))
}

fn capture_by(write: &dyn Fn(&mut Writer) -> Done) -> Result<Captured, CaptureError> {
    let mut writer = Writer { open: Vec::new(), root: None };
    write(&mut writer).map_err(|error| *error)?;
    writer.root.ok_or_else(unbalanced)
}

/// The error for a `Serialize` implementation that ignored an error from a nested value, and continued.
fn unbalanced() -> CaptureError {
    CaptureError("a `Serialize` implementation left a compound value incomplete".to_owned())
}

/// The result of one serializer call. The error is boxed, so that the generated code that propagates it stays
/// small.
type Done = Result<(), Box<CaptureError>>;

struct Writer {
    /// The stack of unfinished compound values, outermost first.
    open: Vec<Whole>,
    root: Option<Captured>,
}

impl Writer {
    #[inline(never)]
    fn put(&mut self, value: Captured) -> Done {
        match self.open.last_mut() {
            Some(whole) => whole.parts.push(value),
            None => self.root = Some(value),
        }
        Ok(())
    }

    #[inline(never)]
    fn begin(&mut self, shape: Shape, tag: Option<&'static str>) -> &mut Self {
        self.open.push(Whole { shape, tag, names: Vec::new(), parts: Vec::new() });
        self
    }

    /// Begins a field or element of the current compound value. Returns `false` if it is nested too deeply to
    /// be captured.
    #[inline(never)]
    fn enters(&mut self, name: Option<&'static str>) -> bool {
        let is_shallow = self.open.len() < LEVELS;
        if let Some(whole) = self.open.last_mut() {
            whole.names.extend(name);
            whole.parts.extend((!is_shallow).then_some(Captured::TooDeep));
        }
        is_shallow
    }

    #[inline(never)]
    fn finish(&mut self) -> Done {
        let is_balanced = |whole: &Whole| match whole.shape {
            Shape::Some | Shape::Newtype(_) => whole.parts.len() == 1,
            Shape::List | Shape::Tuple => true,
            Shape::Map => whole.parts.len() == 2 * whole.names.len(),
            Shape::Record => whole.parts.len() == whole.names.len(),
        };
        let whole = self.open.pop().filter(is_balanced).ok_or_else(unbalanced)?;
        self.put(Captured::Whole(whole))
    }

    /// Captures a compound value that has exactly one inner value.
    fn wrap<T: Serialize + ?Sized>(&mut self, shape: Shape, tag: Option<&'static str>, part: &T) -> Done {
        if self.begin(shape, tag).enters(None) {
            match part.serialize(&mut *self) {
                Ok(()) => {}
                failed => return failed,
            }
        }
        self.finish()
    }
}

macro_rules! leaves {
    ($($method:ident: $type:ty => $variant:ident),* $(,)?) => {
        $(fn $method(self, value: $type) -> Done {
            self.put(Captured::$variant(value.into()))
        })*
    };
}

impl Serializer for &mut Writer {
    type Ok = ();
    type Error = Box<CaptureError>;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    leaves! {
        serialize_i8: i8 => Signed, serialize_i16: i16 => Signed, serialize_i32: i32 => Signed,
        serialize_i64: i64 => Signed, serialize_i128: i128 => Signed,
        serialize_u8: u8 => Unsigned, serialize_u16: u16 => Unsigned, serialize_u32: u32 => Unsigned,
        serialize_u64: u64 => Unsigned, serialize_u128: u128 => Unsigned,
        serialize_f32: f32 => Single, serialize_f64: f64 => Double, serialize_bool: bool => Bool,
        serialize_char: char => Text, serialize_str: &str => Text, serialize_bytes: &[u8] => Bytes,
    }

    fn serialize_none(self) -> Done {
        self.put(Captured::None)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Done {
        self.wrap(Shape::Some, None, value)
    }

    fn serialize_unit(self) -> Done {
        self.put(Captured::Unit)
    }

    fn serialize_unit_struct(self, _: &'static str) -> Done {
        self.put(Captured::Unit)
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, tag: &'static str) -> Done {
        self.put(Captured::Tag(tag))
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: &'static str, value: &T) -> Done {
        self.wrap(Shape::Newtype(name), None, value)
    }

    fn serialize_newtype_variant<T>(self, _: &'static str, _: u32, tag: &'static str, value: &T) -> Done
    where
        T: Serialize + ?Sized,
    {
        self.wrap(Shape::Newtype(""), Some(tag), value)
    }

    fn serialize_seq(self, _: Option<usize>) -> Begun<Self> {
        Ok(self.begin(Shape::List, None))
    }

    fn serialize_tuple(self, _: usize) -> Begun<Self> {
        Ok(self.begin(Shape::Tuple, None))
    }

    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Begun<Self> {
        Ok(self.begin(Shape::Tuple, None))
    }

    fn serialize_tuple_variant(self, _: &'static str, _: u32, tag: &'static str, _: usize) -> Begun<Self> {
        Ok(self.begin(Shape::Tuple, Some(tag)))
    }

    fn serialize_map(self, _: Option<usize>) -> Begun<Self> {
        Ok(self.begin(Shape::Map, None))
    }

    fn serialize_struct(self, _: &'static str, _: usize) -> Begun<Self> {
        Ok(self.begin(Shape::Record, None))
    }

    fn serialize_struct_variant(self, _: &'static str, _: u32, tag: &'static str, _: usize) -> Begun<Self> {
        Ok(self.begin(Shape::Record, Some(tag)))
    }

    // Plain loops compile faster than the folds that serde provides.
    fn collect_seq<I: IntoIterator<Item: Serialize>>(mut self, items: I) -> Done {
        self.begin(Shape::List, None);
        for item in items {
            ser::SerializeSeq::serialize_element(&mut self, &item)?;
        }
        self.finish()
    }

    fn collect_map<K: Serialize, V: Serialize, I: IntoIterator<Item = (K, V)>>(mut self, pairs: I) -> Done {
        self.begin(Shape::Map, None);
        for (key, value) in pairs {
            ser::SerializeMap::serialize_key(&mut self, &key)?;
            ser::SerializeMap::serialize_value(&mut self, &value)?;
        }
        self.finish()
    }
}

type Begun<W> = Result<W, Box<CaptureError>>;

macro_rules! parts {
    ($($kind:ident: $method:ident($($name:ident)?);)*) => {
        $(impl ser::$kind for &mut Writer {
            type Ok = ();
            type Error = Box<CaptureError>;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: &'static str,)? part: &T) -> Done {
                if self.enters(parts!(@name $($name)?)) { part.serialize(&mut **self) } else { Ok(()) }
            }

            fn end(self) -> Done {
                self.finish()
            }
        })*
    };
    (@name) => { None };
    (@name $name:ident) => { Some($name) };
}

parts! {
    SerializeSeq: serialize_element();
    SerializeTuple: serialize_element();
    SerializeTupleStruct: serialize_field();
    SerializeTupleVariant: serialize_field();
    SerializeStruct: serialize_field(name);
    SerializeStructVariant: serialize_field(name);
}

impl ser::SerializeMap for &mut Writer {
    type Ok = ();
    type Error = Box<CaptureError>;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Done {
        ser::SerializeStruct::serialize_field(self, "", key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Done {
        ser::SerializeSeq::serialize_element(self, value)
    }

    fn end(self) -> Done {
        self.finish()
    }
}

/// Serializes to the same JSON as the original value. Type names and variant indices are lost, but JSON does
/// not use them.
impl Serialize for Captured {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self {
            Captured::Bool(value) => to.serialize_bool(*value),
            Captured::Signed(number) => to.serialize_i128(*number),
            Captured::Unsigned(number) => to.serialize_u128(*number),
            Captured::Single(number) => to.serialize_f32(*number),
            Captured::Double(number) => to.serialize_f64(*number),
            Captured::Text(text) => to.serialize_str(text),
            Captured::Bytes(bytes) => to.serialize_bytes(bytes),
            Captured::None => to.serialize_none(),
            Captured::Unit => to.serialize_unit(),
            Captured::Tag(tag) => to.serialize_unit_variant("", 0, tag),
            Captured::TooDeep => Err(ser::Error::custom("the value is nested too deeply")),
            Captured::Whole(whole) => match whole.tag {
                Some(tag) => to.serialize_newtype_variant("", 0, tag, whole),
                None => whole.serialize(to),
            },
        }
    }
}

/// Serializes the fields or elements, without the variant's name.
impl Serialize for Whole {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self.shape {
            Shape::Some => to.serialize_some(&self.parts[0]),
            Shape::Newtype(name) => to.serialize_newtype_struct(name, &self.parts[0]),
            Shape::List | Shape::Tuple => to.collect_seq(&self.parts),
            Shape::Map => to.collect_map(self.parts.as_chunks().0.iter().map(|[key, value]| (key, value))),
            Shape::Record => to.collect_map(self.names.iter().zip(&self.parts)),
        }
    }
}

#[cfg(test)]
mod tests;
