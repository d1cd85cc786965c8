//! A sentence on each model and each checked part of the code, for the explorer's overview.
//!
//! Every program registers all of them, so that the overview also names what the program does not check.

use quorate::registry::{Registry, Summary};

/// Adds the summaries: shipped code first, then models, then code that does not ship.
pub fn summarise(registry: &mut Registry) {
    registry.protocol("node", "the state machine of a server, which joins the three protocols");
    crate::matrix::describe(registry);
    registry.fold_delegated();

    registry.summarise(SHIPPED.iter().map(|summary| summary.shipped().under("Shipped code")));
    registry.summarise(MODELS.iter().copied());
    registry.summarise(TUTORIAL.iter().map(|summary| summary.under("A tutorial's Paxos, without ballots")));
    registry.summarise(
        LIBRARY.iter().map(|summary| summary.library().under("Libraries that the server does not run")),
    );
    registry.summarise(THIRD_PARTY.iter().map(|summary| summary.under("Other projects' code")));
    registry.summarise(CALIBRATION.iter().map(|summary| summary.under("Tests of the harness")));
}

const SHIPPED: &[Summary] = &[
    Summary::code("paxos", "core", "the server's Multi-Paxos replica; it refines `log`")
        .start_at("p01-duel", "refines"),
    Summary::code("node", "cluster", "whole servers, whose clients write, read and watch under faults"),
    Summary::code("node", "agreed", "the server's commands and syncs; they refine `agreed`").also_in("paxos"),
    Summary::code("node", "members", "changes of the membership; they refine `reconfiguration`")
        .also_in("paxos"),
    Summary::code("node", "disks", "servers whose disks lose synced writes").also_in("paxos"),
    Summary::code("node", "locks", "servers and lock clients that compete for a lock; they refine `recipe`")
        .also_in("lock")
        .start_at("lock-skipped-listing", "LK-S1"),
    Summary::code("lock", "data tree", "the server's znodes and sessions; they refine `tree`"),
    Summary::code("node", "clock", "the server's session expiry; it refines `timers`").also_in("lock"),
    Summary::code("node", "watches", "the server's one-time and persistent watches").also_in("lock"),
    Summary::code("paxos", "server", "the runtime's replicated state machine; it refines `agreed`"),
    Summary::code("lock", "client", "the runtime's lock client; it refines `recipe`"),
    Summary::code("lock", "shared-lock", "the lock client, beside those of Curator and Kazoo"),
    Summary::code("balance", "picks", "the proxy's choice of a host; it refines `choose`"),
    Summary::code("balance", "schedule", "the proxy's weighted round robin; it refines `round-robin`"),
    Summary::code("balance", "handles", "the balancer's publisher and pickers, under each policy"),
    Summary::code("balance", "fleets", "picks among hosts with zones, limits, latencies and weights"),
    Summary::code("balance", "dispatcher", "the proxy's ejections and retries; they refine `dispatch`"),
    Summary::code("balance", "outages", "the default settings, while hosts die, hang and return"),
    Summary::code("balance", "requests", "the attempts and deadlines of a request; they refine `requests`"),
    Summary::code("balance", "health-check", "one health check; it refines `health`"),
    Summary::code("balance", "registered", "a health check together with the catalog"),
    Summary::code("balance", "probing", "liveness of a health check on the catalog"),
    Summary::code("balance", "records", "the server's Consul catalog; it refines `catalog`"),
    Summary::code("node", "health", "the checks that a server runs; they refine `health`").also_in("balance"),
    Summary::code("node", "watchers", "the server's blocking queries; they refine `watchers`")
        .also_in("balance"),
    Summary::code("node", "catalog-clock", "the catalog's TTLs and lock-delays; they refine `timers`")
        .also_in("balance"),
    Summary::code("node", "host-agent", "the agent of an application host, while servers fail")
        .also_in("balance"),
];

const MODELS: &[Summary] = &[
    Summary::model("paxos", "voting", "Lamport's Voting: why Paxos is safe, without messages"),
    Summary::model("paxos", "single-decree", "Lamport's Paxos for one value"),
    Summary::model("paxos", "log", "Multi-Paxos with durability, snapshots, reads and observers"),
    Summary::model("paxos", "agreed", "what a service may expect of a replicated log"),
    Summary::model("node", "reconfiguration", "one instance of Paxos for each set of members")
        .also_in("paxos"),
    Summary::model("paxos", "duel", "liveness of two proposers, once one is the stable leader"),
    Summary::model("paxos", "election", "liveness of elections, while links fail in one direction"),
    Summary::model("paxos", "replication", "liveness of a command, while messages are lost"),
    Summary::model("paxos", "catch-up", "liveness of a follower, while the leader compacts its log"),
    Summary::model("lock", "recipe", "ZooKeeper's lock recipe, with fencing tokens").start_at("L01", "LK-S1"),
    Summary::model("lock", "shared-lock", "the lock clients of Curator and Kazoo, without ours"),
    Summary::model("lock", "tree", "znodes, sessions and atomic writes of several znodes"),
    Summary::model("lock", "clock", "the expiry of one session across leader terms"),
    Summary::model("node", "timers", "the expiry of several sessions with unequal timeouts").also_in("lock"),
    Summary::model("lock", "grants", "liveness of a client that waits for a lock"),
    Summary::model("lock", "dead-session", "liveness of the expiry of a dead client's session"),
    Summary::model("lock", "catch-up", "liveness of followers and observers that lag"),
    Summary::model(
        "balance",
        "choose",
        "picks from stale snapshots, with panic mode, ejection and slow start",
    )
    .start_at("down-and-used", "RB-S2"),
    Summary::model("balance", "round-robin", "smooth weighted round robin"),
    Summary::model(
        "balance",
        "dispatch",
        "which host is blamed for a failure, and which request is repeated",
    ),
    Summary::model("balance", "overload", "equal hosts under overload, and a URL that fails everywhere"),
    Summary::model("balance", "requests", "retries, and their budget"),
    Summary::model("balance", "health", "a health check's thresholds, flapping, late results and removal"),
    Summary::model("balance", "catalog", "Consul's nodes, instances, checks, sessions and keys"),
    Summary::model("balance", "watchers", "blocking queries on replicas that lag"),
    Summary::model("balance", "recovery", "liveness of readmitting and removing an instance"),
    Summary::model("balance", "rotation", "liveness of round robin, while hosts change"),
    Summary::model("balance", "convergence", "liveness of watchers that abandon their queries"),
    Summary::model("node", "hosts", "a host that reports its health to changing servers").also_in("balance"),
];

const TUTORIAL: &[Summary] = &[
    Summary::model("paxos", "naive-n1", "one vote decides").start_at("two-proposers", "PX-S1"),
    Summary::model("paxos", "naive-n2", "any two votes decide, even for different values"),
    Summary::model("paxos", "naive-n3", "a majority decides, and no acceptor changes its vote"),
    Summary::model("paxos", "naive-n4", "a majority decides, and acceptors vote again"),
    Summary::model("paxos", "naive-n5", "each acceptor votes only for its own fixed value"),
    Summary::model("paxos", "naive-n6", "each acceptor answers any proposal with its own value"),
    Summary::model("paxos", "naive-n7", "all acceptors must vote, and none changes its vote"),
];

const LIBRARY: &[Summary] = &[
    Summary::code("paxos", "sequencer", "the stand-in for Paxos in checks of services; it refines `agreed`"),
    Summary::code("lock", "locks", "native locks, not the server's; they refine `native`"),
    Summary::code("lock", "service", "the native locks together with the data tree"),
    Summary::model("lock", "native", "mutexes, semaphores and read/write locks, with lock-delay"),
];

const THIRD_PARTY: &[Summary] = &[
    Summary::code("foreign", "omnipaxos", "the replicated log of the crate omnipaxos"),
    Summary::code("foreign", "raft", "the Raft core of raft-rs"),
    Summary::code("foreign", "foca", "the SWIM membership protocol of the crate foca"),
];

const CALIBRATION: &[Summary] = &[
    Summary::model("calibration", "two-phase-commit", "two-phase commit, whose state counts are known"),
    Summary::model("calibration", "eight-timers", "eight timers, which have 256 states"),
    Summary::model("calibration", "eight-timers-actor-model", "the same timers, with a faulty `Hash`"),
    Summary::model("calibration", "cached-register", "a register whose clients cache what they read"),
    Summary::code("calibration", "cached-register-code", "servers and clients that refine `cached-register`"),
];
