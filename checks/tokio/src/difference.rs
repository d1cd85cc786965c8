//! Explains a replay that differs from the first run.

use crate::history::Entry;
use crate::instance::Outcome;
use crate::program::Program;
use crate::system;
use quorate::machine::NodeId;
use std::fmt::Debug;

const SELECT: &str =
    "tokio's `select!` or `watch`: build with `RUSTFLAGS=\"--cfg tokio_unstable\"`, or write `biased;`";
const SYSTEM: &str = "the order of a `HashMap`, `rand` or `std::time`: put `quorate_tokio::intercept_system!();` \
                      into the test program, or use `BTreeMap`, a seeded generator and `tokio::time`";
const PROCESS: &str = "a static, state shared through the `Program`, a task id, an address, foldhash, `futures::select!`, \
                       `spawn_blocking`, a thread or real I/O: keep it out of the checked code";

/// Panics unless `outcome` repeats `entry`, which is the node's step number `index` since its start.
pub(crate) fn assert_repeats<P: Program>(id: NodeId, index: usize, entry: &Entry<P>, outcome: &Outcome<P>) {
    let difference = match outcome {
        Ok(outputs) if *outputs == entry.outputs => return,
        Ok(outputs) => first_difference(&entry.outputs, outputs),
        Err(panic) => format!("only the replay panics, at {panic}"),
    };

    let mut sources = Vec::new();
    if !cfg!(tokio_unstable) {
        sources.push(SELECT);
    }
    if !system::is_intercepted() {
        sources.push(SYSTEM);
    }
    sources.push(PROCESS);

    panic!(
        "the program is not deterministic: a replay of node {id} differs at its step {index}, {:?}: {difference}. \
         The likely source is {}",
        entry.input,
        sources.join(". Otherwise it is ")
    );
}

fn first_difference<T: PartialEq + Debug>(first: &[T], replayed: &[T]) -> String {
    let index = first.iter().zip(replayed).take_while(|(one, other)| one == other).count();
    let show =
        |outputs: &[T]| outputs.get(index).map_or("nothing".to_owned(), |output| format!("{output:?}"));
    format!("expected {}, got {}", show(first), show(replayed))
}
