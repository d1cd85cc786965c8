//! Parses histories in JSON and EDN: a sequence of objects or maps, which may be enclosed in one list.

use super::event::{Invalid, Records};
use super::literals::rewritten;
use super::value::{Value, shortened};
use clojure_reader::edn::{self, Edn};
use clojure_reader::error::Code;

/// The notation of a structured history.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Notation {
    Json,
    Edn,
}

impl Notation {
    /// The notation in which `text` begins, if any.
    pub(super) fn of(text: &str) -> Option<Notation> {
        let text = skip_blanks(text);
        let text = skip_blanks(text.strip_prefix(['[', '(']).unwrap_or(text));
        match text.strip_prefix('{').map(skip_blanks) {
            Some(fields) if fields.starts_with([':', '#']) => Some(Notation::Edn),
            Some(_) => Some(Notation::Json),
            None => text.starts_with("#jepsen.").then_some(Notation::Edn),
        }
    }
}

/// Skips white space, commas and EDN's comments.
fn skip_blanks(mut text: &str) -> &str {
    loop {
        text = text.trim_start_matches(|c: char| c.is_whitespace() || c == ',' || c == '\u{feff}');
        match text.strip_prefix(';') {
            Some(comment) => text = comment.split_once('\n').map_or("", |(_, rest)| rest),
            None => return text,
        }
    }
}

/// The unread text, and the line at which it begins.
struct Cursor<'t> {
    rest: &'t str,
    line: usize,
}

impl<'t> Cursor<'t> {
    /// Moves to the first token of `rest`, which is a suffix of the unread text.
    fn advance(&mut self, rest: &'t str) {
        let rest = skip_blanks(rest);
        self.line += self.rest[..self.rest.len() - rest.len()].matches('\n').count();
        self.rest = rest;
    }

    fn expected(&self, what: &str) -> Invalid {
        let found = shortened(self.rest.lines().next().unwrap_or_default());
        Invalid { line: self.line, cause: format!("expected {what}, found `{found}`") }
    }

    /// A syntax error in the entry that begins here. A parser that misses the end of an entry notices that only
    /// `lines_on` lines later, so the error names both lines.
    fn malformed(&self, notation: &str, cause: &str, lines_on: usize) -> Invalid {
        let noticed =
            if lines_on == 0 { String::new() } else { format!(" at line {}", self.line + lines_on) };
        Invalid { line: self.line, cause: format!("invalid {notation}: {cause}{noticed}") }
    }
}

/// Reads the entries of `text`.
pub(super) fn read(text: &str, notation: Notation) -> Result<Records, Invalid> {
    let mut records = Records::default();
    records.is_edn = notation == Notation::Edn;
    let text = if records.is_edn { &rewritten(text) } else { text };
    let mut cursor = Cursor { rest: text, line: 1 };
    cursor.advance(text);
    let first_line = cursor.line;
    let closer = [('[', ']'), ('(', ')')].into_iter().find(|(opener, _)| cursor.rest.starts_with(*opener));
    let closer = closer.map(|(_, closer)| closer);
    if closer.is_some() {
        cursor.advance(&cursor.rest[1..]);
    }
    while !cursor.rest.is_empty() {
        if let Some(rest) = closer.and_then(|closer| cursor.rest.strip_prefix(closer)) {
            cursor.advance(rest);
            return if cursor.rest.is_empty() {
                Ok(records)
            } else {
                Err(cursor.expected("the end of the file"))
            };
        }
        let rest = match notation {
            Notation::Json => json_entry(&cursor, &mut records)?,
            Notation::Edn => edn_entry(&cursor, &mut records)?,
        };
        cursor.advance(rest);
    }
    match closer {
        Some(closer) => Err(Invalid {
            line: first_line,
            cause: format!("the list that begins here has no closing `{closer}`"),
        }),
        None => Ok(records),
    }
}

/// Reads one JSON object, and returns the text after it.
fn json_entry<'t>(cursor: &Cursor<'t>, records: &mut Records) -> Result<&'t str, Invalid> {
    if !cursor.rest.starts_with('{') {
        return Err(cursor.expected("a JSON object"));
    }
    let mut stream = serde_json::Deserializer::from_str(cursor.rest).into_iter::<serde_json::Value>();
    let object = stream.next().transpose().map_err(|error| {
        // The parser's position is relative to this entry.
        let message = error.to_string();
        match message.rsplit_once(" at line ") {
            Some((cause, _)) if !error.is_eof() => {
                cursor.malformed("JSON", cause, error.line().saturating_sub(1))
            }
            _ => cursor.malformed("JSON", "the object is not closed", 0),
        }
    })?;
    let object = object.unwrap_or_default();
    let names = Vec::from_iter(object.as_object().into_iter().flatten().map(|(name, _)| name.as_str()));
    records.add(cursor.line, &names, &|name| object.get(name).map(Value::from_json).transpose())?;
    Ok(&cursor.rest[stream.byte_offset()..])
}

/// Reads one EDN map, which may be a tagged record, and returns the text after it.
fn edn_entry<'t>(cursor: &Cursor<'t>, records: &mut Records) -> Result<&'t str, Invalid> {
    let (entry, rest) = edn::read(cursor.rest).map_err(|error| {
        let lines_on = if error.code == Code::UnexpectedEOF { 0 } else { error.line.unwrap_or(1) - 1 };
        cursor.malformed("EDN", &edn_cause(&error.code), lines_on)
    })?;
    let untagged = if let Edn::Tagged(_, inner) = &entry { inner } else { &entry };
    let Edn::Map(fields) = untagged else { return Err(cursor.expected("an EDN map")) };
    let names = fields.keys().filter_map(|key| if let Edn::Key(name) = key { Some(&**name) } else { None });
    records.add(cursor.line, &Vec::from_iter(names), &|name| {
        fields.get(&Edn::Key(name.into())).map(Value::from_edn).transpose()
    })?;
    Ok(rest)
}

fn edn_cause(code: &Code) -> String {
    match code {
        Code::UnexpectedEOF => "a string or collection is not closed, or a key has no value",
        Code::UnmatchedDelimiter(delimiter) => return format!("unexpected `{delimiter}`"),
        Code::HashMapDuplicateKey => "a map has the same key twice",
        Code::SetDuplicateKey => "a set has the same element twice",
        Code::InvalidEscape => "a string has an unknown escape",
        Code::InvalidNumber | Code::InvalidRadix(_) => "a number is malformed",
        Code::InvalidChar => "a character literal is malformed",
        Code::InvalidKeyword => "a keyword has no name",
        Code::InvalidTag => "a tag is malformed",
        other => return format!("{other:?}"),
    }
    .to_owned()
}

/// The EDN value with which `text` begins, and whether nothing follows it.
pub(super) fn leading_edn(text: &str) -> Result<(Value, bool), String> {
    let text = rewritten(text);
    let (value, rest) =
        edn::read(&text).map_err(|error| format!("invalid EDN: {}", edn_cause(&error.code)))?;
    Ok((Value::from_edn(&value)?, rest.trim().is_empty()))
}

/// Parses one value in JSON or EDN.
pub(crate) fn parse_value(text: &str) -> Result<Value, String> {
    if let Ok(json) = serde_json::from_str(text) {
        return Value::from_json(&json);
    }
    match leading_edn(text) {
        // A bare word is a valid symbol, but more likely a string whose quotes the shell removed.
        Ok((value, true)) if !matches!(value, Value::Literal(_)) => Ok(value),
        _ => Err(format!("expected one value in JSON or EDN, such as 0 or '\"text\"', found `{text}`")),
    }
}
