//! The only way for a test of this repository to skip itself.
//!
//! libtest counts a test that returns early as passed, and hides what it prints. A skip through this crate is always shown, and is a
//! failure if `QUORATE_REQUIRE_ALL` is set, as it is in CI.

use std::io::Write;

const REQUIRE_ALL: &str = "QUORATE_REQUIRE_ALL";

/// Returns `is_installed`, after a [`skip`] if it is false.
#[must_use = "the test must leave out what needs the tool"]
#[track_caller]
pub fn require(is_installed: bool, tool: &str) -> bool {
    if !is_installed {
        skip(tool);
    }
    is_installed
}

/// Reports that the current test cannot run because `tool` is missing. Call it on the test's own thread, which has the test's name.
///
/// # Panics
/// If `QUORATE_REQUIRE_ALL` is set.
#[track_caller]
pub fn skip(tool: &str) {
    assert!(std::env::var_os(REQUIRE_ALL).is_none(), "{tool} is missing, and {REQUIRE_ALL} is set");

    let thread = std::thread::current();
    let test = thread.name().unwrap_or("a test");
    let line = format!("SKIPPED {test}: {tool} is missing\n");

    // libtest captures `eprintln!`, but not a write to the stream itself.
    std::io::stderr().write_all(line.as_bytes()).expect("standard error is writable");
}

#[cfg(test)]
mod tests {
    use super::{REQUIRE_ALL, require};
    use std::process::Command;

    const TOOL_IS_MISSING: &str = "QUORATE_SKIP_TOOL_IS_MISSING";
    const CHILD: &str = "tests::require_returns_whether_the_tool_is_installed";

    #[test]
    fn require_returns_whether_the_tool_is_installed() {
        let is_installed = std::env::var_os(TOOL_IS_MISSING).is_none();
        assert_eq!(require(is_installed, "the tool"), is_installed);
    }

    /// Runs the test above under libtest's capture, without its tool.
    fn child() -> Command {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["--exact", CHILD]).env(TOOL_IS_MISSING, "1");
        command.env_remove(REQUIRE_ALL).env_remove("RUST_TEST_NOCAPTURE");
        command
    }

    #[test]
    fn a_skip_shows_the_test_and_the_reason_although_output_is_captured() {
        for threads in ["1", "2"] {
            let output = child().args(["--test-threads", threads]).output().unwrap();
            assert!(output.status.success(), "{output:?}");
            assert_eq!(
                String::from_utf8_lossy(&output.stderr),
                format!("SKIPPED {CHILD}: the tool is missing\n")
            );
        }
    }

    #[test]
    fn a_skip_fails_if_all_tests_are_required() {
        let output = child().env(REQUIRE_ALL, "1").output().unwrap();
        assert!(!output.status.success(), "{output:?}");
        assert!(
            String::from_utf8_lossy(&output.stdout)
                .contains("the tool is missing, and QUORATE_REQUIRE_ALL is set")
        );
    }
}
