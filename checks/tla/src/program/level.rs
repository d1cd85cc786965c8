//! The level of a state, for `TLCGet("level")` and the diameter of a search.

use super::load::Program;
use crate::value::{Sequence, Value};
use std::sync::atomic::Ordering::Relaxed;

impl Program {
    /// An initial state as a search begins with it. If a formula reads the level, that follows the variables, and each
    /// step raises it.
    pub(crate) fn at_first_level(&self, state: &Sequence) -> Sequence {
        if self.resolver.reads_level.load(Relaxed) || !self.sources().config.postconditions.is_empty() {
            return Sequence::new([&state[..], &[Value::Int(1)]].concat());
        }
        state.clone()
    }

    pub(crate) fn level_of(&self, state: &[Value]) -> Option<i64> {
        match state.get(self.evaluator.variables.len()) {
            Some(Value::Int(level)) => Some(*level),
            _ => None,
        }
    }
}
