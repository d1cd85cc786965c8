//! Escapes untrusted text for the two places where it could do harm: a terminal and a file name.
//!
//! Ids, labels, sentences, panic messages and `Debug` values come from users, and a trace file may come from anywhere.
//! Code that prints such text passes it through [`visible`]; code that makes a file name of it calls [`file_name`].

use std::borrow::Cow;

/// `text` as one line that is safe to print on a terminal. Control characters (including line ends and escape
/// sequences), bidirectional overrides and noncharacters become escapes such as `\n` and `\u{1b}`. Other text is
/// unchanged, in any script.
///
/// ```
/// use quorate::escape::visible;
/// assert_eq!(visible("grant → 2"), "grant → 2");
/// assert_eq!(visible("a\n\x1b[32m✓ b"), r"a\n\u{1b}[32m✓ b");
/// ```
pub fn visible(text: &str) -> Cow<'_, str> {
    if !text.contains(is_harmful) {
        return Cow::Borrowed(text);
    }
    let mut shown = String::with_capacity(text.len() + 16);
    for c in text.chars() {
        if is_harmful(c) { shown.extend(c.escape_default()) } else { shown.push(c) }
    }
    Cow::Owned(shown)
}

/// A line in a terminal is abridged if it has more than this many characters.
const MAX_LINE_CHARS: usize = 1_000;

/// The number of characters that an abridged line keeps at each end.
const KEPT_CHARS: usize = 200;

/// `text` for a report in a terminal: [`abridged`], and then [`visible`].
pub(crate) fn printable(text: &str) -> String {
    visible(&abridged(text)).into_owned()
}

/// `text`, without its middle if it is very long. A trace and its page keep all of it.
pub(crate) fn abridged(text: &str) -> Cow<'_, str> {
    let count = text.chars().count();
    if count <= MAX_LINE_CHARS {
        return Cow::Borrowed(text);
    }

    let head: String = text.chars().take(KEPT_CHARS).collect();
    let tail: String = text.chars().skip(count - KEPT_CHARS).collect();
    Cow::Owned(format!("{head}… ({} characters omitted) …{tail}", count - 2 * KEPT_CHARS))
}

/// The first `chars` characters of `text`, followed by `…` if it has more.
pub(crate) fn shortened(text: &str, chars: usize) -> Cow<'_, str> {
    match text.char_indices().nth(chars) {
        Some((end, _)) => Cow::Owned(format!("{}…", &text[..end])),
        None => Cow::Borrowed(text),
    }
}

fn is_harmful(c: char) -> bool {
    let is_bidi =
        matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    c.is_control() || is_bidi || matches!(c, '\u{2028}' | '\u{2029}' | '\u{fdd0}'..='\u{fdef}')
}

/// The longest name, in bytes, that is kept unchanged.
const MAX_NAME_BYTES: usize = 160;

/// Joins `parts` with `-` into a file name without an extension. The name is safe against path traversal:
/// letters, digits, `-`, `_` and `.` are kept, and every other character becomes `-`. If a character is
/// replaced or the name is truncated, a hash is appended to avoid collisions.
///
/// ```
/// use quorate::escape::file_name;
/// assert_eq!(file_name(&["lock", "server", "L-S1"]), "lock-server-L-S1");
/// assert!(file_name(&["lock", "../../etc/passwd"]).starts_with("lock-..-..-etc-passwd-"));
/// assert_ne!(file_name(&["a/b"]), file_name(&["a:b"]));
/// ```
pub fn file_name(parts: &[&str]) -> String {
    let text = parts.join("-");
    let plain = |c: char| if c.is_alphanumeric() || "-_.".contains(c) { c } else { '-' };
    let mut name: String = text.chars().map(plain).collect();
    if name == text && name.len() <= MAX_NAME_BYTES && !name.starts_with('.') && !name.is_empty() {
        return name;
    }
    while name.len() > MAX_NAME_BYTES {
        name.pop();
    }
    let shown = name.trim_start_matches('.');
    format!("{shown}-{}", &blake3::hash(text.as_bytes()).to_hex()[..8])
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::path::{Component, Path};

    proptest! {
        #[test]
        fn a_file_name_never_escapes_its_folder(parts in proptest::collection::vec(any::<String>(), 0..4)) {
            let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
            let file = format!("{}.itf.json", file_name(&parts));
            let path = Path::new(&file);
            let one = matches!(path.components().collect::<Vec<_>>()[..], [Component::Normal(name)] if name == path);
            prop_assert!(one && !file.starts_with('.') && file.len() < 255, "{file:?}");
            prop_assert_eq!(visible(&file), file.as_str());
        }

        #[test]
        fn escaped_text_has_no_control_characters(text in any::<String>()) {
            let shown = visible(&text);
            prop_assert!(!shown.contains(char::is_control), "{shown:?}");
            prop_assert_eq!(shown.lines().count(), usize::from(!shown.is_empty()));
            prop_assert_eq!(visible(&shown), shown.as_ref(), "escaping twice changes nothing");
        }
    }

    #[test]
    fn different_names_stay_different_after_sanitizing() {
        let long = "x".repeat(500);
        let longer = "x".repeat(501);
        let names = ["a/b", "a\\b", "a b", "a-b", "..", ".", "", "/", &long, &longer, "a\nb", "ä", "a\0b"];
        let mut files: Vec<String> = names.iter().map(|name| file_name(&[name])).collect();
        files.sort();
        files.dedup();
        assert_eq!(files.len(), names.len(), "{files:?}");
        assert_eq!(file_name(&["paxos", "naive-n1", "PX-S1"]), "paxos-naive-n1-PX-S1");
    }

    #[test]
    fn terminal_control_sequences_are_escaped() {
        let text = "\x1b[2K\x1b]0;title\x07\r\u{9b}8m\u{202e}evil\u{2028}x\u{7f}\u{fdd0}";
        let shown = r"\u{1b}[2K\u{1b}]0;title\u{7}\r\u{9b}8m\u{202e}evil\u{2028}x\u{7f}\u{fdd0}";
        assert_eq!(visible(text), shown);
    }
}
