//! The design rules, checked on the source tree.
//!
//! Each rule is a function from a [`Tree`] to [`Finding`]s. The tests in `ci/tests/tidy/` plant each violation in a
//! small tree, and check that it is found.

mod arrows;
mod asleep;
mod banned;
mod documents;
mod driver;
mod examples;
mod grid;
mod layers;
mod manifest;
mod mutual;
mod packages;
mod paper;
mod rooms;
mod sizes;
mod subjects;
mod twin;
mod unused;
mod wordings;

use crate::tree::Tree;
use std::fmt;

pub use grid::protocols;

/// A violation of a rule.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Finding {
    /// The path, relative to the root.
    pub file: String,
    /// The line, from 1. Findings about the whole file have line 1.
    pub line: usize,
    /// The rule's name.
    pub rule: &'static str,
    /// The violation.
    pub what: String,
    /// The reason for the rule.
    pub why: &'static str,
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: {} ({}: {})", self.file, self.line, self.what, self.rule, self.why)
    }
}

type Rule = fn(&Tree) -> Vec<Finding>;

const RULES: [Rule; 12] = [
    arrows::check,
    layers::check,
    mutual::check,
    packages::check,
    grid::check,
    sizes::check,
    banned::check,
    driver::check,
    paper::check,
    documents::check,
    examples::check,
    wordings::check,
];

/// All violations, sorted by file and line.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let mut findings: Vec<Finding> = RULES.iter().flat_map(|rule| rule(tree)).collect();
    findings.sort();
    findings.dedup();
    findings
}
