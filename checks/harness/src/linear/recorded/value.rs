//! The values in a history, whether it is written in JSON or in EDN.

use super::literals::NUMBER_TAG;
use crate::trace::sorting::SharedSort;
use clojure_reader::edn::Edn;
use std::fmt::{self, Display};
use std::rc::Rc;

/// The deepest nesting of a value. Comparing and printing values is recursive.
const MAX_DEPTH: usize = 64;
/// Messages and labels show at most this many characters of a value.
const MAX_SHOWN: usize = 60;
/// From this magnitude on, a floating-point number stands for several integers.
const INEXACT: f64 = (1u64 << f64::MANTISSA_DIGITS) as f64;

/// A value. It prints as EDN.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Value {
    Nil,
    Integer(i128),
    /// The bits of an `f64` that is not an integer.
    Fraction(u64),
    Text(Rc<str>),
    Keyword(Rc<str>),
    List(Rc<[Value]>),
    /// Sorted.
    Set(Rc<[Value]>),
    /// Sorted by key.
    Map(Rc<[(Value, Value)]>),
    Tagged(Rc<str>, Rc<Value>),
    /// A boolean, symbol, character or ratio, as it is written.
    Literal(Rc<str>),
}

impl Value {
    pub(super) fn from_json(json: &serde_json::Value) -> Result<Value, String> {
        use serde_json::Value as Json;
        Ok(match json {
            Json::Null => Value::Nil,
            Json::Bool(truth) => Value::Literal(truth.to_string().into()),
            Json::Number(number) => match number.as_i128() {
                Some(integer) => Value::Integer(integer),
                None => Value::from_float(number.as_f64().unwrap_or(f64::INFINITY))?,
            },
            Json::String(text) => Value::Text(text.as_str().into()),
            Json::Array(items) => Value::List(items.iter().map(Value::from_json).collect::<Result<_, _>>()?),
            Json::Object(fields) => {
                let entries = fields
                    .iter()
                    .map(|(key, value)| Ok((Value::Text(key.as_str().into()), Value::from_json(value)?)));
                Value::Map(sorted(entries)?)
            }
        })
    }

    pub(super) fn from_edn(edn: &Edn<'_>) -> Result<Value, String> {
        Value::nested(edn, 0)
    }

    fn nested(edn: &Edn<'_>, depth: usize) -> Result<Value, String> {
        if depth > MAX_DEPTH {
            return Err(format!("a value is nested deeper than {MAX_DEPTH} levels"));
        }
        let inner = |edn: &Edn<'_>| Value::nested(edn, depth + 1);
        Ok(match edn {
            Edn::Nil => Value::Nil,
            Edn::Int(integer) => Value::Integer((*integer).into()),
            Edn::Double(number) => Value::from_float(number.0)?,
            Edn::Str(text) => Value::Text(text.as_ref().into()),
            Edn::Key(name) => Value::Keyword(name.as_ref().into()),
            Edn::Vector(items) | Edn::List(items) => {
                Value::List(items.iter().map(inner).collect::<Result<_, _>>()?)
            }
            Edn::Set(items) => Value::Set(sorted(items.iter().map(inner))?),
            Edn::Map(entries) => {
                Value::Map(sorted(entries.iter().map(|(key, value)| Ok((inner(key)?, inner(value)?))))?)
            }
            Edn::Tagged(tag, text) if tag == NUMBER_TAG => {
                Value::from_digits(inner(text)?.name().unwrap_or_default())?
            }
            Edn::Tagged(tag, value) => Value::Tagged(tag.as_ref().into(), Rc::new(inner(value)?)),
            other => Value::Literal(other.to_string().into()),
        })
    }

    /// A number that the parser has handed on as text.
    fn from_digits(text: &str) -> Result<Value, String> {
        let integer = text.trim_end_matches(['N', 'M']).parse();
        integer
            .map(Value::Integer)
            .map_err(|_| format!("the number {} cannot be compared exactly", shortened(text)))
    }

    fn from_float(number: f64) -> Result<Value, String> {
        if number.abs() >= INEXACT {
            return Err(format!("the number {number:e} is too large to compare exactly"));
        }
        Ok(if number.fract() == 0.0 {
            Value::Integer(number as i128)
        } else {
            Value::Fraction(number.to_bits())
        })
    }

    /// The name in a keyword or a string.
    pub(super) fn name(&self) -> Option<&str> {
        match self {
            Value::Text(name) | Value::Keyword(name) => Some(name.strip_prefix(':').unwrap_or(name)),
            _ => None,
        }
    }

    /// The items of a list of two.
    pub(super) fn pair(&self) -> Option<(&Value, &Value)> {
        match self {
            Value::List(items) if items.len() == 2 => Some((&items[0], &items[1])),
            _ => None,
        }
    }

    /// The text to which an append adds: a string's own, or none for nil.
    pub(super) fn appendable(&self) -> Option<&str> {
        match self {
            Value::Nil => Some(""),
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    /// The printed value, without its middle if it is long.
    pub(crate) fn brief(&self) -> String {
        shortened(&self.to_string())
    }
}

/// `text`, without its middle if it is long.
pub(super) fn shortened(text: &str) -> String {
    let count = text.chars().count();
    if count <= MAX_SHOWN {
        return text.to_owned();
    }
    text.chars().take(MAX_SHOWN / 2).chain(['…']).chain(text.chars().skip(count - MAX_SHOWN / 2)).collect()
}

fn sorted<T: Ord>(items: impl Iterator<Item = Result<T, String>>) -> Result<Rc<[T]>, String> {
    let mut items = items.collect::<Result<Vec<T>, _>>()?;
    items.shared_sort();
    Ok(items.into())
}

impl Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let spaced = |items: &[Value]| items.iter().map(Value::to_string).collect::<Vec<_>>().join(" ");
        match self {
            Value::Nil => f.write_str("nil"),
            Value::Integer(integer) => write!(f, "{integer}"),
            Value::Fraction(bits) => write!(f, "{}", f64::from_bits(*bits)),
            Value::Text(text) => write!(f, "{text:?}"),
            Value::Keyword(name) => write!(f, ":{name}"),
            Value::List(items) => write!(f, "[{}]", spaced(items)),
            Value::Set(items) => write!(f, "#{{{}}}", spaced(items)),
            Value::Map(entries) => {
                let entries: Vec<String> =
                    entries.iter().map(|(key, value)| format!("{key} {value}")).collect();
                write!(f, "{{{}}}", entries.join(", "))
            }
            Value::Tagged(tag, value) => write!(f, "#{tag} {value}"),
            Value::Literal(text) => f.write_str(text),
        }
    }
}
