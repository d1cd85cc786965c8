//! The bounds for exhaustive searches and random runs of raft.

use super::cluster::{Budgets, Cluster};
use super::words::Change;
use super::{Event, Options};
use crate::scope::{Sampled, sampled};
use crate::shared::{Weights, draw};
use quorate::check::Search;
use quorate::engine::Stop;
use quorate::foreign::{Replayed, ReplayedState};
use quorate::judge::Expect;
use quorate::registry::Registry;
use quorate::simulate::Random;
use quorate::spec::Tier;
use quorate::trace::Form;

/// The relative probabilities of event kinds in random runs.
const WEIGHTS: Weights = &[
    ("deliver", 900),
    ("overtake", 40),
    ("duplicate", 15),
    ("lose", 15),
    ("campaign", 40),
    ("propose", 60),
    ("read", 40),
    ("transfer", 8),
    ("change", 40),
    ("ping", 30),
    ("tick", 60),
    ("persist", 300),
    ("compact", 12),
    ("restart", 8),
    ("cut", 6),
    ("heal", 15),
];

/// Picks a random enabled event, by weight.
pub fn pick(model: &Replayed<Cluster>, past: &ReplayedState<Cluster>, random: &mut Random) -> Option<Event> {
    draw(model.foreign().weights, model, past, random)
}

fn two_voters(budgets: Budgets, changes: &[Change]) -> Cluster {
    Cluster { nodes: 2, voters: vec![1, 2], budgets, changes: changes.to_vec(), ..Cluster::default() }
}

/// A leader is removed, and then gets a request for a read index.
pub fn removed_leader_reads() -> Cluster {
    let budgets = Budgets { campaigns: 2, reads: 1, changes: 1, ..Budgets::default() };
    two_voters(budgets, &[Change::Remove(1)])
}

/// A command is proposed after the removal of the leader.
pub fn proposal_behind_removal() -> Cluster {
    let budgets = Budgets { campaigns: 1, proposals: 1, changes: 1, ..Budgets::default() };
    two_voters(budgets, &[Change::Remove(1)])
}

/// A learner is asked to campaign.
pub fn learner_campaigns() -> Cluster {
    let budgets = Budgets { campaigns: 1, ..Budgets::default() };
    let (voters, learners) = (vec![1], vec![2]);
    Cluster { nodes: 2, voters, learners, budgets, anybody_campaigns: true, ..Cluster::default() }
}

/// A removed node is asked to campaign.
pub fn removed_campaigns() -> Cluster {
    let budgets = Budgets { campaigns: 2, changes: 1, ..Budgets::default() };
    Cluster { anybody_campaigns: true, ..two_voters(budgets, &[Change::Remove(2)]) }
}

/// A node that has no configuration yet is asked to campaign.
pub fn newcomer_campaigns() -> Cluster {
    let budgets = Budgets { campaigns: 1, ..Budgets::default() };
    Cluster { nodes: 2, voters: vec![1], budgets, anybody_campaigns: true, ..Cluster::default() }
}

fn many() -> Budgets {
    let all = u16::MAX;
    Budgets {
        campaigns: all,
        proposals: all,
        reads: all,
        transfers: all,
        pings: all,
        compactions: all,
        restarts: 5,
        losses: all,
        duplicates: all,
        overtakes: all,
        cuts: all,
        ..Budgets::default()
    }
}

/// Fixed membership, with all other features: pre-vote, check-quorum, ticks, transfers, snapshots, reads, and disks
/// with delayed writes.
pub fn fixed() -> Cluster {
    let options = Options { pre_vote: true, check_quorum: true, asynchronous: true, ..Options::default() };
    let budgets = Budgets { ticks: u16::MAX, ..many() };
    Cluster { nodes: 3, voters: vec![1, 2, 3], options, budgets, weights: WEIGHTS, ..Cluster::default() }
}

/// Membership changes: single and joint ones, and learners. Removed leaders are stopped.
pub fn changing() -> Cluster {
    let single = |id| [Change::Add(id), Change::Remove(id), Change::Learn(id)];
    let mut changes: Vec<Change> = (1..=4).flat_map(single).collect();
    changes.extend((1..=4).map(|id| Change::Replace(id, id % 4 + 1)));
    changes.push(Change::Leave);
    let options = Options { small: true, batch: true, ..Options::default() };
    let budgets = Budgets { changes: u16::MAX, ..many() };
    let removed_leaders_stop = true;
    let (nodes, voters, weights) = (4, vec![1, 2, 3], WEIGHTS);
    Cluster { nodes, voters, options, budgets, changes, removed_leaders_stop, weights, ..Cluster::default() }
}

/// A scope with lease-based reads. All clocks advance together, as raft's documentation assumes for leases.
pub fn leases() -> Cluster {
    let options = Options { check_quorum: true, lease: true, ..Options::default() };
    let budgets = Budgets { campaigns: 0, transfers: 0, pings: 0, restarts: 0, ticks: u16::MAX, ..many() };
    Cluster {
        nodes: 3,
        voters: vec![1, 2, 3],
        options,
        budgets,
        lockstep: true,
        weights: TIMED,
        ..Cluster::default()
    }
}

/// The relative probabilities of event kinds in random runs where timing matters.
const TIMED: Weights = &[
    ("deliver", 900),
    ("propose", 60),
    ("read", 80),
    ("tick", 400),
    ("cut", 20),
    ("heal", 10),
    ("lose", 10),
];

/// One leader, one command, one read.
pub fn small() -> Cluster {
    let budgets = Budgets { campaigns: 1, proposals: 1, reads: 1, losses: 1, ..Budgets::default() };
    two_voters(budgets, &[])
}

/// Two candidates among three voters, and a change of the configuration.
pub fn contested() -> Cluster {
    let budgets = Budgets { campaigns: 2, proposals: 1, changes: 1, ..Budgets::default() };
    let changes = vec![Change::Remove(3), Change::Learn(3)];
    Cluster {
        nodes: 3,
        voters: vec![1, 2, 3],
        budgets,
        changes,
        removed_leaders_stop: true,
        ..Cluster::default()
    }
}

/// Like [`contested`], with two voters and three campaigns: small enough for a complete search.
fn contested_by_two() -> Cluster {
    let budgets = Budgets { campaigns: 3, ..contested().budgets };
    Cluster { removed_leaders_stop: true, ..two_voters(budgets, &[Change::Remove(2), Change::Learn(2)]) }
}

fn searched(scope: &str, says: &str, cluster: Cluster) -> Search<Replayed<Cluster>> {
    let Budgets { campaigns, proposals, reads, changes, .. } = cluster.budgets;
    let bounds = [("campaigns", campaigns), ("commands", proposals), ("reads", reads), ("changes", changes)];
    let search =
        Search::new(crate::PROTOCOL, "raft", Replayed::new(cluster), Form::serde()).scope(scope, says);
    bounds.into_iter().fold(search, |search, (name, bound)| search.bound(name, bound))
}

/// A search for the shortest run that violates `property`, which is expected to take `steps` steps.
fn found(
    scope: &str,
    says: &str,
    cluster: Cluster,
    property: &'static str,
    steps: u32,
) -> Search<Replayed<Cluster>> {
    let search = searched(scope, says, cluster).kind("found").only(&[property]);
    search.violated(property, steps).stop(Stop::FirstViolation)
}

/// The settings of random runs, and the cluster that they run on.
type Runs = (Sampled, Cluster);

fn sample(
    scope: &'static str,
    says: &'static str,
    cluster: Cluster,
    exercised: &'static [&'static str],
) -> Runs {
    let (property, seeds, steps, expect) = ("agreement", 0..200, 300, Expect::Holds);
    (Sampled { name: "raft", scope, says, seeds, steps, property, exercised, expect }, cluster)
}

/// Adds the checks of raft.
pub fn register(registry: &mut Registry) {
    registry.add(searched(
        "two-voters",
        "two voters: one leader, one command, one read, one lost message",
        small(),
    ));
    for (sampled_as, cluster) in [
        sample(
            "fixed",
            "three voters: pre-vote, check-quorum, ticks, transfers, reads, snapshots, disks with delayed writes",
            fixed(),
            &[
                "deliver", "campaign", "propose", "read", "transfer", "tick", "persist", "compact",
                "restart", "cut",
            ],
        ),
        sample(
            "changing",
            "up to four voters and learners: single and joint changes; an application that stops removed leaders",
            changing(),
            &["deliver", "campaign", "propose", "read", "change", "compact", "restart", "cut"],
        ),
    ] {
        registry.add(sampled(sampled_as, cluster, pick).in_tier(Tier::Full));
    }
    let says = "finding C: two voters; the leader is removed, and continues to lead";
    registry.add(found("removed-leader-reads", says, removed_leader_reads(), "fresh-reads", 11));
    let says = "finding D: two voters; a command is proposed after the leader's own removal";
    registry.add(found("proposal-behind-removal", says, proposal_behind_removal(), "no-panic", 11));
    let says = "finding E: a voter and a learner, which is asked to campaign";
    registry.add(found("learner-campaigns", says, learner_campaigns(), "voters-lead", 3));
    let says = "finding E: two voters, of which one is removed and then asked to campaign";
    registry.add(found("removed-campaigns", says, removed_campaigns(), "no-panic", 13));
    let says = "finding E: a node without any configuration is asked to campaign";
    registry.add(found("newcomer-campaigns", says, newcomer_campaigns(), "no-panic", 1));
    let says = "finding F: three voters and one clock; lease-based reads, and a disconnected leader";
    let (leased, cluster) = sample("leases", says, leases(), &["tick", "cut", "read"]);
    let expect = Expect::Violated { steps: None };
    let leased = Sampled { property: "fresh-reads", seeds: 0..1_000, expect, ..leased };
    registry.add(sampled(leased, cluster, pick).in_tier(Tier::Full));
    let says = "two voters: three campaigns, a command, a voter that is removed or made a learner";
    registry.add(searched("contested", says, contested_by_two()).deep());
}
