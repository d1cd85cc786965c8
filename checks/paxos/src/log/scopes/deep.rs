//! The scopes of the deep tier. Each raises one bound of a smaller scope, and its search ends within minutes.

use super::properties::{DISKS, SAFETY, WITH_CRASH, WITH_NOOP};
use super::{
    Named, Scope, World, campaigns, crash, duel, holes, named_mechanism, new_disks, polite_quorum_check,
    slots, two_slots,
};
use quorate_machine::NodeId;

const ONE_SLOT: &str = "1 slot, replica 1 never campaigns";
const TWO_SLOTS: &str = "2 slots, replica 1 never campaigns";

/// Whether proposals stay within the first `SLOTS` slots, and replica 1 has not campaigned.
fn two_candidates<const SLOTS: u64>(world: &World) -> bool {
    slots::<SLOTS>(world) && world.ghost().started.keys().all(|ballot| ballot.node != NodeId(1))
}

/// Larger scopes, for `--deep`.
pub fn deep() -> Vec<Named> {
    vec![
        Named {
            scope: two_slots(),
            says: "two leaders fill two slots and announce what is chosen",
            properties: &WITH_NOOP,
        },
        Named {
            scope: Scope { name: "crash-of-3-ballots", ..campaigns(crash(), 3) }
                .bound(ONE_SLOT, two_candidates::<1>),
            says: "three campaigns for one slot, and a crash that loses unsynced writes",
            properties: &WITH_CRASH,
        },
        Named {
            scope: Scope { name: "duel-of-4-ballots", ..campaigns(duel(), 4) }
                .bound(ONE_SLOT, two_candidates::<1>),
            says: "four ballots for one slot",
            properties: &SAFETY,
        },
        Named {
            scope: Scope { name: "holes-of-3-ballots", ..campaigns(holes(), 3) }
                .bound(TWO_SLOTS, two_candidates::<2>),
            says: "three campaigns and two slots in flight",
            properties: &WITH_NOOP,
        },
        Named {
            scope: Scope { name: "crash-at-any-time", foretold: false, ..crash() },
            says: "two campaigns for one slot, and a crash of any replica, not chosen in advance",
            properties: &WITH_CRASH,
        },
        Named {
            scope: Scope { name: "two-crashes", crashes: 2, ..crash() },
            says: "two campaigns for one slot, and two crashes that lose unsynced writes",
            properties: &WITH_CRASH,
        },
        Named {
            scope: Scope { name: "new-disks-of-2-ballots", ..campaigns(new_disks(), 2) },
            says: "new replicas admit each other, one may lose its disk, and two campaign",
            properties: &DISKS,
        },
        named_mechanism(polite_quorum_check()),
    ]
}
