//! The liveness models of the lock service, with their planted livelocks.

use crate::livelocks::Endless;
use quorate_model::lock::liveness::{catch_up, dead_session, grants};
use quorate_spec::Tier;

pub(super) const GRANTS: Endless<grants::Grants, grants::Defect> = Endless {
    name: "grants",
    scope: ("contention", "3 clients take a lock with capacity 2 forever, and one of them never gives up"),
    tier: Tier::Quick,
    rust: ("grants", "Grants"),
    new: grants::Grants::new,
    livelocks: &[
        (
            grants::Defect::Barging,
            "starved-writer",
            "readers overtake a waiting writer forever",
            ("LK-L1-fair", 6),
        ),
        (
            grants::Defect::Requeued,
            "requeued",
            "each retry moves a waiter to the end of the queue",
            ("LK-L1-fair", 8),
        ),
    ],
};

pub(super) const DEAD_SESSION: Endless<dead_session::DeadSession, dead_session::Defect> = Endless {
    name: "dead-session",
    scope: ("failovers", "a client dies; 2 servers, 2 failovers, 1 write, and endless ticks and heartbeats"),
    tier: Tier::Full,
    rust: ("dead_session", "DeadSession"),
    new: dead_session::DeadSession::new,
    livelocks: &[(
        dead_session::Defect::RenewsAll,
        "L15-renewed",
        "a heartbeat of any session restarts every timeout, so a dead session never expires",
        ("LK-L2-fair", 3),
    )],
};

pub(super) const CATCH_UP: Endless<catch_up::CatchUp, catch_up::Defect> = Endless {
    name: "catch-up",
    scope: ("learners", "a follower and an observer; 3 entries, compaction, 2 faults, and endless pings"),
    tier: Tier::Quick,
    rust: ("catch_up", "CatchUp"),
    new: catch_up::CatchUp::new,
    livelocks: &[
        (
            catch_up::Defect::NoSnapshot,
            "no-snapshot",
            "a learner that needs a compacted entry is sent a later one again and again",
            ("LK-L4-fair", 13),
        ),
        (
            catch_up::Defect::VotersOnly,
            "voters-only",
            "the leader never resends an entry to an observer",
            ("LK-L4-fair", 9),
        ),
    ],
};
