//! The part of a failing test's message that every kind of failure shares: the steps, and the page that shows them.

use crate::explorer;
use crate::registry::Registry;
use crate::trace::{Listing, Trace, excerpts, indented};
use std::path::{Path, PathBuf};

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

    let notice = excerpts::notice(&trace).map(|notice| format!("\n  the page {notice}")).unwrap_or_default();
    format!("{notice}\n  look at it in a browser: {}", page.display())
}

pub(super) fn page_of(trace: &Path) -> PathBuf {
    let name = trace.to_string_lossy();
    PathBuf::from(format!("{}.html", name.strip_suffix(".itf.json").unwrap_or(&name)))
}
