//! Termination detection on a ring, after Dijkstra, Feijen and van Gasteren, *Derivation of a termination detection
//! algorithm for distributed computations* (EWD840). The verdicts and the number of states are those that the TLA+
//! examples publish for three nodes.

use crate::liveness::{searched, words};
use quorate::prelude::*;

const NODES: usize = 3;

struct Ring {
    fairness: Vec<Fairness>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct State {
    is_active: [bool; NODES],
    is_black: [bool; NODES],
    token_at: usize,
    token_is_black: bool,
}

#[derive(Clone, Copy, Debug)]
enum Action {
    Probe,
    Pass,
    Send { from: usize, to: usize },
    Deactivate(usize),
}

fn is_terminated(_: &Ring, state: &State) -> bool {
    state.is_active == [false; NODES]
}

fn is_detected(_: &Ring, state: &State) -> bool {
    state.token_at == 0 && !state.token_is_black && !state.is_black[0] && !state.is_active[0]
}

impl Model for Ring {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let flags = |bits: usize| std::array::from_fn(|node| bits >> node & 1 == 1);
        let state = |number: usize| State {
            is_active: flags(number),
            is_black: flags(number >> NODES),
            token_at: number >> (2 * NODES),
            token_is_black: true,
        };
        (0..NODES << (2 * NODES)).map(state).collect()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let has_failed = state.token_is_black || state.is_black[state.token_at];
        match state.token_at {
            0 if has_failed => actions.push(Action::Probe),
            1.. if has_failed || !state.is_active[state.token_at] => actions.push(Action::Pass),
            _ => {}
        }
        for from in (0..NODES).filter(|node| state.is_active[*node]) {
            actions.extend((0..NODES).filter(|to| *to != from).map(|to| Action::Send { from, to }));
            actions.push(Action::Deactivate(from));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = *state;
        match action {
            Action::Probe => {
                (next.token_at, next.token_is_black, next.is_black[0]) = (NODES - 1, false, false)
            }
            Action::Pass => {
                next.token_is_black |= std::mem::take(&mut next.is_black[state.token_at]);
                next.token_at -= 1;
            }
            Action::Send { from, to } => {
                next.is_active[to] = true;
                next.is_black[from] |= to > from;
            }
            Action::Deactivate(node) => next.is_active[node] = false,
        }
        Some(next)
    }
}

impl Spec for Ring {
    fn kinds(&self) -> Vec<Kind> {
        ["probe", "pass", "send", "deactivate"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(match action {
            Action::Probe => "probe",
            Action::Pass => "pass",
            Action::Send { .. } => "send",
            Action::Deactivate(_) => "deactivate",
        })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("sound", "detection implies termination", is_terminated).when(is_detected);
        claims.leads_to("detects", "termination is detected", is_terminated, is_detected);
        claims.eventually("terminates", "all nodes terminate", is_terminated);
    }

    fn fairness(&self) -> Vec<Fairness> {
        self.fairness.clone()
    }

    fn owner(&self, action: &Action) -> Option<u64> {
        if let Action::Deactivate(node) = action { Some(*node as u64) } else { None }
    }
}

#[test]
fn termination_is_detected_if_the_token_keeps_moving() {
    let report = searched(&Ring { fairness: vec![Fairness::weak("probe").or("pass")] });
    assert_eq!((words(&report), report.unique_states), (vec!["complete", "complete", "violated"], 302));
    assert_eq!(words(&searched(&Ring { fairness: vec![Fairness::weak("pass")] }))[1], "violated");
}

#[test]
fn the_nodes_need_not_terminate_even_if_each_one_deactivates_again_and_again() {
    let fairness = vec![Fairness::weak("probe").or("pass"), Fairness::strong("deactivate").per("node")];
    let report = searched(&Ring { fairness });
    let run = report.findings[2].verdict.run().expect("expected the nodes to wake each other forever");
    assert!(run.actions().any(|action| matches!(action, Action::Send { .. })), "{run:?}");
}
