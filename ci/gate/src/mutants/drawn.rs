//! Draws mutants at random, to measure how many defects the checks catch. `checks/mutants/drawn.md` has the method.
//!
//! The recorded mutants were chosen so that a check catches them. These are not, so they give an unbiased rate.

use super::schema::VARIABLE;
use super::sites::{self, DELETED, Site};
use crate::cli::Draw;
use crate::job::print;
use crate::tree::{self, Files};
use anyhow::{Context, Result, ensure};
use std::fs;
use std::path::Path;

const CORE: &str = "impl/core/src/";

/// The beginnings of the paths in the core that neither the server nor the runtime runs, with the reasons.
pub(crate) const NOT_SHIPPED: [(&str, &str); 5] = [
    ("lock/native", "the native locks"),
    ("lock/service.rs", "the service of the native locks"),
    ("lock/client/share.rs", "the client of the native locks"),
    ("node/work_tests.rs", "unit tests"),
    ("work.rs", "a counter for unit tests"),
];

/// The command `draw`.
pub(crate) fn run(root: &Path, draw: &Draw) -> Result<()> {
    let copy = draw.copy.canonicalize().with_context(|| format!("cannot open {}", draw.copy.display()))?;
    let own_core = root.join(CORE).canonicalize()?;
    ensure!(
        copy.join(CORE).canonicalize().is_ok_and(|core| core != own_core),
        "expected a copy of the checkout with a core of its own, got {}",
        copy.display()
    );

    let mut files = tree::read(root)?;
    files.retain(|path, _| path.starts_with(CORE) && path.ends_with(".rs"));
    let (planted, listing) = plant(&files, draw)?;

    for (path, text) in planted {
        // An unchanged file keeps its time, so that cargo does not compile it again.
        if !fs::read_to_string(copy.join(&path)).is_ok_and(|old| old == text) {
            fs::write(copy.join(path), text)?;
        }
    }
    print(&listing.join("\n"));
    Ok(())
}

/// The core with the drawn mutants, and a line about each.
fn plant(files: &Files, draw: &Draw) -> Result<(Files, Vec<String>)> {
    let mut all = Vec::new();
    for (path, text) in files {
        if !NOT_SHIPPED.iter().any(|(prefix, _)| path[CORE.len()..].starts_with(prefix)) {
            let sites = sites::of(text).with_context(|| format!("cannot parse {path}"))?;
            all.extend(sites.into_iter().map(|site| (path, site)));
        }
    }
    fastrand::Rng::with_seed(draw.seed).shuffle(&mut all);

    let mut listing = vec![format!("# seed {}, {} sites", draw.seed, all.len())];
    let mut insertions = Vec::new();
    let numbered = (1..).zip(&all).filter(|(number, _)| !draw.skip.contains(number));
    for (number, (path, site)) in numbered.take(draw.count) {
        let original = one_line(&files[*path][site.range.clone()]);
        let place = format!("{}:{}", &path[CORE.len()..], site.line);
        listing.push(format!("{number}\t{place}\t{original}\t{}", one_line(&site.replacement)));
        insertions.extend(switch(number, site).map(|insertion| (*path, insertion)));
    }

    // Insert from the end, so that the other offsets stay valid.
    insertions.sort();
    let mut planted = files.clone();
    for (path, Insertion { offset, text, .. }) in insertions.into_iter().rev() {
        planted.entry(path.clone()).or_default().insert_str(offset, &text);
    }
    planted.entry(format!("{CORE}lib.rs")).or_default().push_str(&selector());
    Ok((planted, listing))
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Insertion {
    offset: usize,
    /// Orders the insertions at one offset, so that the switches of nested sites nest.
    rank: isize,
    text: String,
}

/// The text before and after a site, which makes it choose its replacement at run time.
fn switch(number: usize, site: &Site) -> [Insertion; 2] {
    let length = site.range.len() as isize;
    let opening = format!("(if crate::is_mutant({number}) {{ {} }} else {{ ", site.replacement);
    let closing = if site.replacement == DELETED { "; })" } else { " })" };
    [
        Insertion { offset: site.range.start, rank: -length, text: opening },
        Insertion { offset: site.range.end, rank: length, text: closing.to_owned() },
    ]
}

/// The function that reads the switch.
fn selector() -> String {
    format!(
        "
fn is_mutant(number: usize) -> bool {{
    static SELECTED: std::sync::LazyLock<Option<usize>> =
        std::sync::LazyLock::new(|| std::env::var({VARIABLE:?}).ok()?.parse().ok());
    *SELECTED == Some(number)
}}
"
    )
}

fn one_line(code: &str) -> String {
    Vec::from_iter(code.split_whitespace()).join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn draw(seed: u64, count: usize, skip: &[usize]) -> Draw {
        Draw { copy: "copy".into(), seed, count, skip: skip.to_vec() }
    }

    fn core() -> Files {
        let text = "fn f() { if a < b && c == d { e(g + 1); } }";
        Files::from(["lib.rs", "work.rs"].map(|name| (format!("{CORE}{name}"), text.to_owned())))
    }

    #[test]
    fn nested_mutants_parse_and_spare_code_that_does_not_ship() {
        let (planted, listing) = plant(&core(), &draw(1, 40, &[])).unwrap();
        assert_eq!(listing[0], "# seed 1, 6 sites");

        let text = &planted[&format!("{CORE}lib.rs")];
        syn::parse_file(text).unwrap();
        assert_eq!(text.matches("crate::is_mutant(").count(), 6);
        assert!(!planted[&format!("{CORE}work.rs")].contains("is_mutant"));
    }

    #[test]
    fn a_skipped_mutant_is_replaced_by_the_next() {
        let listing = |count, skip| plant(&core(), &draw(7, count, skip)).unwrap().1;
        let mut expected = listing(4, &[]);
        expected.remove(2);
        assert_eq!(listing(3, &[2]), expected);
    }

    #[test]
    fn the_checkout_itself_is_refused() {
        let root = crate::fixture::repository();
        let result = run(root, &Draw { copy: root.into(), ..draw(1, 0, &[]) });
        crate::fixture::assert_fails(result, "expected a copy of the checkout");
    }
}
