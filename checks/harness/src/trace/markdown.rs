//! Writes a trace as Markdown. Text from the trace is escaped, so that it renders as text.

use super::diff::step_changes;
use super::format::{Delivery, Harness, Trace};
use super::lasso::{ending, loop_heading};
use super::plain::PlainRun;
use super::states::WHOLE;
use crate::escape::visible;
use quorate_spec::words::plural;
use std::fmt::Write;

/// The run as Markdown, without the variables `hide`.
pub(crate) fn markdown(trace: &Trace, hide: &[String]) -> String {
    let mut out = String::new();
    let Some(harness) = &trace.harness else {
        return of_another_tool(trace, hide);
    };
    let check = &harness.check;
    let _ = writeln!(out, "# {}\n", escaped(heading(&trace.description)));
    let about = [&check.protocol, &check.model, &check.kind, &check.scope].map(|text| escaped(text));
    let _ = writeln!(out, "{}\n", about.join(" · "));
    if !harness.actors.is_empty() {
        let _ = writeln!(out, "```mermaid\n{}```\n", mermaid(harness));
    }
    if harness.steps.len() > WHOLE {
        let _ = writeln!(out, "{} steps; too many to list.", harness.steps.len() - 1);
        return out;
    }
    let mut before = trace.states.get(0);
    for (index, (step, state)) in harness.steps.iter().zip(trace.states.iter()).enumerate().skip(1) {
        let violated =
            harness.properties.iter().filter(|row| row.values.as_bytes().get(index) == Some(&b'F'));
        let violated: Vec<String> = violated.map(|row| format!("**{} fails**", escaped(&row.name))).collect();
        if let Some(heading) = loop_heading(trace, index) {
            let _ = writeln!(out, "\n**{heading}**\n");
        }
        let _ = writeln!(out, "{index}. {} {}", escaped(&harness.caption(step)), violated.join(" "));
        for change in before.iter().flat_map(|before| step_changes(before, &state, hide)) {
            let _ = writeln!(out, "{}- {}", indent(index), code(&change.to_string()));
        }
        before = Some(state);
    }
    for line in ending(trace) {
        let _ = writeln!(out, "\n{}", escaped(&line));
    }
    if !check.replay.is_empty() {
        let _ = writeln!(out, "\nReplay: {}", code(&check.replay.join(" ")));
    }
    out
}

fn of_another_tool(trace: &Trace, hide: &[String]) -> String {
    let run = PlainRun::of(trace, hide);
    let listed = || run.steps.iter().enumerate().take(WHOLE + 1);
    let mut out =
        format!("# {}\n\n{}.\n\n", escaped(heading(&trace.source)), plural(run.steps.len(), "state"));
    if let Some(last) = run.lanes.len().checked_sub(1) {
        out.push_str("```mermaid\nsequenceDiagram\n");
        for (lane, name) in run.lanes.iter().enumerate() {
            let _ = writeln!(out, "  participant p{lane} as {}", plain(name));
        }
        let mut end = "";
        for (index, step) in listed().skip(1) {
            if loop_heading(trace, index).is_some() {
                out.push_str("  loop forever\n");
                end = "  end\n";
            }
            let over = step.lane.map_or_else(|| format!("p0,p{last}"), |lane| format!("p{lane}"));
            let _ = writeln!(out, "  Note over {over}: {index}. {}", plain(&step.label));
        }
        let _ = writeln!(out, "{end}```\n");
    }
    for (index, step) in listed() {
        if let Some(heading) = loop_heading(trace, index) {
            let _ = writeln!(out, "\n**{heading}**\n");
        }
        let _ = writeln!(out, "{index}. {}", escaped(&run.title(step)));
        for change in &step.changes {
            let _ = writeln!(out, "{}- {}", indent(index), code(change));
        }
    }
    if run.steps.len() > WHOLE + 1 {
        let _ = writeln!(out, "\nnot shown: {}", plural(run.steps.len() - WHOLE - 1, "later step"));
    }
    for line in &run.ending {
        let _ = writeln!(out, "\n{line}");
    }
    out
}

/// The indentation of a list inside the item numbered `index`.
fn indent(index: usize) -> String {
    " ".repeat(format!("{index}. ").len())
}

/// `text` on one line, with a backslash before each character that could begin markup.
fn escaped(text: &str) -> String {
    let mut out = String::new();
    for c in one_line(text).chars() {
        let begins_list = "-+.)".contains(c) && out.bytes().all(|byte| byte.is_ascii_digit());
        if begins_list || "\\`*_<>[]|&~#$".contains(c) {
            out.push('\\');
        }
        out.push(c);
    }
    out
}

/// `text` as a code span, between more backticks than it has in a row.
fn code(text: &str) -> String {
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let (fence, pad) = ("`".repeat(longest + 1), if longest > 0 { " " } else { "" });
    format!("{fence}{pad}{}{pad}{fence}", one_line(text))
}

/// The messages and faults as a sequence diagram.
fn mermaid(harness: &Harness) -> String {
    let mut out = String::from("sequenceDiagram\n");
    for lane in &harness.actors {
        let _ = writeln!(out, "  participant {} as {}", participant(&lane.id), plain(&lane.name));
    }
    for (index, step) in harness.steps.iter().enumerate().skip(1) {
        let received = step.recv.iter().chain(&step.drops);
        for id in received {
            let Some(message) = harness.messages.iter().find(|message| message.id == *id) else { continue };
            let (src, dst) = (participant(&message.src), participant(&message.dst));
            let (arrow, note) = match message.fate {
                Delivery::Dropped => ("--x", " (lost)"),
                Delivery::Duplicated => ("->>", " (again)"),
                Delivery::Delivered | Delivery::InFlight => ("->>", ""),
            };
            let _ = writeln!(out, "  {src}{arrow}{dst}: {index}. {}{note}", plain(&message.label));
        }
        if let (Some(actor), None) = (&step.actor, &step.recv) {
            let _ = writeln!(out, "  Note over {}: {index}. {}", participant(actor), plain(&step.label));
        }
    }
    out
}

/// Replaces the characters that are special in Mermaid.
fn plain(text: &str) -> String {
    one_line(text).replace([';', '#'], " ").replace('&', "#38;").replace('<', "#60;").replace('>', "#62;")
}

fn participant(id: &str) -> String {
    let word: String = id.chars().map(|c| if c.is_alphanumeric() { c } else { '_' }).collect();
    if word.is_empty() { "_".to_owned() } else { word }
}

fn heading(text: &str) -> &str {
    if text.is_empty() { "A run" } else { text }
}

/// Collapses `text` to one line, and escapes control characters.
pub(super) fn one_line(text: &str) -> String {
    visible(&text.split_whitespace().collect::<Vec<_>>().join(" ")).into_owned()
}

#[cfg(test)]
mod tests {
    #[test]
    fn mermaid_text_keeps_colons_and_drops_special_characters() {
        assert_eq!(super::plain("Grant { epoch: 1 };#"), "Grant { epoch: 1 }  ");
    }
}
