//! The committed reasons for lines that no check or property test executes.
//!
//! Each row has a path under `impl/core/src`, a function, some text of the line, and the reason; `*` matches
//! anything. Begin the reason with `gap:` if the line is reachable and still needs a scope or a test.

use super::SourceLine;
use anyhow::{Result, bail};

pub(super) const FILE: &str = "ci/coverage-reasons.tsv";

/// One row of the file. `*` as the path, the function or the text matches any.
pub(super) struct Reason {
    row: usize,
    /// A file or a directory, relative to the core's source.
    path: String,
    /// `Type::name`, or `name` for that function of any type.
    function: String,
    /// Text that the line contains.
    text: String,
    pub why: String,
}

impl Reason {
    pub(super) fn matches(&self, line: &SourceLine<'_>) -> bool {
        let is_function =
            line.function == self.function || line.function.ends_with(&format!("::{}", self.function));
        (self.path == "*" || line.file.starts_with(&self.path))
            && (self.function == "*" || is_function)
            && (self.text == "*" || line.text.contains(&self.text))
    }
}

pub(super) fn parse(file: &str) -> Result<Vec<Reason>> {
    let rows = (1..).zip(file.lines()).filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    let reason = |(row, line): (usize, &str)| {
        let fields: Vec<String> =
            line.split('\t').filter(|field| !field.is_empty()).map(String::from).collect();
        let Ok([path, function, text, why]) = <[String; 4]>::try_from(fields) else {
            bail!("{FILE}:{row}: expected a path, a function, a text and a reason, separated by tabs");
        };
        Ok(Reason { row, path, function, text, why })
    };
    rows.map(reason).collect()
}

/// One problem for each reason whose code no longer exists.
pub(super) fn stale(reasons: &[Reason], lines: &[SourceLine<'_>]) -> Vec<String> {
    let stale = reasons.iter().filter(|reason| !lines.iter().any(|line| reason.matches(line)));
    stale.map(|reason| format!("{FILE}:{}: matches no line of the core", reason.row)).collect()
}
