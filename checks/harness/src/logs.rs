//! The `tracing` events of the checked code. A search discards them, and a trace has those of each step.
//!
//! Both use scoped dispatchers, so the user's own subscriber keeps working elsewhere. This module is public only for
//! `quorate-tokio`, whose hosts have threads of their own.
//!
//! ```
//! let lines = quorate::logs::capture(&mut || tracing::info!("a ticket is issued"));
//! assert_eq!(lines.len(), 1);
//! ```

use crate::guard::quietly;
use crate::plural::plural;
use crate::source;
use serde::Serialize;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::fmt::Debug;
use std::path::Path;
use std::sync::{LazyLock, Mutex, PoisonError};
use tracing::dispatcher::{self, DefaultGuard};
use tracing::field::{Field, Visit};
use tracing::level_filters::LevelFilter;
use tracing::{Dispatch, Event, Level, Metadata, Subscriber, span};

/// A step keeps this many lines: its last ones.
const MAX_LINES: usize = 100;

/// Unlike `Dispatch::none`, this one is registered. While `tracing` knows of just one dispatcher, it asks only the
/// current one about a new call site, and a search would disable that site for the user's subscriber too.
static SILENT: LazyLock<Logs> = LazyLock::new(|| Logs(Dispatch::new(Collector(None))));

thread_local! {
    static IS_REQUESTED: Cell<bool> = const { Cell::new(false) };
    static SUPPLIED: RefCell<Option<Vec<Line>>> = const { RefCell::new(None) };
}

/// One event.
#[derive(Clone, Debug, Serialize)]
pub struct Line {
    level: &'static str,
    pub(crate) text: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<String>,
}

/// A destination of events, which several threads may share.
#[derive(Clone)]
pub struct Logs(Dispatch);

impl Logs {
    /// The destination of this thread's events.
    pub fn current() -> Logs {
        Logs(dispatcher::get_default(Dispatch::clone))
    }

    /// Sends this thread's events here, until the guard is dropped.
    pub fn enter(&self) -> DefaultGuard {
        dispatcher::set_default(&self.0)
    }

    /// Removes the lines so far. There are none unless the destination is that of [`capture`].
    pub fn take(&self) -> Vec<Line> {
        let Some(Collector(Some(buffer))) = self.0.downcast_ref() else { return Vec::new() };
        let Buffer { mut lines, omitted } =
            std::mem::take(&mut *buffer.lock().unwrap_or_else(PoisonError::into_inner));

        if omitted > 0 {
            let text = format!("({} omitted)", plural(omitted, "earlier line"));
            lines.push_front(Line { level: "", text, place: None });
        }
        lines.into()
    }
}

/// Discards this thread's events, until the guard is dropped.
pub fn silence() -> DefaultGuard {
    SILENT.enter()
}

/// Calls `act`, and returns the lines that it has logged and not taken. A panic only ends `act`.
pub fn capture(act: &mut dyn FnMut()) -> Vec<Line> {
    LazyLock::force(&SILENT);
    let lines = {
        let logs = Logs(Dispatch::new(Collector(Some(Mutex::default()))));
        let _entered = logs.enter();
        let _ = quietly(act);
        logs.take()
    };

    // Otherwise every level would stay enabled, which slows later searches down.
    tracing::callsite::rebuild_interest_cache();
    lines
}

/// Calls `draw`, and also returns the lines that a model [supplies](supply) meanwhile.
pub(crate) fn request<T>(draw: impl FnOnce() -> T) -> (T, Option<Vec<Line>>) {
    IS_REQUESTED.set(true);
    let drawn = draw();
    IS_REQUESTED.set(false);
    (drawn, SUPPLIED.take())
}

/// Provides the lines of the step that is being drawn, if they are requested. A model calls this unless its
/// `next_state` runs the code exactly once.
pub fn supply(lines: &dyn Fn() -> Vec<Line>) {
    if IS_REQUESTED.replace(false) {
        SUPPLIED.set(Some(lines()));
    }
}

#[derive(Default)]
struct Buffer {
    lines: VecDeque<Line>,
    omitted: usize,
}

/// Without a buffer, it enables nothing.
struct Collector(Option<Mutex<Buffer>>);

impl Subscriber for Collector {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        self.0.is_some() && !metadata.is_span()
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        self.0.is_none().then_some(LevelFilter::OFF)
    }

    fn event(&self, event: &Event<'_>) {
        let Some(buffer) = &self.0 else { return };
        let metadata = event.metadata();
        let file = metadata.file().map(str::to_owned);
        let mut fields = Fields { words: Vec::new(), file, line: metadata.line() };
        event.record(&mut fields);

        // Cargo passes absolute paths only for packages outside the workspace, whose details would bury the user's.
        let is_dependency = fields.file.as_ref().is_some_and(|file| Path::new(file).is_absolute());
        if is_dependency && *metadata.level() > Level::INFO {
            return;
        }

        let place = fields.file.zip(fields.line).map(|(file, line)| source::place(&file, line));
        let mut buffer = buffer.lock().unwrap_or_else(PoisonError::into_inner);
        buffer.lines.push_back(Line {
            level: metadata.level().as_str(),
            text: fields.words.join(" "),
            place,
        });
        if buffer.lines.len() > MAX_LINES {
            buffer.lines.pop_front();
            buffer.omitted += 1;
        }
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}
    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}
    fn enter(&self, _: &span::Id) {}
    fn exit(&self, _: &span::Id) {}
}

/// The fields of an event. `tracing-log` passes the place of a `log` record among them.
struct Fields {
    words: Vec<String>,
    file: Option<String>,
    line: Option<u32>,
}

impl Visit for Fields {
    fn record_str(&mut self, field: &Field, value: &str) {
        match field.name() {
            "log.file" => self.file = Some(value.to_owned()),
            _ => self.record_debug(field, &value),
        }
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        match field.name() {
            "message" => self.words.insert(0, format!("{value:?}")),
            "log.line" => self.line = format!("{value:?}").parse().ok(),
            "log.target" | "log.module_path" => {}
            name => self.words.push(format!("{name}={value:?}")),
        }
    }
}
