//! Time and memory used by the process, and the progress line that shows them.

use super::options::{Limits, Options};
use indicatif::{HumanBytes, HumanCount, ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::{
    fs,
    sync::atomic::{AtomicBool, Ordering::Relaxed},
    time::Instant,
};

/// CPU time of this thread in nanoseconds. Linux only; `None` elsewhere.
pub(crate) fn thread_nanoseconds() -> Option<u64> {
    fs::read_to_string("/proc/thread-self/schedstat").ok()?.split(' ').next()?.parse().ok()
}

/// Measures the preparation of a search, such as the building of a local graph.
pub(super) struct Stopwatch(Instant, Option<u64>);

impl Stopwatch {
    pub(super) fn start() -> Self {
        Stopwatch(Instant::now(), thread_nanoseconds())
    }

    /// The CPU seconds of this thread, and the wall-clock seconds.
    pub(super) fn seconds(&self) -> (f64, f64) {
        let wall = self.0.elapsed().as_secs_f64();
        (self.1.zip(thread_nanoseconds()).map_or(wall, |(before, after)| (after - before) as f64 / 1e9), wall)
    }
}

/// The resident set size of this process in bytes. Linux only; `None` elsewhere.
pub(crate) fn resident_bytes() -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find(|line| line.starts_with("VmRSS:"))?;
    let kilobytes: u64 = line.split_whitespace().nth(1)?.parse().ok()?;
    Some(kilobytes * 1024)
}

/// Describes the memory limit that has been reached, if any. `held` is the resident set size when the work
/// began.
pub(crate) fn full(limits: &Limits, held: u64) -> Option<String> {
    if limits.bytes.is_none() && limits.process.is_none() {
        return None;
    }

    let now = resident_bytes()?;
    let grown = limits.bytes.filter(|max| now.saturating_sub(held) >= *max);
    let whole = limits.process.filter(|max| now >= *max);
    grown
        .map(|max| format!("{} of memory", HumanBytes(max)))
        .or_else(|| whole.map(|max| format!("{} of memory in this process", HumanBytes(max))))
}

/// The progress line on stderr, which may be disabled.
pub(super) struct Meter {
    bar: Option<ProgressBar>,
    label: String,
    /// Whether this search owns the progress line. Only one search owns it at a time.
    has_line: AtomicBool,
}

/// Whether any search owns the progress line.
static IS_TAKEN: AtomicBool = AtomicBool::new(false);

impl Meter {
    pub(super) fn new(options: &Options) -> Self {
        let bar = options.progress.then(|| {
            let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr_with_hz(4));
            let style =
                ProgressStyle::with_template("{spinner} {msg}").expect("expected a constant template");
            bar.with_style(style)
        });
        Meter { bar, label: options.label.clone(), has_line: AtomicBool::new(false) }
    }

    /// Updates the progress line. Nothing is shown for a short search.
    pub(super) fn show(&self, found: u64, level: u32, open: u64, seconds: f64) {
        let Some(bar) = self.bar.as_ref().filter(|_| seconds >= 0.5) else { return };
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
    pub(super) fn finish(&self) {
        if let Some(bar) = self.bar.as_ref().filter(|_| self.has_line.swap(false, Relaxed)) {
            bar.finish_and_clear();
            IS_TAKEN.store(false, Relaxed);
        }
    }
}
