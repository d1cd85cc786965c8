//! What a step logs and which effects it makes, as lines with their places.

use super::callers::Caller;
use crate::plural::plural;
use serde::Serialize;
use std::collections::VecDeque;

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
            lines.push_front(Line { level: "", text, place: None, is_effect, callers: Vec::new() });
        }
        lines.into()
    }
}
