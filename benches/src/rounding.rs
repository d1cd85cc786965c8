//! Rounds the figures that the benches print.

/// Rounds to three significant digits. Further digits of a measurement are noise.
pub fn rounded(value: f64) -> f64 {
    format!("{value:.2e}").parse().expect("a formatted number parses")
}
