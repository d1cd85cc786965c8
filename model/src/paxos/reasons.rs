//! Parts of reasons that the single-decree model and the log share.

use quorate_spec::words::named;

/// Why a quorum can choose `other` at the ballot `lower`. Each acceptor comes with whether it has voted there.
pub(super) fn choosable(other: &str, lower: u64, quorum: impl Iterator<Item = (u64, bool)>) -> String {
    let (voted, free): (Vec<_>, Vec<_>) = quorum.partition(|(_, has_voted)| *has_voted);

    let mut facts = Vec::new();
    for (group, fact) in [(voted, "voted for it"), (free, "no promise on disk for a higher ballot")] {
        if group.is_empty() {
            continue;
        }
        let has = if group.len() == 1 { "has" } else { "have" };
        facts.push(format!("{} {has} {fact}", named("acceptor", group.iter().map(|(acceptor, _)| acceptor))));
    }

    let facts = facts.join(", and ");
    format!("a quorum can choose {other} at the lower ballot {lower}: {facts}")
}

/// A clause that gives the sizes of the quorums if two of them can be disjoint, and otherwise nothing.
pub(super) fn disjoint(phase1: u8, phase2: u8, acceptors: u8) -> String {
    if phase1 + phase2 > acceptors {
        return String::new();
    }
    format!(
        "; here {phase1} of {acceptors} acceptors make a quorum of promises, and {phase2} a quorum of votes"
    )
}
