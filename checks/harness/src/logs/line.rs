//! What a step logs and which effects it makes, as lines with their places.

use super::callers::{self, Caller, MAX_CALLERS};
use quorate_spec::words::plural;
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
    #[serde(skip)]
    pub(super) origin: Option<Origin>,
}

/// The stack of the code that has caused a simulated call.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Origin {
    /// It has spawned the caller. This counts only if both stacks show that the caller is a blocking job.
    Job(Arc<Backtrace>),
    /// It has opened the socket. This counts only if the call's own stack does not lead to the program.
    Socket(Arc<Backtrace>),
}

impl Line {
    /// An event without a place.
    pub(super) fn new(level: &'static str, text: String) -> Line {
        Line { level, text, place: None, is_effect: false, callers: Vec::new(), stack: None, origin: None }
    }

    /// Replaces the stack by a place and callers. Returns `None` if no function of the program is on it, as when
    /// a runtime waits for work.
    pub(super) fn resolved(mut self) -> Option<Line> {
        let Some(stack) = self.stack.take() else { return Some(self) };
        let stack = stack.to_string();
        if self.level == "waits" && callers::is_between_polls(&stack) {
            return None;
        }

        self.callers = callers::of_program(&stack);
        match self.origin.take() {
            Some(Origin::Job(spawn)) => self.callers.extend(callers::of_spawn(&stack, &spawn.to_string())),
            Some(Origin::Socket(opening)) if first_with_place(&self.callers).is_none() => {
                let openers = callers::of_program(&opening.to_string());
                if self.callers.is_empty() || first_with_place(&openers).is_some() {
                    self.callers = openers;
                    self.text += ", on the socket that was opened here";
                }
            }
            _ => {}
        }

        if let Some(index) = first_with_place(&self.callers) {
            self.place = self.callers[index].place.clone();
            // Neither the adapters of futures nor a deep library may crowd out the function of that place.
            let adapters =
                self.callers[..index].iter().take_while(|caller| caller.function.starts_with("poll")).count();
            self.callers.drain(..adapters.max((index + 1).saturating_sub(MAX_CALLERS)));
        }
        self.callers.truncate(MAX_CALLERS);
        (!self.callers.is_empty()).then_some(self)
    }
}

/// The index of the innermost function that is known to be in the workspace.
fn first_with_place(callers: &[Caller]) -> Option<usize> {
    callers.iter().position(|caller| caller.place.is_some())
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

    pub(super) fn append(&mut self, later: Buffer) {
        self.omitted += later.omitted;
        for line in later.lines {
            self.push(line);
        }
    }

    pub(super) fn lines(&mut self) -> &mut [Line] {
        self.lines.make_contiguous()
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
