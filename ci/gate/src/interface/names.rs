//! Assigns one canonical name to each module, type and trait, so that the interface record always refers to
//! it in the same way.
//!
//! An item that a recorded path leads to keeps that path as its name. A new item is named by a public path, if possible
//! in the module that defines it. An item that appears in the interface without a public path, such as a sealed trait,
//! is named `library::_::Name`.

use super::index::{Index, Key, Namespace, Target};
use super::record::{Fact, Facts, SELF};
use rustdoc_types::ItemEnum;
use std::collections::{BTreeMap, BTreeSet};

const UNEXPORTED: &str = "::_::";

#[derive(Clone)]
pub(crate) struct Names {
    names: BTreeMap<Key, String>,
    /// The modules whose exports are described, by name. A module has several names if several released
    /// modules were merged into it.
    pub(crate) modules: BTreeMap<String, Key>,
}

impl Names {
    pub(crate) fn new(index: &Index, recorded: &Facts) -> Names {
        let mut names = Names { names: BTreeMap::new(), modules: BTreeMap::new() };
        let paths = recorded.iter().filter(|fact| fact.member == SELF).map(|fact| fact.owner.as_str());
        let (unexported, exported): (Vec<&str>, Vec<&str>) =
            paths.partition(|path| path.contains(UNEXPORTED));
        for path in exported {
            if let Some(key) = lookup(index, path) {
                names.assign(index, key, path);
            }
        }
        index.roots().for_each(|root| names.assign(index, root, index.name(root)));
        let mut reachable = names.clone();
        reachable.assign_new_exports(index);
        names.assign_unexported(index, |key, _| reachable.get(key).is_none());
        // A type that had no public path when it was recorded may have one now. It keeps its recorded name.
        let vacant = Vec::from_iter(
            unexported.into_iter().filter(|name| names.iter().all(|(_, taken)| taken != *name)),
        );
        names.assign_unexported(index, |_, name| vacant.contains(&name));
        names.assign_new_exports(index);
        names
    }

    pub(crate) fn get(&self, key: Key) -> Option<&str> {
        self.names.get(&key).map(String::as_str)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (Key, &str)> {
        self.names.iter().map(|(key, name)| (*key, name.as_str()))
    }

    /// All names of a module, or the one name of a type or trait.
    pub(crate) fn all(&self, key: Key) -> impl Iterator<Item = &str> {
        let merged = self.modules.iter().filter(move |(_, module)| **module == key);
        merged.map(|(path, _)| path.as_str()).chain(self.get(key))
    }

    /// Whether other crates can write a path to the item.
    pub(crate) fn is_exported(&self, key: Key) -> bool {
        self.get(key).is_some_and(|name| !name.contains(UNEXPORTED))
    }

    fn assign(&mut self, index: &Index, key: Key, path: &str) {
        let is_module = matches!(index.item(key).inner, ItemEnum::Module(_));
        if is_module {
            self.modules.insert(path.to_owned(), key);
        }
        if is_module || is_type_or_trait(index, key) {
            self.names.entry(key).or_insert_with(|| path.to_owned());
        }
    }

    fn assign_unexported(&mut self, index: &Index, is_wanted: impl Fn(Key, &str) -> bool) {
        for (key, _) in index.items().filter(|(key, _)| is_type_or_trait(index, *key)) {
            let library = index.definition(key).first().map_or("", String::as_str);
            let name = format!("{library}{UNEXPORTED}{}", index.name(key));
            if is_wanted(key, &name) {
                self.assign(index, key, &name);
            }
        }
    }

    /// Names each exported item that has no name yet. Prefers a path within the defining module, and then the
    /// shortest path.
    fn assign_new_exports(&mut self, index: &Index) {
        let candidates = |path: &str, module: Key| -> Vec<_> {
            let candidate = |((name, _), target): ((String, Namespace), Target)| {
                let Target::Ours(key) = target else { return None };
                let is_elsewhere = !index.definition(key).starts_with(index.definition(module));
                Some((is_elsewhere, path.matches("::").count(), format!("{path}::{name}"), key))
            };
            index.exports(module).into_iter().filter_map(candidate).collect()
        };
        let mut queue: BTreeSet<_> =
            self.modules.iter().flat_map(|(path, key)| candidates(path, *key)).collect();
        while let Some((_, _, path, key)) = queue.pop_first() {
            if self.get(key).is_none() {
                self.assign(index, key, &path);
                if self.modules.get(&path) == Some(&key) {
                    queue.extend(candidates(&path, key));
                }
            }
        }
    }
}

/// Restores the recorded names of renamed items that have no public path, such as sealed traits.
///
/// Without a public path, nothing links the old name to the new one. So the replacement is assumed to be the
/// new item that matches the most recorded facts.
pub(crate) fn undo_private_renames(recorded: &Facts, mut current: Facts) -> Facts {
    let unexported = |facts: &Facts| -> BTreeSet<String> {
        facts.iter().filter(|fact| fact.owner.contains(UNEXPORTED)).map(|fact| fact.owner.clone()).collect()
    };
    let (before, now) = (unexported(recorded), unexported(&current));
    for old in before.difference(&now) {
        let lost = |facts: &Facts| recorded.difference(facts).count();
        let attempts =
            now.difference(&before).map(|new| current.iter().map(|fact| rename(fact, new, old)).collect());
        if let Some(best) = attempts.filter(|attempt| lost(attempt) < lost(&current)).min_by_key(lost) {
            current = best;
        }
    }
    current
}

fn rename(fact: &Fact, from: &str, to: &str) -> Fact {
    let replace = |text: &str| {
        let mut parts = text.split(from);
        let first = parts.next().unwrap_or_default().to_owned();
        let is_longer_name =
            |rest: &str| rest.starts_with(|next: char| next.is_alphanumeric() || next == '_');
        parts.fold(first, |done, rest| done + if is_longer_name(rest) { from } else { to } + rest)
    };
    Fact { owner: replace(&fact.owner), member: replace(&fact.member), text: replace(&fact.text) }
}

fn is_type_or_trait(index: &Index, key: Key) -> bool {
    matches!(
        index.item(key).inner,
        ItemEnum::Struct(_) | ItemEnum::Enum(_) | ItemEnum::Union(_) | ItemEnum::Trait(_)
    )
}

/// The module, type or trait that a public path leads to.
fn lookup(index: &Index, path: &str) -> Option<Key> {
    let mut segments = path.split("::");
    let library = segments.next()?;
    let root = index.roots().find(|root| index.name(*root) == library)?;
    segments.try_fold(root, |module, name| {
        match index.exports(module).remove(&(name.to_owned(), Namespace::Type))? {
            Target::Ours(key) => Some(key),
            Target::Foreign(_) => None,
        }
    })
}
