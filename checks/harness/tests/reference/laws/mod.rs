//! Laws of the harness, tested on drawn machines and on drawn lists of calls to the scope's methods.

mod build;
mod calls;
mod each_fault_acts;
mod kinds_agree;
mod methods;
mod more_finds_no_less;
mod order_does_not_matter;
mod quirky;
mod reductions_only_save;

use crate::case::{Budgets, Case, Flag, Net, PHASES, Pace, Row, tables};
use calls::Call;
use proptest::collection::vec;
use proptest::prelude::*;
use quorate::engine::{Limits, Options, Report, search};
use quorate::prelude::Spec;
use std::hash::Hash;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// A machine with its defect, and the calls that build its scope. No two calls set the same thing.
#[derive(Clone, Debug)]
struct Drawn {
    tables: Vec<Vec<Row>>,
    /// The phase that the last node must not reach.
    forbidden: u8,
    calls: Vec<Call>,
}

impl Drawn {
    /// Adds `call`, in place of one that sets the same thing.
    fn with(mut self, call: Call) -> Drawn {
        self.calls.retain(|other| other.setting() != call.setting());
        self.calls.push(call);
        self
    }

    fn without(mut self, is_unwanted: fn(&Call) -> bool) -> Drawn {
        self.calls.retain(|call| !is_unwanted(call));
        self
    }

    fn has(&self, is_wanted: fn(&Call) -> bool) -> bool {
        self.calls.iter().any(is_wanted)
    }

    /// The machine. It uses choices, the clock and connections if the scope has them.
    fn machine(&self) -> Case {
        let flags = self.calls.iter().filter_map(|call| match call {
            Call::Choices => Some(Flag::Choices),
            Call::Clock { .. } => Some(Flag::Clock),
            Call::Connections(_) => Some(Flag::Connections),
            _ => None,
        });

        Case {
            tables: self.tables.clone(),
            net: Net::Monotone,
            paces: [Pace::Budget; 2],
            budgets: Budgets::default(),
            flags: flags.collect(),
            forbidden: self.forbidden,
        }
    }
}

/// Draws a machine, and a scope with this many calls besides those that nearly every scope needs.
fn drawn(calls: Range<usize>) -> impl Strategy<Value = Drawn> {
    (tables(), 1..PHASES, vec(methods::calls(), calls)).prop_map(|(tables, forbidden, calls)| {
        let usual = vec![Call::Config, Call::Ghost, Call::NoOtherTimers, Call::Requests(1)];
        calls.into_iter().fold(Drawn { tables, forbidden, calls: usual }, Drawn::with)
    })
}

fn search_up_to<M>(states: u64, model: &M) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Send + Sync + 'static,
{
    let limits = Limits { states: Some(states), ..Limits::default() };
    search(model, &Options { limits, ..Options::single() })
}

/// The result of `check`, or the message with which the harness refuses its scope.
fn unless_refused<T>(check: impl FnOnce() -> T) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(check)).map_err(|panic| match panic.downcast::<String>() {
        Ok(message) => *message,
        Err(panic) => panic.downcast_ref::<&str>().map_or_default(|message| (*message).to_owned()),
    })
}

/// Fails unless the law has said something about a tenth of its inputs.
fn assert_often_decided(is_decided: &[bool]) {
    let decided = is_decided.iter().filter(|is_decided| **is_decided).count();
    println!("the law decides {decided} of {} inputs", is_decided.len());
    assert!(decided * 10 >= is_decided.len(), "the law decides fewer than a tenth of its inputs");
}
