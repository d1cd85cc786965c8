//! What a search reports when it skips covered states. `reference/covering.rs` compares it with unreduced searches.

use quorate::engine::{Ended, Limits, Options, Report, Stop, search};
use quorate::prelude::*;
use quorate::verdict::Limit;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

const ASKER: NodeId = NodeId(0);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Message {
    Ask(u8),
    Answer(u8),
}

/// Node 0 asks all others in each round, and begins the next one when all have answered.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Poll {
    setup: Setup,
    id: NodeId,
    round: u8,
    answered: BTreeSet<NodeId>,
    has_restarted: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Setup {
    nodes: u16,
    rounds: u8,
    /// A node panics at the question of this round.
    fatal_round: Option<u8>,
}

impl Poll {
    fn ask(&self, effects: &mut Effects<Self>) {
        for peer in 1..self.setup.nodes {
            effects.send(NodeId(peer), Message::Ask(self.round));
        }
    }
}

impl Machine for Poll {
    type Config = Setup;
    type Message = Message;
    type Write = ();
    type Durable = bool;
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(setup: &Setup, id: NodeId, has_run: &bool) -> Self {
        Poll { setup: *setup, id, round: 0, answered: BTreeSet::new(), has_restarted: *has_run }
    }

    fn persist(has_run: &mut bool, (): &()) {
        *has_run = true;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == ASKER => {
                effects.persist(());
                self.ask(effects);
            }
            Input::Message { from, message: Message::Ask(round) } => {
                assert_ne!(Some(round), self.setup.fatal_round, "the fatal round");
                effects.send(from, Message::Answer(round));
            }
            Input::Message { from, message: Message::Answer(round) } if round == self.round => {
                self.answered.insert(from);
                if self.answered.len() + 1 == usize::from(self.setup.nodes) && round < self.setup.rounds {
                    self.round += 1;
                    self.answered.clear();
                    self.ask(effects);
                }
            }
            _ => {}
        }
    }
}

fn poll(nodes: u16, rounds: u8) -> Scope<Poll> {
    Scope::new("poll", nodes, Setup { nodes, rounds, fatal_round: None }).atomic_writes().covering_after(0)
}

fn round(world: &World<Poll>) -> u8 {
    world.machine(ASKER).map_or(0, |asker| asker.round)
}

fn never_in_round_two(claims: &mut Claims<Scope<Poll>>) {
    claims.always("early", "the third round never begins", |_, world| round(world) < 2);
}

fn has_covered(report: &Report<Scope<Poll>>) -> bool {
    report.remarks.reductions.contains(&quorate::judge::Reduction::CoveredStates)
}

fn length(report: &Report<Scope<Poll>>, claim: &str) -> Option<usize> {
    Some(report.finding(claim)?.verdict.run()?.len())
}

#[test]
fn the_verdict_names_the_reduction_and_no_count_depends_on_the_threads() {
    let whole = search(&Scope { reduced: false, ..poll(6, 3) }, &Options::single());
    assert!(whole.is_green() && !has_covered(&whole), "{whole:?}");

    let [one, four] = [1, 4].map(|threads| search(&poll(6, 3), &Options { threads, ..Options::single() }));
    assert!(one.is_green() && has_covered(&one), "{one:?}");
    assert!(one.unique_states * 5 < whole.unique_states, "{one:?}");
    assert_eq!(
        (one.unique_states, one.transitions, one.depth),
        (four.unique_states, four.transitions, four.depth)
    );
}

#[test]
fn a_small_search_skips_nothing() {
    let scope = Scope::<Poll>::new("poll", 3, Setup { nodes: 3, rounds: 1, fatal_round: None });
    assert!(!has_covered(&quorate::test::complete(scope)));
}

#[test]
fn a_counterexample_is_a_shortest_one() {
    for stop in [Stop::Exhausted, Stop::AllDecided, Stop::FirstViolation] {
        let report = search(&poll(6, 3).claim(never_in_round_two), &Options { stop, ..Options::single() });
        // Each of the five peers answers twice, and node 0 gets each answer.
        assert_eq!(length(&report, "early"), Some(20), "{report:?}");
        assert!(
            has_covered(&report) && !report.outcome().lines().concat().contains("may not be the shortest"),
            "{report:?}"
        );
    }
}

#[test]
fn a_counterexample_beyond_the_breadth_first_pass_is_shrunk_and_says_so() {
    let limits = Limits { states: Some(200), ..Limits::default() };
    let report = search(&poll(6, 3).claim(never_in_round_two), &Options { limits, ..Options::single() });

    assert_eq!(length(&report, "early"), Some(20), "{report:?}");
    assert!(
        report.remarks.lines().contains(&"early: its run may not be the shortest".to_owned()),
        "{report:?}"
    );
}

#[test]
fn a_shallow_violation_is_found_although_the_runs_without_a_crash_fill_the_limit() {
    let scope = poll(7, 200).crashes(1).claim(|claims| {
        claims.always("steady", "no restarted node gets an answer", |_, world| {
            world.machine(ASKER).is_none_or(|asker| !asker.has_restarted || asker.answered.is_empty())
        });
    });
    let limits = Limits { states: Some(5_000), ..Limits::default() };
    let report = search(&scope, &Options { limits, stop: Stop::FirstViolation, ..Options::single() });

    assert_eq!(length(&report, "steady"), Some(3), "{report:?}");
    assert!(has_covered(&report) && report.unique_states < 1_000, "{report:?}");
}

#[test]
fn a_cut_search_is_not_green() {
    let limits = Limits { states: Some(1_000), ..Limits::default() };
    let report = search(&poll(6, 200).without_local_graph(), &Options { limits, ..Options::single() });
    assert!(
        matches!(&report.ended, Ended::Bounded { limit, .. } if *limit == Limit::States(1_000)),
        "{report:?}"
    );
    assert!(!report.is_green());
}

#[test]
fn a_panic_has_a_shortest_run() {
    let mut scope = poll(5, 3);
    scope.config.fatal_round = Some(2);

    let report = search(&scope.without_local_graph(), &Options::single());
    let Ended::Panicked { message, run, .. } = &report.ended else { panic!("{report:?}") };
    assert!(message.contains("the fatal round") && has_covered(&report), "{report:?}");
    assert_eq!(run.len(), 16);
}

#[test]
fn a_check_that_expects_the_length_of_a_witness_gets_a_shortest_one() {
    let scope = poll(4, 3).crashes(1).claim(|claims| {
        claims.sometimes("late", "a restarted node is in its second round", |_, world| {
            world.machine(ASKER).is_some_and(|asker| asker.has_restarted && asker.round == 1)
        });
    });
    quorate::test::check(Search::new("poll", "code", scope, Form::debug()).reached("late", 7));
}

#[test]
fn a_claim_that_looks_ahead_turns_the_reduction_off() {
    let scope = poll(4, 1).claim(|claims| {
        claims.always("few", "at most three steps are enabled", |model, world| {
            let mut events = Vec::new();
            model.actions(world, &mut events);
            events.iter().filter(|event| event.node() == Some(ASKER)).count() < 3
        });
    });

    let report = search(&scope.without_local_graph(), &Options::single());
    assert_eq!(length(&report, "few"), Some(3), "{report:?}");
    assert!(!has_covered(&report));
}
