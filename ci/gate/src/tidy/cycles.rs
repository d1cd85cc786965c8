//! Finds cycles in the imports between sibling modules, in any language.

use super::workspace::Findings;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The path of a module, from the root of its crate or of the repository.
type Module = Vec<String>;

/// The siblings that each module imports, with the file and the line of the first such import.
#[derive(Default)]
pub(super) struct Siblings<'a>(BTreeMap<Module, BTreeMap<Module, (&'a str, usize)>>);

impl<'a> Siblings<'a> {
    /// Records an import. A module includes its descendants: if `a::x` imports `b::y`, then `a` imports `b`.
    pub(super) fn add(&mut self, from: &[String], to: &[String], file: &'a str, line: usize) {
        let Some(depth) = from.iter().zip(to).position(|(one, other)| one != other) else { return };
        let imported = self.0.entry(from[..=depth].to_vec()).or_default();
        imported.entry(to[..=depth].to_vec()).or_insert((file, line));
    }

    /// Reports a shortest cycle through each module that no earlier report names.
    pub(super) fn report_cycles(&self, findings: &mut Findings) {
        let mut named = BTreeSet::new();
        for start in self.0.keys() {
            if named.contains(start) {
                continue;
            }
            let Some(cycle) = self.shortest_cycle(start) else { continue };

            let names: Vec<&str> =
                cycle.iter().filter_map(|module| module.last()).map(String::as_str).collect();
            let imports: Vec<_> = cycle.windows(2).map(|pair| self.0[pair[0]][pair[1]]).collect();
            let others: Vec<_> = imports[1..].iter().map(|(file, line)| format!("{file}:{line}")).collect();
            let (file, line) = imports[0];
            findings.add(
                file,
                line,
                format!("import cycle {}, continued at {}", names.join(" -> "), others.join(", ")),
            );
            named.extend(cycle);
        }
    }

    /// The modules on a shortest path from `start` back to it, including both ends.
    fn shortest_cycle<'s>(&'s self, start: &'s Module) -> Option<Vec<&'s Module>> {
        let mut seen = BTreeSet::new();
        let mut pending = VecDeque::from([(start, vec![start])]);

        while let Some((module, path)) = pending.pop_front() {
            for next in self.0.get(module).into_iter().flat_map(BTreeMap::keys) {
                let longer = [&path[..], &[next]].concat();
                if next == start {
                    return Some(longer);
                }
                if seen.insert(next) {
                    pending.push_back((next, longer));
                }
            }
        }
        None
    }
}
