//! Releases a small library with its manual, and then changes the library.

use super::listings::of_page;
use super::rustdoc::{Outcome, outcome};
use super::{UPGRADING, judge, pages_at, run};
use crate::fixture::{Fixture, assert_fails, git};
use crate::job::Job;
use anyhow::Result;

const GUIDE: &str = r#"# Guide

```rust
include!("../../snippet.rs");
fn main() { assert_eq!(library::one(), ONE) }
```

```rust,should_panic
assert_eq!(library::two(), 3);
```

```rust,ignore
a fragment
```

```sh
a command
```
"#;

const TLA_GUIDE: &str = r#"```rust
// src/lib.rs
pub fn max() -> u32 { quorate_tla::open("Blocks.cfg") }
```
```rust
// src/main.rs
fn main() { assert_eq!(blocks::max(), 0) }
```
```rust
// tests/checks.rs
const MAX: u32 = 4;
```
```rust
// tests/checks.rs, continued
#[test]
fn max_is_read() { assert_eq!(blocks::max(), MAX) }
```
"#;

const ONE: &str = "pub fn one() -> u32 { 1 }";
const TWO: &str = "pub fn two() -> u32 { 2 }";

/// Commits these pages with the libraries that they use.
fn release(pages: &[(&str, &str)]) -> Fixture {
    let mut fixture = Fixture::new();
    fixture.package("docs", "docs", "[dev-dependencies]\nlibrary.path = 'ROOT/library'");
    fixture.package("library", "library", "").write("library/src/lib.rs", &[ONE, TWO].concat());
    fixture.write("snippet.rs", "const ONE: u32 = 1;").write(UPGRADING, "");
    fixture.write("checks/tla/Cargo.toml", "[package]\nname = 'quorate-tla'\nedition = '2024'\n[workspace]");
    fixture.write("checks/tla/Blocks.cfg", "4").write(
        "checks/tla/src/lib.rs",
        "pub fn open(file: &str) -> u32 { std::fs::read_to_string(file).unwrap().parse().unwrap() }",
    );
    for (path, text) in pages {
        fixture.write(path, text);
    }

    git(&fixture.root, &["init"]);
    git(&fixture.root, &["add", "."]);
    git(&fixture.root, &["commit", "--message", "Release"]);

    let lock = "cargo generate-lockfile && cd checks/tla && cargo generate-lockfile";
    Job::new(&fixture.root, "lock").run(lock).unwrap();
    fixture
}

/// Runs the whole step with these upgrade steps, and returns the number of listings that passed.
fn step(fixture: &Fixture, upgrading: &str) -> Result<u64> {
    fixture.write(UPGRADING, upgrading);
    let mut passed = 0;
    for page in pages_at(&mut Job::new(&fixture.root, "pages"), "HEAD")? {
        let mut job = Job::new(&fixture.root, "page");
        run(&mut job, &page)?;
        passed += job.tests.0;
    }
    Ok(passed)
}

#[test]
fn a_listing_must_be_named_if_and_only_if_it_is_broken() {
    let fixture = release(&[("docs/check/guide.md", GUIDE), ("docs/contributing/guide.md", GUIDE)]);
    let named = "Rename `one`. <!-- breaks docs/check/guide.md:3 -->";

    // The listings and the files that they include are those of the release.
    fixture.write("docs/check/guide.md", "").write("snippet.rs", "");
    assert_eq!(step(&fixture, "").unwrap(), 2);
    assert_fails(step(&fixture, named), "docs/check/guide.md:3 passes, but");

    fixture.write("library/src/lib.rs", TWO);
    assert_fails(step(&fixture, ""), "docs/check/guide.md:3 fails.");
    assert_eq!(step(&fixture, named).unwrap(), 1);

    fixture.write("library/src/lib.rs", "pub fn two() -> u32 { 3 }");
    assert_fails(step(&fixture, named), "docs/check/guide.md:8 fails.");
    assert_eq!(step(&fixture, "<!-- breaks docs/check/guide.md:3\ndocs/check/guide.md:8 -->").unwrap(), 0);
}

#[test]
fn the_files_of_a_guide_to_tla_run_with_its_workspace() {
    let fixture = release(&[("docs/check/tla.md", TLA_GUIDE)]);
    assert_eq!(step(&fixture, "").unwrap(), 4);

    fixture.write("checks/tla/src/lib.rs", "pub fn open(_: &str) -> u32 { 0 }");
    assert_eq!(step(&fixture, "<!-- breaks docs/check/tla.md:5 docs/check/tla.md:13 -->").unwrap(), 2);
}

#[test]
fn a_name_must_be_that_of_a_listing() {
    let fixture = release(&[("README.md", GUIDE)]);
    for name in ["README.md:4", "README.md:12", "README.md", "docs/absent.md:3"] {
        assert_fails(step(&fixture, &format!("<!-- breaks {name} -->")), &format!("lacks: {{{name:?}}}"));
    }
    assert_fails(step(&fixture, "<!-- breaks README.md:3"), "has an open comment");
}

#[test]
fn a_manual_without_listings_fails() {
    assert_fails(step(&release(&[("README.md", "No code.")]), ""), "has no listing");
}

#[test]
fn no_name_excuses_a_listing_that_did_not_run() {
    let listing = &of_page("README.md", GUIDE)[0];
    for output in [
        "error: no such option",
        "test result: ok. 0 passed; 0 failed; 0 ignored",
        "test result: ok. 0 passed; 0 failed; 1 ignored",
    ] {
        assert_eq!(outcome(output), Outcome::NotRun);
    }
    for is_excused in [false, true] {
        assert_eq!(
            judge(listing, Outcome::NotRun, is_excused).unwrap_err(),
            "rustdoc did not run README.md:3"
        );
    }
}
