//! The liveness models of the registry and the balancer, with their planted livelocks.

use crate::livelocks::Endless;
use quorate_model::balance::liveness::{convergence, recovery, rotation};
use quorate_spec::Tier;

pub(super) const RECOVERY: Endless<recovery::Recovery, recovery::Defect> = Endless {
    name: "recovery",
    scope: ("settling", "an instance is probed forever, and may flap before it stays up or down; 1 restart"),
    tier: Tier::Quick,
    rust: ("recovery", "Recovery"),
    new: recovery::Recovery::new,
    livelocks: &[
        (
            recovery::Defect::NeverRecovers,
            "B19-probed",
            "a critical instance passes its probes forever, and stays critical",
            ("RB-L1-fair", 7),
        ),
        (
            recovery::Defect::CalmRestarted,
            "calm-restarted",
            "every result restarts the timer that ends flap damping",
            ("RB-L1-fair", 19),
        ),
        (
            recovery::Defect::ReapRestarted,
            "reap-restarted",
            "every failure restarts the timer that removes the instance",
            ("RB-L4-fair", 7),
        ),
    ],
};

pub(super) const ROTATION: Endless<rotation::Rotation, rotation::Defect> = Endless {
    name: "rotation",
    scope: ("endless-churn", "3 hosts with weights up to 2, whose weights and health may change forever"),
    tier: Tier::Quick,
    rust: ("rotation", "Rotation"),
    new: rotation::Rotation::new,
    livelocks: &[(
        rotation::Defect::Restarted,
        "cycle-restarted",
        "each snapshot restarts round robin at the first host, so frequent changes starve the others",
        ("RB-L2-fair", 4),
    )],
};

pub(super) const CONVERGENCE: Endless<convergence::Convergence, convergence::Defect> = Endless {
    name: "convergence",
    scope: (
        "endless-timeouts",
        "2 replicas, 2 updates, and 2 watchers that may abandon their queries forever",
    ),
    tier: Tier::Quick,
    rust: ("convergence", "Convergence"),
    new: convergence::Convergence::new,
    livelocks: &[
        (
            convergence::Defect::Rewound,
            "rewound-forever",
            "a replica installs an old snapshot again and again",
            ("RB-L3-fair", 13),
        ),
        (
            convergence::Defect::LostWake,
            "lost-wake",
            "a waiting client is not woken by a change",
            ("RB-L5-fair", 7),
        ),
        (
            convergence::Defect::Uncompared,
            "uncompared",
            "a query waits without comparing the indices, so it misses a change between two queries",
            ("RB-L5-fair", 7),
        ),
    ],
};
