//! Exports a trace as a self-contained HTML page.

use crate::registry::Registry;
use crate::trace::export::to_rust;
use crate::trace::sorting::inserted;
use crate::trace::{DEFECT, Delivery, EXCERPTS, Harness, INCIDENTS, PANIC, Trace, excerpts};
use base64::prelude::{BASE64_STANDARD, Engine};
use flate2::Compression;
use flate2::write::GzEncoder;
use std::io::Write;

/// The explorer's HTML page, without a trace.
pub const PAGE: &str = include_str!("../../assets/board.html");

/// The default size limit of an exported page. A trace that does not fit loses its oldest steps, and the page
/// says so.
pub const MAX_PAGE_BYTES: usize = 20 << 20;

/// A trace whose JSON is longer than this many bytes is compressed.
const PLAIN: usize = 2 << 20;

/// The element of the page that holds the trace.
const TRACE_ELEMENT: &str = r#"<script type="application/json" id="trace"></script>"#;

/// Adds the Rust test that replays the trace, because an exported page has no server to generate it. The trace stays
/// unchanged if no test can be generated.
pub fn with_test(registry: &Registry, trace: &Trace) -> Trace {
    let mut whole = trace.clone();
    if let Some(harness) = &mut whole.harness
        && let Ok(test) =
            registry.model_of(&harness.check).map_or_else(|| to_rust(trace, None), |live| live.to_rust(trace))
    {
        harness.extra.insert("rust_test".to_owned(), test.into());
    }
    whole
}

/// Embeds `trace` in the page, giving one file that works offline. `max_bytes` limits its size.
///
/// The page has the source that the trace quotes, unless the environment variable `QUORATE_NO_SOURCE` is 1.
pub fn page(trace: &Trace, max_bytes: usize) -> String {
    let trace = &*excerpts::for_writing(trace);
    let whole = with(&trace.to_json(), "");
    if whole.len() <= max_bytes {
        return whole;
    }
    let steps = trace.states.len() - 1;
    let mut keep = steps / 2;
    loop {
        let left_out = steps - keep;
        let notice = format!(
            "The full trace of {steps} steps is too large for one page: steps 1 to {left_out} are left out, and step 0 here is the original step {left_out}."
        );
        let short = with(&tail(trace, left_out).to_json(), &notice);
        if short.len() <= max_bytes || keep <= 1 {
            return short;
        }
        keep /= 2;
    }
}

fn with(json: &str, notice: &str) -> String {
    let (encoding, body) = if json.len() > PLAIN {
        (r#" data-encoding="gzip+base64""#, BASE64_STANDARD.encode(gzip(json)))
    } else {
        ("", json.replace('<', "\\u003c"))
    };
    let notice = if notice.is_empty() { String::new() } else { format!(r#" data-notice="{notice}""#) };
    let element = format!(r#"<script type="application/json" id="trace"{encoding}{notice}>{body}</script>"#);
    // The exported page has no server to connect to.
    PAGE.replacen("connect-src 'self'", "connect-src 'none'", 1).replacen(TRACE_ELEMENT, &element, 1)
}

fn gzip(text: &str) -> Vec<u8> {
    let mut writer = GzEncoder::new(Vec::new(), Compression::best());
    // Writing to memory does not fail.
    writer.write_all(text.as_bytes()).and_then(|()| writer.finish()).unwrap_or_default()
}

/// The suffix of `trace` that starts at state `from`, as a separate trace.
fn tail(trace: &Trace, from: usize) -> Trace {
    let mut short = Trace { states: trace.states.iter().skip(from).collect(), ..trace.clone() };
    short.loop_start = trace.loop_start.and_then(|start| start.checked_sub(from));
    let Some(harness) = &mut short.harness else { return short };
    // Destructure every field, so that adding one is a compile error until its step numbers are handled here.
    let Harness {
        schema: _,
        check,
        actors: _,
        messages,
        steps,
        properties,
        alternatives,
        annotations,
        ops,
        spans,
        expected,
        evidence,
        extra,
    } = harness;
    check.at = check.at.and_then(|at| at.checked_sub(from));
    messages.retain(|message| match message.fate {
        Delivery::InFlight => true,
        _ => message.recv.is_none_or(|recv| recv > from),
    });
    for message in messages.iter_mut() {
        message.sent = message.sent.saturating_sub(from);
        message.recv = message.recv.and_then(|recv| recv.checked_sub(from));
    }
    steps.drain(..from);
    let known: Vec<String> = messages.iter().map(|message| message.id.clone()).collect();
    for (index, step) in steps.iter_mut().enumerate() {
        step.causes = step.causes.iter().filter_map(|cause| cause.checked_sub(from)).collect();
        step.sends.retain(|id| known.contains(id));
        step.drops.retain(|id| known.contains(id));
        step.recv = step.recv.take().filter(|id| known.contains(id));
        if index == 0 {
            (step.kind, step.actor) = ("init".to_owned(), None);
        }
    }
    for row in properties {
        row.values = row.values.chars().skip(from).collect();
        let whys = std::mem::take(&mut row.why).into_iter();
        row.why = inserted(whys.filter_map(|(at, why)| Some((at.checked_sub(from)?, why))));
    }
    if !alternatives.is_empty() {
        alternatives.drain(..from);
    }
    annotations.retain(|note| note.at >= from);
    annotations.iter_mut().for_each(|note| note.at -= from);
    ops.retain(|op| op.ret.is_none_or(|ret| ret > from));
    for op in ops {
        op.call = op.call.saturating_sub(from);
        op.ret = op.ret.map(|ret| ret - from);
        op.point = op.point.and_then(|point| point.checked_sub(from));
    }
    spans.retain(|span| span.to.is_none_or(|to| to > from));
    for span in spans {
        span.from = span.from.saturating_sub(from);
        span.to = span.to.map(|to| to - from);
    }
    if !expected.is_empty() {
        expected.drain(..from);
    }
    evidence.iter_mut().for_each(|one| one.since = one.since.saturating_sub(from));
    // Remove unknown JSON fields: they may contain step numbers, which cannot be renumbered here.
    extra.retain(|key, _| [DEFECT, EXCERPTS, INCIDENTS, PANIC].contains(&key.as_str()));
    short
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_has_one_trace_element_and_one_connect_policy() {
        assert_eq!(PAGE.matches(TRACE_ELEMENT).count(), 1);
        assert_eq!(PAGE.matches("connect-src 'self'").count(), 1);
        assert!(PAGE.contains("default-src 'none'"));
    }

    #[test]
    fn trace_text_cannot_close_its_script_element() {
        let text = r##"{"#meta":{"description":"</script><script>alert(1)</script>"},"states":[{"x":1}]}"##;
        let page = page(&Trace::from_json(text).unwrap(), MAX_PAGE_BYTES);
        assert!(page.contains("\\u003c/script>\\u003cscript>alert(1)"));
        assert!(!page.contains("<script>alert"));
        assert!(page.contains("connect-src 'none'") && !page.contains("connect-src 'self'"));
    }

    #[test]
    fn reasons_are_renumbered_when_a_trace_is_truncated() {
        use crate::engine::{Options, search};
        use crate::trace::{CheckInfo, Form, Recorder};
        use quorate_harness_tests::Toy;
        let toy = Toy { durable: false };
        let report = search(&toy, &Options::single());
        let run = report
            .finding("T-S1")
            .and_then(|finding| finding.verdict.run())
            .expect("expected T-S1 to be violated");
        let mut trace = Recorder::new(&toy, Form::serde()).trace(&run.init, &run.steps, CheckInfo::default());
        let rows = &mut trace.harness.as_mut().expect("expected a harness section").properties;
        rows[0].why = [(1, "early".to_owned()), (run.len(), "late".to_owned())].into();
        let short = tail(&trace, 3).harness.expect("expected a harness section").properties.remove(0);
        assert_eq!(short.why, [(run.len() - 3, "late".to_owned())].into());
    }

    #[test]
    fn a_long_trace_is_compressed_and_an_oversized_one_is_truncated_with_a_notice() {
        let states: Vec<String> =
            (0..4000).map(|n| format!(r#"{{"x":"{}"}}"#, n.to_string().repeat(200))).collect();
        let text = format!(r#"{{"vars":["x"],"states":[{}]}}"#, states.join(","));
        let trace = Trace::from_json(&text).unwrap();
        let whole = page(&trace, MAX_PAGE_BYTES);
        assert!(whole.contains("gzip+base64") && whole.len() < text.len());
        let short = page(&trace, PAGE.len() + 10_000);
        assert!(short.len() <= PAGE.len() + 10_000);
        assert!(short.contains("are left out"));
    }
}
