//! The simple resource allocator of Merz, *TLA+ Case Study: A Resource Allocator* (2004), with three clients and two
//! resources. The verdicts are those of the paper.

use crate::liveness::{searched, words};
use quorate::prelude::*;

const CLIENTS: usize = 3;

struct Allocator {
    fairness: Vec<Fairness>,
}

/// For each client, the resources that it lacks and those that it holds, as bit sets.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct State {
    lacks: [u8; CLIENTS],
    holds: [u8; CLIENTS],
}

/// A kind, a client and a set of resources.
type Action = (&'static str, usize, u8);

impl Model for Allocator {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let taken = state.holds.iter().fold(0, |taken, held| taken | held);
        for (client, set) in (0..CLIENTS).flat_map(|client| (1..4).map(move |set| (client, set))) {
            let (lacks, holds) = (state.lacks[client], state.holds[client]);
            let kinds = [
                ("request", lacks | holds == 0),
                ("allocate", set & !(lacks & !taken) == 0),
                ("return-some", set != holds && set & !holds == 0),
                (if lacks == 0 { "finish" } else { "give-up" }, set == holds),
            ];
            actions.extend(
                kinds.iter().filter(|(_, is_enabled)| *is_enabled).map(|(kind, _)| (*kind, client, set)),
            );
        }
    }

    fn next_state(&self, state: &State, (kind, client, set): Action) -> Option<State> {
        let mut next = *state;
        match kind {
            "request" => next.lacks[client] = set,
            "allocate" => {
                next.lacks[client] &= !set;
                next.holds[client] |= set;
            }
            _ => next.holds[client] &= !set,
        }
        Some(next)
    }
}

impl Spec for Allocator {
    fn kinds(&self) -> Vec<Kind> {
        ["request", "allocate", "return-some", "finish", "give-up"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(action.0)
    }

    /// The clients are interchangeable, and so are the resources, so the claims are about the first of each.
    fn claims(&self, claims: &mut Claims<Self>) {
        claims.leads_to("returns", "a client returns", |_, s| s.lacks[0] == 0, |_, s| s.holds[0] == 0);
        claims.leads_to(
            "obtains",
            "a client obtains",
            |_, s| s.lacks[0] & 1 == 1,
            |_, s| s.holds[0] & 1 == 1,
        );
        claims
            .always_eventually("satisfied", "a client is satisfied again and again", |_, s| s.lacks[0] == 0);
    }

    fn fairness(&self) -> Vec<Fairness> {
        self.fairness.clone()
    }

    fn owner(&self, action: &Action) -> Option<u64> {
        Some(action.1 as u64)
    }
}

fn verdicts(returning: Fairness, allocating: Fairness) -> Vec<&'static str> {
    let report = searched(&Allocator { fairness: vec![returning.per("client"), allocating.per("client")] });
    assert_eq!(report.unique_states, 400);
    words(&report)
}

#[test]
fn every_client_is_served_if_clients_return_everything_and_allocation_is_strongly_fair() {
    assert_eq!(
        verdicts(Fairness::weak("finish").or("give-up"), Fairness::strong("allocate")),
        ["complete"; 3]
    );
}

#[test]
fn a_client_starves_if_allocation_is_only_weakly_fair() {
    let found = verdicts(Fairness::weak("finish").or("give-up"), Fairness::weak("allocate"));
    assert_eq!(found, ["complete", "violated", "violated"]);
}

#[test]
fn clients_deadlock_if_only_satisfied_ones_must_return() {
    let found = verdicts(Fairness::weak("finish"), Fairness::strong("allocate"));
    assert_eq!(found, ["complete", "violated", "violated"]);
}
