//! Counts, lists and optional values in the sentences of reasons.

use std::fmt::Display;

/// `1 step`, `2 steps`, `3 properties`, `4 replays`, `5 crashes`.
pub fn plural(count: impl Display, noun: &str) -> String {
    counted(&count.to_string(), noun)
}

/// `nothing`, `a`, `a and b`, `a, b and c`.
pub fn list(items: impl IntoIterator<Item: Display>) -> String {
    joined(&texts(items))
}

/// `no host`, `host 1`, `hosts 1 and 2`.
pub fn named(noun: &str, names: impl IntoIterator<Item: Display>) -> String {
    labelled(noun, &texts(names))
}

/// `no host`, `only host 1`, `only hosts 1 and 2`.
pub fn only(noun: &str, names: impl IntoIterator<Item: Display>) -> String {
    let names = texts(names);
    format!("{}{}", if names.is_empty() { "" } else { "only " }, labelled(noun, &names))
}

/// The value, or `none`.
pub fn or_none(value: Option<impl Display>) -> String {
    value.map_or_else(|| "none".to_owned(), |value| value.to_string())
}

fn texts(items: impl IntoIterator<Item: Display>) -> Vec<String> {
    let mut texts = Vec::new();
    for item in items {
        texts.push(item.to_string());
    }
    texts
}

fn counted(count: &str, noun: &str) -> String {
    if count == "1" { format!("1 {noun}") } else { format!("{count} {}", several(noun)) }
}

fn labelled(noun: &str, names: &[String]) -> String {
    match names {
        [] => format!("no {noun}"),
        [only] => format!("{noun} {only}"),
        _ => format!("{} {}", several(noun), joined(names)),
    }
}

fn joined(items: &[String]) -> String {
    match items {
        [] => "nothing".to_owned(),
        [only] => only.clone(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

fn several(noun: &str) -> String {
    match noun.strip_suffix('y') {
        Some(stem) if !stem.ends_with(['a', 'e', 'o']) => format!("{stem}ies"),
        _ if noun.ends_with("sh") || noun.ends_with("ss") => format!("{noun}es"),
        _ => format!("{noun}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::{named, plural};

    #[test]
    fn the_noun_agrees_with_its_count() {
        let counted = [(0, "step"), (1, "step"), (11, "property"), (2, "replay"), (2, "crash")];
        let words = counted.map(|(count, noun)| plural(count, noun));
        assert_eq!(words, ["0 steps", "1 step", "11 properties", "2 replays", "2 crashes"]);
        let words = [0, 1, 2, 3].map(|count| named("host", 0..count));
        assert_eq!(words, ["no host", "host 0", "hosts 0 and 1", "hosts 0, 1 and 2"]);
    }
}
