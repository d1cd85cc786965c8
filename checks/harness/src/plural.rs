//! A count with its noun, for generated sentences.

use std::fmt::Display;

/// `1 step`, `2 steps`, `3 properties`, `4 replays`, `5 crashes`.
pub(crate) fn plural(count: impl Display, noun: &str) -> String {
    spelled(&count.to_string(), noun)
}

fn spelled(count: &str, noun: &str) -> String {
    match noun.strip_suffix('y') {
        _ if count == "1" => format!("1 {noun}"),
        Some(stem) if !stem.ends_with(['a', 'e', 'o']) => format!("{count} {stem}ies"),
        _ if noun.ends_with("sh") => format!("{count} {noun}es"),
        _ => format!("{count} {noun}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::plural;

    #[test]
    fn the_noun_agrees_with_its_count() {
        let counted = [(0, "step"), (1, "step"), (11, "property"), (2, "replay"), (2, "crash")];
        let words = counted.map(|(count, noun)| plural(count, noun));
        assert_eq!(words, ["0 steps", "1 step", "11 properties", "2 replays", "2 crashes"]);
    }
}
