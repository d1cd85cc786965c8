//! The measurements to make, and their presentation.

use crate::measure::Sample;
use serde_json::{Value, json};

/// Each subject is searched by each engine, on its number of threads.
pub(crate) struct Plan {
    pub(crate) subjects: &'static [&'static str],
    pub(crate) engines: &'static [(&'static str, usize)],
    pub(crate) header: &'static str,
    /// The cells of a row, from the medians of the engines.
    pub(crate) cells: fn(&[Sample]) -> String,
}

/// The comparison with stateright, on node code and then on two models. Each size takes stateright 1 to 50 seconds.
pub(crate) const RACE: Plan = Plan {
    subjects: &[
        "paxos-3-3-repeating",
        "paxos-5-2-once",
        "paxos-5-2-fifo",
        "2pc-8-3-repeating",
        "2pc-8-3-once",
        "2pc-8-3-fifo",
        "abd-3-2-repeating",
        "abd-3-3-once",
        "abd-3-3-fifo",
        "2pc-8",
        "paxos-3",
    ],
    engines: &[("stateright", 1), ("quorate", 1), ("stateright", 2), ("quorate", 2)],
    header: "| search | states | MB | seconds, one thread | speed-up | seconds, two threads | speed-up |\n\
             |---|--:|--:|--:|--:|--:|--:|",
    cells: |samples| {
        let [theirs, ours] = [samples[0], samples[1]];
        let mut cells = vec![
            format!("{} / {}", theirs.states, ours.states),
            format!("{:.0} / {:.0}", theirs.memory / 1e6, ours.memory / 1e6),
        ];
        for [theirs, ours] in samples.as_chunks().0 {
            let speed_up = theirs.wall / ours.wall;
            let decimals = if speed_up < 1.0 { 2 } else { 1 };
            cells.push(format!("{:.1} / {:.2} | {speed_up:.decimals$}×", theirs.wall, ours.wall));
        }
        cells.join(" | ")
    },
};

/// The same comparison for a search that keeps its dead messages, as it must if the local graph is too large.
pub(crate) const UNREDUCED: Plan = Plan {
    subjects: &["paxos-3-3-once", "2pc-7-3-once", "abd-3-3-fifo"],
    engines: &[("stateright", 1), ("quorate-unreduced", 1), ("stateright", 2), ("quorate-unreduced", 2)],
    ..RACE
};

/// The comparison of a search for liveness with a search for safety.
pub(crate) const LIVENESS: Plan = Plan {
    subjects: &["2pc-8", "2pc-8-u64", "paxos-3"],
    engines: &[("quorate", 1), ("quorate-liveness", 1)],
    header: "| model | CPU time | memory |\n|---|--:|--:|",
    cells: |samples| {
        format!("{:.2}× | {:.2}×", samples[1].cpu / samples[0].cpu, samples[1].memory / samples[0].memory)
    },
};

/// The median of each figure in the runs of one engine.
pub(crate) fn median(samples: &[Sample]) -> Sample {
    let states = samples[0].states;
    assert!(
        samples.iter().all(|one| one.states == states),
        "the state count differs between runs of one engine"
    );

    let of = |figure: fn(&Sample) -> f64| {
        let mut values: Vec<f64> = samples.iter().map(figure).collect();
        values.sort_by(f64::total_cmp);
        values[values.len() / 2]
    };
    Sample { states, cpu: of(|one| one.cpu), wall: of(|one| one.wall), memory: of(|one| one.memory) }
}

pub(crate) fn json(subject: &str, (engine, threads): (&str, usize), median: Sample) -> Value {
    json!({
        "model": subject,
        "engine": engine,
        "threads": threads,
        "unique_states": median.states,
        "cpu_seconds": median.cpu,
        "wall_seconds": median.wall,
        "peak_bytes": median.memory,
    })
}
