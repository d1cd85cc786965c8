//! The CPU time of a step.
//!
//! Steps run concurrently, so the gate's own account of its child processes cannot tell them apart. Instead each command
//! runs in a shell that appends its `times` to a file of the step. A process that nobody waits for is not counted.

use std::fs;
use std::path::Path;

/// A bash script that runs its arguments after the first, and appends their CPU time to the file that the first names.
pub(super) const MEASURE: &str = r#""${@:2}"; status=$?; times >> "$1"; exit $status"#;

/// The kernel reports CPU time in this unit.
const TICKS_PER_SECOND: f64 = 100.0;

/// The sum of the times in `file`, each of which looks like `1m2.345s`.
pub(super) fn recorded_seconds(file: &Path) -> f64 {
    let seconds = |time: &str| {
        let (minutes, seconds) = time.strip_suffix('s')?.split_once('m')?;
        // Bash uses the decimal separator of the locale.
        Some(60.0 * minutes.parse::<f64>().ok()? + seconds.replace(',', ".").parse::<f64>().ok()?)
    };
    let text = fs::read_to_string(file).unwrap_or_default();
    text.split_whitespace().filter_map(seconds).fold(0.0, |sum, time| sum + time)
}

/// The CPU time of this thread, in which steps such as `tidy` do their work. It is 0 on systems other than Linux.
pub(super) fn thread_seconds() -> f64 {
    let status = fs::read_to_string("/proc/thread-self/stat").unwrap_or_default();
    let after_name = status.rsplit_once(") ").map_or("", |(_, fields)| fields);
    let user_and_system = after_name.split(' ').skip(11).take(2);
    let ticks: u32 = user_and_system.filter_map(|field| field.parse::<u32>().ok()).sum();
    f64::from(ticks) / TICKS_PER_SECOND
}
