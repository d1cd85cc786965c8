//! The recorded public interface: its facts, and their file format. There is one file for each library.
//!
//! ```text
//! format 1
//! shapes::Circle
//!   .radius :: u32
//!   Clone | Debug :: impl for Self
//!   area :: fn(self: &Self) -> u64
//!   exhaustive :: {radius}
//!   self :: struct
//! ```

use anyhow::{Context, Result, bail};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// The first line of each record file. Raise the version only if this program starts to describe an unchanged
/// interface differently. Then regenerate the record from the last release.
pub(crate) const HEADER: &str = "format 1";
pub(crate) const EXTENSION: &str = ".txt";

/// The member name of the fact that declares a module, type or trait itself.
pub(crate) const SELF: &str = "self";
/// The member name of the fact that lists all variants of an enum or all fields of a struct. Only types that
/// users can match or construct exhaustively have this fact.
pub(crate) const EXHAUSTIVE: &str = "exhaustive";
/// Separates a fact's text from its conditions. Removing a condition is a compatible change.
pub(crate) const IF: &str = " if ";
/// Separates conditions and bounds.
pub(crate) const AND: &str = " and ";

/// One statement about the public interface that a user's code may rely on.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Fact {
    /// The path of a module, type or trait.
    pub(crate) owner: String,
    /// An export, field, variant, method or implemented trait of the owner.
    pub(crate) member: String,
    /// The member's description, such as its signature or type.
    pub(crate) text: String,
}

pub(crate) type Facts = BTreeSet<Fact>;

/// Formats facts, grouped by their owning module, type or trait. Members with the same description share a
/// line.
pub(crate) fn print<'f>(facts: impl IntoIterator<Item = &'f Fact>) -> String {
    let mut owners: BTreeMap<&str, BTreeMap<&str, Vec<&str>>> = BTreeMap::new();
    for Fact { owner, member, text } in facts {
        owners.entry(owner).or_default().entry(text).or_default().push(member);
    }
    let block = |(owner, texts): (&str, BTreeMap<&str, Vec<&str>>)| {
        let lines = texts.into_iter().map(|(text, members)| format!("  {} :: {text}\n", members.join(" | ")));
        format!("{owner}\n{}", String::from_iter(BTreeSet::from_iter(lines)))
    };
    owners.into_iter().map(block).collect()
}

/// Reads the contents of one file.
pub(crate) fn parse(contents: &str) -> Result<Facts> {
    let mut lines = contents.lines();
    let header = lines.next().unwrap_or_default();
    if header != HEADER {
        bail!("line 1: expected {HEADER:?}, found {header:?}");
    }
    let (mut facts, mut owner) = (Facts::new(), None);
    for (number, line) in (2..).zip(lines) {
        match (line.strip_prefix("  ").and_then(|line| line.split_once(" :: ")), owner) {
            (Some((members, text)), Some(owner)) => facts.extend(members.split(" | ").map(|member| Fact {
                owner: String::from(owner),
                member: member.to_owned(),
                text: text.to_owned(),
            })),
            _ if line.starts_with(char::is_alphabetic) && !line.contains(' ') => owner = Some(line),
            _ => bail!("line {number}: expected a path, or `  member :: text` below one, found {line:?}"),
        }
    }
    Ok(facts)
}

pub(crate) fn read(directory: &Path) -> Result<Facts> {
    let mut facts = Facts::new();
    for entry in fs::read_dir(directory).with_context(|| format!("cannot list {}", directory.display()))? {
        let file = entry?.path();
        if file.to_string_lossy().ends_with(EXTENSION) {
            facts.extend(parse(&fs::read_to_string(&file)?).with_context(|| file.display().to_string())?);
        }
    }
    Ok(facts)
}

pub(crate) fn write(directory: &Path, facts: &Facts) -> Result<()> {
    let mut libraries: BTreeMap<&str, Vec<&Fact>> = BTreeMap::new();
    for fact in facts {
        libraries.entry(fact.owner.split("::").next().unwrap_or_default()).or_default().push(fact);
    }
    for (library, facts) in libraries {
        let file = directory.join(format!("{library}{EXTENSION}"));
        let contents = format!("{HEADER}\n{}", print(facts));
        fs::write(&file, contents).with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(())
}

/// Reads the file `exempt`, which names one package per line. The interfaces of these packages are not
/// checked.
pub(crate) fn exempt(directory: &Path) -> Result<BTreeSet<String>> {
    let file = directory.join("exempt");
    let contents = fs::read_to_string(&file).with_context(|| format!("cannot read {}", file.display()))?;
    Ok(contents.lines().filter(|line| !line.starts_with('#')).map(str::to_owned).collect())
}
