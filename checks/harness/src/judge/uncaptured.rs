//! Lines that a test shows even if it passes.

use crate::escape::visible;
use std::io::Write;

/// Prints what a pass leaves open, in one line with the name of the running test.
pub(crate) fn show_caveats(caveats: &[String]) {
    if !caveats.is_empty() {
        let thread = std::thread::current();
        show_now(&format!("{}: {}", thread.name().unwrap_or("a test"), caveats.join("; ")));
    }
}

/// Prints one line. libtest captures `eprintln!`, but not a write to the stream itself.
pub(crate) fn show_now(text: &str) {
    let line = format!("quorate: {}\n", visible(text));
    let _ = std::io::stderr().write_all(line.as_bytes());
}
