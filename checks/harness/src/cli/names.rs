//! Matches what a user typed against known names and descriptions.

use crate::trace::sorting::SharedSort;
use std::collections::BTreeSet;

/// An error lists all known names if there are at most this many.
const MAX_LISTED: usize = 8;

/// The number of names that an error suggests from a longer list.
const SUGGESTED: usize = 4;

/// The end of an error about the unknown name `wanted`: all `known` names if they are few, or else the nearest.
pub(super) fn suggestions<'a>(wanted: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    let mut seen = BTreeSet::new();
    let mut known: Vec<&str> =
        known.into_iter().filter(|name| !name.is_empty() && seen.insert(*name)).collect();
    match known.len() {
        0 => "there are none".to_owned(),
        1..=MAX_LISTED => format!("expected one of {}", known.join(", ")),
        count => {
            let wanted = wanted.to_lowercase();
            known.shared_sort_by_key(|name| {
                let name = name.to_lowercase();
                (!name.contains(&wanted), strsim::osa_distance(&name, &wanted))
            });
            format!("the nearest of {count} are {}", known[..SUGGESTED].join(", "))
        }
    }
}

/// Whether `text` contains `word` in some form: "linearisability" is found in "histories are linearizable".
pub(super) fn mentions(text: &str, word: &str) -> bool {
    const ENDINGS: [&str; 10] = ["ability", "ation", "able", "ness", "ity", "ing", "ion", "ed", "s", "e"];
    let normal = |text: &str| text.to_lowercase().replace("iz", "is");
    let word = normal(word);
    let stem = ENDINGS.iter().filter_map(|ending| word.strip_suffix(ending)).find(|stem| stem.len() >= 4);
    let text = normal(text);
    let begins_word = |(at, _): (usize, &str)| !text[..at].ends_with(char::is_alphabetic);
    text.contains(&word) || stem.is_some_and(|stem| text.match_indices(stem).any(begins_word))
}
