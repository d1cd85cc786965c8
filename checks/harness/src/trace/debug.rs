//! Parses the text of `{:?}` and `{:#?}` into JSON in the Informal Trace Format (ITF).
//!
//! Most models derive only `Debug`. Derived `Debug` is regular enough to parse. Other output, such as that of a
//! `Duration` or a socket address, becomes a text value, and the fields around it are still parsed.
//! Ambiguous text is parsed so that nothing is lost:
//! the name before a brace or a parenthesis is kept as a `tag`, because a struct and a variant look alike, and `{}`
//! becomes an empty map.

use super::tree::{integer, map, set, structure, tuple, variant};
use serde_json::{Map, Value, json};
use std::fmt::Debug;

/// Text nested deeper than this is not parsed, and shown as text.
const DEPTH: usize = 128;

/// Converts `value` to an ITF value by parsing its `Debug` output. Output that cannot be parsed stays text.
pub fn from_debug(value: &impl Debug) -> Value {
    tree_of(value)
}

fn tree_of(value: &dyn Debug) -> Value {
    let text = format!("{value:?}");
    parse_leniently(&text).unwrap_or_else(|| Value::String(format!("{value:#?}")))
}

/// Like [`parse`], but a part that does not have the syntax of derived `Debug` becomes text.
pub(super) fn parse_leniently(text: &str) -> Option<Value> {
    parse(text).or_else(|| Reader { rest: text, depth: 0, is_lenient: true }.whole())
}

/// Parses `Debug` output into an ITF value; `None` if the text does not have the syntax of derived `Debug`.
pub fn parse(text: &str) -> Option<Value> {
    Reader { rest: text, depth: 0, is_lenient: false }.whole()
}

struct Reader<'a> {
    rest: &'a str,
    depth: usize,
    /// Whether a part that cannot be parsed becomes text.
    is_lenient: bool,
}

impl<'a> Reader<'a> {
    fn whole(mut self) -> Option<Value> {
        let tree = self.value()?;
        self.peek().is_none().then_some(tree)
    }

    /// Parses a field, an element, a key or the value of a key.
    fn part(&mut self) -> Option<Value> {
        if !self.is_lenient {
            return self.value();
        }
        self.space();
        let (start, depth) = (self.rest, self.depth);
        if let Some(value) = self.value().filter(|_| ends_part(self.rest.trim_start())) {
            return Some(value);
        }
        (self.rest, self.depth) = (start, depth);
        let mut open = 0_usize;
        while open > 0 || !ends_part(self.rest) {
            let next = self.rest.chars().next()?;
            match next {
                '(' | '[' | '{' => open += 1,
                ')' | ']' | '}' => open -= 1,
                _ => {}
            }
            if next != '"' || self.quoted('"').is_none() {
                self.rest = &self.rest[next.len_utf8()..];
            }
        }
        let text = start[..start.len() - self.rest.len()].trim_end();
        (!text.is_empty()).then(|| Value::String(text.to_owned()))
    }

    fn space(&mut self) {
        self.rest = self.rest.trim_start();
    }

    fn peek(&mut self) -> Option<char> {
        self.space();
        self.rest.chars().next()
    }

    /// Consumes `token` if it comes next.
    fn take(&mut self, token: &str) -> bool {
        self.space();
        match self.rest.strip_prefix(token) {
            Some(rest) => {
                self.rest = rest;
                true
            }
            None => false,
        }
    }

    fn value(&mut self) -> Option<Value> {
        self.depth += 1;
        if self.depth > DEPTH {
            return None;
        }
        let value = match self.peek()? {
            '"' => self.quoted('"').map(Value::String),
            '\'' => self.quoted('\'').map(Value::String),
            '[' => self.items("[", "]").map(Value::Array),
            '(' => self.items("(", ")").map(tuple),
            '{' => self.braces(),
            c if c.is_ascii_digit() || c == '-' => self.number(),
            c if c.is_alphabetic() || c == '_' => self.named(),
            _ => None,
        };
        self.depth -= 1;
        value
    }

    /// Parses `open item, item, close`, with or without a trailing comma.
    fn items(&mut self, open: &str, close: &str) -> Option<Vec<Value>> {
        if !self.take(open) {
            return None;
        }
        let mut items = Vec::new();
        while !self.take(close) {
            items.push(self.part()?);
            if !self.take(",") && self.peek() != close.chars().next() {
                return None;
            }
        }
        Some(items)
    }

    /// Parses a map or a set in braces.
    fn braces(&mut self) -> Option<Value> {
        self.take("{");
        let (mut pairs, mut elements) = (Vec::new(), Vec::new());
        while !self.take("}") {
            let first = self.part()?;
            if self.take(":") {
                pairs.push((first, self.part()?));
            } else {
                elements.push(first);
            }
            if !self.take(",") && self.peek() != Some('}') {
                return None;
            }
        }
        match (pairs.is_empty(), elements.is_empty()) {
            (false, false) => None,
            (_, true) => Some(map(pairs)),
            (true, false) => Some(set(elements)),
        }
    }

    fn number(&mut self) -> Option<Value> {
        let end = self.rest.find(|c: char| !(c.is_ascii_alphanumeric() || "+-._".contains(c)));
        let (text, rest) = self.rest.split_at(end.unwrap_or(self.rest.len()));
        self.rest = rest;
        let digits = text.strip_prefix('-').unwrap_or(text);
        if !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit()) {
            return Some(integer(text));
        }
        text.parse::<f64>().ok().map(|_| json!({ "#unserializable": text }))
    }

    fn quoted(&mut self, quote: char) -> Option<String> {
        let mut text = String::new();
        let mut chars = self.rest.chars();
        chars.next();
        loop {
            match chars.next()? {
                c if c == quote => break,
                '\\' => text.push(escape(&mut chars)?),
                c => text.push(c),
            }
        }
        self.rest = chars.as_str();
        Some(text)
    }

    /// Parses a value that starts with a name: `Name`, `Name { fields }` or `Name(items)`.
    fn named(&mut self) -> Option<Value> {
        let name = self.name()?;
        match (name, self.rest.trim_start().chars().next()) {
            ("true", _) => Some(Value::Bool(true)),
            ("false", _) => Some(Value::Bool(false)),
            ("NaN" | "inf", _) => Some(json!({ "#unserializable": name })),
            (_, Some('{')) => Some(variant(name, structure(self.fields()?))),
            (_, Some('(')) => {
                let mut items = self.items("(", ")")?;
                let inner = if items.len() == 1 { items.remove(0) } else { tuple(items) };
                Some(variant(name, inner))
            }
            _ => Some(variant(name, tuple(Vec::new()))),
        }
    }

    fn name(&mut self) -> Option<&'a str> {
        let end = self.rest.find(|c: char| !(c.is_alphanumeric() || c == '_' || c == '#'));
        let (name, rest) = self.rest.split_at(end.unwrap_or(self.rest.len()));
        self.rest = rest;
        (!name.is_empty()).then_some(name)
    }

    fn fields(&mut self) -> Option<Map<String, Value>> {
        self.take("{");
        let mut fields = Map::new();
        while !self.take("}") {
            if self.take("..") {
                continue;
            }
            self.space();
            let name = self.name()?;
            if !self.take(":") {
                return None;
            }
            fields.insert(name.trim_start_matches("r#").to_owned(), self.part()?);
            if !self.take(",") && self.peek() != Some('}') {
                return None;
            }
        }
        Some(fields)
    }
}

/// Whether `rest` begins with a separator or a closing bracket. The colon of an address has no space after it.
fn ends_part(rest: &str) -> bool {
    rest.starts_with([',', ')', ']', '}']) || rest.starts_with(": ")
}

/// The character that an escape sequence stands for, after its backslash.
fn escape(chars: &mut std::str::Chars<'_>) -> Option<char> {
    Some(match chars.next()? {
        'n' => '\n',
        't' => '\t',
        'r' => '\r',
        '0' => '\0',
        'u' => {
            let digits = chars.as_str().strip_prefix('{')?.split_once('}')?.0;
            chars.nth(digits.len() + 1)?;
            char::from_u32(u32::from_str_radix(digits, 16).ok()?)?
        }
        c => c,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trace::tree::to_itf;
    use std::collections::{BTreeMap, BTreeSet};
    use std::net::{IpAddr, SocketAddr};
    use std::ops::{Range, RangeInclusive, RangeTo};
    use std::time::Duration;

    #[derive(Debug)]
    #[allow(dead_code)]
    enum Message {
        Prepare,
        Promise { ballot: (u8, u8), value: Option<i64> },
        Accept(u8, &'static str),
    }

    #[test]
    fn compact_and_pretty_debug_parse_to_the_same_tree() {
        let value = BTreeMap::from([
            (1u8, vec![Message::Prepare, Message::Accept(3, "a \"b\" \u{1} \\")]),
            (2, vec![Message::Promise { ballot: (1, 2), value: Some(-7) }]),
            (3, vec![]),
        ]);
        let short = parse(&format!("{value:?}")).unwrap();
        let long = parse(&format!("{value:#?}")).unwrap();
        assert_eq!(short, long);
        assert_eq!(short["#map"][1][1][0]["tag"], "Promise");
        assert_eq!(short["#map"][1][1][0]["value"]["value"]["value"], json!({ "#bigint": "-7" }));
    }

    #[test]
    fn plain_collections_parse_to_the_same_tree_as_with_serde() {
        let value = (vec![1u8, 2], "text", 'c', true, BTreeMap::from([("k", 1u64)]));
        assert_eq!(parse(&format!("{value:?}")), Some(to_itf(&value).unwrap()));
    }

    #[test]
    fn a_set_is_distinguished_from_a_list() {
        let value = BTreeSet::from(["b", "a"]);
        assert_eq!(parse(&format!("{value:?}")), Some(json!({ "#set": ["a", "b"] })));
    }

    #[test]
    fn durations_addresses_and_ranges_become_text_within_their_fields() {
        #[derive(Debug)]
        #[allow(dead_code)]
        struct Peer {
            waits: [Duration; 2],
            seen: BTreeMap<SocketAddr, Option<IpAddr>>,
            ranges: (Range<i8>, RangeInclusive<char>, RangeTo<u8>),
            id: u8,
        }
        let address = |text: &str| text.parse::<SocketAddr>().unwrap();
        let peer = Peer {
            waits: [Duration::from_millis(1500), Duration::from_micros(2)],
            seen: BTreeMap::from([
                (address("127.0.0.1:80"), Some(address("[::1]:1").ip())),
                (address("[fe80::1]:80"), None),
            ]),
            ranges: (-1..3, 'a'..='z', ..4),
            id: 7,
        };
        let tree = from_debug(&peer);
        let shown = |field: &str| crate::trace::show(&tree["value"][field]);
        assert_eq!(tree["value"]["waits"], json!(["1.5s", "2µs"]));
        assert_eq!(shown("seen"), "{127.0.0.1:80: ::1, [fe80::1]:80: none}");
        assert_eq!(tree["value"]["ranges"], json!({ "#tup": ["-1..3", "'a'..='z'", "..4"] }));
        assert_eq!(tree["value"]["id"], json!({ "#bigint": "7" }));
        assert_eq!(parse_leniently(&format!("{peer:#?}")), Some(tree));
        assert_eq!(parse_leniently(&"[".repeat(10_000)), None);
    }

    #[test]
    fn irregular_debug_output_is_shown_as_text() {
        struct Odd;
        impl Debug for Odd {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("<odd: 3 of 4>")
            }
        }
        assert_eq!(from_debug(&Odd), Value::String("<odd: 3 of 4>".to_owned()));
        assert_eq!(parse(&"[".repeat(10_000)), None, "deep nesting must be rejected");
    }
}
