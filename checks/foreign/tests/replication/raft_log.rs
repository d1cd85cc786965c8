//! Searches of the `raft` crate. Each test sets its own bounds, and prints the cost of replay.

use crate::replication::raft_cluster::{Cluster, Defect, Event};
use quorate::engine::{Limits, Options, Report, Stop, search};
use quorate::foreign::{Replayed, sample_projection};
use quorate::verdict::Verdict;
use quorate::{
    spec::Tier::{Full, Quick},
    test::tier,
};

type Checked = Report<Replayed<Cluster>>;

fn check(scope: &str, cluster: Cluster, options: Options) -> Checked {
    let model = Replayed::new(cluster);
    let report = search(&model, &options);
    let (states, transitions) = (report.unique_states, report.transitions);
    println!("{scope}: {states} states, {transitions} transitions, depth {}; {}", report.depth, model.cost());
    report
}

fn exhaust(scope: &str, cluster: Cluster) -> Checked {
    let report = check(scope, cluster, Options::single());
    assert_eq!(report.failures(), Vec::<String>::new(), "{scope}");
    report
}

/// The shortest run that violates `claim`.
fn broken(claim: &str, cluster: Cluster) -> Vec<Event> {
    let report = check(claim, cluster, Options { stop: Stop::FirstViolation, ..Options::single() });
    match &report.finding(claim).expect("expected the claim to exist").verdict {
        Verdict::Violated(run) => run.actions().cloned().collect(),
        holds => panic!("{claim}: {holds:?}"),
    }
}

fn words(events: &[Event]) -> Vec<String> {
    events.iter().map(|event| format!("{event:?}")).collect()
}

#[test]
fn one_leader_commits_its_first_entry_and_its_commands() {
    for (proposals, counts) in tier().select([(Quick, (0, (230, 519))), (Full, (1, (36_715, 149_798)))]) {
        let report = exhaust("one campaign", Cluster { proposals, ..Cluster::new([1, 0, 0]) });
        assert_eq!((report.unique_states, report.transitions), counts);
    }
}

#[test]
fn safety_holds_with_a_follower_restart_and_a_duplicated_message() {
    let cluster = Cluster { duplicates: 1, restarts: [0, 1, 0], ..Cluster::new([1, 0, 0]) };
    let report = exhaust("one campaign, one restart, one duplicate", cluster);
    assert_eq!((report.unique_states, report.transitions), (7_646, 26_425));
}

#[test]
fn agreement_holds_with_two_candidates_in_all_runs_of_up_to_twelve_steps() {
    let limits = Limits { depth: Some(12), ..Limits::default() };
    let report = check("two campaigns", Cluster::new([1, 1, 0]), Options { limits, ..Options::single() });
    for claim in ["election safety", "agreement"] {
        let verdict = &report.finding(claim).expect("expected the claim to exist").verdict;
        assert!(
            matches!(verdict, Verdict::Bounded { limit, .. } if limit == "depth 12"),
            "{claim}: {verdict:?}"
        );
    }
    let change = &report.finding("change").expect("expected the claim to exist").verdict;
    assert!(matches!(change, Verdict::Reached(_)), "{change:?}");
    assert_eq!(report.levels, [1, 2, 5, 12, 31, 80, 185, 406, 812, 1_492, 2_566, 4_190, 6_632]);
}

#[test]
fn a_disk_that_forgets_votes_causes_a_violation_in_seven_steps() {
    let cluster = Cluster { restarts: [0, 0, 1], defect: Defect::ForgetsVote, ..Cluster::new([1, 1, 0]) };
    let run = broken("election safety", cluster);
    assert_eq!(
        words(&run),
        [
            "Campaign(1)",
            "Deliver(MsgRequestVote 1→3 term 1)",
            "Deliver(MsgRequestVoteResponse 3→1 term 1)",
            "Campaign(2)",
            "Restart(3)",
            "Deliver(MsgRequestVote 2→3 term 1)",
            "Deliver(MsgRequestVoteResponse 3→2 term 1)",
        ]
    );
}

#[test]
fn a_disk_that_loses_an_acknowledged_entry_causes_a_violation_in_eleven_steps() {
    let cluster = |defect| Cluster { restarts: [0, 1, 0], defect, ..Cluster::new([1, 0, 1]) };
    let run = broken("agreement", cluster(Defect::LosesLastEntry));
    assert_eq!(run.len(), 11, "{run:#?}");
    assert!(words(&run).contains(&"Restart(2)".to_owned()), "{run:#?}");
    let limits = Limits { depth: Some(11), ..Limits::default() };
    let options = Options { limits, ..Options::single() };
    let stored = check("the same scope with a correct disk", cluster(Defect::None), options);
    let verdict = &stored.finding("agreement").expect("expected the claim to exist").verdict;
    assert!(matches!(verdict, Verdict::Bounded { .. }), "{verdict:?}");
}

fn busy(leaving_out: &'static str) -> Cluster {
    Cluster { proposals: 1, restarts: [1; 3], duplicates: 1, leaving_out, ..Cluster::new([1; 3]) }
}

#[test]
fn states_with_equal_projections_behave_alike() {
    let sample = sample_projection(&busy(""), 1, 1_000, 25);
    println!("{sample}");
    assert!(sample.is_green(), "{:#?}", sample.difference);
    assert!(sample.pairs > 1_000, "{sample}");
}

#[test]
fn sampling_detects_a_state_projection_that_omits_the_votes() {
    for what in ["vote", "votes"] {
        let sample = sample_projection(&busy(what), 1, 1_000, 25);
        let difference = sample.difference.unwrap_or_else(|| panic!("omitting {what} was not detected"));
        assert!(difference.event.is_some(), "{difference:#?}");
    }
}
