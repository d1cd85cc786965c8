//! Reads the list of `cargo-mutants`, and writes its mutants into the source.
//!
//! A build takes much longer than the test that catches a mutant. So one build holds many mutants (*mutant schemata*): a
//! function begins with a mutated copy of its body, which runs only if an environment variable has that mutant's number.

use crate::tree::Files;
use anyhow::{Context, Result};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use syn::visit::Visit;

pub(super) const CORE: &str = "impl/core/src/";

/// The switch, for the root of the core. Its first call for each mutant prints that the running test reaches it.
const SWITCH: &str = r#"
fn is_mutant(number: usize) -> bool {
    use std::io::Write;
    use std::sync::{LazyLock, atomic::{AtomicBool, Ordering::Relaxed}};
    static ACTIVE: LazyLock<usize> = LazyLock::new(|| std::env::var("QUORATE_MUTANT").unwrap().parse().unwrap());
    static REACHED: [AtomicBool; 1 << 16] = [const { AtomicBool::new(false) }; 1 << 16];
    if !REACHED[number].load(Relaxed) {
        REACHED[number].store(true, Relaxed);
        writeln!(std::io::stderr(), "<reached {number}>").unwrap();
    }
    *ACTIVE == number
}
"#;

pub(super) struct Mutant {
    /// The name that `cargo-mutants` prints: a file, a line, a column, and the change.
    pub name: String,
    pub file: String,
    /// The first line of the changed code, with `»` before the change. Unlike the line's number, it survives other edits.
    pub code: String,
    /// The bytes of the function body around the change. There is none in a constant or a `const fn`.
    pub body: Option<Range<usize>>,
    /// Whether the mutant can share a build. The two bodies of a function that returns `impl Trait` would differ in type.
    pub has_switch: bool,
    span: Range<usize>,
    replacement: String,
}

/// The mutants of one build, by number.
pub(super) type Batch<'a> = BTreeMap<usize, &'a Mutant>;

impl Mutant {
    /// The name without the position.
    pub(super) fn change(&self) -> &str {
        self.name.split_once(": ").map_or(&self.name, |(_, change)| change)
    }

    /// The row of the report.
    pub(super) fn core(&self) -> &str {
        crate::coverage::core_of(self.file.trim_start_matches(CORE))
    }

    /// The position in a random order. An edit of the core keeps the order of the mutants that it does not touch.
    pub(super) fn rank(&self, seed: u64) -> u64 {
        let mut hasher = DefaultHasher::new();
        (seed, &self.file, self.change(), &self.code).hash(&mut hasher);
        hasher.finish()
    }
}

#[derive(Deserialize)]
struct Listed {
    name: String,
    file: String,
    span: Span,
    replacement: String,
}

#[derive(Deserialize)]
struct Span {
    start: Position,
    end: Position,
}

/// Both numbers count from 1, and the column counts characters.
#[derive(Deserialize)]
struct Position {
    line: usize,
    column: usize,
}

impl Position {
    fn offset(&self, text: &str) -> usize {
        let line: usize = text.split_inclusive('\n').take(self.line - 1).map(str::len).sum();
        line + text[line..].chars().take(self.column - 1).map(char::len_utf8).sum::<usize>()
    }
}

/// Reads the output of `cargo mutants --list --json`.
pub(super) fn parse(json: &str, files: &Files) -> Result<Vec<Mutant>> {
    let listed: Vec<Listed> = serde_json::from_str(json).context("invalid output of cargo-mutants")?;
    let mut mutants = Vec::new();
    for of_file in listed.chunk_by(|one, other| one.file == other.file) {
        let file = &of_file[0].file;
        let text = files.get(file).with_context(|| format!("cannot read {file}"))?;
        let mut bodies = Bodies::default();
        bodies.visit_file(&syn::parse_file(text)?);
        for Listed { name, span, replacement, .. } in of_file {
            let span = span.start.offset(text)..span.end.offset(text);
            let function = bodies.found.iter().find(|(body, _)| body.contains(&span.start));
            let (before, after) = (text[..span.start].rsplit('\n').next(), text[span.start..].lines().next());
            mutants.push(Mutant {
                name: name.clone(),
                file: file.clone(),
                code: format!("{}»{}", before.unwrap_or_default().trim_start(), after.unwrap_or_default()),
                body: function.map(|(body, _)| body.clone()),
                has_switch: function.is_some_and(|(_, is_opaque)| !is_opaque),
                span,
                replacement: replacement.clone(),
            });
        }
    }
    Ok(mutants)
}

/// The bodies of the outermost functions, each with whether the function returns `impl Trait`.
#[derive(Default)]
struct Bodies {
    found: Vec<(Range<usize>, bool)>,
    is_opaque: bool,
}

impl Bodies {
    fn add(&mut self, signature: &syn::Signature, body: &syn::Block) {
        self.is_opaque = false;
        self.visit_return_type(&signature.output);
        if signature.constness.is_none() {
            self.found.push((body.brace_token.span.join().byte_range(), self.is_opaque));
        }
    }
}

impl Visit<'_> for Bodies {
    fn visit_item_fn(&mut self, function: &syn::ItemFn) {
        self.add(&function.sig, &function.block);
    }

    fn visit_impl_item_fn(&mut self, function: &syn::ImplItemFn) {
        self.add(&function.sig, &function.block);
    }

    fn visit_trait_item_fn(&mut self, function: &syn::TraitItemFn) {
        function.default.iter().for_each(|body| self.add(&function.sig, body));
    }

    fn visit_type_impl_trait(&mut self, _: &syn::TypeImplTrait) {
        self.is_opaque = true;
    }
}

/// A file with the switches of the batch, and with the mutant `alone` in place of the original code. Also returns the
/// bytes that belong to each mutant.
pub(super) fn instrument(
    file: &str,
    text: &str,
    batch: &Batch<'_>,
    alone: Option<usize>,
) -> (String, Vec<(usize, Range<usize>)>) {
    let mut edits = Vec::new();
    for (&number, mutant) in batch.iter().filter(|(_, mutant)| mutant.file == file) {
        let Mutant { span, replacement, .. } = mutant;
        if let Some(body) = &mutant.body {
            let copy = format!(
                "return {}{replacement} {};",
                &text[body.start..span.start],
                &text[span.end..body.end]
            );
            let switch =
                format!("if crate::is_mutant({number}) {{ {} }}", if mutant.has_switch { &copy } else { "" });
            edits.push((body.start + 1..body.start + 1, number, switch));
        }
        if alone == Some(number) {
            edits.push((span.clone(), number, format!("{replacement} ")));
        }
    }
    edits.sort_by_key(|(span, ..)| (span.start, span.end));
    let (mut result, mut owners, mut copied) = (String::new(), Vec::new(), 0);
    for (span, number, code) in edits {
        result += &text[copied..span.start];
        owners.push((number, result.len()..result.len() + code.len()));
        result += &code;
        copied = span.end;
    }
    result += &text[copied..];
    if file.strip_prefix(CORE) == Some("lib.rs") {
        result += SWITCH;
    }
    (result, owners)
}
