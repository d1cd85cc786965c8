//! Turns the Rust listings of a page into doc tests.

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};
use std::collections::BTreeMap;

pub(super) struct Listing {
    /// `PAGE:LINE`, with the line of the opening fence.
    pub name: String,
    /// The label of the fence, such as `rust,no_run`.
    pub label: String,
    pub code: String,
}

/// Whether the page is a guide to `quorate-tla`, which is a workspace of its own.
pub(super) fn is_about_tla(page: &str) -> bool {
    page.starts_with("docs/check/tla")
}

/// The listings of a page. A listing that is marked `ignore` is a fragment, which the release did not run either.
pub(super) fn of_page(page: &str, text: &str) -> Vec<Listing> {
    let mut listings = Vec::new();
    let mut events = Parser::new(text).into_offset_iter();
    while let Some((event, range)) = events.next() {
        let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(label))) = event else { continue };
        let words = Vec::from_iter(label.split(','));
        if words[0] != "rust" || words.contains(&"ignore") {
            continue;
        }

        let mut code = String::new();
        while let Some((Event::Text(piece), _)) = events.next() {
            code += &piece;
        }
        let line = text[..range.start].matches('\n').count() + 1;
        listings.push(Listing { name: format!("{page}:{line}"), label: label.into_string(), code });
    }

    if is_about_tla(page) {
        assemble_files(&mut listings);
    }
    listings
}

/// The guides to TLA+ show the files of a package `blocks`, and each listing begins with a comment such as
/// `// src/lib.rs, continued`. This gives each listing the earlier parts of its file, and the library as a module.
fn assemble_files(listings: &mut [Listing]) {
    const LIBRARY: &str = "src/lib.rs";

    let mut files = BTreeMap::from([(LIBRARY.to_owned(), String::new())]);
    for listing in listings {
        let path = listing.code.trim_start_matches("// ").split([',', '\n']).next().unwrap_or_default();
        *files.entry(path.to_owned()).or_default() += &listing.code;

        let (attribute, program) = match path {
            LIBRARY => ("", "fn main() {}\n"),
            // The guide's program finds a defect.
            "src/main.rs" => (",should_panic", files[path].as_str()),
            _ => (",test_harness", files[path].as_str()),
        };
        listing.label += attribute;
        listing.code = format!("mod blocks {{\n{}}}\n{program}", files[LIBRARY]);
    }
}
