//! Extracts test counts, durations and failures from the output of cargo and node.

/// The numbers of passed and failed tests, from the closing lines of the test runners.
pub(super) fn count_tests(text: &str) -> (u64, u64) {
    let count = |cargo: &str, node: &str| {
        let number = |line: &str| match line.strip_prefix("test result: ") {
            Some(rest) => rest.split_once(cargo)?.0.rsplit(' ').next()?.parse::<u64>().ok(),
            None => line.strip_prefix(['#', 'ℹ'])?.strip_prefix(node)?.trim().parse().ok(),
        };
        text.lines().filter_map(number).sum()
    };
    (count(" passed", " pass "), count(" failed", " fail "))
}

/// The seconds and the name of each test program that cargo has run.
pub(super) fn test_programs(text: &str) -> Vec<(f64, String)> {
    let mut programs: Vec<(f64, String)> = Vec::new();
    for line in text.lines() {
        if let Some(name) = started_program(line) {
            programs.push((0.0, name));
        } else if let (Some(seconds), Some((longest, _))) = (reported_seconds(line), programs.last_mut()) {
            // A test may run another test program, whose result is then printed too.
            *longest = longest.max(seconds);
        }
    }
    programs
}

fn started_program(line: &str) -> Option<String> {
    if let Some(library) = line.strip_prefix("   Doc-tests ") {
        return Some(format!("doc tests of {library}"));
    }
    let (_, file) = line.strip_prefix("     Running ")?.strip_suffix(')')?.rsplit_once('/')?;
    let (name, _hash) = file.rsplit_once('-')?;
    Some(name.to_owned())
}

fn reported_seconds(line: &str) -> Option<f64> {
    let (_, rest) = line.split_once("; finished in ").or_else(|| line.split_once("all doctests ran in "))?;
    rest.split_once('s')?.0.parse().ok()
}

/// The reports of `quorate-skip`. One may begin in the middle of a line of the test runner.
pub(super) fn skips(text: &str) -> impl Iterator<Item = String> {
    text.lines().filter_map(|line| line.find("SKIPPED ").map(|start| line[start..].to_owned()))
}

/// At most `limit` lines that explain a failure: the output of failed tests and the error lines, or else the last lines.
pub(super) fn excerpt(text: &str, limit: usize) -> Vec<&str> {
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    let (mut in_failed_test, mut in_test_run) = (false, false);
    let is_relevant = |line: &&str| {
        // A Rust test may run node, so node's report may be inside cargo's.
        if (line.starts_with("---- ") && line.ends_with(" ----")) || *line == "✖ failing tests:" {
            in_failed_test = true;
        } else if *line == "failures:" {
            in_failed_test = false;
        } else if line.starts_with("running ") || line.starts_with("test result: ") {
            in_test_run = line.starts_with("running ");
        }
        let is_error = line.starts_with("error") || line.contains(": error") || line.contains(" --> ");
        // Passing tests of bad input print errors too.
        in_failed_test || is_error && !in_test_run || line.starts_with("error: test failed")
    };
    let relevant: Vec<&str> = lines.iter().copied().filter(is_relevant).take(limit).collect();
    if relevant.is_empty() { lines[lines.len().saturating_sub(limit)..].to_vec() } else { relevant }
}

#[cfg(test)]
mod tests {
    use super::{count_tests, excerpt, test_programs};

    const FAILED: &str = "\
test good ... ok
test bad ... FAILED
failures:
---- bad stdout ----
seed 7 breaks it
failures:
    bad
test result: FAILED. 1 passed; 1 failed; 0 ignored
error: test failed, to rerun pass `--test driver`
test result: ok. 12 passed; 0 failed; 0 ignored
";

    #[test]
    fn tests_are_counted_over_all_targets() {
        assert_eq!(count_tests(FAILED), (13, 1));
        assert_eq!(count_tests("# tests 4\n# pass 3\n# fail 1\nℹ pass 5\n"), (8, 1));
        assert_eq!(count_tests("nothing ran"), (0, 0));
    }

    #[test]
    fn each_test_program_has_its_duration() {
        let text =
            "     Running tests/main.rs (target/debug/build/quorate-server/0123abcd/out/server-0123abcd)
test result: ok. 1 passed; 0 failed; finished in 0.50s
test result: ok. 9 passed; 0 failed; finished in 61.25s
   Doc-tests quorate
test result: ok. 2 passed; 0 failed; finished in 1.00s
all doctests ran in 7.50s; merged doctests compilation took 6.00s
";
        let expected = [(61.25, "server".to_owned()), (7.5, "doc tests of quorate".to_owned())];
        assert_eq!(test_programs(text), expected);
    }

    #[test]
    fn the_log_excerpt_shows_the_failures_or_else_the_last_lines() {
        let error = "error: test failed, to rerun pass `--test driver`";
        assert_eq!(excerpt(FAILED, 9), ["---- bad stdout ----", "seed 7 breaks it", error]);
        assert_eq!(excerpt("Checking a\na.rs:1:1: error: unused\n", 9), ["a.rs:1:1: error: unused"]);
        assert_eq!(
            excerpt("✔ fine\n✖ failing tests:\n\ntest at a:1\nwhy\n", 9),
            ["✖ failing tests:", "test at a:1", "why"]
        );
        assert_eq!(excerpt("1\n2\n3\n", 2), ["2", "3"]);
    }

    #[test]
    fn a_report_of_node_inside_a_failed_test_keeps_the_name_and_the_seed() {
        let report = ["---- page stdout ----", "ℹ QUORATE_SEED=7", "✖ failing tests:", "they differ"];
        let text = format!("failures:\n{}\nfailures:\n    page\nerror: 1 target failed", report.join("\n"));
        assert_eq!(excerpt(&text, 9), [&report[..], &["error: 1 target failed"]].concat());
    }

    #[test]
    fn errors_that_passing_tests_print_are_left_out() {
        let passed = "running 1 test\nerror: unexpected argument\ntest result: ok. 1 passed; 0 failed\n";
        assert_eq!(excerpt(&format!("{passed}{FAILED}"), 9), excerpt(FAILED, 9));
        let crash = "error: test failed, to rerun pass `--lib`";
        assert_eq!(excerpt(&format!("running 1 test\n{crash}\n"), 9), [crash]);
    }
}
