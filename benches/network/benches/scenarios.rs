//! Each policy under overload and faults, through the real tower layer and its `Dispatcher`, in simulated time.

use plotters::prelude::*;
use quorate_core::balance::{Config, Policy};
use quorate_traffic::{Results, Scenario, scenarios::ALL, simulate};
use std::{error::Error, path::Path};

const POLICIES: [(&str, Policy); 5] = [
    ("adaptive", Policy::ADAPTIVE),
    ("least-requests", Policy::LeastRequests),
    ("two-choices", Policy::TwoChoices),
    ("peak-ewma", Policy::PeakEwma { decay_ms: 10_000 }),
    ("round-robin", Policy::RoundRobin),
];

/// The bench `overload` of the proxy has the same default, and so the same requests.
const SEED: u64 = 0;

type Row = [Results; POLICIES.len()];

fn row(scenario: Scenario) -> Row {
    POLICIES
        .map(|(_, policy)| simulate(&scenario, Config { policy, ..Config::without_panic() }, SEED).results)
}

fn cell(results: &Results) -> String {
    match results.failed {
        0 => format!("{:.0}", results.p99_ms()),
        _ => format!("{:.0} ({:.1} %)", results.p99_ms(), results.failed_percent()),
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    // `cargo test` runs a bench without this flag, and must not rewrite the committed plot.
    if !std::env::args().any(|argument| argument == "--bench") {
        return Ok(());
    }
    summary(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/scenarios.svg"))
}

/// Prints the table, and draws it into `file`.
fn summary(file: &Path) -> Result<(), Box<dyn Error>> {
    println!(
        "\nThe p99 latency in milliseconds under overload and faults, with the share of failed requests:\n"
    );
    println!("| scenario | {} |", POLICIES.map(|(name, _)| name).join(" | "));
    println!("|---|{}", "--:|".repeat(POLICIES.len()));

    let rows = ALL.map(row);
    for (scenario, row) in ALL.iter().zip(&rows) {
        println!("| {} | {} |", scenario.name, row.each_ref().map(cell).join(" | "));
    }
    draw(&rows, file)
}

fn draw(rows: &[Row], file: &Path) -> Result<(), Box<dyn Error>> {
    let root = SVGBackend::new(file, (900, 620)).into_drawing_area();
    root.fill(&WHITE)?;
    let top = rows.len() as i32 - 1;
    let mut chart = ChartBuilder::on(&root)
        .caption("p99 latency by policy, under overload and faults", ("sans-serif", 20))
        .margin(16)
        .x_label_area_size(44)
        .y_label_area_size(250)
        .build_cartesian_2d((100.0..30_000.0).log_scale(), -1..top + 1)?;

    let name = |y: &i32| ALL.get((top - y) as usize).map_or("", |scenario| scenario.name).to_owned();
    chart
        .configure_mesh()
        .y_labels(rows.len() + 2)
        .y_label_formatter(&name)
        .x_label_formatter(&|ms| format!("{ms:.0}"))
        .x_desc("p99 (ms)")
        .draw()?;

    for (index, (name, _)) in POLICIES.iter().enumerate() {
        let style = Palette99::pick(index).filled();
        // Each policy has its own height within a row, so that equal results stay visible.
        let dot = |(number, row): (i32, &Row)| {
            EmptyElement::at((row[index].p99_ms(), top - number))
                + Circle::new((0, 5 * index as i32 - 10), 4, style)
        };
        chart.draw_series((0..).zip(rows).map(dot))?.label(*name).legend(move |at| Circle::new(at, 4, style));
    }

    let mut legend = chart.configure_series_labels();
    legend.position(SeriesLabelPosition::LowerRight).background_style(WHITE).border_style(BLACK).draw()?;
    Ok(root.present()?)
}
