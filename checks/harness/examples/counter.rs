//! A model without production code: threads that increment a shared counter.
//!
//! ```sh
//! cargo run -p quorate --example counter -- check     # searches both models, and shows the lost update
//! cargo run -p quorate --example counter -- explore   # steps through them in the browser
//! cargo test -p quorate --example counter             # runs the same checks as tests
//! ```

use quorate::check::Search;
use quorate::prelude::*;
use quorate::registry::Registry;
use quorate::trace::Form;
use std::process::ExitCode;

/// A model of threads that each add 1 to a shared counter, by reading it and then writing it.
struct Counting {
    threads: usize,
    /// Whether the increment is one step. If not, two threads may read the same value: the planted defect.
    is_atomic: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
struct State {
    counter: usize,
    threads: Vec<Thread>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, serde::Serialize)]
enum Thread {
    Ready,
    /// The thread has read this value, and has not written yet.
    Read(usize),
    Done,
}

/// A step of the thread with this index.
#[derive(Clone, Copy, PartialEq, Eq, Debug, serde::Serialize)]
struct Step(usize);

impl Model for Counting {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        vec![State { counter: 0, threads: vec![Thread::Ready; self.threads] }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Step>) {
        for (index, thread) in state.threads.iter().enumerate() {
            if *thread != Thread::Done {
                actions.push(Step(index));
            }
        }
    }

    /// Advances one thread. A non-atomic increment takes two steps, and writes back a value that
    /// may be stale.
    fn next_state(&self, state: &State, Step(thread): Step) -> Option<State> {
        let mut next = state.clone();
        next.threads[thread] = match state.threads[thread] {
            Thread::Ready if !self.is_atomic => Thread::Read(state.counter),
            Thread::Ready => {
                next.counter += 1;
                Thread::Done
            }
            Thread::Read(number) => {
                next.counter = number + 1;
                Thread::Done
            }
            Thread::Done => return None,
        };
        Some(next)
    }
}

impl Spec for Counting {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("step")]
    }

    fn kind(&self, _: &Step) -> Kind {
        Kind("step")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.at_end("counted", "in the end, every thread is counted", |model, state| {
            if state.counter == model.threads {
                return Ok(());
            }
            Err(format!("{} threads have finished, but the counter is {}", model.threads, state.counter))
        });
    }
}

fn search(name: &str, is_atomic: bool) -> Search<Counting> {
    Search::new("counter", name, Counting { threads: 3, is_atomic }, Form::serde())
        .scope("three-threads", "three threads, each with one increment")
}

/// Expects the planted defect to violate `counted` in six steps.
fn lost_update() -> Search<Counting> {
    search("read-then-write", false).planted("lost-update").violated("counted", 6)
}

fn main() -> ExitCode {
    let mut registry = Registry::new("counter", "Threads that increment a shared counter");
    registry.add(search("atomic", true)).add(lost_update());
    quorate::cli::main(registry)
}

#[test]
fn every_thread_is_counted() {
    quorate::test::complete(Counting { threads: 3, is_atomic: true });
}

#[test]
fn a_non_atomic_increment_loses_an_update() {
    quorate::test::check(lost_update());
}
