//! Ends the process at its limit on memory.
//!
//! The harness cuts a search in good time, but measures only between states. One value, or the initial states, can be
//! larger than the limit.

use std::time::Duration;

/// The harness's default.
const GIGABYTES: &str = "8";

const POLL_INTERVAL: Duration = Duration::from_millis(10);

const UNDECIDED: i32 = 3;

pub(crate) fn guard(size: Option<&str>) -> Result<(), String> {
    let size = size.unwrap_or(GIGABYTES);
    let with_unit = parse_size::parse_size(size).map(|bytes| bytes as f64);
    let limit = match size.parse().map(|gigabytes: f64| gigabytes * 1e9).or(with_unit) {
        Ok(bytes) if bytes.is_finite() && bytes > 0.0 => bytes,
        _ => {
            return Err(format!("--memory expects a number above 0, such as 8, 0.5 or 512MiB, got `{size}`"));
        }
    };

    std::thread::spawn(move || {
        while memory_stats::memory_stats().is_none_or(|usage| usage.physical_mem as f64 <= limit) {
            std::thread::sleep(POLL_INTERVAL);
        }
        eprintln!(
            "undecided: the process has reached its limit of {:.0} MB, probably by one large value or by the initial \
             states. `--memory` raises the limit.",
            limit / 1e6
        );
        std::process::exit(UNDECIDED);
    });
    Ok(())
}
