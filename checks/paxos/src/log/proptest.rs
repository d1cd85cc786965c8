//! Property tests of the Paxos replica against the model `log`.
//!
//! * **Drawn:** a cluster, and then a run of hundreds of steps: deliveries, timeouts, requests, losses and crashes.
//!   In some cases a replica is cut off for so long that it must install a snapshot.
//! * **Must hold:** each step of the replicas is a step of the model (`sampled`), and the model's claims hold in every
//!   state. For example, no two values are chosen for one slot. From some states a bare quorum must go on to commit a
//!   command. A run that fails is shrunk.
//! * **Catches**, for example, an acceptor that votes without comparing the ballot with its promise (the mutant
//!   `accept-below-promise`).

use super::history::Scope;
use super::mapping::RefinesLog;
use super::mapping::claim::{Refining, executing, form, mapping, sampled};
use super::outage::with_outage;
use super::scopes;
use crate::PROTOCOL;
use crate::cases::{Case, cases};
use quorate::check::ProptestCheck;
use quorate::proptest::prelude::{Strategy, any};
use quorate::registry::Registry;
use quorate_core::paxos::{Config, Request, TimerKind};

#[inline]
pub(super) fn register(registry: &mut Registry) {
    registry.add(voters_refine_the_model());
    registry.add(mechanisms_refine_the_model());
}

/// The bare protocol, in clusters that are too large for an exhaustive search.
#[inline]
fn voters_refine_the_model() -> ProptestCheck<Refining> {
    let says =
        "3 to 5 voters, with up to 12 elections, 4 crashes, slow disks, and lost and repeated messages";

    ProptestCheck::drawn(PROTOCOL, "core", clusters(), with_voters, form())
        .scope("paxos-voters", says)
        .cases(100)
        .steps(400)
        .rare(RARE)
        .untested(UNTESTED)
}

/// The optional mechanisms, in combinations that `cases` draws.
#[inline]
fn mechanisms_refine_the_model() -> ProptestCheck<Refining> {
    let says =
        "each case draws among reads, snapshots, transfers, a stop, an observer, small thresholds and faults";

    ProptestCheck::drawn(PROTOCOL, "core", cases(), with_mechanisms, form())
        .scope("paxos-mechanisms", says)
        .cases(200)
        .steps(800)
        .rare(RARE_OF_MECHANISMS)
        .untested(UNTESTED_MECHANISMS)
}

#[derive(Clone, Debug)]
struct Cluster {
    voters: u16,
    window: u32,
    batch: u32,
    has_pre_vote: bool,
}

fn clusters() -> impl Strategy<Value = Cluster> {
    (3..=5_u16, 2..=4_u32, 1..=2_u32, any::<bool>())
        .prop_map(|(voters, window, batch, has_pre_vote)| Cluster { voters, window, batch, has_pre_vote })
}

/// The production replicas of this cluster, with the claim that they refine the model.
fn with_voters(Cluster { voters, window, batch, has_pre_vote }: Cluster) -> Refining {
    let mut scope = Scope { replicas: voters, crash_within: false, ..scopes::wild() };
    let quorums = Config::new(voters).quorums;
    scope.config.core =
        Config { replicas: voters, quorums, window, batch, pre_vote: has_pre_vote, ..scope.config.core };
    let mapping = mapping(&scope);
    sampled(scope, mapping)
}

/// The scope `wild-mechanisms`, without what the case leaves out.
fn with_mechanisms(case: Case) -> Refining {
    let mut scope = scopes::wild_mechanisms(1);
    scope.config.core = case.config(scope.config.core);
    scope.replicas = scope.config.core.replicas + scope.config.core.observers;
    scope = scope.partitions(2).lossy(120, 12);
    case.limit_faults(&mut scope);
    if case.has_long_outages {
        scope = with_outage(scope);
    }

    scope.requests.retain(|request| match request {
        Request::Submit(_) => true,
        Request::Confirm => case.has_reads,
        Request::Transfer { .. } => case.has_transfers,
        Request::Stop => case.has_stop,
    });
    if !case.has_snapshots {
        scope.timers.remove(&TimerKind::Capture);
    }

    let mapping = executing(&scope, RefinesLog::new(scope.replicas, scope.crashes)).without_clients();
    sampled(scope, mapping)
}

/// These steps are drawn rarely, because frequent ones would leave a leader no time to decide anything.
const RARE: &[&str] = &["timer", "request", "crash", "drop", "duplicate"];

/// Like [`RARE`], with further faults. A kind that is listed twice is twice as likely.
const RARE_OF_MECHANISMS: &[&str] = &[
    "timer",
    "timer",
    "request",
    "request",
    "request",
    "crash",
    "crash-during",
    "drop",
    "duplicate",
    "partition",
    "heal",
];

/// A check fails if its runs never put one of its claims to the test. These claims are exempt, each with its reason.
const UNTESTED: &[(&str, &str)] = &[
    ("PX-R5", "too rare for proptest's runs; larger checks reach it"),
    ("full", "too rare for proptest's runs; larger checks reach it"),
    ("read-index", "this scope has no reads; the scope `paxos-mechanisms` has them"),
    ("PX-S20", "this scope has no reads; the scope `paxos-mechanisms` has them"),
];

const UNTESTED_MECHANISMS: &[(&str, &str)] = &[
    ("PX-R5", "too rare for proptest's runs; larger checks reach it"),
    ("full", "too rare for proptest's runs; the scope `wild-mechanisms` reaches it"),
    ("suffix-lost", "few cases crash with unsynced writes; the scope `paxos-voters` requires it"),
    ("gives-up", "too rare for proptest's runs; the scope `transfer` reaches it"),
];
