//! The measurements to make, and their presentation.

use crate::measure::{Engine, Sample, Subject};
use serde_json::{Value, json};
use std::fmt::Write;

/// Each model to measure, with the engines and thread counts to use. The first engine of a model is the
/// baseline for its ratios.
pub(crate) type Plan = &'static [(Subject, &'static [(Engine, usize)])];

/// The comparison of a search for liveness with a search for safety.
pub(crate) const LIVENESS: Plan = &[
    (Subject::Rich8, WITH_LIVENESS),
    (Subject::Packed8, WITH_LIVENESS),
    (Subject::Register3, WITH_LIVENESS),
];

const WITH_LIVENESS: &[(Engine, usize)] = &[(Engine::Quorate, 1), (Engine::Liveness, 1)];

/// The comparison with stateright.
pub(crate) const PLAN: Plan = &[
    (
        Subject::Rich8,
        &[
            (Engine::Stateright, 1),
            (Engine::Quorate, 1),
            (Engine::Typed, 1),
            (Engine::Encoded, 1),
            (Engine::Audit, 1),
            (Engine::Orbits, 1),
        ],
    ),
    (
        Subject::Packed8,
        &[(Engine::Stateright, 1), (Engine::Quorate, 1), (Engine::Typed, 1), (Engine::Exact, 1)],
    ),
    (
        Subject::Register3,
        &[
            (Engine::Stateright, 1),
            (Engine::Quorate, 1),
            (Engine::Typed, 1),
            (Engine::Encoded, 1),
            (Engine::Audit, 1),
        ],
    ),
    (Subject::Rich9, &[(Engine::Quorate, 1), (Engine::Quorate, 2)]),
    (Subject::Packed9, &[(Engine::Exact, 1), (Engine::Exact, 2)]),
];

/// The median measurements of all engines on one model.
pub(crate) struct Row {
    subject: Subject,
    cells: Vec<(Engine, usize, Sample)>,
}

impl Row {
    /// The medians of these samples.
    pub(crate) fn new(subject: Subject, engines: &[(Engine, usize)], samples: &[Vec<Sample>]) -> Self {
        let cells = engines.iter().zip(samples).map(|((engine, threads), list)| {
            let states = list[0].states;
            assert!(
                list.iter().all(|one| one.states == states),
                "the state count differs between runs of one engine"
            );
            let of = |part: fn(&Sample) -> f64| median(list.iter().map(part).collect());
            let median =
                Sample { states, cpu: of(|s| s.cpu), wall: of(|s| s.wall), memory: of(|s| s.memory) };
            (*engine, *threads, median)
        });
        Row { subject, cells: cells.collect() }
    }
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// The table, as Markdown.
pub(crate) fn text(rows: &[Row]) -> String {
    let mut text = String::from(
        "| model | engine | threads | states | states / CPU s | CPU speed-up | wall s | wall speed-up | bytes / state | memory |\n\
         |---|---|---:|---:|---:|---:|---:|---:|---:|---:|\n",
    );
    for row in rows {
        let first = &row.cells[0].2;
        for (engine, threads, cell) in &row.cells {
            let states = cell.states as f64;
            writeln!(
                text,
                "| {} | {} | {threads} | {} | {:.0} k | {:.2}× | {:.2} | {:.2}× | {:.0} | {:.2}× |",
                row.subject.name(),
                engine.name(),
                cell.states,
                states / cell.cpu / 1e3,
                first.cpu / cell.cpu,
                cell.wall,
                first.wall / cell.wall,
                cell.memory / states,
                cell.memory / first.memory,
            )
            .expect("expected writing to a string not to fail");
        }
    }
    text
}

/// The table's numbers, as JSON.
pub(crate) fn json(rows: &[Row]) -> String {
    let cells = rows.iter().flat_map(|row| {
        row.cells.iter().map(|(engine, threads, cell)| {
            json!({
                "model": row.subject.name(),
                "engine": engine.name(),
                "threads": threads,
                "unique_states": cell.states,
                "cpu_seconds": cell.cpu,
                "wall_seconds": cell.wall,
                "peak_bytes": cell.memory,
            })
        })
    });
    let all = json!({ "rounds": crate::ROUNDS, "medians": Value::Array(cells.collect()) });
    format!("{all:#}\n")
}
