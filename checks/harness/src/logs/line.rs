//! What a step logs and which effects it makes, as lines with their places.

use super::callers::{self, Caller, MAX_CALLERS};
use crate::plural::plural;
use serde::Serialize;
use std::backtrace::Backtrace;
use std::collections::VecDeque;
use std::sync::Arc;

/// A step keeps this many events, and as many effects: its last ones.
const MAX_LINES: usize = 100;

/// One event, or one effect of a machine.
#[derive(Clone, Debug, Serialize)]
pub struct Line {
    /// The level of an event, or the method of `Effects` that makes an effect.
    pub(crate) level: &'static str,
    pub(crate) text: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) place: Option<String>,
    #[serde(skip)]
    pub(crate) is_effect: bool,
    #[serde(skip)]
    pub(crate) callers: Vec<Caller>,
    /// The stack of a simulated call. Resolving it is slow, so that waits until its step is drawn.
    #[serde(skip)]
    pub(super) stack: Option<Arc<Backtrace>>,
}

impl Line {
    /// An event without a place.
    pub(super) fn new(level: &'static str, text: String) -> Line {
        Line { level, text, place: None, is_effect: false, callers: Vec::new(), stack: None }
    }

    /// Replaces the stack by a place and callers. Returns `None` if no function of the program is on it, as when
    /// a runtime waits for work.
    pub(super) fn resolved(mut self) -> Option<Line> {
        let Some(stack) = self.stack.take() else { return Some(self) };
        self.callers = callers::of_program(&stack.to_string());
        self.place = self.callers.iter().find_map(|caller| caller.place.clone());
        self.callers.truncate(MAX_CALLERS);
        (!self.callers.is_empty()).then_some(self)
    }
}

/// The last lines of one kind.
#[derive(Default)]
pub(super) struct Buffer {
    lines: VecDeque<Line>,
    omitted: usize,
}

impl Buffer {
    pub(super) fn push(&mut self, line: Line) {
        self.lines.push_back(line);
        if self.lines.len() > MAX_LINES {
            self.lines.pop_front();
            self.omitted += 1;
        }
    }

    pub(super) fn take(&mut self) -> Vec<Line> {
        let Buffer { mut lines, omitted } = std::mem::take(self);
        if omitted > 0 {
            let is_effect = lines[0].is_effect;
            let noun = if is_effect { "earlier effect" } else { "earlier line" };
            let text = format!("({} omitted)", plural(omitted, noun));
            lines.push_front(Line { is_effect, ..Line::new("", text) });
        }
        lines.into()
    }
}
