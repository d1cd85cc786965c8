//! Writes the generated parts of the manual. A part called `name` lies between `<!-- name:begin -->` and `<!-- name:end -->`.

pub(crate) mod performance;

use anyhow::{Context, Result};
use std::fs;
use std::path::Path;

/// Replaces the named parts of a page. The page is left unchanged if a marker is missing.
pub(crate) fn replace<'a>(
    root: &Path,
    page: &str,
    parts: impl IntoIterator<Item = (&'a str, &'a str)>,
) -> Result<()> {
    let mut text = fs::read_to_string(root.join(page)).with_context(|| format!("cannot read {page}"))?;
    for (name, part) in parts {
        let (begin, end) = (format!("<!-- {name}:begin -->"), format!("<!-- {name}:end -->"));
        let outside =
            text.split_once(&begin).and_then(|(before, rest)| Some((before, rest.split_once(&end)?.1)));
        let (before, after) =
            outside.with_context(|| format!("{page} lacks the markers {begin} and {end}"))?;
        text = format!("{before}{begin}\n{}\n{end}{after}", part.trim());
    }
    fs::write(root.join(page), &text)?;
    crate::job::print(&format!("{page}: {} bytes", text.len()));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::replace;
    use crate::fixture::{Fixture, assert_fails};

    #[test]
    fn only_the_text_between_the_markers_changes() {
        let fixture = Fixture::new();
        fixture.write("page.md", "a\n<!-- x:begin -->\nold\n<!-- x:end -->\nb\n");
        replace(&fixture.root, "page.md", [("x", "new\n")]).unwrap();
        assert_fails(
            replace(&fixture.root, "page.md", [("x", "newer"), ("y", "")]),
            "lacks the markers <!-- y:begin -->",
        );
        assert_eq!(fixture.read("page.md"), "a\n<!-- x:begin -->\nnew\n<!-- x:end -->\nb\n");
    }
}
