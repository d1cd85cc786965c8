//! The order in which TLC reads the words of the modules. It is the order of strings and of fields, and so decides
//! `CHOOSE`.
//!
//! TLC first parses all modules, the root first, and so reads their identifiers. It then analyses each module after
//! those that it imports, and only then reads its strings.

use super::node::Node;
use crate::library;
use std::collections::{BTreeMap, BTreeSet};

/// TLC knows these before it reads a module.
const FIRST_WORDS: &str =
    "STRING FALSE TRUE BOOLEAN = . => [] <> [ ^ / * - + < > ... .. | || && & $ % ++ -- ~ # <= >= @";

/// TLC adds this module of its own to those that the root extends.
const IMPLIED: &str = "_TLCTrace";

#[derive(Clone, Default)]
pub(super) struct Vocabulary {
    extended: Vec<String>,
    instantiated: Vec<String>,
    identifiers: Vec<String>,
    strings: Vec<String>,
}

impl Vocabulary {
    pub(super) fn of(module: &Node) -> Vocabulary {
        let mut vocabulary = Vocabulary::default();
        vocabulary.add(module);
        vocabulary.add_strings(module);
        vocabulary
    }

    fn add(&mut self, node: &Node) {
        match node.kind {
            "identifier" | "identifier_ref" | "nat_number" => self.identifiers.push(node.text().to_owned()),
            "extends" => self.extended.extend(node.children.iter().map(Node::name)),
            "instance" => self.instantiated.push(node.children[0].name()),
            _ => {}
        }
        for child in &node.children {
            self.add(child);
        }
    }

    fn add_strings(&mut self, node: &Node) {
        let mut children = Vec::from_iter(&node.children);
        match node.kind {
            "string" => self.strings.extend(node.string()),
            // The sets of `{e : x \in S}` come before its expression.
            "set_map" => children.rotate_left(1),
            _ => {}
        }
        for child in children {
            self.add_strings(child);
        }
    }

    /// That of TLC's version of a built-in module.
    fn published(module: &str) -> Vocabulary {
        let [extended, instantiated, identifiers, strings] = library::vocabulary(module)
            .map(|list| Vec::from_iter(list.split_whitespace().map(str::to_owned)));
        Vocabulary { extended, instantiated, identifiers, strings }
    }
}

/// The names after `EXTENDS` and `INSTANCE`, outside of proofs.
pub(super) fn imports(node: &Node) -> Vec<&Node> {
    let mut names = match node.kind {
        "theorem" => return Vec::new(),
        "extends" => Vec::from_iter(&node.children),
        "instance" => vec![&node.children[0]],
        _ => Vec::new(),
    };
    names.extend(node.children.iter().flat_map(imports));
    names
}

/// `files` has the vocabulary of each module that is not built in.
pub(super) fn in_order(root: &str, files: &BTreeMap<String, Vocabulary>) -> Vec<String> {
    let mut first = files[root].clone();
    first.extended.push(IMPLIED.to_owned());

    let mut words = Vec::from_iter(FIRST_WORDS.split(' ').map(str::to_owned));
    words.append(&mut first.identifiers);
    let mut read = BTreeMap::from([(root.to_owned(), first)]);

    while let Some(name) = next_unread(root, &read, |module| &module.extended, &mut BTreeSet::new())
        .or_else(|| next_unread(root, &read, |module| &module.instantiated, &mut BTreeSet::new()))
    {
        let mut vocabulary = files.get(&name).cloned().unwrap_or_else(|| Vocabulary::published(&name));
        words.append(&mut vocabulary.identifiers);
        read.insert(name, vocabulary);
    }
    add_strings(root, &mut read, &mut words);
    words
}

/// Takes the module out of `unanalysed`, and so visits each only once.
fn add_strings(name: &str, unanalysed: &mut BTreeMap<String, Vocabulary>, words: &mut Vec<String>) {
    let Some(module) = unanalysed.remove(name) else { return };
    for import in module.extended.iter().chain(&module.instantiated) {
        add_strings(import, unanalysed, words);
    }
    words.extend(module.strings);
}

/// A module's own imports come before those of the modules that it imports.
fn next_unread<'a>(
    name: &'a str,
    read: &'a BTreeMap<String, Vocabulary>,
    wanted: fn(&Vocabulary) -> &Vec<String>,
    visited: &mut BTreeSet<&'a str>,
) -> Option<String> {
    let module = read.get(name).filter(|_| visited.insert(name))?;
    if let Some(unread) = wanted(module).iter().find(|import| !read.contains_key(*import)) {
        return Some(unread.clone());
    }
    module
        .extended
        .iter()
        .chain(&module.instantiated)
        .find_map(|import| next_unread(import, read, wanted, visited))
}
