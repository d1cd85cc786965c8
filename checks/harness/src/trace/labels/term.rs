//! Finds derived `Debug` text within a label. Unlike a state, a label keeps the order and the spelling of its fields.

/// Deeper values are not taken apart.
const MAX_DEPTH: usize = 16;

/// A value as `Debug` prints it.
pub(super) struct Term<'a> {
    pub(super) text: &'a str,
    /// The name of its type or variant; empty for a tuple, a list or a literal.
    pub(super) name: &'a str,
    /// Each part, with its field's name if it has one.
    pub(super) parts: Vec<(&'a str, Term<'a>)>,
}

impl<'a> Term<'a> {
    fn parse(text: &'a str, depth: usize) -> Term<'a> {
        let name = if text.starts_with(char::is_uppercase) { identifier(text) } else { "" };
        let mut term = Term { text, name, parts: Vec::new() };

        let rest = &text[name.len()..];
        let is_struct = !name.is_empty() && rest.starts_with(" {");
        if depth < MAX_DEPTH
            && (is_struct || rest.starts_with(['(', '[']))
            && let Some((parts, length)) = bracketed(rest.trim_start())
            && length == rest.trim_start().len()
        {
            for part in parts.into_iter().filter(|part| !["", ".."].contains(part)) {
                let (field, value) = part.split_once(": ").filter(|_| is_struct).unwrap_or(("", part));
                term.parts.push((field, Term::parse(value, depth + 1)));
            }
        }
        term
    }

    /// The content of a value with a name and one unnamed part, such as `Some(1)`.
    pub(super) fn content(&self) -> Option<&Term<'a>> {
        match &self.parts[..] {
            [("", content)] if !self.name.is_empty() => Some(content),
            _ => None,
        }
    }

    /// Whether it has a named field, at any depth.
    pub(super) fn has_fields(&self) -> bool {
        self.parts.iter().any(|(field, part)| !field.is_empty() || part.has_fields())
    }
}

/// The values in `label`, each with the text before it; and the text after the last.
pub(super) fn terms(label: &str) -> (Vec<(&str, Term<'_>)>, &str) {
    let mut found = Vec::new();
    let mut rest = label;
    let mut at = 0;

    while let Some(next) = rest[at..].chars().next() {
        let word = identifier(&rest[at..]);
        let after = &rest[at + word.len()..];
        let has_parts = after.starts_with('(') || after.starts_with(" { ");
        if !next.is_uppercase() || !has_parts {
            at += word.len().max(next.len_utf8());
            continue;
        }

        let Some((_, length)) = bracketed(after.trim_start()) else { break };
        let end = rest.len() - after.trim_start().len() + length;
        found.push((&rest[..at], Term::parse(&rest[at..end], 0)));
        rest = &rest[end..];
        at = 0;
    }
    (found, rest)
}

fn identifier(text: &str) -> &str {
    text.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default()
}

/// The parts between the bracket with which `text` begins and its partner, and the length up to that partner's end.
fn bracketed(text: &str) -> Option<(Vec<&str>, usize)> {
    let mut parts = Vec::new();
    let mut start = 1;
    let mut open = 0;
    let mut is_quoted = false;

    let mut bytes = text.bytes().enumerate();
    while let Some((at, byte)) = bytes.next() {
        match byte {
            b'\\' if is_quoted => _ = bytes.next(),
            b'"' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            b'(' | b'[' | b'{' => open += 1,
            b')' | b']' | b'}' if open > 1 => open -= 1,
            b')' | b']' | b'}' => {
                parts.push(text[start..at].trim());
                return Some((parts, at + 1));
            }
            b',' if open == 1 => {
                parts.push(text[start..at].trim());
                start = at + 1;
            }
            _ => {}
        }
    }
    None
}
