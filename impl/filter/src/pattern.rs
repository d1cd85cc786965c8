//! Regular expressions, which are compiled to DFAs of bounded size.

use regex_automata::{
    Input,
    dfa::{Automaton, dense},
    nfa::thompson::{self, WhichCaptures},
};
use std::sync::Arc;

/// The size that the DFA of any regular expression may have.
const OWN_BYTES: usize = 16 << 10;
/// The size that the larger DFAs of one filter may have together.
pub(crate) const SHARED_BYTES: usize = 320 << 10;
/// The memory for building a DFA, beyond its size.
const BUILD_BYTES: usize = 128 << 10;

const TOO_LARGE: &str = "it has too many states";

/// Counts the character classes in a regular expression that may be slow to compile. Case folding a class
/// scans all of Unicode.
pub(crate) fn slow_classes(text: &str) -> usize {
    if !text.contains("(?") {
        return 0;
    }
    let text = ascii(text);
    text.bytes().filter(|sign| b"[&~".contains(sign)).count() + text.matches("--").count()
}

/// A compiled regular expression. Matching takes time linear in the length of the text.
#[derive(Clone, Debug)]
pub(crate) struct Pattern(Arc<dense::DFA<Vec<u32>>>);

impl Pattern {
    /// Compiles a regular expression. The error says what is wrong with it.
    pub(crate) fn compile(text: &str, shared_bytes: &mut usize) -> Result<Pattern, String> {
        let bytes = OWN_BYTES.max(*shared_bytes);
        let syntax = regex_syntax::parse(&ascii(text)).map_err(|error| match error {
            regex_syntax::Error::Parse(error) => error.kind().to_string(),
            regex_syntax::Error::Translate(error) => error.kind().to_string(),
            other => other.to_string(),
        })?;
        let limits = thompson::Config::new()
            .which_captures(WhichCaptures::None)
            .nfa_size_limit(Some(bytes + BUILD_BYTES));
        let states = thompson::Compiler::new().configure(limits).build_from_hir(&syntax);
        let limits = dense::Config::new()
            .accelerate(false)
            .dfa_size_limit(Some(bytes))
            .determinize_size_limit(Some(bytes + BUILD_BYTES));
        let automaton =
            dense::Builder::new().configure(limits).build_from_nfa(&states.map_err(|_| TOO_LARGE)?);
        let automaton = automaton.map_err(|_| TOO_LARGE)?;
        *shared_bytes = shared_bytes.saturating_sub(automaton.memory_usage());
        Ok(Pattern(Arc::new(automaton)))
    }

    /// Whether the expression matches a substring of `text`.
    pub(crate) fn is_match(&self, text: &str) -> bool {
        // A search fails only if the DFA has quit bytes, or lacks the start state. This one does neither.
        matches!(self.0.try_search_fwd(&Input::new(text).earliest(true)), Ok(Some(_)))
    }
}

/// Replaces `\d`, `\s`, `\w`, `\b` and their negations with ASCII-only forms, as in Consul.
fn ascii(text: &str) -> String {
    let mut replaced = String::new();
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        let escaped = if letter == '\\' { letters.next() } else { None };
        match escaped {
            Some('d') => replaced += "[[:digit:]]",
            Some('D') => replaced += "[[:^digit:]]",
            Some('s') => replaced += "[[:space:]]",
            Some('S') => replaced += "[[:^space:]]",
            Some('w') => replaced += "[[:word:]]",
            Some('W') => replaced += "[[:^word:]]",
            Some('b') => replaced += r"(?-u:\b)",
            Some('B') => replaced += r"(?-u:\B)",
            other => {
                replaced.push(letter);
                replaced.extend(other);
            }
        }
    }
    replaced
}
