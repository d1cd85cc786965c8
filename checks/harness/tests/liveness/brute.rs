//! The checker agrees with the definitions, which are evaluated here by trying every set of states.

use crate::liveness::graph::{CLAIMS, Edge, Graph, KINDS, OUTSIDE};
use crate::liveness::{searched, words};
use quorate::prelude::*;
use quorate::simulate::Random;
use quorate::steps;
use quorate::trace::{CheckInfo, Recorder};
use quorate::verdict::Run;
use std::collections::BTreeMap;

/// `QUORATE_SEED` varies the graphs.
fn seed() -> u64 {
    let seed = std::env::var("QUORATE_SEED")
        .map_or(0, |seed| seed.parse().expect("QUORATE_SEED must be an integer"));
    eprintln!("QUORATE_SEED={seed}");
    seed
}

fn random_graph(random: &mut Random) -> Graph {
    let states = 1 + random.below(6);
    let count = random.below(3 * states + 1);
    let has_bounds = random.below(5) == 0;
    let mut edge = |_| Edge {
        from: random.below(states) as u8,
        to: if has_bounds && random.below(9) == 0 { OUTSIDE } else { random.below(states) as u8 },
        kind: random.below(3),
        owner: random.below(2) as u64,
        is_fault: random.below(10) == 0,
        is_withheld: has_bounds && random.below(9) == 0,
        postpones: (random.below(10) == 0).then(|| random.below(count)),
    };
    let mut edges: Vec<Edge> = (0..count).map(&mut edge).collect();
    edges.iter_mut().filter(|edge| edge.is_withheld).for_each(|edge| edge.to = OUTSIDE);
    let fairness = (0..random.below(5)).map(|_| random_fairness(random)).collect();
    let initial = (0..1 + random.below(2)).map(|_| random.below(states) as u8).collect();
    Graph { initial, edges, goal: random.bits() as u8, premise: random.bits() as u8, fairness }
}

fn random_fairness(random: &mut Random) -> Fairness {
    let kind = KINDS[random.below(3)];
    let fairness = match random.below(8) {
        0 => Fairness::progress(),
        1 => Fairness::strong_progress(),
        2..5 => Fairness::weak(kind),
        _ => Fairness::strong(kind),
    };
    let fairness = if random.below(4) == 0 { fairness.or(KINDS[random.below(3)]) } else { fairness };
    if random.below(2) == 0 { fairness.per("owner") } else { fairness }
}

fn has(set: u8, state: u8) -> bool {
    set >> state & 1 == 1
}

fn set_of(states: &[u8]) -> u8 {
    states.iter().fold(0, |set, state| set | 1 << state)
}

/// One fairness assumption for one owner.
struct Constraint {
    is_strong: bool,
    /// The states that enable it, and the edges that fulfil it.
    enabled: u8,
    fulfilled_by: u32,
    /// The states in which a bound disables it.
    withheld: u8,
}

struct Oracle<'g> {
    graph: &'g Graph,
    constraints: Vec<Constraint>,
}

impl Oracle<'_> {
    fn new(graph: &Graph) -> Oracle<'_> {
        let all = if graph.fairness.is_empty() { vec![Fairness::progress()] } else { graph.fairness.clone() };
        let mut constraints = Vec::new();
        for (fairness, owner) in all.iter().flat_map(|fairness| [(fairness, 0), (fairness, 1)]) {
            let includes = |edge: &Edge| {
                let is_of_kind = fairness.covers(Kind(KINDS[edge.kind]));
                is_of_kind && !edge.is_fault && (!fairness.is_per_owner() || edge.owner == owner)
            };
            let mut constraint =
                Constraint { is_strong: fairness.is_strong(), enabled: 0, fulfilled_by: 0, withheld: 0 };
            for (at, edge) in graph.edges.iter().enumerate() {
                let counts = includes(edge) && edge.from != edge.to;
                constraint.enabled |= u8::from(counts) << edge.from;
                constraint.withheld |= u8::from(counts && edge.to == OUTSIDE) << edge.from;
                let postpones = edge.postpones.is_some_and(|other| includes(&graph.edges[other]));
                constraint.fulfilled_by |= u32::from(counts || postpones) << at;
            }
            constraints.push(constraint);
        }
        Oracle { graph, constraints }
    }

    /// Whether a run is fair if it visits exactly these states and takes exactly these edges again and again.
    fn is_fair(&self, states: u8, edges: u32) -> bool {
        self.constraints.iter().all(|constraint| {
            let is_due = if constraint.is_strong {
                constraint.enabled & states != 0
            } else {
                states & !constraint.enabled == 0
            };
            !is_due || constraint.fulfilled_by & edges != 0
        })
    }

    /// The states that are reachable from `from` without leaving `within`.
    fn reach(&self, from: u8, within: u8) -> u8 {
        let within = within & !(1 << OUTSIDE);
        let mut reached = from & within;
        loop {
            let before = reached;
            for edge in &self.graph.edges {
                reached |= u8::from(has(reached, edge.from)) << edge.to & within;
            }
            if reached == before {
                return reached;
            }
        }
    }

    /// Each set of states that some fair run visits again and again.
    fn fair_sets(&self, reachable: u8) -> Vec<u8> {
        let is_fair = |set: &u8| {
            let edges = self.graph.edges.iter().enumerate();
            let inside = edges.filter(|(_, edge)| has(*set, edge.from) && has(*set, edge.to));
            let is_connected =
                || (0..OUTSIDE).all(|state| !has(*set, state) || self.reach(1 << state, *set) == *set);
            self.is_fair(*set, inside.fold(0, |edges, (at, _)| edges | 1 << at)) && is_connected()
        };
        (1..=reachable).filter(|set| set & !reachable == 0).filter(is_fair).collect()
    }

    fn verdicts(&self) -> Vec<&'static str> {
        let Graph { goal, premise, .. } = *self.graph;
        let initial = set_of(&self.graph.initial);
        let all = self.reach(initial, !0);
        let (sets, premise) = (self.fair_sets(all), premise & all);
        let withheld = self.constraints.iter().fold(0, |states, constraint| states | constraint.withheld);
        let stays_in = |states: u8| sets.iter().any(|set| set & !states == 0);
        let misses_in = |states: u8| sets.iter().any(|set| set & !states == 0 && set & !goal != 0);
        let verdict = |is_violated, is_triggered: bool, searched: u8| match (is_violated, is_triggered) {
            (true, _) => "violated",
            (_, false) => "vacuous",
            _ if withheld & searched != 0 => "bounded",
            _ => "complete",
        };
        let (before_goal, after_premise) = (self.reach(initial, !goal), self.reach(premise, !0));
        vec![
            verdict(stays_in(before_goal), before_goal != 0, before_goal),
            verdict(stays_in(self.reach(premise, !goal)), premise & !goal != 0, all),
            verdict(stays_in(!goal), all & !goal != 0, all),
            verdict(stays_in(after_premise & !goal), after_premise & !goal != 0, all),
            verdict(misses_in(all), all & !goal != 0, all),
            verdict(misses_in(after_premise), after_premise & !goal != 0, all),
        ]
    }

    /// The start of the shortest loop with which `run` is a fair counterexample to the claim with this index.
    fn loop_start(&self, claim: usize, run: &Run<Graph>) -> Option<usize> {
        let Graph { goal, premise, .. } = *self.graph;
        let states: Vec<u8> = run.states().copied().collect();
        let (whole, starts) = (set_of(&states), (0..states.len()).rev());
        starts.filter(|start| states[*start] == *run.last()).find(|start| {
            let repeated = set_of(&states[*start..]);
            let is_unanswered =
                |at: usize| has(premise, states[at]) && (set_of(&states[at..]) | repeated) & goal == 0;
            let violates = match claim {
                0 => whole & goal == 0,
                1 => (0..states.len()).any(is_unanswered),
                2 | 3 => repeated & goal == 0 && (claim == 2 || whole & premise != 0),
                _ => repeated & !goal != 0 && (claim == 4 || whole & premise != 0),
            };
            violates
                && self.is_fair(repeated, run.actions().skip(*start).fold(0, |edges, at| edges | 1 << at))
        })
    }
}

#[test]
fn verdicts_and_lassos_agree_with_brute_force_on_ten_thousand_graphs() {
    let mut random = Random::new(seed());
    let mut counts: BTreeMap<(usize, &str), u32> = BTreeMap::new();
    for _ in 0..10_000 {
        let graph = random_graph(&mut random);
        let (report, oracle) = (searched(&graph), Oracle::new(&graph));
        assert_eq!(words(&report), oracle.verdicts(), "{graph:?}");
        for (claim, finding) in report.findings.iter().enumerate() {
            *counts.entry((claim, finding.verdict.word())).or_default() += 1;
            let Some(run) = finding.verdict.run() else { continue };
            let start = oracle.loop_start(claim, run).unwrap_or_else(|| panic!("{claim} {graph:?}\n{run:?}"));
            *counts.entry((claim, if start < run.len() { "loops" } else { "stops" })).or_default() += 1;
        }
    }
    for claim in 0..CLAIMS.len() {
        for case in ["complete", "bounded", "loops", "stops"] {
            assert!(counts.get(&(claim, case)).is_some_and(|count| *count >= 20), "{counts:?}");
        }
    }
}

#[test]
fn a_trace_has_a_loop_exactly_if_its_run_is_a_fair_counterexample() {
    let mut random = Random::new(seed());
    let mut loops = 0;
    for _ in 0..1_500 {
        let graph = random_graph(&mut random);
        let mut run: Run<Graph> = Run { init: graph.initial[0], steps: Vec::new() };
        for _ in 0..random.below(8) {
            let edges = steps::offers(&graph, run.last());
            let Some(edge) = edges.get(random.below(edges.len().max(1))) else { break };
            run.steps.extend(steps::take(&graph, run.last(), *edge).map(|next| (*edge, next)));
        }
        let claim = random.below(CLAIMS.len());
        let about = CheckInfo { property: CLAIMS[claim].to_owned(), ..CheckInfo::default() };
        let trace = Recorder::new(&graph, Form::debug()).trace(&run.init, &run.steps, about);
        assert_eq!(
            trace.loop_start,
            Oracle::new(&graph).loop_start(claim, &run),
            "{claim} {graph:?}\n{run:?}"
        );
        assert_eq!(trace.status == "violation", trace.loop_start.is_some());
        loops += usize::from(trace.loop_start.is_some_and(|start| start < run.len()));
    }
    assert!(loops >= 10, "only {loops} runs have a loop");
}
