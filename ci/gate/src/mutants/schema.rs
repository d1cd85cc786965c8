//! Merges the mutants into one copy of the core, so that they share a build (Untch et al., *Mutation analysis using mutant
//! schemata*, 1993).
//!
//! Each patched function begins with a test of [`VARIABLE`], and runs the mutant's body if that names the mutant.

use super::patch::Mutant;
use crate::tree::Files;
use anyhow::{Context, Result};
use proc_macro2::TokenStream;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;
use syn::visit::Visit;

/// The environment variable that selects a mutant.
pub(super) const VARIABLE: &str = "QUORATE_MUTANT";

pub(super) struct Schema {
    pub files: Files,
    /// The ids of the merged mutants. The others change more than function bodies, and need builds of their own.
    pub ids: BTreeSet<String>,
}

impl Schema {
    pub(super) fn new(root: &Path, mutants: &[Mutant]) -> Result<Schema> {
        let mut originals = BTreeMap::new();
        for path in BTreeSet::from_iter(mutants.iter().flat_map(|mutant| mutant.files.keys())) {
            let text = std::fs::read_to_string(root.join(path))?;
            originals.insert(path, Source::parse(text).with_context(|| format!("cannot parse {path}"))?);
        }
        let (mut ids, mut all) = (BTreeSet::new(), Vec::new());
        'mutants: for Mutant { id, files, .. } in mutants {
            let mut own = Vec::new();
            for (path, text) in files {
                let patched =
                    Source::parse(text.clone()).with_context(|| format!("{id}: cannot parse {path}"))?;
                let Some(switches) = originals[path].switches(&patched, id) else { continue 'mutants };
                own.extend(switches.into_iter().map(|switch| (path, switch)));
            }
            ids.insert(id.clone());
            all.extend(own);
        }
        // Insert from the end, so that the other offsets stay valid.
        all.sort();
        let mut files = Files::new();
        for (path, (offset, code)) in all.into_iter().rev() {
            files
                .entry(path.clone())
                .or_insert_with(|| originals[path].text.clone())
                .insert_str(offset, &code);
        }
        Ok(Schema { files, ids })
    }

    /// The patched files of a build in which this mutant can run.
    pub(super) fn files_for<'a>(&'a self, mutant: &'a Mutant) -> &'a Files {
        if self.ids.contains(&mutant.id) { &self.files } else { &mutant.files }
    }
}

struct Source {
    text: String,
    /// The bodies, with their braces, of the outermost functions that can choose a body at run time.
    bodies: Vec<Range<usize>>,
}

impl Source {
    fn parse(text: String) -> Result<Source> {
        let file = syn::parse_file(&text)?;
        let mut source = Source { text, bodies: Vec::new() };
        source.visit_file(&file);
        Ok(source)
    }

    fn add(&mut self, signature: &syn::Signature, body: &syn::Block) {
        let body = body.brace_token.span.join().byte_range();
        // Two bodies of a function that returns `impl Trait` may have different types.
        let is_opaque =
            self.text[signature.paren_token.span.close().byte_range().end..body.start].contains("impl ");
        if signature.constness.is_none() && !is_opaque {
            self.bodies.push(body);
        }
    }

    /// The lines of code outside the bodies.
    fn skeleton(&self) -> impl Iterator<Item = &str> {
        let starts = [0].into_iter().chain(self.bodies.iter().map(|body| body.end));
        let ends = self.bodies.iter().map(|body| body.start).chain([self.text.len()]);
        let lines = starts.zip(ends).flat_map(|(start, end)| self.text[start..end].lines());
        lines.filter(|line| !line.trim().starts_with("//"))
    }

    /// The code to insert for a mutant, by offset; `None` if `patched` differs outside the bodies. The code adds no line, so
    /// a panic names its line in the original.
    fn switches(&self, patched: &Source, id: &str) -> Option<Vec<(usize, String)>> {
        self.skeleton().eq(patched.skeleton()).then_some(())?;
        let pairs =
            self.bodies.iter().zip(&patched.bodies).map(|(own, other)| (own, &patched.text[other.clone()]));
        let switch = |(own, body): (&Range<usize>, &str)| {
            let body: TokenStream = body.parse().ok()?;
            let flag =
                format!("std::sync::LazyLock::new(|| std::env::var({VARIABLE:?}).as_deref() == Ok({id:?}))");
            let code = format!(
                "{{ static SELECTED: std::sync::LazyLock<bool> = {flag}; if *SELECTED {{ return {body}; }} }}"
            );
            Some((own.start + 1, code))
        };
        pairs.filter(|(own, body)| self.text[own.start..own.end] != **body).map(switch).collect()
    }
}

impl Visit<'_> for Source {
    fn visit_item_fn(&mut self, function: &syn::ItemFn) {
        self.add(&function.sig, &function.block);
    }

    fn visit_impl_item_fn(&mut self, function: &syn::ImplItemFn) {
        self.add(&function.sig, &function.block);
    }
}
