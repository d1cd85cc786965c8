//! A request that breaks a machine's invariant is reported by the check, in random runs and in a search.

use crate::runs::panics::{no_panic, run};
use quorate::check::{Check, Sampling, Search};
use quorate::judge::Judgement;
use quorate::trace::Form;
use quorate::world::{Scope, World};
use quorate_machine::{Effects, Input, Machine, NodeId};
use quorate_spec::Claims;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A shelf that should hold two books, but accepts any number.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Shelf {
    pub(crate) books: u8,
    /// The capacity. The scope's configuration shares this `Arc`, so its reference count tells how many
    /// shelves are in memory.
    #[serde(skip)]
    most: Arc<u8>,
}

impl Machine for Shelf {
    type Config = Arc<u8>;
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = u8;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(most: &Arc<u8>, _: NodeId, (): &()) -> Self {
        Shelf { books: 0, most: Arc::clone(most) }
    }

    fn handle(&mut self, input: Input<Self>, _: &mut Effects<Self>) {
        if let Input::Request { request, .. } = input {
            self.books += request;
        }
    }

    fn persist((): &mut (), (): &()) {}

    fn check_invariants(&self) {
        assert!(self.books <= *self.most, "a shelf holds {} books of {}", self.books, self.most);
    }
}

pub(crate) type Shelves = Scope<Shelf, ()>;

pub(crate) fn shelves(most: u8) -> Shelves {
    let mut scope = Scope::new("shelves", 2, Arc::new(most));
    scope.requests = vec![1, 1, 1];
    scope.claim(|claims: &mut Claims<Shelves>| {
        claims.always("up", "both nodes are up", |_, world: &World<Shelf, ()>| {
            world.nodes().iter().all(|node| node.driver().is_some())
        });
    })
}

fn sampling(most: u8) -> Check {
    let sampling = Sampling::new("toy", "shelves", shelves(most), Form::serde())
        .seeds(20..60)
        .steps(9)
        .property("up")
        .exercised(&["request"]);
    Check::from(sampling.scope("shelves", ""))
}

const SAYS: &str = "a shelf holds 3 books of 2";

#[test]
fn a_machine_invariant_violation_in_a_random_run_is_reported_with_its_seed() {
    let outcome = run(&sampling(2), "shelves");
    let result = no_panic(&outcome, "shelves");
    let sentence = result.sentence.as_deref().expect("expected a sentence");
    assert!(outcome.case[0].starts_with("seed ") && sentence.contains(SAYS), "{sentence}");
    // The trace has two requests to one shelf. The third request panics, so it is not a step of the trace.
    assert_eq!(result.trace_steps, Some(2), "{sentence}");
    assert!(result.trace.is_some(), "a trace that replays: {sentence}");
    assert_eq!(outcome.exit_code(), 1);
    let sound = run(&sampling(3), "sound");
    assert!(sound.results.iter().all(|result| result.judgement == Judgement::Met), "{:?}", sound.results);
}

#[test]
fn a_machine_invariant_violation_in_a_search_is_reported_with_its_trace() {
    let outcome = run(&Search::new("toy", "shelves", shelves(2), Form::serde()).into(), "shelves");
    let result = no_panic(&outcome, "shelves");
    assert!(result.sentence.as_deref().is_some_and(|sentence| sentence.contains(SAYS)), "{result:?}");
    assert_eq!(result.trace_steps, Some(2), "{result:?}");
    assert!(result.trace.is_some(), "a trace that replays: {result:?}");
}
