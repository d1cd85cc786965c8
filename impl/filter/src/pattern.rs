//! Compiles regular expressions into the transition tables that the core evaluates.

use quorate_core::balance::filter::Pattern;
use regex_automata::{
    dfa::{Automaton, dense},
    nfa::thompson::{self, WhichCaptures},
    util::{primitives::StateID, start},
};
use std::collections::BTreeMap;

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

/// Compiles a regular expression. The error says what is wrong with it.
pub(crate) fn compile(text: String, shared_bytes: &mut usize) -> Result<Pattern, String> {
    let bytes = OWN_BYTES.max(*shared_bytes);
    let syntax = regex_syntax::parse(&ascii(&text)).map_err(|error| match error {
        regex_syntax::Error::Parse(error) => error.kind().to_string(),
        regex_syntax::Error::Translate(error) => error.kind().to_string(),
        other => other.to_string(),
    })?;
    let limits =
        thompson::Config::new().which_captures(WhichCaptures::None).nfa_size_limit(Some(bytes + BUILD_BYTES));
    let states = thompson::Compiler::new().configure(limits).build_from_hir(&syntax);
    let limits = dense::Config::new()
        .accelerate(false)
        .dfa_size_limit(Some(bytes))
        .determinize_size_limit(Some(bytes + BUILD_BYTES));
    let automaton = dense::Builder::new().configure(limits).build_from_nfa(&states.map_err(|_| TOO_LARGE)?);
    let automaton = automaton.map_err(|_| TOO_LARGE)?;
    *shared_bytes = shared_bytes.saturating_sub(automaton.memory_usage());
    table(text, &automaton).ok_or_else(|| TOO_LARGE.to_owned())
}

/// Builds the transition table from a DFA. States are numbered in the order in which they are reached.
/// Matching stops at the first match state, so match states need no transitions.
fn table(text: String, automaton: &dense::DFA<Vec<u32>>) -> Option<Pattern> {
    let classes = automaton.byte_classes();
    let first = automaton.start_state(&start::Config::new()).ok()?;
    let mut numbers: BTreeMap<StateID, u16> = BTreeMap::from([(first, 2)]);
    let (mut states, mut rows) = (vec![first], Vec::new());
    while let Some(state) = states.get(rows.len()).copied() {
        let mut row = Vec::new();
        // The last byte class is not a byte: it stands for the end of the input.
        for class in classes.representatives(..) {
            let next = match class.as_u8() {
                Some(byte) => automaton.next_state(state, byte),
                None => automaton.next_eoi_state(state),
            };
            row.push(if automaton.is_match_state(next) {
                1
            } else if automaton.is_dead_state(next) || automaton.is_quit_state(next) {
                0
            } else {
                let new = u16::try_from(states.len() + 2).ok()?;
                *numbers.entry(next).or_insert_with(|| {
                    states.push(next);
                    new
                })
            });
        }
        rows.push(row);
    }
    Some(Pattern::new(text, (0..=u8::MAX).map(|byte| classes.get(byte)).collect(), rows))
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
