//! Finds the variants of the request type that no run sends. A search says nothing about the code behind them.
//!
//! Serde cannot list the variants of a type, but its error for an unknown variant does. So each new shape of
//! request is converted to JSON, one name in it at a time is replaced by [`PROBE`], and the result is read back.
//! If the error lists variants, the name was a variant of an enum. This finds enums at any depth of a request,
//! and needs no bound beyond [`Plain`].

use crate::user_code::guard::quietly;
use crate::world::digest;
use quorate_machine::Plain;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// A name that no variant has.
const PROBE: &str = "?";

/// The number of slots for recent requests.
const SLOTS: usize = 256;

/// The number of digests at which the set of known requests is emptied, because random runs may send any number.
const MAX_KNOWN: usize = 1 << 16;

/// The most strings and keys in a request that is examined. The work grows with the square of their number.
const MAX_NAMES: usize = 500;

/// Reads a request from JSON, and writes it again.
type Reread = fn(&Value) -> serde_json::Result<Value>;

fn reread<R: Plain>(json: &Value) -> serde_json::Result<Value> {
    serde_json::to_value(R::deserialize(json)?)
}

/// The variants of the requests sent since the search or the random runs began.
pub(crate) struct SentVariants {
    /// Digests of recent requests, so that a repeated request takes no lock.
    recent: Box<[AtomicU64]>,
    found: Mutex<Found>,
}

#[derive(Default)]
struct Found {
    /// The digests of the requests, and of their shapes, that have been examined.
    known: BTreeSet<u128>,
    root: Level,
    /// Whether some request is too large, or cannot be written as JSON and read back. Its variants are then unknown,
    /// and nothing is reported.
    is_opaque: bool,
}

/// The enums directly inside one variant, or at the top of a request.
#[derive(Default)]
struct Level {
    /// The names of their variants.
    names: BTreeSet<String>,
    /// The variants that were sent, and their aliases.
    sent: BTreeMap<String, Level>,
}

impl Default for SentVariants {
    fn default() -> Self {
        SentVariants { recent: (0..SLOTS).map(|_| AtomicU64::new(0)).collect(), found: Mutex::default() }
    }
}

impl SentVariants {
    /// Records that some run has sent `request`.
    pub(crate) fn note<R: Plain>(&self, request: &R) {
        self.note_erased(digest(request), &|| serde_json::to_value(request), reread::<R>);
    }

    /// Enters `key` among the recent digests, and returns whether it was there already.
    fn touch_recent(&self, key: u128) -> bool {
        let slot = &self.recent[(key >> 64) as usize % SLOTS];
        // A tag is never 0, which marks an empty slot.
        let tag = key as u64 | 1;
        let is_recent = slot.load(Relaxed) == tag;
        if !is_recent {
            slot.store(tag, Relaxed);
        }
        is_recent
    }

    /// The part of [`SentVariants::note`] that is compiled once. `key` is the digest of the request.
    fn note_erased(&self, key: u128, to_json: &dyn Fn() -> serde_json::Result<Value>, reread: Reread) {
        if self.touch_recent(key) {
            return;
        }

        let mut found = self.found();
        if found.known.len() >= MAX_KNOWN {
            found.known.clear();
        }
        if found.is_opaque || !found.known.insert(key) {
            return;
        }

        let Ok(Ok(json)) = quietly(to_json) else {
            found.is_opaque = true;
            return;
        };
        let is_new_shape = found.known.insert(digest(&("shape", shape(&json))));
        if !is_new_shape {
            return;
        }

        let can_be_reread = || matches!(quietly(|| reread(&json)), Ok(Ok(_)));
        found.is_opaque = count_names(&json) > MAX_NAMES || !can_be_reread();

        let before = found.root.size();
        if !found.is_opaque {
            Request { json: &json, reread }.visit(&json, "", &mut found.root);
        }
        // In a distributed search, the coordinator must repeat each step that changes the report.
        if found.is_opaque || found.root.size() > before {
            crate::distributed::note_evidence();
        }
    }

    /// Forgets all requests.
    pub(crate) fn reset(&self) {
        for slot in &self.recent {
            slot.store(0, Relaxed);
        }
        *self.found() = Found::default();
    }

    /// One line that names the variants of `R` that were never sent, if there are any.
    pub(crate) fn line<R: Plain>(&self) -> Option<String> {
        self.line_erased(reread::<R>)
    }

    /// The part of [`SentVariants::line`] that is compiled once. It reports nothing if some request
    /// could not be examined.
    fn line_erased(&self, reread: Reread) -> Option<String> {
        let mut found = self.found();
        // This finds the outermost enum even if no request was sent.
        found.root.names.extend(expected_variants(&Value::from(PROBE), reread));

        let unsent = found.root.unsent();
        if unsent.is_empty() || found.is_opaque {
            return None;
        }
        Some(format!("request variants that no run sends: {}", unsent.join(", ")))
    }

    fn found(&self) -> MutexGuard<'_, Found> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Level {
    /// The number of variants that were sent, at any depth.
    fn size(&self) -> usize {
        self.sent.values().map(|inner| 1 + inner.size()).sum()
    }

    /// The variants that were not sent, as patterns such as `Read` and `Write(Delete | Rename)`.
    fn unsent(&self) -> Vec<String> {
        let mut patterns = Vec::new();
        for name in &self.names {
            match self.sent.get(name).map(Level::unsent) {
                None => patterns.push(name.clone()),
                Some(inner) if inner.is_empty() => {}
                Some(inner) => patterns.push(format!("{name}({})", inner.join(" | "))),
            }
        }
        patterns
    }
}

/// A request that is being examined.
struct Request<'a> {
    json: &'a Value,
    reread: Reread,
}

impl Request<'_> {
    /// Adds the variants in `part`, which lies at the JSON pointer `pointer`, to `level`.
    fn visit(&self, part: &Value, pointer: &str, level: &mut Level) {
        match part {
            Value::String(name) => {
                self.note_variant(pointer, name, level);
            }
            Value::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    self.visit(item, &format!("{pointer}/{index}"), level);
                }
            }
            Value::Object(fields) => {
                for (name, field) in fields {
                    // The escapes of a JSON pointer (RFC 6901).
                    let escaped_name = name.replace('~', "~0").replace('/', "~1");
                    let inner = format!("{pointer}/{escaped_name}");
                    match self.note_variant(pointer, name, level) {
                        Some(variant) => self.visit(field, &inner, variant),
                        None => self.visit(field, &inner, level),
                    }
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    /// If the string or key `name` at `pointer` is a variant, records it in `level`, and returns its own level.
    fn note_variant<'l>(&self, pointer: &str, name: &str, level: &'l mut Level) -> Option<&'l mut Level> {
        let names = expected_variants(&self.renamed(pointer, name, PROBE), self.reread);
        if !names.iter().any(|known| known == name) {
            return None;
        }

        if !level.sent.contains_key(name) {
            // Serde lists aliases too. An alias is read as the variant that it stands for.
            for other in &names {
                let again = quietly(|| (self.reread)(&self.renamed(pointer, name, other)));
                if matches!(again, Ok(Ok(again)) if again == *self.json) {
                    level.sent.entry(other.clone()).or_default();
                }
            }
        }

        level.names.extend(names);
        Some(level.sent.entry(name.to_owned()).or_default())
    }

    /// The request with `new` in place of the string or key `old` at `pointer`.
    fn renamed(&self, pointer: &str, old: &str, new: &str) -> Value {
        let mut json = self.json.clone();
        match json.pointer_mut(pointer) {
            Some(Value::Object(fields)) => {
                let field = fields.remove(old).unwrap_or_default();
                fields.insert(new.to_owned(), field);
            }
            Some(text) => *text = Value::from(new),
            None => {}
        }
        json
    }
}

/// The variants that serde expects in place of [`PROBE`] in `json`; empty if it expects no variant there.
fn expected_variants(json: &Value, reread: Reread) -> Vec<String> {
    let Ok(Err(error)) = quietly(|| reread(json)) else { return Vec::new() };
    let message = error.to_string();
    let list = message.strip_prefix(&format!("unknown variant `{PROBE}`, expected")).unwrap_or_default();
    // The names stand between backticks.
    list.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// The number of strings and keys in `json`.
fn count_names(json: &Value) -> usize {
    match json {
        Value::String(_) => 1,
        Value::Array(items) => items.iter().map(count_names).sum(),
        Value::Object(fields) => fields.len() + fields.values().map(count_names).sum::<usize>(),
        Value::Null | Value::Bool(_) | Value::Number(_) => 0,
    }
}

/// A digest of the strings and keys of `json`, and of their positions. Requests that differ only in numbers
/// have the same shape.
fn shape(json: &Value) -> u128 {
    match json {
        Value::String(text) => digest(text),
        Value::Array(items) => {
            // Items without any string or key have the shape 0, and are skipped.
            let shapes = items.iter().map(shape).enumerate().filter(|(_, shape)| *shape != 0);
            shapes.fold(0, |all, item| digest(&(all, item)))
        }
        Value::Object(fields) => {
            fields.iter().fold(0, |all, (name, field)| digest(&(all, name, shape(field))))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => 0,
    }
}
