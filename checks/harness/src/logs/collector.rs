//! The subscriber that collects the events and effects of a run.

use super::callers;
use super::fields::Fields;
use super::line::{Buffer, Line, Origin};
use super::spans::{self, Spans};
use crate::escape::shortened;
use crate::user_code::source;
use std::backtrace::Backtrace;
use std::fmt::{self, Arguments, Write};
use std::panic::Location;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tracing::level_filters::LevelFilter;
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Level, Metadata, Subscriber};
use tracing_core::span::Current;

/// An effect's arguments are cut after this many characters. The state has them whole.
const MAX_EFFECT_CHARS: usize = 200;

/// By default it enables nothing.
#[derive(Default)]
pub(super) struct Collector {
    /// A span keeps its subscriber alive, so the end of a capture must be explicit.
    is_capturing: Arc<AtomicBool>,
    /// `None` if only spans are followed.
    lines: Option<Mutex<Lines>>,
    finds_callers: bool,
    spans: Spans,
}

#[derive(Default)]
struct Lines {
    events: Buffer,
    effects: Buffer,
}

impl Collector {
    /// Collects for as long as `is_capturing` is true.
    pub(super) fn new(is_capturing: Arc<AtomicBool>, finds_callers: bool) -> Collector {
        Collector { is_capturing, lines: Some(Mutex::default()), finds_callers, spans: Spans::default() }
    }

    pub(super) fn is_capturing(&self) -> bool {
        self.is_capturing.load(Relaxed)
    }

    /// A collector that follows spans for as long as this one captures, and discards events.
    pub(super) fn for_replay(&self) -> Option<Collector> {
        let is_capturing = self.is_capturing().then(|| Arc::clone(&self.is_capturing))?;
        Some(Collector { is_capturing, ..Collector::default() })
    }

    /// Removes the events so far, and then the effects.
    pub(super) fn take(&self) -> Vec<Line> {
        let Some(mut lines) = self.lines() else { return Vec::new() };
        [lines.events.take(), lines.effects.take()].concat()
    }

    pub(super) fn log(&self, level: &'static str, text: String, place: Option<String>) {
        if let Some(mut lines) = self.lines() {
            lines.events.push(Line { place, ..Line::new(level, text) });
        }
    }

    pub(super) fn effect(&self, method: &'static str, arguments: Arguments<'_>, at: &Location<'_>) {
        if self.lines.is_none() || source::is_in_harness(at.file()) {
            return;
        }

        let place = Some(source::place(at.file(), at.line()));
        let callers = if self.finds_callers { callers::capture() } else { Vec::new() };
        self.push_effect(Line { place, callers, ..effect_line(method, arguments) });
    }

    pub(super) fn effect_without_place(&self, method: &'static str, arguments: Arguments<'_>) {
        self.push_effect(effect_line(method, arguments));
    }

    fn push_effect(&self, effect: Line) {
        if let Some(mut lines) = self.lines() {
            lines.effects.push(effect);
        }
    }

    /// Returns the effects so far; `None` if none are collected.
    pub(super) fn replace_effects(&self, effects: Buffer) -> Option<Buffer> {
        Some(std::mem::replace(&mut self.lines()?.effects, effects))
    }

    pub(super) fn call(
        &self,
        verb: &'static str,
        text: String,
        stack: Arc<Backtrace>,
        origin: Option<Origin>,
    ) {
        self.push_effect(Line { is_effect: true, stack: Some(stack), origin, ..Line::new(verb, text) });
    }

    fn lines(&self) -> Option<MutexGuard<'_, Lines>> {
        Some(self.lines.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// A user's `Debug` may log, so this must not be called under the lock of the lines.
fn effect_line(method: &'static str, arguments: Arguments<'_>) -> Line {
    let mut beginning = Beginning(String::new());
    let _ = beginning.write_fmt(arguments);
    Line { is_effect: true, ..Line::new(method, shortened(&beginning.0, MAX_EFFECT_CHARS).into_owned()) }
}

/// Stops formatting once it has more than an effect shows. A timed run formats every message of the whole run.
struct Beginning(String);

impl Write for Beginning {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.push_str(text);
        if self.0.len() > MAX_EFFECT_CHARS * char::MAX_LEN_UTF8 { Err(fmt::Error) } else { Ok(()) }
    }
}

/// Cargo passes absolute paths only for packages outside the workspace, whose details would bury the user's.
fn is_detail_of_dependency(file: Option<&str>, level: Level) -> bool {
    level > Level::INFO && file.is_some_and(|file| Path::new(file).is_absolute())
}

impl Subscriber for Collector {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        self.is_capturing()
            && !(metadata.is_span() && is_detail_of_dependency(metadata.file(), *metadata.level()))
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        (!self.is_capturing()).then_some(LevelFilter::OFF)
    }

    fn event(&self, event: &Event<'_>) {
        if self.lines.is_none() {
            return;
        }

        let metadata = event.metadata();
        let file = metadata.file().map(str::to_owned);
        let mut fields = Fields { words: Vec::new(), file, line: metadata.line() };
        event.record(&mut fields);
        if is_detail_of_dependency(fields.file.as_deref(), *metadata.level()) {
            return;
        }

        let text = self.spans.prefix(event) + &fields.words.join(" ");
        let place = fields.file.zip(fields.line).map(|(file, line)| source::place(&file, line));
        self.log(metadata.level().as_str(), text, place);
    }

    fn new_span(&self, attributes: &Attributes<'_>) -> Id {
        self.spans.open(attributes)
    }

    fn record(&self, id: &Id, values: &Record<'_>) {
        self.spans.record(id, values);
    }

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, id: &Id) {
        self.spans.enter(id);
    }

    fn exit(&self, id: &Id) {
        spans::exit(id);
    }

    fn clone_span(&self, id: &Id) -> Id {
        self.spans.add_handle(id);
        id.clone()
    }

    fn try_close(&self, id: Id) -> bool {
        self.spans.drop_handle(&id)
    }

    fn current_span(&self) -> Current {
        if self.is_capturing() { spans::current() } else { Current::none() }
    }
}
