//! Exports a trace as a regression test in Rust, or as Markdown that renders in a pull request.
//!
//! ```
//! use quorate::prelude::*;
//! use quorate::trace::{CheckInfo, Recorder, export};
//!
#![doc = include_str!("../../snippets/count.rs")]
//!
//! let steps: Vec<(u8, u8)> = (1..=7).map(|number| (1, number)).collect(); // each action, with the state after it
//! let about = CheckInfo { property: "small".to_owned(), ..CheckInfo::default() };
//! let trace = Recorder::new(&Count, Form::serde()).trace(&0, &steps, about);
//! assert!(export::to_markdown(&trace).contains("the number is below 7"));
//! ```

use super::format::{CheckInfo, Harness, NO_PANIC, Trace};
use super::lasso::{ending, loop_heading};
use super::markdown::{markdown, one_line};
use super::origin::Origin;
use crate::escape::visible;
use std::fmt::Write;

/// The Rust source code that constructs a model in a generated test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RustModel {
    /// The `use` lines.
    pub uses: String,
    /// An expression that builds the model. If all fields of the model are public, its `Debug` text works as
    /// this expression.
    pub expression: String,
}

/// The reason why a trace cannot be exported.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum ExportError {
    /// The file has no steps to replay.
    #[error("the file has no steps to replay: it is a plain trace of another tool")]
    Foreign,
    /// No property fails in the run.
    #[error("the run violates no property, so there is nothing for a regression test to assert")]
    NothingBroken,
    /// The registry has no Rust source for the model.
    #[error("model {0} has no Rust source for exported tests; register it with `.rust(uses, expression)`")]
    NoSource(String),
}

/// Generates a complete Rust test file that replays the run. The test fails as long as the model has the
/// defect: if the run can no longer happen, it searches for another. Without `model`, the trace of a
/// test gives a function to put beside that test.
///
/// # Errors
/// [`ExportError`] says what is missing.
pub fn to_rust(trace: &Trace, model: Option<&RustModel>) -> Result<String, ExportError> {
    let harness = trace.harness.as_ref().ok_or(ExportError::Foreign)?;
    let check = &harness.check;
    if check.verdict != "violated" && check.panic.is_none() {
        return Err(ExportError::NothingBroken);
    }
    let Some(model) = model else {
        let test = Origin::of(trace).test.ok_or_else(|| ExportError::NoSource(check.model.clone()))?;
        return Ok(test_beside(test, harness));
    };
    let init = harness.steps.first().and_then(|step| super::init_index(&step.token)).unwrap_or(0);
    let mut out = String::new();
    let _ = writeln!(out, "//! {}.", one_line(&trace.description));
    let _ =
        writeln!(out, "//!\n//! Generated from trace {} of model {}.\n", trace.id(), one_line(&check.model));
    let _ = writeln!(out, "{}\n", model.uses.trim());
    let property = property_of(check);
    let name = format!("{}_does_not_break_{property}", check.model);
    let _ = writeln!(out, "#[test]\nfn {}() {{", identifier(&name));
    let _ = writeln!(out, "    let model = {};", model.expression);
    let _ = writeln!(out, "    let events = [");
    for (index, step) in harness.steps.iter().enumerate().skip(1) {
        if let Some(heading) = loop_heading(trace, index) {
            let _ = writeln!(out, "        // {heading}");
        }
        let _ = writeln!(out, "        // {index}. {}", one_line(&step.label));
        let _ = writeln!(out, "        ({}, {}),", literal(&step.action), super::ordinal(&step.token));
    }
    for line in ending(trace) {
        let _ = writeln!(out, "        // {}", one_line(&line));
    }
    let _ = writeln!(out, "    ];");
    let _ = writeln!(out, "    quorate::test::replay_or_search(&model, {property:?}, {init}, &events);\n}}");
    Ok(out)
}

fn property_of(check: &CheckInfo) -> &str {
    if check.panic.is_some() { NO_PANIC } else { &check.property }
}

/// A test that gets its model from the function that has found the run.
fn test_beside((function, earlier): (String, usize), harness: &Harness) -> String {
    let function = function.replace(|c: char| !c.is_alphanumeric() && c != '#', "_");
    let property = property_of(&harness.check);
    let name = identifier(&format!("{function}_does_not_break_{property}"));

    let mut out = format!("// Put this test beside `{function}`, which builds the model.\n");
    let _ = writeln!(out, "#[test]\nfn {name}() {{");
    if let Some(seed) = seed_of_drawn_model(&harness.check).or_else(|| seed_of_panic(&harness.check)) {
        let finding =
            if harness.check.scope.ends_with(SHRUNK) { &harness.check.says } else { "a run panics" };
        let _ = writeln!(out, "    // With this seed, {}.", one_line(finding));
        return out
            + &format!("    quorate::test::redraw_in({function}, {earlier}, {property:?}, {seed});\n}}\n");
    }

    let _ = writeln!(out, "    let steps = [");
    for (index, step) in harness.steps.iter().enumerate() {
        let _ = writeln!(out, "        {:?}, // {index}. {}", step.token, one_line(&harness.caption(step)));
    }
    out + &format!("    ];\n    quorate::test::replay_in({function}, {earlier}, {property:?}, &steps);\n}}\n")
}

/// The last word in the scope of a trace whose model proptest has drawn and shrunk.
pub(crate) const SHRUNK: &str = "shrunk";

fn seed_of_drawn_model(check: &CheckInfo) -> Option<u64> {
    let is_drawn = check.engine == "proptest" && check.scope.ends_with(SHRUNK);
    check.config.get("seed")?.as_u64().filter(|_| is_drawn)
}

/// The seed of a random run that panics. Its trace lacks the step that panics, and the check's own seeds may miss it.
fn seed_of_panic(check: &CheckInfo) -> Option<u64> {
    check.panic.as_ref()?;
    if check.engine == "proptest" {
        check.config.get("seed")?.as_u64()
    } else {
        check.seed.as_ref()?.parse().ok()
    }
}

/// The run as Markdown: the finding, a Mermaid sequence diagram if there are actors, and the steps with their changes.
pub fn to_markdown(trace: &Trace) -> String {
    markdown(trace, &[])
}

/// Converts `text` to a Rust identifier.
fn identifier(text: &str) -> String {
    let name: String =
        text.chars().map(|c| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '_' }).collect();
    if name.starts_with(|c: char| c.is_ascii_digit()) { format!("_{name}") } else { name }
}

/// A Rust string literal: raw with as many `#` as needed, or escaped if the text has control characters.
fn literal(text: &str) -> String {
    if visible(text) != text {
        return format!("{text:?}");
    }
    let mut fence = String::from("#");
    while text.contains(&format!("\"{fence}")) {
        fence.push('#');
    }
    format!("r{fence}\"{text}\"{fence}")
}
