//! Logs as programs write them.

use super::*;
use tracing::subscriber::with_default;
use tracing::{info, info_span};

/// A model with one state and one action, which has this `Debug` text.
#[derive(Clone, PartialEq)]
struct Only(&'static str);

impl std::fmt::Debug for Only {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.0)
    }
}

impl Model for Only {
    type State = u8;
    type Action = Only;

    fn init_states(&self) -> Vec<u8> {
        vec![7]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<Only>) {
        actions.push(self.clone());
    }

    fn next_state(&self, state: &u8, _: Only) -> Option<u8> {
        Some(*state)
    }
}

impl Spec for Only {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("renew")]
    }

    fn kind(&self, _: &Only) -> Kind {
        Kind("renew")
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

/// Expects that the log of `program(1)` is accepted and that of `program(0)` rejected, in each layout of `tracing`.
#[track_caller]
fn assert_compared(validator: &Validator, program: fn(u8)) {
    for is_flat in [false, true] {
        let log = |value| {
            let file = tempfile::NamedTempFile::new().unwrap();
            let subscriber = tracing_subscriber::fmt().json().flatten_event(is_flat);
            with_default(subscriber.with_writer(file.reopen().unwrap()).finish(), || program(value));
            std::fs::read_to_string(file).unwrap()
        };
        accepted(validator, &[&[&log(1)]]);
        rejected(validator, &[&[&log(0)]]);
    }
}

#[test]
fn the_innermost_span_supplies_a_field() {
    assert_compared(&mutex(), |client| {
        // `#[instrument]` opens such spans. Their `state` and `action` are arguments, not observations.
        let _outer = info_span!("serve", client = 2, state = "early", action = "Tick").entered();
        info!(action = "Lock", client = 1);

        let _middle = info_span!("release", client).entered();
        let _inner = info_span!("store").entered();
        info!("releasing");
        info!(action = "Unlock");
    });
}

#[test]
fn actions_and_states_are_compared_by_their_debug_text() {
    assert_compared(&mutex(), |client| {
        for action in [Action::Tick, Action::Lock { client: 1 }, Action::Unlock { client }] {
            info!(?action);
        }
    });
    assert_compared(
        &mutex(),
        |ticks| info!(action = "Tick", state = ?State { holder: None, ticks: ticks.into() }),
    );
}

#[test]
fn a_field_may_have_a_name_that_tracing_uses() {
    let validator = Validator::new(Only("Renew { target: 1, level: 1, name: 1, message: 1, span: 1 }"));
    assert_compared(&validator, |target| info!(action = "renew", target));
    assert_compared(&validator, |level| info!(action = "renew", level));
    assert_compared(&validator, |span| info!(action = "renew", span));
    assert_compared(&validator, |name| info_span!("serve", name).in_scope(|| info!(action = "renew")));
    assert_compared(&validator, |message| info!(action = "renew", action.message = message, "renewed"));
}

#[test]
fn nested_and_clashing_fields_are_compared() {
    // The event fits if `#` is 1.
    let cases = [
        ("Renew(Who { client: 1 })", r#"{"action": "renew", "client": #}"#),
        ("Renew(Who { client: 1 })", r#"{"action": {"Renew": {"client": #}}}"#),
        ("Renew(5, Some(Who { client: 1 }))", r#"{"action": "Renew", "arg0": 5, "client": #}"#),
        ("Renew(5, 1)", r#"{"action": {"Renew": [5, #]}}"#),
        ("Renew { ttl: 1.5s }", r#"{"action": "Renew { ttl: #.5s }"}"#),
        ("Renew { state: 1 }", r#"{"action": "renew", "state": #}"#),
        ("Renew { state: 1 }", r#"{"action": "renew", "action.state": #, "state": 7}"#),
        ("Renew { send: 1 }", r#"{"action": "renew", "action.send": #, "send": "m"}"#),
        ("Renew { action: 1 }", r#"{"action": "renew", "action.action": #}"#),
    ];

    for (action, event) in cases {
        let validator = Validator::new(Only(action));
        assert_eq!(accepted(&validator, &[&[&event.replace('#', "1")]]).caveats, [""; 0], "{event}");
        rejected(&validator, &[&[&event.replace('#', "2")]]);
    }
}

#[test]
fn nested_fields_that_are_not_compared_are_named() {
    let cases = [
        ("Renew(Who { client: 1, key: 2 })", r#""client": 1"#, "renew.arg0.key in 1 event."),
        ("Renew { by: Who { client: 1, key: 2 } }", r#""by": {"key": 2}"#, ": renew.by.client in 1 event."),
        ("Renew(Who { client: 1 }, Who { client: 2 })", r#""client": 2"#, "not evaluated: renew.client ("),
    ];

    for (action, fields, expected) in cases {
        let event = format!(r#"{{"action": "renew", {fields}}}"#);
        let validator = Validator::new(Only(action)).extra_fields(["client"]);
        assert_named(&accepted(&validator, &[&[&event]]), expected);
    }
}
