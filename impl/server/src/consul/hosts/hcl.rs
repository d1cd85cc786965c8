//! Reads version 1 of HCL, which Consul's files use, as JSON. The libraries for Rust read version 2, which has no commas or quoted keys in
//! a block. A key that is repeated gives a list.

use anyhow::{Context, Result, bail, ensure};
use serde_json::{Map, Value};

const MAX_DEPTH: usize = 32;

/// A value at the top of a file, or one item of a list there.
pub(super) struct Block {
    pub(super) key: String,
    pub(super) value: Value,
    /// Where it begins; `None` in a JSON file.
    pub(super) line: Option<usize>,
}

pub(super) fn parse(text: &str) -> Result<Vec<Block>> {
    let mut parser = Parser { rest: text, uncounted: text, line_number: 1 };
    parser.blocks().with_context(|| format!("line {}", parser.line_number()))
}

struct Parser<'t> {
    rest: &'t str,
    /// An earlier value of `rest`, and the line on which that begins.
    uncounted: &'t str,
    line_number: usize,
}

impl<'t> Parser<'t> {
    fn line_number(&mut self) -> usize {
        let read = &self.uncounted[..self.uncounted.len() - self.rest.len()];
        self.line_number += read.matches('\n').count();
        self.uncounted = self.rest;
        self.line_number
    }

    /// Skips white space and comments, and returns the next character.
    fn peek(&mut self) -> Option<char> {
        loop {
            self.rest = self.rest.trim_start();
            if self.rest.starts_with('#') || self.rest.starts_with("//") {
                self.line();
            } else if let Some((_, after)) =
                self.rest.strip_prefix("/*").and_then(|rest| rest.split_once("*/"))
            {
                self.rest = after;
            } else {
                return self.rest.chars().next();
            }
        }
    }

    fn accept(&mut self, symbol: &str) -> bool {
        self.peek();
        let after = self.rest.strip_prefix(symbol);
        self.rest = after.unwrap_or(self.rest);
        after.is_some()
    }

    fn line(&mut self) -> &'t str {
        let (line, rest) = self.rest.split_once('\n').unwrap_or((self.rest, ""));
        self.rest = rest;
        line.trim_end_matches('\r')
    }

    fn word(&mut self, expected: &str) -> Result<&'t str> {
        let rest = self.rest.trim_start_matches(|c: char| c.is_alphanumeric() || "_-.+".contains(c));
        let word = &self.rest[..self.rest.len() - rest.len()];
        self.rest = rest;

        match rest.chars().next() {
            _ if !word.is_empty() => Ok(word),
            Some(other) => bail!("expected {expected}, got {other:?}"),
            None => bail!("expected {expected}, got the end of the file"),
        }
    }

    fn string(&mut self) -> Result<String> {
        let mut stream = serde_json::Deserializer::from_str(self.rest).into_iter::<String>();
        let Some(Ok(text)) = stream.next() else { bail!("a string is not closed, or has an invalid escape") };
        self.rest = &self.rest[stream.byte_offset()..];
        Ok(text)
    }

    fn blocks(&mut self) -> Result<Vec<Block>> {
        let mut blocks = Vec::new();
        while self.peek().is_some() {
            let line = self.line_number();
            let (key, has_label) = self.key()?;
            let items =
                if self.accept("[") { self.list(1)? } else { vec![(line, self.after_key(has_label, 1)?)] };
            self.accept(",");

            for (line, value) in items {
                if !value.is_null() {
                    blocks.push(Block { key: key.clone(), value, line: Some(line) });
                }
            }
        }
        Ok(blocks)
    }

    /// A key, with the `=` that may follow it; and whether a label follows instead.
    fn key(&mut self) -> Result<(String, bool)> {
        let key = if self.peek() == Some('"') { self.string()? } else { self.word("a key")?.to_owned() };
        if self.accept("=") || self.peek() == Some('{') {
            return Ok((key, false));
        }

        ensure!(
            self.peek().is_some_and(|next| next == '"' || next.is_alphabetic()),
            "expected = or {{ after {key:?}"
        );
        Ok((key, true))
    }

    /// `a "b" { … }` stands for `a { b { … } }`.
    fn after_key(&mut self, has_label: bool, depth: usize) -> Result<Value> {
        if !has_label {
            return self.value(depth);
        }

        let label = if self.peek() == Some('"') { self.string()? } else { self.word("a label")?.to_owned() };
        ensure!(self.peek() == Some('{'), "expected = before a value, or {{ after a label");
        Ok(Map::from_iter([(label, self.value(depth + 1)?)]).into())
    }

    /// The fields up to the closing brace.
    fn fields(&mut self, depth: usize) -> Result<Map<String, Value>> {
        let mut fields = Map::new();
        while !self.accept("}") {
            let (key, has_label) = self.key()?;
            let mut value = self.after_key(has_label, depth + 1)?;
            self.accept(",");

            if let Some(earlier) = fields.remove(&key) {
                let mut items = into_items(earlier);
                items.extend(into_items(value));
                value = items.into();
            }
            fields.insert(key, value);
        }
        Ok(fields)
    }

    fn value(&mut self, depth: usize) -> Result<Value> {
        ensure!(depth <= MAX_DEPTH, "values are nested more than {MAX_DEPTH} deep");

        if self.accept("{") {
            Ok(self.fields(depth)?.into())
        } else if self.accept("[") {
            Ok(self.list(depth)?.into_iter().map(|(_, item)| item).collect())
        } else if self.accept("<<") {
            Ok(self.heredoc()?.into())
        } else if self.peek() == Some('"') {
            Ok(self.string()?.into())
        } else {
            let word = self.word("a value")?;
            literal(word).with_context(|| format!("expected a value, got {word}; a string needs quotes"))
        }
    }

    /// The items up to the closing bracket, each with its line.
    fn list(&mut self, depth: usize) -> Result<Vec<(usize, Value)>> {
        let mut items = Vec::new();
        while !self.accept("]") {
            items.push((self.line_number(), self.value(depth + 1)?));
            ensure!(self.accept(",") || self.peek() == Some(']'), "expected , or ] in a list");
        }
        Ok(items)
    }

    /// With `<<-`, the lines lose the indentation of the closing marker.
    fn heredoc(&mut self) -> Result<String> {
        let opening = self.line().trim();
        let marker = opening.trim_start_matches('-');

        let mut lines: Vec<&str> = Vec::new();
        while !self.rest.is_empty() {
            let line = self.line();
            if let Some(indent) = line.strip_suffix(marker).filter(|indent| indent.trim().is_empty()) {
                let indent = if opening == marker { "" } else { indent };
                return Ok(lines
                    .iter()
                    .flat_map(|line| [line.strip_prefix(indent).unwrap_or(line), "\n"])
                    .collect());
            }
            lines.push(line);
        }
        bail!("expected {marker}, got the end of the file")
    }
}

/// A number or a boolean. As in C, an integer may be hexadecimal or octal.
fn literal(word: &str) -> Option<Value> {
    word.parse().ok().or_else(|| {
        let digits = word.strip_prefix('0')?;
        let (digits, radix) = digits.strip_prefix(['x', 'X']).map_or((digits, 8), |hex| (hex, 16));
        u64::from_str_radix(digits, radix).ok().map(Value::from)
    })
}

/// The items of a list. Any other value is one item.
pub(super) fn into_items(value: Value) -> Vec<Value> {
    match value {
        Value::Array(items) => items,
        Value::Null => Vec::new(),
        one => vec![one],
    }
}
