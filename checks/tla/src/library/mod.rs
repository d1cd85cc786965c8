//! The modules that need no file.
//!
//! The operators of Naturals, Integers, Sequences, FiniteSets, Bags and TLC are visible everywhere. They are
//! primitives, or stand in `Standard.tla`. The other files here do what TLC does for the CommunityModules of their
//! names. None calls an operator of another, because a file beside the specification may take that one's place.

/// The name of the module that has the standard operators which are written in TLA+. No user can write it.
pub(crate) const STANDARD: &str = "standard operators";

/// Modules with no operator of their own that can be evaluated, with those that they extend. No file can take their place.
const FIXED: [(&str, &str); 16] = [
    ("Bags", ""),
    ("FiniteSets", ""),
    ("Integers", ""),
    ("Naturals", ""),
    ("Sequences", ""),
    ("TLC", ""),
    // These serve proofs.
    ("FiniteSetTheorems", "Functions, WellFoundedInduction"),
    ("FiniteSetsExtTheorems", "FiniteSetsExt"),
    ("FoldsTheorems", "Folds"),
    ("FunctionTheorems", "Functions, WellFoundedInduction"),
    ("GraphTheorems", "Graphs"),
    ("NaturalsInduction", ""),
    ("SequenceTheorems", "Functions, WellFoundedInduction"),
    ("SequencesExtTheorems", "SequencesExt"),
    ("TLAPS", ""),
    ("WellFoundedInduction", "NaturalsInduction"),
];

const FILES: [(&str, &str); 17] = [
    (STANDARD, include_str!("modules/Standard.tla")),
    ("BagsExt", include_str!("modules/BagsExt.tla")),
    ("Bitwise", include_str!("modules/Bitwise.tla")),
    ("Combinatorics", include_str!("modules/Combinatorics.tla")),
    ("DyadicRationals", include_str!("modules/DyadicRationals.tla")),
    ("FiniteSetsExt", include_str!("modules/FiniteSetsExt.tla")),
    ("Folds", include_str!("modules/Folds.tla")),
    ("Functions", include_str!("modules/Functions.tla")),
    ("Graphs", include_str!("modules/Graphs.tla")),
    ("IOUtils", include_str!("modules/IOUtils.tla")),
    ("Json", include_str!("modules/Json.tla")),
    ("Randomization", include_str!("modules/Randomization.tla")),
    ("Relation", include_str!("modules/Relation.tla")),
    ("SVG", include_str!("modules/SVG.tla")),
    ("SequencesExt", include_str!("modules/SequencesExt.tla")),
    ("TLCExt", include_str!("modules/TLCExt.tla")),
    ("UndirectedGraphs", include_str!("modules/UndirectedGraphs.tla")),
];

pub(crate) fn is_fixed(module: &str) -> bool {
    FIXED.iter().any(|(name, _)| *name == module)
}

pub(crate) fn text(module: &str) -> Option<String> {
    let own = |table: &[(&str, &'static str)]| {
        table.iter().find(|(name, _)| *name == module).map(|(_, text)| *text)
    };
    let lacking = row(include_str!("lacking.txt"), module);

    let head = match (own(&FILES), own(&FIXED)) {
        (Some(file), _) => file.trim_end().trim_end_matches('=').to_owned(),
        (None, None) if lacking.is_none() => return None,
        (None, None | Some("")) => format!("---- MODULE {module} ----\n"),
        (None, Some(extended)) => format!("---- MODULE {module} ----\nEXTENDS {extended}\n"),
    };
    let stubs =
        lacking.unwrap_or_default().split_whitespace().map(|header| format!("{header} == _Lacking\n"));
    Some(format!("{head}{}====\n", String::from_iter(stubs)))
}

/// Whether a built-in module gives this standard operator to those that extend it.
pub(crate) fn provides(module: &str, operator: &str) -> bool {
    match module {
        "Naturals" => operator == "Nat",
        "Integers" => operator == "Nat" || operator == "Int",
        "Sequences" => operator == "Seq",
        _ => !is_fixed(module),
    }
}

/// The name under which a built-in module is kept while a file has its own.
pub(crate) fn twin(module: &str) -> String {
    format!("built-in {module}")
}

/// If TLC runs Java in place of this definition, whether its `text` is that of a published version.
pub(crate) fn is_published(module: &str, name: &str, text: &str) -> Option<bool> {
    // The texts in these modules are mere placeholders.
    if module == "Json" || module == "IOUtils" {
        let is_header = |line: &str| line.split([' ', '(']).next() == Some(name);
        return self::text(module)?.lines().any(is_header).then_some(true);
    }
    let mut hashes = row(include_str!("replaced.txt"), &format!("{module}!{name}"))?.split(' ');
    let hash = format!("{:016x}", fnv(text.bytes().filter(|byte| !byte.is_ascii_whitespace())));
    Some(hashes.any(|published| published == hash))
}

/// For TLC's version of a module: what it extends, what it instantiates, and its identifiers and its strings in order.
pub(crate) fn vocabulary(module: &str) -> [&'static str; 4] {
    let mut lists = row(include_str!("words.txt"), module).unwrap_or_default().split('|');
    std::array::from_fn(|_| lists.next().unwrap_or_default())
}

fn row(table: &'static str, key: &str) -> Option<&'static str> {
    table.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(':'))
}

/// FNV-1a, which stays the same in every version of Rust.
fn fnv(bytes: impl Iterator<Item = u8>) -> u64 {
    bytes.fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}
