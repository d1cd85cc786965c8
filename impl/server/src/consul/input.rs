//! Reads JSON bodies. A field's name may have any letter case and underscores, and a missing or null field has its type's zero value.

use super::duration;
use super::reply::{Reply, ensure};
use super::rounded;
use quorate_core::catalog::{Name, Pairs};
use serde_json::Value;

pub(super) const NO_PEERING: &str = "Cluster peering is not supported";

/// Fails unless a field, parameter or header names the only namespace or partition.
pub(super) fn require_default_tenant(name: &str, value: &str) -> Result<(), Reply> {
    ensure(
        value.is_empty() || value.eq_ignore_ascii_case("default"),
        400,
        format_args!("Only the default namespace and partition are supported, but {name} is {value:?}"),
    )
}

pub(super) fn invalid(reason: impl std::fmt::Display) -> Reply {
    Reply::text(400, format!("Request decode failed: {reason}"))
}

pub(super) fn parse(body: &[u8]) -> Result<Value, Reply> {
    let without_bom = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    serde_json::from_slice(without_bom).map_err(invalid)
}

/// A value, with the name of its field.
#[derive(Clone, Copy)]
pub(super) struct Input<'v> {
    name: &'v str,
    value: &'v Value,
}

/// Whether a JSON key is this name, apart from letter case and underscores.
pub(super) fn is_named(key: &str, name: &str) -> bool {
    let letters = key.bytes().filter(|byte| *byte != b'_').map(|byte| byte.to_ascii_lowercase());
    letters.eq(name.bytes().map(|byte| byte.to_ascii_lowercase()))
}

impl<'v> Input<'v> {
    pub(super) fn body(value: &'v Value) -> Input<'v> {
        Input { name: "the body", value }
    }

    /// Unwraps a conversion of this value. If that has failed, null gives the zero value, and anything else an error.
    fn expect<T: Default>(self, expected: &str, converted: Option<T>) -> Result<T, Reply> {
        let Input { name, value } = self;
        match converted {
            Some(converted) => Ok(converted),
            None if value.is_null() => Ok(T::default()),
            None => Err(invalid(format!("expected {expected} for {name}, got {:.60}", value.to_string()))),
        }
    }

    /// Whether the value holds only zero values.
    pub(super) fn is_empty(self) -> bool {
        match self.value {
            Value::Array(items) => items.is_empty(),
            Value::Object(fields) => fields.values().all(|value| Input::body(value).is_empty()),
            other => other.is_null() || *other == false || *other == 0 || *other == "",
        }
    }

    /// The value, unless it is missing.
    pub(super) fn given(self) -> Option<Input<'v>> {
        (!self.value.is_null()).then_some(self)
    }

    /// The fields of an object. Null has none.
    pub(super) fn entries(self) -> Result<impl Iterator<Item = (&'v str, Input<'v>)>, Reply> {
        let fields = self.expect("an object", self.value.as_object().map(Some))?;
        Ok(fields.into_iter().flatten().map(|(name, value)| (name.as_str(), Input { name, value })))
    }

    /// The items of a list. Null has none.
    pub(super) fn items(self) -> Result<impl Iterator<Item = Input<'v>>, Reply> {
        let items = self.expect("a list", self.value.as_array().map(Vec::as_slice))?;
        Ok(items.iter().map(move |value| Input { name: self.name, value }))
    }

    /// The first field with this name that is not null, or else null.
    pub(super) fn field(self, name: &'static str) -> Result<Input<'v>, Reply> {
        for (key, field) in self.entries()? {
            if is_named(key, name) && !field.value.is_null() {
                return Ok(field);
            }
        }
        Ok(Input { name, value: &Value::Null })
    }

    /// Fails for a field that has a value, and none of these names, which are separated by spaces.
    pub(super) fn deny_unknown_fields(self, names: &str) -> Result<(), Reply> {
        let is_known = |key| names.split(' ').any(|name| is_named(key, name));
        match self.entries()?.find(|(key, value)| !value.is_empty() && !is_known(key)) {
            Some((key, _)) => Err(invalid(format!("json: unknown field {key:?}"))),
            None => Ok(()),
        }
    }

    /// Fails if one of these fields, which are separated by spaces, has a value.
    pub(super) fn deny_fields(self, names: &'static str, reason: &str) -> Result<(), Reply> {
        for name in names.split(' ') {
            ensure(self.field(name)?.is_empty(), 400, format_args!("{reason}, but {name} is set"))?;
        }
        Ok(())
    }

    /// Fails for a record of another namespace, partition or cluster.
    pub(super) fn deny_other_tenants(self) -> Result<(), Reply> {
        for name in ["Namespace", "Partition"] {
            require_default_tenant(name, &self.text(name)?)?;
        }
        self.deny_fields("PeerName", NO_PEERING)
    }

    pub(super) fn as_text(self) -> Result<Name, Reply> {
        self.expect("a string", self.value.as_str().map(Name::from))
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
        let field = self.field(name)?;
        field.expect("true or false", field.value.as_bool())
    }

    /// An integer field that must fit into `T`. The error names the range, judging by the size of
    /// `T`.
    pub(super) fn number<T: TryFrom<i128> + Default>(self, name: &'static str) -> Result<T, Reply> {
        let what = match size_of::<T>() {
            1 => "an integer from 0 to 255",
            2 => "an integer from 0 to 65535",
            _ => "an integer of 64 bits",
        };

        let field = self.field(name)?;
        let integer = field.value.as_number().and_then(|number| number.as_i128());
        field.expect(what, integer.and_then(|integer| T::try_from(integer).ok()))
    }

    /// An index, which the client may have rounded unless it decides a write. A rounded one counts as 0.
    pub(super) fn index(self, name: &'static str, is_condition: bool) -> Result<u64, Reply> {
        match self.field(name)?.value {
            value if !value.is_f64() => self.number(name),
            value if is_condition => Err(rounded::refusal(name, value)),
            _ => Ok(0),
        }
    }

    /// A duration in nanoseconds, from a text or a number. A negative one counts as 0.
    pub(super) fn as_ns(self) -> Result<u64, Reply> {
        match self.value.as_str() {
            Some("") => Ok(0),
            Some(text) => duration::parse(text).map(|ns| ns.max(0) as u64).map_err(invalid),
            None => self.expect(
                "a duration such as \"10s\"",
                self.value.as_f64().map(|ns| (ns as i64).max(0) as u64),
            ),
        }
    }

    /// A duration in milliseconds, rounded up. Less than a millisecond is refused, since the unit was probably forgotten.
    pub(super) fn ms(self, name: &'static str) -> Result<u64, Reply> {
        match self.field(name)?.as_ns()? {
            ns @ 1..duration::MS => {
                Err(invalid(format!("{name} is {ns} nanoseconds; write a duration such as \"10s\"")))
            }
            ns => Ok(ns.div_ceil(duration::MS)),
        }
    }
}
