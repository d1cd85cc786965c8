//! Finds the source of an action of a specification. The compiler records no location for it, so its name is searched for.

use crate::source::locate;
use quorate_spec::Kind;
use std::fs;
use std::panic::Location;
use std::path::Path;

/// The functions that usually decide whether an action is allowed.
const GUARDS: [&str; 5] = ["fn guard(", "fn next_state(", "fn apply(", "fn step(", "fn take("];

/// The titles and places of an action of this kind, and of the `mapping` that takes it.
pub(super) fn of_step(
    kind: Option<Kind>,
    claims: &[&Location<'_>],
    mapping: &Location<'_>,
) -> Vec<[String; 2]> {
    // A specification without claims is often beside its mapping.
    let near = if claims.is_empty() { &[mapping] } else { claims };
    let action = kind.and_then(|kind| Some([format!("the model's action {kind}"), of_action(kind.0, near)?]));
    let mapping = ["the mapping".to_owned(), format!("{}:{}", mapping.file(), mapping.line())];
    action.into_iter().chain([mapping]).collect()
}

/// The file and line of the match arm for the variant `name`, in a folder that has one of the specification's `claims`.
fn of_action(name: &str, claims: &[&Location<'_>]) -> Option<String> {
    let mut folders: Vec<&Path> =
        claims.iter().filter_map(|claim| Path::new(claim.file()).parent()).collect();
    folders.dedup();

    let mut arms = Vec::new();
    for folder in folders {
        let entries = locate(folder).and_then(|folder| fs::read_dir(folder).ok());
        for entry in entries.into_iter().flatten().flatten() {
            let file = folder.join(entry.file_name());
            if file.extension().is_some_and(|extension| extension == "rs")
                && let Ok(text) = fs::read_to_string(entry.path())
                && let Some((rank, line)) = arm(name, &text)
            {
                let has_no_claim = claims.iter().all(|claim| Path::new(claim.file()) != file);
                arms.push((rank, has_no_claim, format!("{}:{line}", file.display())));
            }
        }
    }
    arms.into_iter().min().map(|(_, _, place)| place)
}

/// The first mention of the variant `name` in one of the [`GUARDS`]: the rank of that function, and the line.
fn arm(name: &str, text: &str) -> Option<(usize, usize)> {
    // A kind may be spelled `take-over` for the variant `TakeOver`.
    let variant = format!("::{}", name.replace(['-', '_', ' '], "")).to_lowercase();
    let mut rank = None;
    let mut arms = Vec::new();

    for (line, number) in text.lines().zip(1..) {
        if line.contains("fn ") {
            rank = GUARDS.iter().position(|guard| line.contains(guard));
        }
        if line.to_lowercase().split(&variant).skip(1).any(|rest| !rest.starts_with(char::is_alphanumeric)) {
            arms.extend(rank.map(|rank| (rank, number)));
        }
    }
    arms.into_iter().min()
}
