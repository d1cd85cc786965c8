//! Reads JSON bodies. A field's name may have any letter case and underscores, and a missing or null field has its type's zero value.

use super::duration;
use super::reply::Reply;
use quorate_core::balance::catalog::{Name, Pairs};
use serde_json::Value;

pub(super) fn invalid(why: impl std::fmt::Display) -> Reply {
    Reply::text(400, format!("Request decode failed: {why}"))
}

pub(super) fn parse(body: &[u8]) -> Result<Value, Reply> {
    serde_json::from_slice(body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body)).map_err(invalid)
}

/// A value, with the name of its field.
#[derive(Clone, Copy)]
pub(super) struct Input<'v>(&'v str, pub(super) &'v Value);

fn is_named(key: &str, name: &str) -> bool {
    let letters = key.bytes().filter(|byte| *byte != b'_').map(|byte| byte.to_ascii_lowercase());
    letters.eq(name.bytes().map(|byte| byte.to_ascii_lowercase()))
}

impl<'v> Input<'v> {
    pub(super) fn body(value: &'v Value) -> Input<'v> {
        Input("the body", value)
    }

    fn expect<T: Default>(self, what: &str, found: Option<T>) -> Result<T, Reply> {
        let Input(name, value) = self;
        let found = found.or_else(|| value.is_null().then(T::default));
        found.ok_or_else(|| invalid(format!("expected {what} for {name}, got {:.60}", value.to_string())))
    }

    /// Whether the value holds only zero values.
    pub(super) fn is_empty(self) -> bool {
        match self.1 {
            Value::Array(items) => items.is_empty(),
            Value::Object(fields) => fields.values().all(|value| Input::body(value).is_empty()),
            other => other.is_null() || *other == false || *other == 0 || *other == "",
        }
    }

    /// The value, unless it is missing.
    pub(super) fn given(self) -> Option<Input<'v>> {
        (!self.1.is_null()).then_some(self)
    }

    pub(super) fn entries(self) -> Result<impl Iterator<Item = (&'v str, Input<'v>)>, Reply> {
        let fields = self.expect("an object", self.1.as_object().map(Some))?;
        Ok(fields.into_iter().flatten().map(|(key, value)| (key.as_str(), Input(key, value))))
    }

    pub(super) fn items(self) -> Result<impl Iterator<Item = Input<'v>>, Reply> {
        let items = self.expect("a list", self.1.as_array().map(Vec::as_slice))?;
        Ok(items.iter().map(move |item| Input(self.0, item)))
    }

    pub(super) fn field(self, name: &'static str) -> Result<Input<'v>, Reply> {
        let found =
            self.entries()?.filter(|(key, _)| is_named(key, name)).find_map(|(_, value)| value.given());
        Ok(found.unwrap_or(Input(name, &Value::Null)))
    }

    /// Fails for a field that has a value, and none of these names, which are separated by spaces.
    pub(super) fn only(self, names: &str) -> Result<(), Reply> {
        let is_known = |key| names.split(' ').any(|name| is_named(key, name));
        match self.entries()?.find(|(key, value)| !value.is_empty() && !is_known(key)) {
            Some((key, _)) => Err(invalid(format!("json: unknown field {key:?}"))),
            None => Ok(()),
        }
    }

    pub(super) fn as_text(self) -> Result<Name, Reply> {
        self.expect("a string", self.1.as_str().map(Name::from))
    }

    pub(super) fn text(self, name: &'static str) -> Result<Name, Reply> {
        self.field(name)?.as_text()
    }

    /// The text of a field, or `default` if it is empty.
    pub(super) fn text_or(self, name: &'static str, default: &str) -> Result<Name, Reply> {
        self.text(name).map(|text| if text.is_empty() { default.into() } else { text })
    }

    pub(super) fn texts(self, name: &'static str) -> Result<Vec<Name>, Reply> {
        self.field(name)?.items()?.map(Input::as_text).collect()
    }

    pub(super) fn pairs(self, name: &'static str) -> Result<Pairs, Reply> {
        self.field(name)?.entries()?.map(|(key, value)| Ok((key.into(), value.as_text()?))).collect()
    }

    pub(super) fn flag(self, name: &'static str) -> Result<bool, Reply> {
        self.field(name).and_then(|field| field.expect("true or false", field.1.as_bool()))
    }

    pub(super) fn number<T: TryFrom<i128> + Default>(self, name: &'static str) -> Result<T, Reply> {
        let what = match size_of::<T>() {
            1 => "an integer from 0 to 255",
            2 => "an integer from 0 to 65535",
            _ => "an integer of 64 bits",
        };
        let field = self.field(name)?;
        field.expect(what, field.1.as_number().and_then(|number| number.as_i128()?.try_into().ok()))
    }

    /// A duration in nanoseconds, from a text or a number. A negative one counts as 0.
    pub(super) fn as_ns(self) -> Result<u64, Reply> {
        match self.1.as_str() {
            Some("") => Ok(0),
            Some(text) => duration::parse(text).map(|ns| ns.max(0) as u64).map_err(invalid),
            None => {
                self.expect("a duration such as \"10s\"", self.1.as_f64().map(|ns| (ns as i64).max(0) as u64))
            }
        }
    }

    pub(super) fn ms(self, name: &'static str) -> Result<u64, Reply> {
        match self.field(name)?.as_ns()? {
            ns @ 1..duration::MS => {
                Err(invalid(format!("{name} is {ns} nanoseconds; write a duration such as \"10s\"")))
            }
            ns => Ok(ns.div_ceil(duration::MS)),
        }
    }
}
