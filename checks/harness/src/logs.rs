//! The `tracing` events of the checked code, and the places of its effects. A search discards them, and a trace has
//! those of each step.
//!
//! Both use scoped dispatchers, so the user's own subscriber keeps working elsewhere. This module is public only for
//! `quorate-tokio`, whose hosts have threads of their own.
//!
//! ```
//! let lines = quorate::logs::capture(&mut || tracing::info!("a ticket is issued"));
//! assert_eq!(lines.len(), 1);
//! ```
//!
//! # What a step shows
//!
//! A search records no source lines: the steps of a counterexample are repeated to find them.
//!
//! * A timed run does not list the functions that lead to an effect.
//! * A machine that embeds another should forward its effects with `Effects::push`, which keeps the inner line. Under a
//!   `Wrapper`, the list has only the effects that the layer lets through.
//! * An effect that waits behind a barrier is listed at the step that made it, and not at the sync that releases it.
//! * Crates outside the workspace contribute only events of the level `INFO` and above.
//! * During a check, the user's own subscriber gets no events from the checked code.
//! * An `Oracle` does not rerun the code, so its steps have no logs.

mod callers;
mod collector;
mod fields;
mod interception;
mod line;
mod spans;

pub use callers::caller;
pub(crate) use interception::Interception;
pub use line::{Line, Origin};

use crate::user_code::guard::quietly;
use crate::user_code::source;
use collector::Collector;
use quorate_machine::watch_effects;
use std::backtrace::Backtrace;
use std::cell::{Cell, RefCell};
use std::fmt::Arguments;
use std::panic::Location;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, LazyLock};
use tracing::Dispatch;
use tracing::dispatcher::{self, DefaultGuard};

/// Unlike `Dispatch::none`, this one is registered. While `tracing` knows of just one dispatcher, it asks only the
/// current one about a new call site, and a search would disable that site for the user's subscriber too.
static SILENT: LazyLock<Logs> = LazyLock::new(|| Logs(Dispatch::new(Collector::default())));

thread_local! {
    /// Whether this thread's effects are reported. A search asks in every step, and this is cheaper than the dispatcher.
    static IS_WATCHED: Cell<bool> = const { Cell::new(false) };
    static IS_REQUESTED: Cell<bool> = const { Cell::new(false) };
    static SUPPLIED: RefCell<Option<Vec<Line>>> = const { RefCell::new(None) };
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
        self.collector().map(Collector::take).unwrap_or_default()
    }

    /// Adds a line of the simulator's own to the events. `level` is the word before it.
    pub fn note(&self, level: &'static str, text: String, at: Option<&Location<'_>>) {
        if let Some(collector) = self.collector() {
            collector.log(level, text, at.map(|at| source::place(at.file(), at.line())));
        }
    }

    /// Adds a call of a simulated program to the effects. Its place and its callers come from `stack`.
    pub fn call(&self, verb: &'static str, text: String, stack: Arc<Backtrace>) {
        self.call_from(verb, text, stack, None);
    }

    /// Like [`Logs::call`], for a call that a library may make on behalf of the code at `origin`.
    pub fn call_from(&self, verb: &'static str, text: String, stack: Arc<Backtrace>, origin: Option<Origin>) {
        if let Some(collector) = self.collector() {
            collector.call(verb, text, stack, origin);
        }
    }

    /// Whether this is the destination of a running [`capture`].
    pub fn is_captured(&self) -> bool {
        self.collector().is_some_and(Collector::is_capturing)
    }

    /// If this is the destination of a [`capture`], one for the replay of earlier steps. It discards their events, but
    /// follows their spans, in which the captured step may log.
    pub fn for_replay(&self) -> Option<Logs> {
        Some(Logs(Dispatch::new(self.collector()?.for_replay()?)))
    }

    fn collector(&self) -> Option<&Collector> {
        self.0.downcast_ref()
    }
}

/// Discards this thread's events, until the guard is dropped.
pub fn silence() -> DefaultGuard {
    SILENT.enter()
}

/// Calls `act`, and returns the lines of its events and effects that it has not taken. A panic only ends `act`.
pub fn capture(act: &mut dyn FnMut()) -> Vec<Line> {
    collect(act, false)
}

/// Like [`capture`], with the callers of each effect. A backtrace for each is too slow for more than a few steps.
pub(crate) fn capture_step(act: &mut dyn FnMut()) -> Vec<Line> {
    collect(act, true)
}

fn collect(act: &mut dyn FnMut(), finds_callers: bool) -> Vec<Line> {
    LazyLock::force(&SILENT);
    let is_capturing = Arc::new(AtomicBool::new(true));
    let logs = Logs(Dispatch::new(Collector::new(Arc::clone(&is_capturing), finds_callers)));
    {
        let _entered = logs.enter();
        let was_watched = IS_WATCHED.replace(true);
        let _ = quietly(|| watch_effects(note_effect, act));
        IS_WATCHED.set(was_watched);
    }

    // Otherwise every level would stay enabled, which slows later searches down.
    is_capturing.store(false, Relaxed);
    tracing::callsite::rebuild_interest_cache();
    logs.take()
}

/// An effect goes where the events go, so that code which [silences](silence) a replay omits both.
fn note_effect(method: &'static str, arguments: Arguments<'_>, at: &'static Location<'static>) {
    if let Some(collector) = Logs::current().collector() {
        collector.effect(method, arguments, at);
    }
}

/// The source line of the last of a step's `lines` that has one. A wait tells the least.
#[doc(hidden)]
pub fn last_place(lines: Vec<Line>) -> Option<String> {
    let placed = lines.into_iter().filter_map(Line::resolved).filter(|line| line.place.is_some());
    placed.max_by_key(|line| line.level != "waits")?.place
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
        SUPPLIED.set(Some(lines().into_iter().filter_map(Line::resolved).collect()));
    }
}
