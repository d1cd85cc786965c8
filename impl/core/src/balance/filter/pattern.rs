//! Regular expressions, compiled to transition tables.

use serde::{Deserialize, Serialize};

/// The dead state, from which no match is possible.
const NONE: u16 = 0;
/// The accepting state, which the automaton reaches when it has found a match.
const MATCH: u16 = 1;
/// The start state. Its transitions are the first row of the transition table.
const FIRST: u16 = 2;

/// A regular expression, compiled to a deterministic automaton.
///
/// The core does not parse regular expressions. `quorate-filter` compiles one once per query, and a server only
/// follows the table, in time linear in the length of the text.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Pattern {
    text: String,
    columns: Vec<u8>,
    rows: Vec<Vec<u16>>,
}

impl Pattern {
    /// A pattern with the source `text` and this transition table.
    ///
    /// `columns` maps each byte to a column. `rows` has one row per state, with the next state for each
    /// column followed by the next state at the end of the text. State 0 means no match and state 1 a match;
    /// neither has a row. State 2 is the start state and has the first row. A missing table entry means no
    /// match.
    pub fn new(text: String, columns: Vec<u8>, rows: Vec<Vec<u16>>) -> Pattern {
        Pattern { text, columns, rows }
    }

    /// The source text of the expression.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Whether the expression matches a substring of `text`.
    pub fn is_match(&self, text: &str) -> bool {
        let mut state = FIRST;
        for byte in text.bytes() {
            state = self.next_state(state, Some(byte)).unwrap_or(NONE);
        }
        self.next_state(state, None) == Some(MATCH)
    }

    /// The state after a byte, or after the end of the text if there is no byte. `None` if the table has no entry.
    fn next_state(&self, state: u16, byte: Option<u8>) -> Option<u16> {
        if state == NONE || state == MATCH {
            return Some(state);
        }

        let row = self.rows.get(usize::from(state - FIRST))?;
        let Some(byte) = byte else { return row.last().copied() };
        let column = *self.columns.get(usize::from(byte))?;
        row.get(usize::from(column)).copied()
    }
}
