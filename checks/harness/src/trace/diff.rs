//! The differences between two states, leaf by leaf, as text.

use super::notation::{Form, Notation, identity, same};
use super::tree::STRUCT_MARK;
use crate::trace::sorting::inserted;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// One leaf that changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The path: `servers.s0.epoch`.
    pub path: String,
    /// The value before; `None` if it was absent.
    pub before: Option<String>,
    /// The value after; `None` if it is gone.
    pub after: Option<String>,
}

impl std::fmt::Display for Change {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let path = if self.path.is_empty() { "state" } else { &self.path };
        match (&self.before, &self.after) {
            (Some(before), Some(after)) => write!(f, "{path}: {before} → {after}"),
            (None, Some(after)) => write!(f, "{path}: + {after}"),
            (Some(before), None) => write!(f, "{path}: − {before}"),
            (None, None) => write!(f, "{path}"),
        }
    }
}

/// The leaves in which two states differ. Sets and maps are compared by element, not by position.
pub fn changes(before: &Value, after: &Value) -> Vec<Change> {
    changes_in(Notation::Itf, before, after)
}

/// Like [`changes`], in the notation of the tool that wrote the states.
pub(super) fn changes_in(notation: Notation, before: &Value, after: &Value) -> Vec<Change> {
    let mut differ = Differ { notation, all: Vec::new() };
    differ.compare(before, after, "");
    differ.all
}

/// Whether a listing shows `change`: it is in none of the variables `hide`, and in none for Quint's tools.
pub(super) fn is_shown(change: &Change, hide: &[String]) -> bool {
    let mut rests = hide.iter().filter_map(|name| change.path.strip_prefix(name));
    !change.path.starts_with("mbt::") && !rests.any(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

/// The changes that a listing of a run shows for one step. The variables `hide` are omitted. The network of
/// a world is a sorted list in which positions mean nothing, so its messages are shown as added and removed.
pub(crate) fn step_changes(before: &Value, after: &Value, hide: &[String]) -> Vec<Change> {
    let mut all = changes(before, after);
    for change in &mut all {
        // A node of a world has this field only until its first start.
        let is_start = matches!(change.path.split('.').collect::<Vec<_>>()[..], ["nodes", _, "started"]);
        if is_start && change.before.as_deref() == Some("false") {
            change.after.get_or_insert_with(|| "true".to_owned());
        }
    }

    all.retain(|change| is_shown(change, hide));
    let (Some(old), Some(new)) = (messages(before), messages(after)) else { return all };
    all.retain(|change| change.path.split('.').next() != Some(NETWORK));
    let change = |before, after| Change { path: NETWORK.to_owned(), before, after };
    let mut added: Vec<&Value> = new.iter().collect();
    for message in old {
        match added.iter().position(|other| *other == message) {
            Some(kept) => drop(added.remove(kept)),
            None => all.push(change(Some(show(message)), None)),
        }
    }
    all.extend(added.into_iter().map(|message| change(None, Some(show(message)))));
    all.retain(|change| is_shown(change, hide));
    all
}

/// The variable of a world that holds its messages.
const NETWORK: &str = "network";

/// The messages in flight, if `state` is a world. `Debug` wraps them in a struct, and serde does not.
fn messages(state: &Value) -> Option<&[Value]> {
    let network =
        state.get(NETWORK).filter(|_| state.get("nodes").is_some() && state.get("ghost").is_some())?;
    value_at(network, "messages").unwrap_or(network).as_array().map(Vec::as_slice)
}

/// Collects the differences between two values.
struct Differ {
    notation: Notation,
    all: Vec<Change>,
}

impl Differ {
    fn note(&mut self, path: &str, before: Option<&Value>, after: Option<&Value>) {
        let [before, after] = [before, after].map(|value| value.map(|value| self.notation.show(value)));
        self.all.push(Change { path: path.to_owned(), before, after });
    }

    fn compare(&mut self, before: &Value, after: &Value, path: &str) {
        if before == after {
            return;
        }
        match (self.notation.form(before), self.notation.form(after)) {
            (Form::Record(old), Form::Record(new)) => {
                let added = new.keys().filter(|name| !old.contains_key(*name));
                for name in old.keys().chain(added).filter(|name| *name != STRUCT_MARK) {
                    self.child(path, name, old.get(name), new.get(name));
                }
            }
            (Form::Variant(old_tag, old), Form::Variant(new_tag, new)) if old_tag == new_tag => {
                self.compare(old, new, path);
            }
            (Form::Set(old), Form::Set(new)) => {
                missing(old, new).for_each(|element| self.note(path, Some(element), None));
                missing(new, old).for_each(|element| self.note(path, None, Some(element)));
            }
            (Form::Map(old), Form::Map(new)) if !repeats_key(old) && !repeats_key(new) => {
                self.maps(old, new, path);
            }
            (Form::List(old), Form::List(new)) => self.lists(old, new, path),
            _ if same(before, after) => {}
            _ => self.note(path, Some(before), Some(after)),
        }
    }

    fn child(&mut self, path: &str, name: &str, before: Option<&Value>, after: Option<&Value>) {
        let path = self.notation.join(path, name);
        match before.zip(after) {
            Some((before, after)) => self.compare(before, after, &path),
            None => self.note(&path, before, after),
        }
    }

    /// Compares two lists element by element. If their lengths differ, their common prefix and suffix are skipped
    /// first.
    fn lists(&mut self, old: &[Value], new: &[Value], path: &str) {
        let (mut front, mut back) = (0, 0);
        if old.len() != new.len() {
            front = old.iter().zip(new).take_while(|(a, b)| same(a, b)).count();
            back = old[front..]
                .iter()
                .rev()
                .zip(new[front..].iter().rev())
                .take_while(|(a, b)| same(a, b))
                .count();
        }
        let (old, new) = (&old[front..old.len() - back], &new[front..new.len() - back]);
        for index in 0..old.len().max(new.len()) {
            let name = (self.notation.first_index() + front + index).to_string();
            self.child(path, &name, old.get(index), new.get(index));
        }
    }

    fn maps(&mut self, old: &[Value], new: &[Value], path: &str) {
        let [earlier, later]: [BTreeMap<String, &Value>; 2] =
            [old, new].map(|pairs| pairs.iter().map(|pair| (identity(&pair[0]), &pair[1])).collect());
        for pair in old.iter().chain(new.iter().filter(|pair| !earlier.contains_key(&identity(&pair[0])))) {
            let key = identity(&pair[0]);
            self.child(
                path,
                &self.notation.show(&pair[0]),
                earlier.get(&key).copied(),
                later.get(&key).copied(),
            );
        }
    }
}

/// Whether a map has equal keys, such as `[]` and `()`. Their entries cannot be paired with those of another map.
fn repeats_key(pairs: &[Value]) -> bool {
    let keys: BTreeSet<String> = inserted(pairs.iter().map(|pair| identity(&pair[0])));
    keys.len() < pairs.len()
}

/// The `elements` that the set `from` lacks.
fn missing<'a>(elements: &'a [Value], from: &[Value]) -> impl Iterator<Item = &'a Value> + use<'a> {
    let known: BTreeSet<String> = inserted(from.iter().map(identity));
    elements.iter().filter(move |element| !known.contains(&identity(element)))
}

/// The value at `path`, which has the syntax that [`changes`] produces; `None` if there is no such value.
pub(super) fn value_at<'a>(tree: &'a Value, path: &str) -> Option<&'a Value> {
    if path.is_empty() {
        return Some(tree);
    }
    // A key may itself contain dots, such as the ballot `2.1`, so match whole keys instead of splitting the
    // path.
    let rest = |name: &str| match path.strip_prefix(name)? {
        "" => Some(""),
        rest => rest.strip_prefix('.'),
    };
    match Notation::Itf.form(tree) {
        Form::Record(fields) => {
            // A variant that serde renamed to lower case looks like a record, and a path may skip its tag.
            let payload = || value_at(fields.get("tag").and(fields.get("value"))?, path);
            fields.iter().find_map(|(name, value)| value_at(value, rest(name)?)).or_else(payload)
        }
        Form::Variant(_, inner) => value_at(inner, path),
        Form::Map(pairs) => pairs.iter().find_map(|pair| value_at(pair.get(1)?, rest(&show(pair.get(0)?))?)),
        Form::List(items) => {
            let (index, rest) = path.split_once('.').unwrap_or((path, ""));
            value_at(items.get(index.parse::<usize>().ok()?)?, rest)
        }
        Form::Set(_) | Form::Leaf => None,
    }
}

/// The elements of a set; `None` for any other value.
pub(super) fn elements(tree: &Value) -> Option<&[Value]> {
    match Notation::Itf.form(tree) {
        Form::Set(items) => Some(items),
        _ => None,
    }
}

/// A value in a readable notation.
pub fn show(value: &Value) -> String {
    Notation::Itf.show(value)
}
