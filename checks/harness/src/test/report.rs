//! The part of a failing test's message that every kind of failure shares: the steps, and the page that shows them.

use crate::explorer;
use crate::judge::{Glance, Outcome, labelled, show_caveats};
use crate::registry::Registry;
use crate::trace::{Listing, Trace, excerpts, indented};
use std::path::{Path, PathBuf};

/// Prints a pass of the check `name`, or else returns the message with which its test fails.
pub(crate) fn show(outcome: &Outcome, name: &str, detailed: usize) -> Option<String> {
    let failure = failure(outcome, name, detailed);
    if failure.is_none() {
        eprintln!("{}", glance(outcome, name, detailed).pass_without_caveats());
        show_caveats(&outcome.caveats());
    }
    failure
}

/// The message with which the test of a check fails, if it does. The last `detailed` steps of a run have their changes.
pub(super) fn failure(outcome: &Outcome, name: &str, detailed: usize) -> Option<String> {
    (!outcome.is_pass()).then(|| glance(outcome, name, detailed).text())
}

pub(super) fn glance<'a>(outcome: &'a Outcome, name: &'a str, detailed: usize) -> Glance<'a> {
    Glance { outcome, name, listing: Listing { detailed, ..Listing::WHOLE }, open: &look }
}

/// The steps of a run as text. The last `detailed` ones have their logs, effects and changes.
pub(crate) fn steps_of(trace: &Trace, detailed: usize) -> String {
    listed(trace, Listing { detailed, ..Listing::WHOLE })
}

pub(super) fn listed(trace: &Trace, listing: Listing<'_>) -> String {
    indented(listing.rows(trace))
}

/// Saves a trace and its page, and returns the lines that say where.
pub(crate) fn save(trace: &Trace, file: &Path) -> String {
    match trace.save(file) {
        Ok(()) => look(trace, file),
        Err(error) => format!("\n  the trace was not written: {error}"),
    }
}

/// Writes an HTML page next to the trace file, and returns the lines that point to it.
pub(crate) fn look(trace: &Trace, file: &Path) -> String {
    let page = page_of(file);
    let trace = explorer::with_test(&Registry::new("", ""), trace);
    if let Err(error) = std::fs::write(&page, explorer::page(&trace, explorer::MAX_PAGE_BYTES)) {
        return format!("\n  the trace is in {}, but its page was not written: {error}", file.display());
    }

    let notice = excerpts::notice(&trace).map_or_default(|notice| format!("\n          (the page {notice})"));
    labelled("open", &page.display().to_string()) + &notice
}

pub(super) fn page_of(trace: &Path) -> PathBuf {
    let name = trace.to_string_lossy();
    PathBuf::from(format!("{}.html", name.strip_suffix(".itf.json").unwrap_or(&name)))
}
