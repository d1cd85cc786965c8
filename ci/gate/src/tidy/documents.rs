//! Rules about documentation and other text.

use super::workspace::{Findings, Workspace};
use crate::tree;
use anyhow::Result;
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use std::collections::BTreeSet;
use std::path::Path;

const ADVISED_PAGE_BYTES: usize = 24_000;

/// Directories that differ between machines.
const MACHINE_DIRECTORIES: [&str; 4] = ["home", "root", "tmp", "work"];

/// Package registries, by name and top-level domain. The two parts are separate strings, so that this file
/// does not violate the rule against registry hosts.
const REGISTRIES: [(&str, &str); 6] = [
    ("crates", "io"),
    ("debian", "org"),
    ("pypi", "org"),
    ("pythonhosted", "org"),
    ("proxy.golang", "org"),
    ("registry.npmjs", "org"),
];

fn pages(workspace: &Workspace) -> impl Iterator<Item = (&String, &String)> {
    workspace.files.iter().filter(|(path, _)| path.ends_with(".md"))
}

/// Points out long pages, which may have more than one topic.
pub(super) fn page_sizes(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    for (path, text) in pages(workspace).filter(|(_, text)| text.len() > ADVISED_PAGE_BYTES) {
        findings.advise(path, &format!("has {} bytes; split it if it has several topics", text.len()));
    }
    Ok(())
}

/// Checks that each relative Markdown link leads to an existing file, and that its anchor, if any, names an
/// existing heading.
pub(super) fn links(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    for (path, text) in pages(workspace) {
        for (event, range) in Parser::new_ext(text, Options::ENABLE_TABLES).into_offset_iter() {
            let Event::Start(Tag::Link { dest_url: url, .. } | Tag::Image { dest_url: url, .. }) = event
            else {
                continue;
            };
            let (file, anchor) = url.split_once('#').unwrap_or((&url, ""));
            let target = if file.is_empty() {
                path.clone()
            } else {
                tree::relative(Path::new(""), &Path::new(path).with_file_name(file))
            };
            let page = workspace.files.get(&target).filter(|_| target.ends_with(".md") && !anchor.is_empty());
            let is_alive = workspace.root.join(&target).exists()
                && page.is_none_or(|page| anchors(page).contains(anchor));
            if !is_alive && !url.contains(':') {
                findings.add(
                    path,
                    text[..range.start].matches('\n').count() + 1,
                    format!("the link to {url} is dead"),
                );
            }
        }
    }
    Ok(())
}

/// The anchors that GitHub derives from the headings of a page.
fn anchors(page: &str) -> BTreeSet<String> {
    let (mut anchors, mut heading) = (BTreeSet::new(), String::new());
    for event in Parser::new(page) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(text) | Event::Code(text) => heading += &text.to_lowercase().replace(' ', "-"),
            Event::End(TagEnd::Heading(_)) => {
                anchors.insert(heading.replace(|c: char| !c.is_alphanumeric() && !"-_".contains(c), ""));
            }
            _ => {}
        }
    }
    anchors
}

/// Checks that no file contains a machine-specific path or the host of a package registry. Lock files and
/// built pages are exempt.
pub(super) fn machine_paths(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let directories = MACHINE_DIRECTORIES.map(|name| format!("/{name}/"));
    let hosts = REGISTRIES.map(|(name, domain)| format!("{name}.{domain}"));
    for (path, text) in
        workspace.files.iter().filter(|(path, _)| !path.ends_with("Cargo.lock") && !path.ends_with(".html"))
    {
        for name in directories.iter().chain(&hosts) {
            for (at, _) in text.match_indices(name.as_str()) {
                let continues_path =
                    text[..at].ends_with(|c: char| c.is_alphanumeric() || "./-_>}".contains(c));
                let is_absolute_path =
                    !continues_path && text[at + name.len()..].starts_with(char::is_alphanumeric);
                if is_absolute_path || hosts.contains(name) {
                    findings.add(
                        path,
                        text[..at].matches('\n').count() + 1,
                        format!("names {name}, which depends on the machine"),
                    );
                }
            }
        }
    }
    Ok(())
}

/// Checks that every public module of the harness has a doc example, and that these examples have no hidden
/// lines.
pub(super) fn harness_examples(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    for krate in
        workspace.crates().iter().filter(|krate| krate.target.name == "quorate" && krate.target.is_lib())
    {
        for (module, (path, source)) in &krate.modules {
            for (line, _) in example_lines(&workspace.files[*path]).filter(|(_, text)| text.starts_with("# "))
            {
                findings.add(path, line, "an example hides this line");
            }
            for item in &source.items {
                if let syn::Item::Mod(syn::ItemMod { vis: syn::Visibility::Public(_), ident, .. }) = item
                    && let Some((child, _)) = krate.modules.get(&[&module[..], &[ident.to_string()]].concat())
                    && example_lines(&workspace.files[*child]).next().is_none()
                {
                    findings.add(child, 1, "this public module has no example");
                }
            }
        }
    }
    Ok(())
}

/// The numbered lines of the Rust examples in a file's doc comments.
fn example_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut language = None;
    (1..).zip(text.lines().map(str::trim)).filter_map(move |(number, line)| {
        let text = line.strip_prefix("//!").or_else(|| line.strip_prefix("///"))?.trim();
        if let Some(label) = text.strip_prefix("```") {
            language = language.xor(Some(label));
            return None;
        }
        matches!(language?, "" | "rust" | "should_panic" | "no_run").then_some((number, text))
    })
}
