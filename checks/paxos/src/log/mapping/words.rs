//! Rewrites the model's reasons and actions with the names and ballots that the diagram of the core shows.

use super::Numbering;

pub(super) fn translate(Numbering { replicas, incarnations }: Numbering, reason: &str) -> String {
    // The model numbers proposers by their incarnations. The ballot says which replica it is.
    let starts = |action: &str| match action.split_once(" starts ballot ") {
        Some((proposer, ballot)) if proposer.starts_with("Prepare: ") => {
            format!("Prepare: starts ballot {ballot}")
        }
        _ => action
            .replace("answers Promise ", "promises ballot ")
            .replace("writes Promise ", "promises ballot "),
    };
    let reason = reason.split("; ").map(starts).collect::<Vec<_>>().join("; ");
    let reason =
        ["acceptor", "learner", "proposer"].iter().fold(reason, |text, role| text.replace(role, "replica"));
    // The model names an acceptor together with its replica, and here both are the same.
    let reason = (0..replicas).fold(reason, |text, id| {
        text.replace(&format!("replica {id} (replica {id})"), &format!("replica {id}"))
    });
    let renumber = |part: &str| {
        let rest = part.trim_start_matches(|letter: char| letter.is_ascii_digit());
        let Ok(number @ 1..) = part[..part.len() - rest.len()].parse::<u64>() else { return part.to_owned() };
        let (turn, incarnation) = ((number - 1) / incarnations, (number - 1) % incarnations + 1);
        let (round, owner) = (turn / replicas + 1, turn % replicas);
        let rest = rest.replace("the owner of this ballot", &format!("its owner, replica {owner},"));
        format!("{round}.{owner}.{incarnation}{rest}")
    };
    let mut parts = reason.split("ballot ");
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |text, part| format!("{text}ballot {}", renumber(part)))
}
