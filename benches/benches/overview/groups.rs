//! The criterion groups of benches, and what each group measures.

/// The name of each group in criterion, and the work that it times.
pub(super) const GROUPS: [(&str, &str); 11] = [
    (
        "node/latency",
        "One operation at a follower of three servers in one thread. Nothing is encoded or synced.",
    ),
    ("node/throughput", "The same operation for 64 clients at once."),
    ("engine/2pc-7", "A complete search of two-phase commit with 7 managers, on one thread: 296,448 states."),
    (
        "engine/2pc-7-u64",
        "The same search with each state in one word, which isolates the engine's overhead.",
    ),
    (
        "engine/paxos-3",
        "A complete search of stateright's Paxos register with 3 clients: 1,194,428 large states.",
    ),
    ("engine/validate", "Trace validation of three files with unlogged steps, by the number of events."),
    (
        "engine/validate-cluster",
        "Ten linked files of 370 events each, without and with one impossible value.",
    ),
    (
        "paxos/decided",
        "Three replicas in one thread decide 10,000 commands, by the number in flight. Nothing is synced.",
    ),
    ("lock/tree", "One operation on the tree of the lock service, by the number of its nodes."),
    ("lock/cycles", "1,000 acquire-release cycles."),
    ("balance/pick", "One pick, including the start and end of its request, by the number of hosts."),
];

/// The name prefixes of benches that measure other projects.
pub(super) const PEERS: [&str; 4] = ["omnipaxos", "raft-rs", "stateright", "tower"];

/// The panels of `peers.svg`, the overview plot of `cargo bench`.
pub(super) const FIRST_PAGE: [&str; 5] =
    ["balance/pick, 1000", "engine/2pc-7", "engine/paxos-3", "paxos/decided, 1", "paxos/decided, 64"];
