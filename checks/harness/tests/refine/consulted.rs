//! A mapping that has both `map_observation` and `action` is refused, unless the first takes what the second names.

use super::by_action::Adder;
use quorate::check::{Check, Context};
use quorate::judge::Judgement;
use quorate::prelude::*;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// What `map_observation` does with a reply.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Style {
    Ignores,
    /// It issues the next ticket, whatever the reply says.
    Guesses,
    Consults,
    /// It consults `action`, but leaves out a repeated ticket.
    Filters,
}

/// The state is the last ticket.
struct Tickets(Style);

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Ask,
    Issue(u32),
}

impl Model for Tickets {
    type State = u32;
    type Action = Action;

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, last: &u32, actions: &mut Vec<Action>) {
        actions.extend([Action::Ask, Action::Issue(last + 1)]);
    }

    fn next_state(&self, last: &u32, action: Action) -> Option<u32> {
        Some(if let Action::Issue(ticket) = action { ticket } else { *last })
    }
}

impl Spec for Tickets {
    kinds!(Ask, Issue);

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Describes<Adder> for Tickets {
    fn action(&self, _: NodeId, seen: &Observation<Adder>) -> Option<Action> {
        let Observation::Replied { response, .. } = seen else { return None };
        Some(Action::Issue(*response))
    }

    fn map_observation(&self, at: NodeId, seen: &Observation<Adder>, walk: &mut Walk<'_, Self>) {
        match (seen, self.0) {
            (Observation::Requested { .. }, _) => walk.take(Action::Ask),
            (Observation::Replied { .. }, Style::Guesses) => walk.take(Action::Issue(walk.state() + 1)),
            (_, Style::Consults | Style::Filters) => {
                if let Some(action) = self.action(at, seen)
                    && (self.0 == Style::Consults || action != Action::Issue(*walk.state()))
                {
                    walk.take(action);
                }
            }
            _ => {}
        }
    }

    fn waived(&self) -> Vec<Waiver> {
        Vec::from_iter(
            (self.0 == Style::Ignores)
                .then_some(Waiver { kind: Kind("Issue"), reason: "the mapping never takes it" }),
        )
    }
}

/// The failures of a search, of random runs and of an oracle. A request of 0 gets the last ticket again.
fn failures(style: Style, requests: [u32; 2]) -> [String; 3] {
    let world = || World::of::<Adder>(1).config(100).requests(requests).following(Tickets(style));
    let of_check = |check: Check| {
        let outcome = check.run(&Context { traces: None, threads: 1, ..Context::default() }, "tickets");
        let unmet = outcome.results.into_iter().filter(|result| result.judgement != Judgement::Met);
        unmet
            .map(|result| format!("{}: {:?} {:?}", result.property, result.judgement, result.sentence))
            .collect()
    };

    let judged = catch_unwind(AssertUnwindSafe(|| {
        let oracle = Oracle::new(Tickets(style));
        let run = oracle.start();
        let mut response = 0;
        for (id, request) in (0..).map(RequestId).zip(requests) {
            response += request;
            run.observe(NodeId(0), &Observation::<Adder>::Requested { id, request });
            run.observe(NodeId(0), &Observation::<Adder>::Replied { id, response });
        }
    }));
    [
        of_check(Search::new("p", "tickets", world(), Form::debug()).into()),
        of_check(Sampling::new("p", "tickets", world(), Form::debug()).into()),
        judged.err().map(|panic| *panic.downcast().unwrap()).unwrap_or_default(),
    ]
}

#[test]
fn an_action_that_is_never_consulted_is_refused() {
    for (style, instead) in
        [(Style::Ignores, "never takes it"), (Style::Guesses, "takes another of that kind")]
    {
        for failure in failures(style, [1, 0]) {
            assert!(failure.contains("kind Issue") && failure.contains(instead), "{style:?}: {failure}");
        }
    }
}

#[test]
fn an_action_that_is_consulted_is_taken_once_and_finds_the_repeated_ticket() {
    assert_eq!(failures(Style::Consults, [1, 1]), [""; 3]);
    for failure in failures(Style::Consults, [1, 0]) {
        assert!(failure.starts_with("refines") || failure.contains("refuses `Issue(1)`"), "{failure}");
    }
}

#[test]
fn an_action_may_be_skipped_in_some_states() {
    assert_eq!(failures(Style::Filters, [1, 0]), [""; 3]);
}
