//! Shortens the `Debug` text in the labels of a trace to what tells its steps apart.
//!
//! `Peer(Accept { ballot: Ballot(2), floor: 0, slot: 5 })` becomes `Accept (ballot 2, slot 5)` if `Peer` wraps other
//! messages too, and `floor` is 0 in all of them.

mod term;

use super::format::Harness;
use std::collections::{BTreeMap, BTreeSet};
use term::{Term, terms};

/// A longer value loses its least telling fields.
const VALUE_CHARS: usize = 70;

/// A longer field is cut.
const FIELD_CHARS: usize = 32;

/// A longer label is cut.
const LABEL_CHARS: usize = 240;

/// Only this many elements of a list of structs are shown.
const ELEMENTS: usize = 3;

/// Shortens all labels of a trace.
pub(super) fn shorten_all(harness: &mut Harness) {
    let mut labels = Vec::new();
    for step in &mut harness.steps {
        labels.push(&mut step.label);
        labels.extend(&mut step.refines);
    }
    labels.extend(harness.messages.iter_mut().map(|message| &mut message.label));
    labels.extend(harness.alternatives.iter_mut().flatten().map(|alternative| &mut alternative.label));
    shorten(labels);
}

/// Shortens labels that are shown together.
pub(crate) fn shorten(labels: Vec<&mut String>) {
    let mut distinct = BTreeSet::new();
    distinct.extend(labels.iter().map(|label| label.to_string()));

    let mut census = Census::default();
    for label in &distinct {
        for (_, term) in terms(label).0 {
            census.add(&term);
        }
    }

    let mut short = BTreeMap::new();
    short.extend(distinct.iter().map(|label| (label, census.label(label))));
    for label in labels {
        *label = short[&*label].clone();
    }
}

/// Shortens a label that is shown alone.
pub(crate) fn shortened(mut label: String) -> String {
    shorten(vec![&mut label]);
    label
}

/// A set of texts for each key.
type Sets<'a, K> = BTreeMap<K, BTreeSet<&'a str>>;

/// What occurs in all labels.
#[derive(Default)]
struct Census<'a> {
    /// The values at each path of fields.
    values: Sets<'a, String>,
    /// The whole values that have each path.
    owners: Sets<'a, String>,
    /// The names that follow each prefix, such as `Peer(`.
    names: Sets<'a, &'a str>,
    /// The prefixes before each name.
    prefixes: Sets<'a, &'a str>,
}

impl<'a> Census<'a> {
    fn add(&mut self, term: &Term<'a>) {
        for (prefix, inner) in layers(term) {
            self.names.entry(prefix).or_default().insert(inner.name);
            self.prefixes.entry(inner.name).or_default().insert(prefix);
        }
        for (path, leaf) in leaves(term, "") {
            self.values.entry(path.clone()).or_default().insert(leaf.text);
            self.owners.entry(path).or_default().insert(term.text);
        }
    }

    fn label(&self, label: &str) -> String {
        let (found, end) = terms(label);
        let mut text = String::new();
        for (before, term) in found {
            text += before;
            text += &self.value(&term);
        }
        cut(&(text + end), LABEL_CHARS)
    }

    fn value(&self, term: &Term<'_>) -> String {
        let inner = self.innermost(term);
        if !inner.has_fields() {
            return cut(inner.text, VALUE_CHARS);
        }

        let all = leaves(inner, "");
        let mut shown: Vec<_> = all.iter().filter(|(path, leaf)| self.tells(path, leaf)).collect();
        if shown.is_empty() {
            shown.extend(all.iter().find(|(_, leaf)| !is_empty(leaf)));
        }

        let mut mark = "";
        loop {
            let is_shown = |leaf: &Term<'_>| shown.iter().any(|(_, it)| std::ptr::eq(it.text, leaf.text));
            let text = written(inner, "", &is_shown).unwrap_or_else(|| inner.name.to_owned());

            let variety = |index: &usize| self.values.get(&shown[*index].0).map(BTreeSet::len);
            match (0..shown.len()).rev().min_by_key(variety) {
                Some(least) if shown.len() > 1 && text.chars().count() > VALUE_CHARS => shown.remove(least),
                _ => return text + mark,
            };
            mark = "…";
        }
    }

    /// The value without its wrappers. A name is one if it says so, or if it holds several kinds of message. It stays
    /// if the same message occurs elsewhere behind another.
    fn innermost<'t, 'x>(&self, term: &'t Term<'x>) -> &'t Term<'x> {
        let mut innermost = term;
        for pair in layers(term).windows(2) {
            let (outer, (prefix, inner)) = (pair[0].1.name, pair[1]);
            let says_so = ["Message", "Msg", "Internal"].iter().any(|word| outer.ends_with(word));
            let holds_several = inner.has_fields() && self.names[prefix].len() > 1;
            let is_wrapper =
                says_so || holds_several || (inner.has_fields() && inner.name.starts_with(outer));

            if is_wrapper && self.prefixes[inner.name].len() == 1 {
                innermost = inner;
            }
        }
        innermost
    }

    /// Whether a field changes. One that occurs only once may matter, unless it is empty.
    fn tells(&self, path: &str, leaf: &Term<'_>) -> bool {
        let is_single = |sets: &Sets<'_, String>| sets.get(path).is_none_or(|set| set.len() == 1);
        !is_single(&self.values) || (is_single(&self.owners) && !is_empty(leaf))
    }
}

/// A value, and the named values that it wraps, each with the text before it.
fn layers<'t, 'a>(term: &'t Term<'a>) -> Vec<(&'a str, &'t Term<'a>)> {
    let mut layers = vec![("", term)];
    let mut outer = term;
    while let Some(inner) = outer.content().filter(|inner| !inner.name.is_empty()) {
        layers.push((&term.text[..inner.text.as_ptr().addr() - term.text.as_ptr().addr()], inner));
        outer = inner;
    }
    layers
}

/// The parts of a value that are shown or omitted as a whole, each with the path of its fields.
fn leaves<'t, 'a>(term: &'t Term<'a>, path: &str) -> Vec<(String, &'t Term<'a>)> {
    if !term.has_fields() {
        return vec![(path.to_owned(), term)];
    }

    let mut all = Vec::new();
    for (index, (field, part)) in shown_parts(term).iter().enumerate() {
        let path = match *field {
            "" if part.has_fields() => path.to_owned(),
            "" => format!("{path}.{}.{index}", term.name),
            field => format!("{path}.{field}"),
        };
        all.extend(leaves(part, &path));
    }
    all
}

fn shown_parts<'t, 'a>(term: &'t Term<'a>) -> &'t [(&'a str, Term<'a>)] {
    let limit = if term.text.starts_with('[') { ELEMENTS } else { usize::MAX };
    &term.parts[..term.parts.len().min(limit)]
}

fn is_empty(leaf: &Term<'_>) -> bool {
    ["[]", "{}", "()", "\"\"", "None"].contains(&leaf.text)
}

/// The value of `field` with only the leaves that are shown; `None` if it has none of them.
fn written(term: &Term<'_>, field: &str, is_shown: &dyn Fn(&Term<'_>) -> bool) -> Option<String> {
    let repeats_field = !field.is_empty() && term.name.to_lowercase().contains(&field.replace('_', ""));
    let is_silent = term.name == "Some" || term.name.ends_with("Id") || repeats_field;

    if !term.has_fields() {
        return match term.content() {
            _ if !is_shown(term) => None,
            Some(content) if is_silent => written(content, field, &|_| true),
            _ => Some(cut(term.text, FIELD_CHARS)),
        };
    }
    if let Some(content) = term.content() {
        // The name of a variant may be all that differs.
        let content = written(content, field, is_shown).unwrap_or_else(|| content.name.to_owned());
        return Some(if is_silent {
            content
        } else {
            format!("{} {content}", term.name).trim_end().to_owned()
        });
    }

    let mut parts = Vec::new();
    for (field, part) in shown_parts(term) {
        if let Some(value) = written(part, field, is_shown).filter(|value| !value.is_empty()) {
            parts.push(format!("{} {value}", field.replace('_', " ")).trim_start().to_owned());
        }
    }
    if parts.is_empty() {
        return None;
    }
    if term.parts.len() > shown_parts(term).len() {
        parts.push("…".to_owned());
    }

    let parts = parts.join(", ");
    Some(match term.name {
        "" if term.text.starts_with('[') => format!("[{parts}]"),
        name if name.is_empty() || is_silent => format!("({parts})"),
        name => format!("{name} ({parts})"),
    })
}

fn cut(text: &str, chars: usize) -> String {
    match text.char_indices().nth(chars) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn together<const N: usize>(labels: [&str; N]) -> [String; N] {
        let mut labels = labels.map(str::to_owned);
        shorten(labels.iter_mut().collect());
        labels
    }

    #[test]
    fn wrappers_and_constant_fields_are_left_out() {
        let labels = together([
            "replica 1 receives Peer(Accept { ballot: Ballot(2), floor: 0, slot: 5, to: Some(NodeId(1)) }), and crashes",
            "Peer(Prepare { ballot: Ballot(3), floor: 0, seen: [] })",
            "Peer(PeerMessage(Started))",
        ]);
        let accept = "replica 1 receives Accept (ballot 2, slot 5, to 1), and crashes";
        assert_eq!(labels, [accept, "Prepare (ballot 3)", "Started"]);
    }

    #[test]
    fn a_name_that_tells_two_steps_apart_stays() {
        let labels =
            together(["Drop(Vote { term: 1 })", "Deliver(Vote { term: 1 })", "Deliver(Ask { term: 1 })"]);
        assert_eq!(labels, ["Drop Vote (term 1)", "Deliver Vote (term 1)", "Ask (term 1)"]);
    }

    #[test]
    fn a_long_label_keeps_its_most_telling_fields() {
        let padding = "x".repeat(100);
        let label = |kind, xid| {
            format!("Call {{ first: \"{kind}{padding}\", second: \"{kind}{padding}\", xid: {xid} }}")
        };
        let [short, ..] = together([&label(0, 7), &label(1, 8), &label(1, 9)]);
        assert_eq!(short, format!("Call (first \"0{}…, xid 7)…", "x".repeat(30)));
    }

    #[test]
    fn sentences_and_irregular_text_stay() {
        let labels = ["Promise 2.1 (no vote)", "Parcel(2)", "Order(3, Start(0, 1))", "Put(\"a)", "É(é", ""];
        assert_eq!(together(labels), labels);
    }

    proptest::proptest! {
        #[test]
        fn any_text_gives_a_label_within_the_limit(text in r#"([A-Cé]\(|A \{ |a: |[(){}\[\]"\\, É1]){0,120}"#) {
            assert!(shortened(text).chars().count() <= LABEL_CHARS + 1);
        }
    }
}
