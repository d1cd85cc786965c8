//! Parses Jepsen's text forms. An event is a line of process, type, function, value and an optional error.
//!
//! In `history.txt` that is the whole line. In `jepsen.log` and on the console it follows the name of a logger:
//!
//! ```text
//! 3   :ok   :read   4
//! INFO  jepsen.util - 3   :ok   :read   4
//! INFO [2026-01-05 10:00:00,123] jepsen worker 3 - jepsen.util 3   :ok   :read   4
//! 2026-01-05 10:00:00,123{GMT}   INFO   [jepsen worker 3] jepsen.util: 3   :ok   :read   4
//! ```
//!
//! The timestamps are only shown. Jepsen logs an invocation before it sends the request, and a completion after it
//! has the response, so the order of the lines is exact.

use super::call::Specification;
use super::event::{Invalid, Records};
use super::log_clock::LogClock;
use super::syntax::leading_edn;
use super::value::{Value, shortened};
use crate::linear::damage::is_binary;

/// The loggers that print events.
const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];

const TYPES: [&str; 4] = [":invoke", ":ok", ":fail", ":info"];

/// Reads the events of `text`, and counts its other lines.
pub(super) fn read(text: &str) -> Result<Records, Invalid> {
    let has_loggers = text.lines().filter_map(logged).any(|message| process(message).is_some());
    let mut records = Records::default();
    let mut prefixes = Vec::new();
    let mut garbled = Vec::new();
    for (line, whole) in (1..).zip(text.lines()).filter(|(_, whole)| !whole.trim().is_empty()) {
        let message = if has_loggers { logged(whole).unwrap_or_default() } else { whole };
        let Some(process) = process(message) else {
            if resembles_event(message, &TYPES[..2]) {
                return Err(malformed(line, message));
            }
            if !has_loggers || may_be_garbled(whole) {
                garbled.push(line);
            }
            records.other_lines += 1;
            continue;
        };

        let (_, rest) = word(message);
        let (kind, rest) = word(rest);
        let (function, rest) = word(rest);
        // After a lost line break, the next event would be taken for the error of this one.
        if !kind.starts_with(':')
            || function.is_empty()
            || rest.trim().is_empty()
            || resembles_event(rest, &TYPES)
        {
            return Err(malformed(line, message));
        }

        prefixes.push(&whole[..whole.len() - message.len()]);
        records.add(line, &[], &|name| match name {
            "process" => Ok(Some(process.clone())),
            "type" => Ok(Some(Value::Keyword(kind[1..].into()))),
            "f" => Ok(Some(Value::Text(function.trim_matches('"').into()))),
            "value" if process.name() == Some("nemesis") => {
                Ok((rest.trim() != "nil").then(|| Value::Text(rest.trim().into())))
            }
            // The values of the other types are not used.
            "value" if [":invoke", ":ok"].contains(&kind) => Ok(Some(leading_edn(rest)?.0)),
            "error" => Ok(error(rest.trim())),
            _ => Ok(None),
        })?;
    }

    records.log_clock = LogClock::read(&prefixes);

    // A lost invocation is an error, and so is a lost completion unless it is the last one of its process.
    let mut pending = records.list.iter().filter(|record| record.completion.is_none());
    records.garbled = pending.next().and_then(|record| {
        let invocation = record.invocation.line;
        garbled.into_iter().find(|line| *line > invocation)
    });
    Ok(records)
}

/// Whether a line of another logger, or of none, is binary or names a function as an event does.
fn may_be_garbled(line: &str) -> bool {
    let mut keywords = line.split_whitespace().filter(|word| word.starts_with([':', '"']));
    is_binary(line.as_bytes()) || keywords.any(is_function)
}

fn is_function(word: &str) -> bool {
    Specification::any_has(word.trim_matches([':', '"']))
}

/// The error that follows the value in `rest`: the next column, or the last word if the columns have no tabs.
fn error(rest: &str) -> Option<Value> {
    let (_, is_whole) = leading_edn(rest).ok()?;
    let (_, error) = rest.split_once('\t').or(rest.rsplit_once(' ')).filter(|_| !is_whole)?;
    Some(match leading_edn(error) {
        Ok((value, true)) => value,
        _ => Value::Text(error.trim().into()),
    })
}

/// The message of a line that one of the [`LOGGERS`] printed.
fn logged(line: &str) -> Option<&str> {
    let (_, after) = LOGGERS.iter().find_map(|logger| line.split_once(logger))?;
    let after = after.strip_prefix(':').unwrap_or(after);
    let (first, rest) = word(after);
    Some(if first == "-" { rest } else { after })
}

/// The first word of `text`, and the text after it.
fn word(text: &str) -> (&str, &str) {
    let text = text.trim_start_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
    text.split_once(char::is_whitespace).unwrap_or((text, ""))
}

/// The process with which a message begins. A name counts only if the type of an event follows it.
fn process(message: &str) -> Option<Value> {
    let (first, rest) = word(message);
    if let Ok(number) = first.parse() {
        return Some(Value::Integer(number));
    }

    let has_type = TYPES.contains(&word(rest).0);
    let is_name = has_type && !first.ends_with(":type");
    if !is_name && first != ":nemesis" {
        return None;
    }
    Some(match first.strip_prefix(':') {
        Some(keyword) => Value::Keyword(keyword.into()),
        None => Value::Text(first.trim_matches('"').into()),
    })
}

/// Whether a message has one of these `types` before a function, as in `:ok :read`. Skipping it might hide an operation.
fn resembles_event(message: &str, types: &[&str]) -> bool {
    let words = message.split_whitespace();
    words.clone().zip(words.skip(1)).any(|(first, second)| types.contains(&first) && is_function(second))
}

fn malformed(line: usize, message: &str) -> Invalid {
    let cause = format!("expected `PROCESS :TYPE :FUNCTION VALUE`, found `{}`", shortened(message.trim()));
    Invalid { line, cause }
}
