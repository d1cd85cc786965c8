//! Caveats: the lines of a result that say what a pass leaves open.

use crate::escape::visible;
use std::io::Write;

/// The start of a line that names an assumption of liveness claims that the user did not state.
pub(crate) const ALSO_ASSUMES: &str = "liveness also assumes that ";

/// The start of a line that names a property, or a part of the runs, that a check has left out.
pub(crate) const NOT_EVALUATED: &str = "not evaluated: ";

/// The start of a line that names faults or inputs that no run had.
pub(crate) const NOT_TRIED: &str = "not tried: ";

/// The start of a line that says why a claim was tested less than it may seem.
pub(crate) const NOTE: &str = "note: ";

/// The start of the sentence that says why the clients have stopped in a run that lacks progress.
pub(crate) const NO_REQUEST: &str = "no further request comes, because ";

/// The caveats among the lines of a result.
pub(crate) fn among(lines: &[String]) -> impl Iterator<Item = &str> {
    lines.iter().map(String::as_str).filter(|line| is_caveat(line))
}

pub(crate) fn is_caveat(line: &str) -> bool {
    line.starts_with(NOT_EVALUATED)
        || line.starts_with(ALSO_ASSUMES)
        || line.starts_with(NOT_TRIED)
        || line.starts_with(NOTE)
        || line.contains(" need not be triggered: ")
}

/// Prints the caveats among `lines` with the name of the running test, even if that test passes.
pub(crate) fn show(lines: &[String]) {
    show_all(among(lines));
}

/// Like [`show`], for lines that are all caveats.
pub(crate) fn show_all<'a>(caveats: impl Iterator<Item = &'a str>) {
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("a test");
    for caveat in caveats {
        show_now(&format!("{test}: {caveat}"));
    }
}

/// Prints one line. libtest captures `eprintln!`, but not a write to the stream itself.
pub(crate) fn show_now(text: &str) {
    let line = format!("quorate: {}\n", visible(text));
    let _ = std::io::stderr().write_all(line.as_bytes());
}
