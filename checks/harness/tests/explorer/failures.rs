//! Every kind of failure gets the same report: the reason, the steps, their logs, and the place of a panic.

use super::steps::{Order, SECOND, failure, shop, source, timed};
use quorate::check::{Check, Context};
use quorate::judge::Conclusion;
use quorate::prelude::*;
use quorate::proptest::strategy::Just;
use quorate::trace::Trace;
use quorate::world::timed::Plan;
use tracing::{Span, field, info, info_span};

fn vote(term: u8) -> Order {
    Order::Vote { term, granted: false }
}

#[test]
fn a_panic_under_proptest_is_reported_as_in_a_search() {
    let orders = || vec![vote(1), Order::Unwrap];
    let fixed = || ProptestCheck::new("shop", "fixed", shop(1, orders()), Form::debug());
    let drawn = ProptestCheck::drawn("shop", "drawn", Just(orders()), |it| shop(1, it), Form::debug());

    for check in [fixed(), fixed().violated("few"), drawn] {
        let (message, trace) = failure(|| quorate::test::check(check));
        assert!(message.contains("no-panic") && !message.contains("unreached"), "{message}");
        assert!(message.contains(&format!("the request Unwrap: panics at {}", steps_file())), "{message}");
        assert!(message.contains("last words"), "{message}");

        let harness = trace.harness.unwrap();
        assert!(source(&harness, &harness.extra["panic"]).ends_with("checked_sub(9).unwrap();"));
    }

    let outcome = Check::from(fixed()).run(&Context { traces: None, ..Context::default() }, "shop");
    let result = &outcome.results[0];
    assert_eq!((result.property.as_str(), &result.conclusion), ("no-panic", &Conclusion::Violated));
}

fn steps_file() -> String {
    file!().replace("failures.rs", "steps.rs")
}

#[test]
fn a_timed_run_lists_its_last_steps_with_their_times_and_logs() {
    let mut plan = Plan::new(0, 10 * SECOND);
    for term in 1..=4 {
        plan.request(u32::from(term) * SECOND, NodeId(0), vote(term));
    }

    let (message, _) = failure(|| quorate::test::timed_runs(&timed(), [plan]));
    for part in
        ["granted: false }; replies 4 (at 4s)", "an order number=4", &format!("reply {}", steps_file())]
    {
        assert!(message.contains(part), "{part}: {message}");
    }
    assert!(message.lines().count() < 150, "{message}");
}

#[test]
fn a_line_begins_with_the_fields_of_its_spans() {
    let lines = quorate::logs::capture(&mut || {
        for client in 1..=2 {
            let serving = info_span!("serve", client, key = field::Empty).entered();
            Span::current().record("key", "a");
            info_span!("read").in_scope(|| info!("waits"));

            let serving = serving.exit();
            info!(parent: &serving, "ends");
        }
        info!("outside");
    });

    let lines = serde_json::to_value(lines).unwrap();
    assert_eq!(
        Vec::from_iter(lines.as_array().unwrap().iter().map(|line| line["text"].as_str().unwrap())),
        [
            r#"serve{client=1 key="a"}: read: waits"#,
            r#"serve{client=1 key="a"}: ends"#,
            r#"serve{client=2 key="a"}: read: waits"#,
            r#"serve{client=2 key="a"}: ends"#,
            "outside"
        ]
    );
}

/// One step, which has this text as its label, its log, the next state and the reason of a violation.
struct Says(String);

impl Model for Says {
    type State = String;
    type Action = ();

    fn init_states(&self) -> Vec<String> {
        vec![String::new()]
    }

    fn actions(&self, _: &String, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, _: &String, (): ()) -> Option<String> {
        info!("{}", self.0);
        Some(self.0.clone())
    }

    fn format_action(&self, (): &()) -> String {
        self.0.clone()
    }
}

impl Spec for Says {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("say")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("say")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always(
            "silent",
            "nothing is said",
            |_, said| if said.is_empty() { Ok(()) } else { Err(said.clone()) },
        );
    }
}

/// The reports of a search, of a registered search, of proptest, and of a regression test.
fn reports(text: &str) -> [(String, Trace); 4] {
    let model = || Says(text.to_owned());
    [
        failure(|| quorate::test::complete(model())),
        failure(|| quorate::test::check(Search::new("says", "search", model(), Form::debug()))),
        failure(|| quorate::test::check(ProptestCheck::new("says", "proptest", model(), Form::debug()))),
        failure(|| quorate::test::replay_or_search(&model(), "silent", 0, &[("()", 0)])),
    ]
}

#[test]
fn control_characters_are_visible_in_every_report() {
    for (message, _) in reports("a\x1b[2Kb\u{202e}c") {
        assert!(!message.contains(['\x1b', '\u{202e}']), "{message:?}");
        assert!(message.contains(r"a\u{1b}[2Kb\u{202e}c"), "{message}");
    }
}

#[test]
fn a_long_value_is_abridged_in_the_terminal_and_whole_in_the_trace() {
    let value = "x".repeat(200_000);
    for (message, trace) in reports(&value) {
        assert!(message.len() < 5_000, "{} bytes", message.len());
        assert!(message.contains(" characters omitted) …"), "{message}");
        assert!(trace.to_json().contains(&value));
    }
}
