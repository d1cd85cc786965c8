//! Finds the program's Rust statics in its symbol table.

use crate::simulation::linux::real::load_address;
use object::read::elf::ElfFile64;
use object::{Endianness, Object, ObjectSymbol, SymbolKind};
use std::ops::Range;

/// The statics of these modules stay shared.
const SHARED: [&str; 18] = [
    // The simulation itself uses them, on every thread.
    "std::",
    "std_detect::",
    "alloc::",
    "memchr::",
    "foldhash::",
    "parking_lot_core::",
    "quorate::",
    "quorate_machine::",
    "quorate_tokio::",
    // An oracle compares the names that the test and its hosts have interned.
    "quorate_tla::",
    // Hosts log to the test's subscriber.
    "tracing::",
    "tracing_core::",
    "tracing_log::",
    "tracing_subscriber::",
    "sharded_slab::",
    "thread_local::",
    // A real signal may arrive in any turn.
    "signal_hook_registry::",
    "tokio::signal::",
];

/// The macros of tracing define these statics in each crate, and link them into one shared list.
const CALL_SITES: [&str; 2] = ["__CALLSITE", "CALLSITE"];

pub(super) struct Static {
    pub(super) name: String,
    pub(super) range: Range<usize>,
}

/// The statics of which each process has a copy, by address.
pub(super) fn swapped_statics(is_writable: impl Fn(&Range<usize>) -> bool) -> Result<Vec<Static>, String> {
    let unreadable = |error: String| format!("`fresh_statics` cannot read the test program: {error}");
    let bytes = std::fs::read("/proc/self/exe").map_err(|error| unreadable(error.to_string()))?;
    let file = ElfFile64::<Endianness>::parse(&*bytes).map_err(|error| unreadable(error.to_string()))?;
    if file.symbols().next().is_none() {
        return Err("`fresh_statics` needs the symbol table, but the test program is stripped: set `strip = false` or \
                    `strip = \"debuginfo\"` in its profile"
            .to_owned());
    }

    let base = load_address();
    let mut statics = Vec::new();
    for symbol in file.symbols().filter(|symbol| symbol.kind() == SymbolKind::Data && symbol.size() > 0) {
        let start = base + symbol.address() as usize;
        let range = start..start + symbol.size() as usize;
        if is_writable(&range)
            && let Some(name) = symbol.name().ok().and_then(rust_path)
            && !is_shared(&name)
        {
            statics.push(Static { name, range });
        }
    }
    statics.sort_by_key(|symbol| symbol.range.start);
    Ok(statics)
}

fn rust_path(symbol: &str) -> Option<String> {
    let name = rustc_demangle::try_demangle(symbol).ok()?;
    let path = format!("{name:#}");
    // A name of C++ may look like one of Rust, but has no hash for that format to omit.
    (symbol.starts_with("_R") || path != name.to_string()).then_some(path)
}

/// The name of a static in a method may have several paths, as in `<alloc::string::String as
/// app::Id>::next::COUNT`. It belongs to a shared crate only if they all do.
fn is_shared(name: &str) -> bool {
    let words = name.split(|character: char| !character.is_alphanumeric() && !"_:".contains(character));
    let is_path = |word: &&str| word.contains("::") && !word.starts_with("::") && !word.starts_with("core::");
    let paths = Vec::from_iter(words.filter(is_path));

    let is_call_site = name.split([':', '.']).any(|part| CALL_SITES.contains(&part));
    is_call_site
        || !paths.is_empty() && paths.iter().all(|path| SHARED.iter().any(|module| path.starts_with(module)))
}
