//! Time and memory used by the process, and the progress line that shows them.

use crate::engine::options::{Limits, Options};
use crate::verdict::Limit;
use indicatif::{HumanBytes, HumanCount, ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::{
    fs,
    sync::atomic::{AtomicBool, Ordering::Relaxed},
    time::Instant,
};

pub(crate) use quorate_memory::resident_bytes;

/// CPU time of this thread in nanoseconds. Linux only; `None` elsewhere.
pub(crate) fn thread_nanoseconds() -> Option<u64> {
    let statistics = fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    let time_on_cpu = statistics.split(' ').next()?;
    time_on_cpu.parse().ok()
}

/// The CPU seconds of this thread since [`thread_nanoseconds`] returned `start`.
pub(crate) fn thread_seconds_since(start: Option<u64>) -> Option<f64> {
    let nanoseconds = thread_nanoseconds()? - start?;
    Some(nanoseconds as f64 / 1e9)
}

/// Measures the preparation of a search, such as the building of a local graph.
pub(crate) struct Stopwatch {
    wall_start: Instant,
    cpu_start: Option<u64>,
}

/// The reading of a [`Stopwatch`].
pub(crate) struct Elapsed {
    /// The CPU time of this thread or, if that is unknown, the wall-clock time.
    pub(crate) cpu_seconds: f64,
    pub(crate) wall_seconds: f64,
}

impl Stopwatch {
    pub(crate) fn start() -> Self {
        Stopwatch { wall_start: Instant::now(), cpu_start: thread_nanoseconds() }
    }

    pub(crate) fn elapsed(&self) -> Elapsed {
        let wall_seconds = self.wall_start.elapsed().as_secs_f64();
        let cpu_seconds = thread_seconds_since(self.cpu_start).unwrap_or(wall_seconds);
        Elapsed { cpu_seconds, wall_seconds }
    }
}

/// The time and the memory from which the limits of a search count. All attempts at the search share them.
#[derive(Clone, Copy)]
pub(crate) struct Began {
    time: Instant,
    /// The resident set size. It may include memory retained from earlier searches.
    pub(crate) bytes: u64,
}

impl Began {
    pub(crate) fn now() -> Self {
        Began { time: Instant::now(), bytes: resident_bytes().unwrap_or(0) }
    }
}

/// The interruption or the time limit that ends a search which `began` then, if any.
pub(crate) fn overdue(options: &Options, began: Began) -> Option<Limit> {
    if options.interrupt.as_ref().is_some_and(|flag| flag.load(Relaxed)) {
        return Some(Limit::Interrupted);
    }
    let max = options.limits.seconds.filter(|max| began.time.elapsed().as_secs_f64() >= *max)?;
    Some(Limit::Seconds(max))
}

/// Whether a search has used a quarter of its time, or of the memory that was left when it began.
pub(crate) fn is_pressed(limits: &Limits, began: Began) -> bool {
    let room = limits.process.map(|max| max.saturating_sub(began.bytes));
    let bytes = room.into_iter().chain(limits.bytes).min().map(|bytes| bytes / 4);

    limits.seconds.is_some_and(|max| began.time.elapsed().as_secs_f64() >= max / 4.0)
        || full(&Limits { bytes, ..Limits::default() }, began.bytes).is_some()
}

/// The memory limit that has been reached, if any. `initial_bytes` is the resident set size when the work
/// began.
pub(crate) fn full(limits: &Limits, initial_bytes: u64) -> Option<Limit> {
    if limits.bytes.is_none() && limits.process.is_none() {
        return None;
    }

    let resident = resident_bytes()?;
    if let Some(max) = limits.bytes
        && resident.saturating_sub(initial_bytes) >= max
    {
        return Some(Limit::Memory(max));
    }
    if let Some(max) = limits.process
        && resident >= max
    {
        return Some(Limit::ProcessMemory(max));
    }
    None
}

/// Whether memory is scarce: a quarter of what the search or the process may use is taken, or the use is unknown. The next level can be
/// several times as large as this one.
pub(crate) fn is_memory_scarce(limits: &Limits, initial_bytes: u64) -> bool {
    let limits = limits.or(Limits { process: quorate_memory::limit(), ..Limits::default() });
    let quarter = |limit: Option<u64>| limit.map(|bytes| bytes / 4);
    let early = Limits { bytes: quarter(limits.bytes), process: quarter(limits.process), ..limits };

    resident_bytes().is_none() || full(&early, initial_bytes).is_some()
}

/// The progress line on stderr, which may be disabled.
pub(crate) struct Meter {
    bar: Option<ProgressBar>,
    label: String,
    /// Whether this search owns the progress line. Only one search owns it at a time.
    has_line: AtomicBool,
}

/// Whether any search owns the progress line.
static IS_TAKEN: AtomicBool = AtomicBool::new(false);

impl Meter {
    pub(crate) fn new(options: &Options) -> Self {
        let bar = options.progress.then(|| {
            let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr_with_hz(4));
            let style =
                ProgressStyle::with_template("{spinner} {msg}").expect("expected a constant template");
            bar.with_style(style)
        });
        Meter { bar, label: options.label.clone(), has_line: AtomicBool::new(false) }
    }

    /// Updates the progress line; `open` is the number of states of this level that are still to be
    /// examined. Nothing is shown in the first half second, or while another search owns the line.
    pub(crate) fn show(&self, found: u64, level: u32, open: u64, seconds: f64) {
        let Some(bar) = &self.bar else { return };
        if seconds < 0.5 {
            return;
        }

        if !self.has_line.load(Relaxed) {
            if IS_TAKEN.swap(true, Relaxed) {
                return;
            }
            self.has_line.store(true, Relaxed);
        }

        let rate = (found as f64 / seconds.max(0.001)) as u64;
        let memory = resident_bytes().map_or_else(String::new, |bytes| format!(", {}", HumanBytes(bytes)));
        bar.set_message(format!(
            "{} {} states, {}/s, depth {level}, frontier {}{memory}",
            self.label,
            HumanCount(found),
            HumanCount(rate),
            HumanCount(open),
        ));
        bar.tick();
    }

    /// Clears the progress line, so that later output starts on a clean line.
    pub(crate) fn finish(&self) {
        if let Some(bar) = &self.bar
            && self.has_line.swap(false, Relaxed)
        {
            bar.finish_and_clear();
            IS_TAKEN.store(false, Relaxed);
        }
    }
}
