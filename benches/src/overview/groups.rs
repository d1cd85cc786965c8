//! The criterion groups of benches, and what each group measures.

/// A group of benches.
pub(super) struct Group {
    /// Its name in criterion.
    pub(super) name: &'static str,
    /// What it counts per second; `None` for a group whose result is a time.
    pub(super) unit: Option<&'static str>,
    pub(super) meaning: &'static str,
}

pub(super) const GROUPS: [Group; 15] = [
    Group {
        name: "paxos/shipped",
        unit: Some("commands"),
        meaning: "Three replicas in one thread decide one batch of commands at a time. Nothing is synced.",
    },
    Group {
        name: "lock/shipped",
        unit: Some("hand-overs"),
        meaning: "Locks pass to their waiters, on three servers in one thread. Nothing is encoded or synced.",
    },
    Group {
        name: "balance/shipped",
        unit: Some("picks"),
        meaning: "The proxy's default policy picks one of 1,000 hosts. Each time includes a reading of the clock.",
    },
    Group {
        name: "node/latency",
        unit: None,
        meaning: "One operation at a follower of three servers in one thread. Nothing is encoded or synced.",
    },
    Group {
        name: "node/throughput",
        unit: Some("operations"),
        meaning: "The same operation for 64 clients at once.",
    },
    Group {
        name: "runtime/commands",
        unit: Some("commands"),
        meaning: "Three replicas on loopback sockets, with real syncs. Each client has one command in flight.",
    },
    Group {
        name: "engine/2pc-7",
        unit: Some("states"),
        meaning: "A complete search of two-phase commit with 7 managers, on one thread: 296,448 states.",
    },
    Group {
        name: "engine/2pc-7-u64",
        unit: Some("states"),
        meaning: "The same search with each state in one word, which isolates the engine's overhead.",
    },
    Group {
        name: "engine/paxos-3",
        unit: Some("states"),
        meaning: "A complete search of stateright's Paxos register with 3 clients: 1,194,428 large states.",
    },
    Group {
        name: "engine/validate",
        unit: Some("events"),
        meaning: "Trace validation of three files with unlogged steps, by the number of events.",
    },
    Group {
        name: "engine/validate-cluster",
        unit: None,
        meaning: "Ten linked files of 370 events each, without and with one impossible value.",
    },
    Group {
        name: "paxos/decided",
        unit: Some("commands"),
        meaning: "Three replicas in one thread decide commands, by the number in flight. Nothing is synced.",
    },
    Group {
        name: "lock/tree",
        unit: None,
        meaning: "One operation on the tree of the lock service, by the number of its nodes.",
    },
    Group { name: "lock/cycles", unit: Some("cycles"), meaning: "Clients acquire and release locks." },
    Group {
        name: "balance/pick",
        unit: Some("picks"),
        meaning: "Picks of a host, each with the start and end of its request, by the number of hosts.",
    },
];

/// The name prefixes of benches that measure other projects.
pub(super) const PEERS: [&str; 4] = ["omnipaxos", "raft-rs", "stateright", "tower"];

/// The panels of `peers.svg`, the overview plot of `cargo bench`.
pub(super) const FIRST_PAGE: [&str; 5] =
    ["balance/pick, 1000", "engine/2pc-7", "engine/paxos-3", "paxos/decided, 1", "paxos/decided, 64"];
