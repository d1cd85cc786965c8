//! Follows the guides of the manual as a new user would: in a new package outside the checkout, which depends on the
//! last commit by a git URL. The package has no lock file, so it gets the newest version of every other crate.
//!
//! The programs and the dependency lines come from the pages themselves. The doc tests run the same programs, but
//! with the versions of our lock file, and with the features that the whole workspace turns on.

use super::page::{Page, Settings};
use super::{git_url, unlocked_cargo};
use crate::job::{Job, quote};
use crate::tree;
use anyhow::{Context, Result, ensure};
use std::fs;
use std::path::Path;

/// One package, and the programs that a reader runs in it.
#[derive(Clone, Copy)]
pub(super) struct Guide {
    pub name: &'static str,
    page: &'static str,
    /// The page whose package this one continues.
    continues: Option<&'static str>,
    /// Whether the page says to turn each `main` into a `#[test]`.
    is_test: bool,
    /// Whether the package gets the oldest tokio that the workspace allows.
    has_oldest_tokio: bool,
    /// What the first programs of the page must do.
    outcomes: &'static [Outcome],
}

#[derive(Clone, Copy)]
enum Outcome {
    /// The program needs other processes, so it is only built.
    Builds,
    Succeeds,
    /// The program's check fails, and prints this text. A check that stops for another reason fails too.
    Finds(&'static str),
}

const ASYNC: Guide = Guide {
    is_test: true,
    ..Guide::new(
        "async",
        "docs/check/simulation.md",
        &[
            Outcome::Finds("app panics at 1 s"),
            Outcome::Finds("a lost write"),
            Outcome::Finds("the model refuses `Issue(1)`"),
        ],
    )
};

pub(super) const GUIDES: [Guide; 8] = [
    Guide::new("readme", "README.md", &[Outcome::Finds("ticket 1 occurs twice")]),
    ASYNC,
    Guide { name: "oldest-tokio/async", has_oldest_tokio: true, ..ASYNC },
    Guide {
        continues: Some("docs/check/tutorial.md"),
        ..Guide::new("runtime", "docs/libraries/replicas.md", &[Outcome::Succeeds])
    },
    Guide::new("tla", "docs/check/tla.md", &[Outcome::Finds("Blocks does not allow `Allocate(c2, 1)")]),
    Guide::new("paxos", "docs/libraries/paxos.md", &[Outcome::Builds]),
    Guide::new("locks", "docs/libraries/locks.md", &[Outcome::Builds]),
    Guide::new("tower", "docs/libraries/balancing.md", &[Outcome::Succeeds]),
];

/// The exit status of a program that panics, and of `cargo test` after a failed test.
const PANIC_STATUS: i32 = 101;

impl Guide {
    const fn new(name: &'static str, page: &'static str, outcomes: &'static [Outcome]) -> Guide {
        Guide { name, page, continues: None, is_test: false, has_oldest_tokio: false, outcomes }
    }

    /// Creates the package, and runs its programs. After a failure the package stays, so that the command in the
    /// message can be repeated.
    pub(super) fn follow(&self, job: &mut Job<'_>) -> Result<()> {
        let package = tempfile::Builder::new().prefix("quorate-guide-").tempdir()?.keep();
        self.write_package(job.root, &package)?;
        let cargo = format!("cd {} && {}", quote(&package)?, unlocked_cargo(job.root)?);
        self.resolve(job, &cargo)?;

        // A compiler error has the status of a panic, and may quote the expected text.
        job.run(&format!("{cargo} build {}", if self.is_test { "--tests" } else { "--bins" }))?;
        for (index, outcome) in self.outcomes.iter().enumerate() {
            let command = if self.is_test { "test --test" } else { "run --bin" };
            let line = format!("{cargo} {command} program-{index}");
            match outcome {
                Outcome::Builds => {}
                Outcome::Succeeds => drop(job.run(&line)?),
                Outcome::Finds(defect) => run_to_defect(job, &line, defect)?,
            }
        }
        if package.join("tests/checks.rs").exists() {
            job.run(&format!("{cargo} test --test checks"))?;
        }
        Ok(fs::remove_dir_all(package)?)
    }

    fn write_package(&self, root: &Path, package: &Path) -> Result<()> {
        let earlier = self.continues.map(|path| Page::read(root, path)).transpose()?.unwrap_or_default();
        let page = Page::read(root, self.page)?;

        let mut manifest = Settings::default();
        manifest.add("[package]\nname = \"guide\"\nedition = \"2024\"")?;
        for block in earlier.manifest.iter().chain(&page.manifest) {
            manifest.add(&block.replace("\"URL\"", &format!("{:?}", git_url(root))))?;
        }
        write(package, "Cargo.toml", &manifest.to_string())?;

        let mut config = Settings::default();
        for block in earlier.config.iter().chain(&page.config) {
            config.add(block)?;
        }
        write(package, ".cargo/config.toml", &config.to_string())?;

        for (path, text) in &page.files {
            write(package, path, text)?;
        }

        let expected = self.outcomes.len();
        let programs = page.programs.get(..expected).with_context(|| {
            format!("expected {expected} programs in {}, found {}", self.page, page.programs.len())
        })?;
        for (index, program) in programs.iter().enumerate() {
            let program = replace_include(program, &earlier)?;
            if self.is_test {
                let test = program.replace("fn main(", "#[test]\nfn check(");
                write(package, &format!("tests/program-{index}.rs"), &test)?;
            } else {
                write(package, &format!("src/bin/program-{index}.rs"), &program)?;
            }
        }
        Ok(())
    }

    /// Writes the package's lock file, and notes its version of tokio.
    fn resolve(&self, job: &mut Job<'_>, cargo: &str) -> Result<()> {
        job.run(&format!("{cargo} generate-lockfile"))?;
        if self.has_oldest_tokio {
            job.run(&format!("{cargo} update tokio --precise {}", oldest_tokio(job.root)?))?;
        }

        // The pages name no revision. Offline, cargo would take the one that it fetched last.
        let commit = job.run("git rev-parse HEAD")?;
        let tree = job.run(&format!("{cargo} tree --prefix none"))?;
        ensure!(tree.contains(&format!("#{commit:.8}")), "expected a dependency on the commit {commit:.8}");

        // With a later version, a deadlock under loom aborts the test program.
        let mut generators = tree.lines().filter(|line| line.starts_with("generator v"));
        ensure!(generators.all(|line| line.starts_with("generator v0.8.13")), "expected generator 0.8.13");

        if let Some(tokio) = tree.lines().find(|line| line.starts_with("tokio v")) {
            job.notes.push(format!("with {tokio}"));
        }
        Ok(())
    }
}

fn run_to_defect(job: &mut Job<'_>, line: &str, defect: &str) -> Result<()> {
    let output = job.run_expecting(line, PANIC_STATUS)?;
    ensure!(output.contains(defect), "expected a failure with {defect:?}, got:\n{output}reproduce: {line}");

    // The test has done its job by failing.
    job.tests = (job.tests.0 + job.tests.1, 0);
    Ok(())
}

/// Replaces a line `include!(…)` with the first program of the earlier page, without its `use` lines and its `main`.
fn replace_include(program: &str, earlier: &Page) -> Result<String> {
    let Some(include) = program.lines().find(|line| line.starts_with("include!")) else {
        return Ok(program.to_owned());
    };
    let first = earlier.programs.first().context("expected an earlier program to replace `include!`")?;
    let items = first.lines().filter(|line| !line.starts_with("use "));
    let items: Vec<&str> = items.take_while(|line| !line.starts_with("fn main(")).collect();
    Ok(program.replace(include, &items.join("\n")))
}

/// The lower bound of the workspace's dependency on tokio.
fn oldest_tokio(root: &Path) -> Result<String> {
    let metadata = tree::metadata(root)?;
    let dependencies = metadata.workspace_packages().into_iter().flat_map(|package| &package.dependencies);
    let mut bounds =
        dependencies.filter(|other| other.name == "tokio").flat_map(|tokio| &tokio.req.comparators);
    let bound = bounds.next().context("expected a dependency on a version of tokio")?;
    Ok(format!("{}.{}.{}", bound.major, bound.minor.unwrap_or(0), bound.patch.unwrap_or(0)))
}

fn write(package: &Path, file: &str, text: &str) -> Result<()> {
    let path = package.join(file);
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    Ok(fs::write(path, text)?)
}

#[cfg(all(test, unix))]
mod tests {
    use super::super::tests::{COMMIT, committed_workspace, job};
    use super::{GUIDES, Guide, Outcome};
    use crate::fixture::{Fixture, assert_fails, repository};

    const SETUP: &str = r#"
```toml
[dependencies]
quorate-library = { git = "URL" }   # a comment
```

```toml
# .cargo/config.toml
[env]
DEFECT = "a lost write"
```

```rust
use std::fmt;
const STATUS: u16 = quorate_library::STATUS;
fn main() {}
```"#;

    const CHECK: &str = r#"
```rust,should_panic
use std::fmt;
include!("setup.rs");
fn main() { assert_eq!(STATUS, 404, "{}", env!("DEFECT")) }
```"#;

    const GUIDE: Guide = Guide {
        continues: Some("setup.md"),
        ..Guide::new("guide", "check.md", &[Outcome::Finds("a lost write")])
    };

    /// Follows a guide that must fail, and removes the package that it leaves behind.
    #[track_caller]
    fn assert_guide_fails(fixture: &Fixture, guide: Guide, expected: &str) {
        let result = guide.follow(&mut job(fixture));
        let log = fixture.read("target/quorate/gate/step.log");
        let command = log.lines().find_map(|line| line.strip_prefix("$ cd ")).unwrap();
        std::fs::remove_dir_all(&shlex::split(command).unwrap()[0]).unwrap();
        assert_fails(result, expected);
    }

    #[test]
    fn each_guide_of_the_manual_yields_a_package() {
        for guide in GUIDES {
            let package = tempfile::tempdir().unwrap();
            let written = guide.write_package(repository(), package.path());
            assert!(written.is_ok(), "{}: {written:?}", guide.name);
        }
    }

    #[test]
    fn a_guide_must_find_its_own_defect_with_the_last_commit() {
        let fixture = committed_workspace();
        fixture.write("setup.md", SETUP).write("check.md", CHECK);
        GUIDE.follow(&mut job(&fixture)).unwrap();

        let mut as_test = job(&fixture);
        Guide { is_test: true, ..GUIDE }.follow(&mut as_test).unwrap();
        assert_eq!(as_test.tests, (1, 0));

        let other_defect = Guide { outcomes: &[Outcome::Finds("a deadlock")], ..GUIDE };
        assert_guide_fails(&fixture, other_defect, "expected a failure with \"a deadlock\"");
        let correct = Guide { outcomes: &[Outcome::Succeeds], ..GUIDE };
        assert_guide_fails(&fixture, correct, "expected exit status 0");

        fixture.write("library/src/lib.rs", "pub const STATUS: u16 = 404;");
        job(&fixture).run(COMMIT).unwrap();
        assert_guide_fails(&fixture, GUIDE, "expected exit status 101");
        correct.follow(&mut job(&fixture)).unwrap();
    }

    #[test]
    fn the_listings_that_name_a_file_are_joined_and_their_tests_must_pass() {
        let fixture = committed_workspace();
        let files = "\n```rust\n// tests/checks.rs\nconst ONE: u8 = 1;\n```\n\
            ```rust\n// tests/checks.rs, continued\n#[test] fn wrong() { assert_eq!(ONE, 2) }\n```";
        fixture.write("setup.md", SETUP).write("check.md", &format!("{CHECK}{files}"));
        assert_guide_fails(&fixture, GUIDE, "left: 1");
    }

    #[test]
    fn a_guide_that_lacks_a_dependency_fails_although_the_error_quotes_its_defect() {
        let fixture = committed_workspace();
        fixture.write("setup.md", SETUP);
        fixture.write("check.md", "```rust\nfn main() { tokio::spawn(\"a lost write\") }\n```");
        assert_guide_fails(&fixture, GUIDE, "could not compile `guide`");
    }
}
