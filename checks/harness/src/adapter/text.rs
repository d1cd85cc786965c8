//! Names and labels, taken from type names and `Debug` output.

use crate::trace::{canonical, from_debug, parse_debug, show};
use quorate_spec::Kind;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt::{self, Debug, Write};
use std::sync::{Mutex, PoisonError};

/// The kind of an action whose `Debug` output does not begin with the name of a type or variant.
const STEP: Kind = Kind("step");

/// The name of a type without its path and parameters, in lower case: `two-phase` for `TwoPhase`.
pub(super) fn name_of<T>() -> String {
    let bare = std::any::type_name::<T>().split('<').next().unwrap_or_default();
    let (mut name, mut was_lower) = (String::new(), false);
    for letter in bare.rsplit("::").next().unwrap_or_default().chars().filter(|c| c.is_alphanumeric()) {
        if was_lower && letter.is_uppercase() {
            name.push('-');
        }
        was_lower = letter.is_lowercase();
        name.extend(letter.to_lowercase());
    }
    if name.is_empty() { "model".to_owned() } else { name }
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// The identifier with which `text` begins.
pub(super) fn first_word(text: &str) -> &str {
    text.split(|letter| !is_in_name(letter)).next().unwrap_or_default()
}

/// Collects the first identifier of a text, and then fails, so that the rest is not formatted.
struct FirstWord(String);

impl Write for FirstWord {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let word = first_word(text);
        self.0.push_str(word);
        if word.len() == text.len() { Ok(()) } else { Err(fmt::Error) }
    }
}

/// The kind of an action: the name of its variant. A search calls this for every step, so each thread keeps a buffer
/// and its own copy of the known names.
pub(super) fn kind_of(action: &dyn Debug) -> Kind {
    thread_local! {
        static LOCAL: RefCell<(FirstWord, BTreeSet<&'static str>)> =
            const { RefCell::new((FirstWord(String::new()), BTreeSet::new())) };
    }
    LOCAL.with_borrow_mut(|(word, known)| {
        word.0.clear();
        // An error means that the word has ended.
        let _ = write!(word, "{action:?}");
        let word = word.0.as_str();
        if !word.starts_with(char::is_uppercase) {
            return STEP;
        }
        Kind(known.get(word).copied().unwrap_or_else(|| {
            let name = intern(word);
            known.insert(name);
            name
        }))
    })
}

/// A `'static` copy of `name`. Each distinct name is leaked once.
fn intern(name: &str) -> &'static str {
    static ALL: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut all = ALL.lock().unwrap_or_else(PoisonError::into_inner);
    all.get(name).copied().unwrap_or_else(|| {
        let name: &'static str = name.to_owned().leak();
        all.insert(name);
        name
    })
}

/// The `Debug` output of `value` in a form that does not depend on the order of sets and maps.
pub(super) fn canonical_debug(value: &dyn Debug) -> String {
    canonical(&from_debug(&value))
}

/// Sorts the sets and maps in `Debug` output. A hash set prints in another order in each process, and a trace finds
/// its actions by their text.
pub(super) fn sorted(text: String) -> String {
    let tree = if text.contains('{') { parse_debug(&text) } else { None };
    let has_order = |tree: &String| tree.contains("\"#set\"") || tree.contains("\"#map\"");
    tree.filter(|tree| has_order(&canonical(tree))).map_or(text, |tree| show(&tree))
}

/// The `Debug` output of `value`, with its sets and maps sorted.
pub(super) fn of(value: &dyn Debug) -> String {
    sorted(format!("{value:?}"))
}
