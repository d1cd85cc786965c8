//! Removes comments before the text is parsed.

use crate::error::{Error, Result};
use std::fmt::Display;

/// The distance between tab stops, as TLC's parser has it. Columns decide where the items of a list end.
const TAB_WIDTH: usize = 8;

/// Replaces comments and tabs by spaces, so that all other text keeps its line and its column. The grammar would parse
/// the PlusCal within a comment, and count a tab as one column.
pub(super) fn without_comments(text: &str) -> String {
    let mut depth = 0_usize;
    let mut lines = Vec::new();
    for mut rest in text.lines() {
        let mut line = String::new();
        while let Some(next) = rest.chars().next() {
            let mut length = next.len_utf8();
            if rest.starts_with("(*") || (depth > 0 && rest.starts_with("*)")) {
                depth = if next == '(' { depth + 1 } else { depth - 1 };
                length = 2;
                line += "  ";
            } else if next == '\t' {
                line += &" ".repeat(TAB_WIDTH - line.chars().count() % TAB_WIDTH);
            } else if depth > 0 {
                line += &" ".repeat(next.len_utf16());
            } else if rest.starts_with("\\*") {
                break;
            } else {
                if next == '"' {
                    length = string_length(rest);
                }
                line += &rest[..length];
            }
            rest = &rest[length..];
        }
        lines.push(line);
    }

    // An unfinished comment stays an error.
    lines.join("\n") + if depth > 0 { "(*" } else { "" }
}

/// The length of the string literal with which `line` begins.
pub(super) fn string_length(line: &str) -> usize {
    let mut is_escaped = false;
    for (index, character) in line.char_indices().skip(1) {
        if character == '"' && !is_escaped {
            return index + 1;
        }
        is_escaped = character == '\\' && !is_escaped;
    }
    line.len()
}

/// Fails if `code`, which has no comments, had malformed bytes in its file. Different strings might then compare equal.
pub(crate) fn require_text(path: impl Display, code: &str) -> Result<()> {
    match code.lines().position(|line| line.contains(char::REPLACEMENT_CHARACTER)) {
        Some(index) => Err(Error(format!("{path}:{}: expected text in UTF-8 outside comments", index + 1))),
        None => Ok(()),
    }
}
