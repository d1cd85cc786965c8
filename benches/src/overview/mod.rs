//! The overview of all benches: a summary in the terminal, and an HTML page that explains each bench and
//! plots it against comparable crates.
//!
//! The figures are criterion's medians, read from its output folder, so the page includes benches from
//! earlier runs.

mod groups;
mod plot;
mod results;

use criterion::Criterion;
use groups::{GROUPS, Group};
use results::Panel;
use std::error::Error;
use std::fmt::Write;
use std::path::Path;
use std::time::Duration;

/// Runs `benches` under criterion. If criterion measured (rather than only tested) them, prints a summary of
/// the groups whose names begin with `subject`, and writes the HTML page.
///
/// `temporary_folder` is `CARGO_TARGET_TMPDIR`, which cargo gives only to the bench itself.
pub fn run(temporary_folder: &str, subject: &str, benches: impl FnOnce(&mut Criterion)) {
    let folder = Path::new(temporary_folder).with_file_name("criterion");
    let mut criterion = Criterion::default()
        .output_directory(&folder)
        .warm_up_time(Duration::from_millis(500))
        .measurement_time(Duration::from_secs(2))
        .nresamples(10_000)
        .configure_from_args();
    benches(&mut criterion);
    criterion.final_summary();
    if is_measuring()
        && folder.exists()
        && let Err(error) = show(subject, &folder)
    {
        eprintln!("the overview in {} was not written: {error}", folder.display());
        std::process::exit(1);
    }
}

/// Whether criterion measures the benches, rather than only tests or lists them.
pub(crate) fn is_measuring() -> bool {
    let has = |flag| std::env::args().any(|argument| argument == flag);
    has("--bench") && !has("--test") && !has("--list")
}

/// What the group `name` counts per second, and what it measures.
pub(crate) fn describe(name: &str) -> Option<(&'static str, &'static str)> {
    let group = GROUPS.into_iter().find(|group| group.name == name)?;
    Some((group.unit?, group.meaning))
}

const HEAD: &str = "<!doctype html><html lang=en><meta charset=utf-8><title>Quorate's benches</title>
<style>body { font: 16px/1.5 system-ui, sans-serif; max-width: 900px; margin: 2em auto } img { max-width: 100% }</style>
<h1>Quorate's benches</h1>
<p>A bar is a median. For a rate per second, longer is better; for a time, shorter is better. Other crates are grey, and
ratios are to the fastest of them. Ratios carry over to other machines better than absolute figures do.
<a href=report/index.html>Criterion's reports</a> have the distributions, and the changes since the previous run.
";

fn show(subject: &str, folder: &Path) -> Result<(), Box<dyn Error>> {
    let panels = results::read(folder)?;
    let mut page = HEAD.to_owned();
    for Group { name: group, meaning, .. } in GROUPS {
        let own: Vec<&Panel> = panels.iter().filter(|panel| panel.group == group).collect();
        writeln!(page, "<h2>{group}</h2>\n<p>{meaning}")?;
        if own.is_empty() {
            writeln!(page, "<p>Not measured yet: <code>cargo bench -- {group}</code>")?;
            continue;
        }
        let name = group.replace('/', "_");
        plot::draw(&folder.join(format!("{name}.svg")), &own)?;
        writeln!(
            page,
            "<p><a href={name}/report/index.html><img src={name}.svg alt=\"The results of {group}\"></a>"
        )?;
        if group.starts_with(subject) {
            println!("\n{meaning}");
            own.iter().for_each(|panel| print!("{panel}"));
        }
    }
    let chosen: Vec<&Panel> =
        panels.iter().filter(|panel| groups::FIRST_PAGE.contains(&panel.title.as_str())).collect();
    plot::draw(&folder.join("peers.svg"), &chosen)?;
    let file = folder.join("index.html");
    std::fs::write(&file, page)?;
    println!("\nAll benches with their plots: {}", file.display());
    Ok(())
}
