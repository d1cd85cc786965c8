//! The rule about the other rules: after a move or a rename, none may pass because it selects nothing.

use super::source::is_test_file;
use super::workspace::{Findings, Workspace};
use anyhow::{Result, anyhow};
use proc_macro2::{TokenStream, TokenTree};
use std::path::Path;

/// Checks that each path and each crate that a rule names exists. They are read from the rules' string literals, so that
/// a new rule needs no entry here.
pub(super) fn not_empty(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let is_rule = |path: &str| Path::new(path).parent() == Path::new(file!()).parent() && !is_test_file(path);

    for path in workspace.sources.keys().filter(|path| is_rule(path)) {
        let tokens = workspace.files[path].parse().map_err(|error| anyhow!("{path}: {error}"))?;
        for (line, text) in strings(tokens) {
            for word in text.split_whitespace().filter(|word| selects_nothing(workspace, word)) {
                findings.add(path, line, format!("this rule names {word}, which selects no file"));
            }
        }
    }
    Ok(())
}

/// The string literals, with their lines.
fn strings(tokens: TokenStream) -> Vec<(usize, String)> {
    let mut found = Vec::new();
    for token in tokens {
        match token {
            TokenTree::Group(group) => found.extend(strings(group.stream())),
            TokenTree::Literal(literal) => {
                if let syn::Lit::Str(text) = syn::Lit::new(literal) {
                    found.push((text.span().start().line, text.value()));
                }
            }
            TokenTree::Ident(_) | TokenTree::Punct(_) => {}
        }
    }
    found
}

/// Whether `word` has the form of a path from the root or of one of our crates, and there is no such thing.
fn selects_nothing(workspace: &Workspace, word: &str) -> bool {
    let is_name = word.chars().all(|c| c.is_alphanumeric() || "/._-".contains(c));
    if !is_name || !word.starts_with(char::is_alphabetic) {
        return false;
    }
    if word.contains('/') {
        return !workspace.files.keys().any(|file| Path::new(file).starts_with(word));
    }

    let package = word.replace('_', "-");
    let members = workspace.metadata.workspace_packages();
    package.starts_with("quorate-") && !members.iter().any(|member| member.name.starts_with(&package))
}
