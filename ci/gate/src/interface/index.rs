//! Finds the definition of an item across libraries, and lists what a module exports.

use rustdoc_types::{Crate, Id, Item, ItemEnum, ItemKind, Visibility};
use std::collections::{BTreeMap, BTreeSet};

/// The identity of an item: its library, and its id within that library.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    library: usize,
    id: Id,
}

impl Key {
    /// The key of the item `id` in the same library as `self`. Use [`Index::resolve`] if another library may
    /// define it.
    pub(crate) fn with(self, id: Id) -> Key {
        Key { id, ..self }
    }
}

/// What a name refers to.
#[derive(Clone)]
pub(crate) enum Target {
    /// An item of one of this workspace's libraries whose interface is checked.
    Ours(Key),
    /// An item of any other library. Its name omits that library's inner modules.
    Foreign(String),
}

/// A Rust namespace. One name can refer to a different item in each namespace.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Namespace {
    Type,
    Value,
    Macro,
}

impl From<ItemKind> for Namespace {
    fn from(kind: ItemKind) -> Namespace {
        match kind {
            ItemKind::Function | ItemKind::Constant | ItemKind::Static => Namespace::Value,
            ItemKind::Macro | ItemKind::ProcAttribute | ItemKind::ProcDerive => Namespace::Macro,
            _ => Namespace::Type,
        }
    }
}

pub(crate) type Exports = BTreeMap<(String, Namespace), Target>;

/// The rustdoc data of all libraries whose interface is checked.
pub(crate) struct Index {
    libraries: Vec<Crate>,
    definitions: BTreeMap<(Vec<String>, Namespace), Key>,
}

impl Index {
    pub(crate) fn new(libraries: Vec<Crate>) -> Index {
        let mut index = Index { libraries, definitions: BTreeMap::new() };
        let definition = |(key, _): (Key, &Item)| {
            let summary = index.libraries[key.library].paths.get(&key.id)?;
            Some(((summary.path.clone(), summary.kind.into()), key))
        };
        index.definitions = index.items().filter_map(definition).collect();
        index
    }

    /// The root module of each library.
    pub(crate) fn roots(&self) -> impl Iterator<Item = Key> {
        self.libraries.iter().enumerate().map(|(library, json)| Key { library, id: json.root })
    }

    /// Every item that the libraries define, in no particular order.
    pub(crate) fn items(&self) -> impl Iterator<Item = (Key, &Item)> {
        self.libraries.iter().enumerate().flat_map(|(library, json)| {
            let own = json.index.values().filter(|item| item.crate_id == 0);
            own.map(move |item| (Key { library, id: item.id }, item))
        })
    }

    pub(crate) fn item(&self, key: Key) -> &Item {
        &self.libraries[key.library].index[&key.id]
    }

    pub(crate) fn name(&self, key: Key) -> &str {
        self.item(key).name.as_deref().unwrap_or_default()
    }

    /// The path at which the item is defined, private modules included. Empty for members and impls.
    pub(crate) fn definition(&self, key: Key) -> &[String] {
        self.libraries[key.library].paths.get(&key.id).map_or(&[], |summary| &summary.path)
    }

    /// The enum that defines `variant`.
    pub(crate) fn enum_of(&self, variant: Key) -> Option<Key> {
        let (_, path) = self.definition(variant).split_last()?;
        self.definitions.get(&(path.to_vec(), Namespace::Type)).copied()
    }

    /// Resolves a reference to an item, which another library may define.
    pub(crate) fn resolve(&self, mention: Key) -> Target {
        let json = &self.libraries[mention.library];
        if json.index.get(&mention.id).is_some_and(|item| item.crate_id == 0) {
            return Target::Ours(mention);
        }
        let Some(summary) = json.paths.get(&mention.id) else { return Target::Foreign("_".to_owned()) };
        match self.definitions.get(&(summary.path.clone(), summary.kind.into())) {
            Some(key) => Target::Ours(*key),
            None => Target::Foreign(foreign_name(&summary.path)),
        }
    }

    /// The public names of a module, with re-exports followed and globs expanded.
    pub(crate) fn exports(&self, module: Key) -> Exports {
        let mut exports = Exports::new();
        self.collect(module, &mut BTreeSet::new(), &mut exports);
        exports
    }

    /// Adds the public names of `parent` to `exports`, unless they are already there. Glob imports come last,
    /// because every other name shadows them.
    fn collect(&self, parent: Key, visited: &mut BTreeSet<Key>, exports: &mut Exports) {
        let children = match &self.item(parent).inner {
            _ if !visited.insert(parent) => return,
            ItemEnum::Module(module) => &module.items,
            ItemEnum::Enum(definition) => &definition.variants,
            _ => return,
        };
        let mut globs = Vec::new();
        for child in children.iter().map(|id| parent.with(*id)) {
            let item = self.item(child);
            let (name, namespace, target) = match &item.inner {
                ItemEnum::Variant(_) => (self.name(child), Namespace::Type, Target::Ours(child)),
                _ if item.visibility != Visibility::Public => continue,
                ItemEnum::Use(import) => {
                    let mention = import.id.map(|id| parent.with(id));
                    let target =
                        mention.map_or(Target::Foreign(import.source.clone()), |key| self.resolve(key));
                    if import.is_glob {
                        globs.push(target);
                        continue;
                    }
                    (&*import.name, mention.map_or(Namespace::Type, |key| self.namespace(key)), target)
                }
                inner => (self.name(child), inner.item_kind().into(), Target::Ours(child)),
            };
            exports.entry((name.to_owned(), namespace)).or_insert(target);
        }
        for glob in globs {
            match &glob {
                Target::Ours(source) => self.collect(*source, visited, exports),
                Target::Foreign(source) => {
                    _ = exports.insert((format!("{source}::*"), Namespace::Type), glob)
                }
            }
        }
    }

    fn namespace(&self, mention: Key) -> Namespace {
        let json = &self.libraries[mention.library];
        let defined = json.index.get(&mention.id).map(|item| item.inner.item_kind());
        let kind = defined.or_else(|| json.paths.get(&mention.id).map(|summary| summary.kind));
        kind.map_or(Namespace::Type, Namespace::from)
    }
}

/// Names that several modules of the standard library define, so the top-level module must be kept to tell
/// them apart.
const AMBIGUOUS: [&str; 9] =
    ["Error", "Result", "Write", "Ordering", "Iter", "IterMut", "IntoIter", "Entry", "Weak"];

/// Shortens the path of another project's item by dropping its inner modules, which that project may
/// rearrange in any release.
fn foreign_name(path: &[String]) -> String {
    let is_standard = |library: &str| matches!(library, "std" | "core" | "alloc");
    match path {
        [library, module, .., name] if is_standard(library) => {
            if AMBIGUOUS.contains(&name.as_str()) && module != "result" {
                format!("{module}::{name}")
            } else {
                name.clone()
            }
        }
        [library, .., name] => format!("{}::{name}", library.replace("serde_core", "serde")),
        _ => path.concat(),
    }
}
