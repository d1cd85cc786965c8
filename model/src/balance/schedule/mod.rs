//! The model of smooth weighted round robin. Each cycle picks every host as many times as its weight, and
//! spreads those picks evenly.
//!
//! # The algorithm
//!
//! Each host has a credit, which begins at 0. A pick adds each host's weight to its credit, selects the host
//! with the greatest credit (the first one on a tie), and subtracts the total weight from that credit. With
//! weights 5, 1 and 1 the picks are a a b a c a a, and not a a a a a b c. Hosts that are down are skipped.
//!
//! | what happens | action |
//! |---|---|
//! | a host is picked | `Turn` |
//!
//! A new snapshot begins again with credits of 0. So it needs no action: every possible snapshot is an initial state.
//!
//! Source: nginx, commit 52327e0627f49dbda1e8db695e63a4b0af4448b1, *Upstream: smooth weighted round-robin balancing*.
//!
//! # What refines it
//!
//! The schedule of `quorate_core::balance`, which is built once for each snapshot, for the same hosts.
//! `checks/balance/src/refine/schedule/claim.rs` maps its steps to actions.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | RB-S3 availability | [`property::picks_if_it_can`] | envoy#7478 |
//! | RB-S6 weight zero is never picked | [`property::weight_zero_gets_nothing`] | traefik#8157, caddy#6357 |
//! | RB-S7 smooth round robin | [`property::smooth`] | the message of nginx's commit |
//! | RB-L2 no starvation | [`property::everybody_has_a_turn`] | |
//!
//! [`super::liveness::rotation`] checks RB-L2 while snapshots keep changing.

pub mod action;
pub mod planted;
pub mod property;
pub mod scopes;
pub mod state;
mod step;

use action::Action;
use planted::Defect;
use quorate_spec::{Claims, Diagram, Kind, Spec, words::list};
use state::{Host, State};
use stateright::{Model, Property};

/// A round-robin schedule, searched with every combination of weights.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Schedule {
    /// How many hosts there are.
    pub hosts: usize,
    /// The greatest weight.
    pub heaviest: i8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Schedule {
    /// `hosts` hosts, each with any weight up to `heaviest`.
    pub fn new(hosts: usize, heaviest: i8) -> Self {
        Schedule { hosts, heaviest, planted: None }
    }

    /// Every possible host list: all combinations of weights, with each host up or down.
    fn snapshots(&self) -> Vec<Vec<Host>> {
        let weights = 0..=self.heaviest;
        let choices: Vec<Host> =
            weights.flat_map(|weight| [true, false].map(|is_up| Host { weight, is_up })).collect();

        // Each round extends every list by one host, in every possible way.
        let mut snapshots: Vec<Vec<Host>> = vec![Vec::new()];
        for _ in 0..self.hosts {
            let mut longer = Vec::new();
            for snapshot in &snapshots {
                for host in &choices {
                    longer.push([snapshot.as_slice(), &[*host]].concat());
                }
            }
            snapshots = longer;
        }
        snapshots
    }
}

impl Model for Schedule {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let credits = vec![0; self.hosts];
        let turns = vec![0; self.hosts];
        let begin = |hosts| State { hosts, credits: credits.clone(), turns: turns.clone(), last: None };
        self.snapshots().into_iter().map(begin).collect()
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.push(Action::Turn);
    }

    fn next_state(&self, state: &State, Action::Turn: Action) -> Option<State> {
        Some(self.turn(state))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Schedule {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Turn")]
    }

    fn kind(&self, Action::Turn: &Action) -> Kind {
        Kind("Turn")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn picture(&self, _: &State, action: &Action, after: &State) -> Diagram {
        let host = after.last.map_or("no host".to_owned(), |host| format!("host {host}"));
        let label = format!("the pick returns {host}; the hosts' credits are now {}", list(&after.credits));
        Diagram { kind: self.kind(action).to_string(), label, ..Diagram::default() }
    }
}
