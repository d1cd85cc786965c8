//! Signs of damage in a log or a history: a name that may be meant as another one, and a binary line.

/// A name is compared with runs of at most this many of its words.
const MAX_WORDS: usize = 4;

/// Whether `name` has the words of `wanted`, as `next_id` has `next`, or a part of its path misspells or abbreviates it.
pub(crate) fn resembles(name: &str, wanted: &str) -> bool {
    let wanted = words(wanted).concat();
    if name.split('.').any(|part| is_variant(&words(part).concat(), &wanted)) {
        return true;
    }

    // A word such as `n` or `id` occurs in too many names.
    let words = words(name);
    wanted.len() >= 3 && (1..=MAX_WORDS).any(|count| words.windows(count).any(|run| run.concat() == wanted))
}

/// Whether one edit turns `name` into `wanted`, apart from case and punctuation.
pub(crate) fn is_misspelt(name: &str, wanted: &str) -> bool {
    is_one_edit(&words(name).concat(), &words(wanted).concat())
}

fn is_one_edit(name: &str, wanted: &str) -> bool {
    name.len().abs_diff(wanted.len()) <= 1 && strsim::osa_distance(name, wanted) <= 1
}

/// Short words that differ in one letter are seldom related, as `text` and `next` show.
fn is_variant(name: &str, wanted: &str) -> bool {
    if name == wanted || wanted.len() < 3 {
        return name == wanted;
    }

    let has_same_initial = name.chars().next() == wanted.chars().next();
    if is_one_edit(name, wanted) {
        let is_replacement = strsim::hamming(name, wanted) == Ok(1);
        return wanted.len() >= 6 || (has_same_initial && !is_replacement);
    }

    let mut letters = wanted.chars();
    let is_abbreviation = name.chars().all(|letter| letters.any(|other| other == letter));
    has_same_initial && is_abbreviation && name.len() >= 3 && 2 * name.len() >= wanted.len()
}

/// The words of a name in any style, in lower case.
fn words(name: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    let mut previous = ' ';
    for letter in name.chars() {
        let begins_word = !previous.is_alphanumeric() || (letter.is_uppercase() && !previous.is_uppercase());
        match words.last_mut() {
            _ if !letter.is_alphanumeric() => {}
            Some(word) if !begins_word => word.extend(letter.to_lowercase()),
            _ => words.push(letter.to_lowercase().collect()),
        }
        previous = letter;
    }
    words
}

/// Whether a line has a control character other than those from the bell to the carriage return, and the escape.
pub(crate) fn is_binary(line: &[u8]) -> bool {
    line.iter().any(|byte| matches!(byte, 0x00..=0x06 | 0x0e..=0x1a | 0x1c..=0x1f))
}

#[cfg(test)]
mod tests {
    use super::resembles;

    #[test]
    fn a_name_resembles_its_misspellings_but_not_other_words() {
        for name in ["next", "Next", "nxt", "netx", "nexts", "next_id", "nextId", "self.next"] {
            assert!(resembles(name, "next"), "{name}");
        }
        for name in ["text", "neat", "nexus", "context", "n", ""] {
            assert!(!resembles(name, "next"), "{name}");
        }

        assert!(resembles("recv", "receive") && resembles("new_commit_index", "commitIndex"));
        assert!(resembles("N", "n") && !resembles("n_items", "n"));
    }
}
