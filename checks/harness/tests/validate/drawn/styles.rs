//! Writes an event in each of the ways that the validator reads.

use super::model::{Event, State};
use proptest::prelude::{Strategy, any};
use proptest::sample::select;
use serde_json::{Value, json};

/// Lines that are no events.
const NOISE: [&str; 6] = [
    "",
    "\n",
    "[INFO] ready\n",
    "\x1b[32mINFO\x1b[0m settings: {\"port\": 1}\n",
    "{\"fields\": {\"message\": \"ready\"}}\r\n",
    "{\"fields\": {\"message\": \"busy\", \"workers\": \"many\", \"phase_ms\": 0.5}}\n",
];

#[derive(Clone, Copy, PartialEq, Debug)]
enum Layout {
    Plain,
    Nested,
    Flattened,
}

/// Where the fields of the action are.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Fields {
    Own,
    Prefixed,
    Span,
    OuterSpan,
    DebugText,
    Serde,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Style {
    layout: Layout,
    fields: Fields,
    /// Whether values are written as by `?value`.
    is_debug: bool,
    is_state_whole: bool,
    /// Whether `send` and `receive` are left out where they order nothing.
    is_terse: bool,
    /// Whether an event with all its arguments also has fields that the model does not know.
    has_extra_fields: bool,
    empty_set: &'static str,
    noise: &'static str,
}

pub(super) fn style() -> impl Strategy<Value = Style> {
    let layout = select(&[Layout::Plain, Layout::Nested, Layout::Flattened][..]);
    let fields = select(
        &[Fields::Own, Fields::Prefixed, Fields::Span, Fields::OuterSpan, Fields::DebugText, Fields::Serde][..],
    );
    let noise = select(&NOISE[..]);

    (layout, fields, any::<[bool; 4]>(), select(&["[]", "{}"][..]), noise).prop_map(
        |(layout, fields, [is_debug, is_state_whole, is_terse, has_extra_fields], empty_set, noise)| Style {
            layout,
            fields,
            is_debug,
            is_state_whole,
            is_terse,
            has_extra_fields,
            empty_set,
            noise,
        },
    )
}

/// The entries of an object are kept as text, because a name may occur twice.
fn entry(name: &str, value: impl Into<Value>) -> String {
    format!("{name:?}: {}", value.into())
}

impl Style {
    /// `id` is that of the message which the event sends, and `cause` that of the one which it receives.
    pub(super) fn write(self, event: &Event, id: Value, is_received: bool, cause: Option<Value>) -> String {
        let mut own = Vec::new();
        if !self.is_terse || is_received || (event.action.is_none() && event.state.is_none()) {
            own.push(entry("send", id));
        }
        match cause {
            Some(cause) if self.is_debug => own.push(entry("receive", format!("Some({cause})"))),
            Some(cause) => own.push(entry("receive", cause)),
            None if self.is_terse => {}
            None => own.push(entry("receive", self.value(None::<u8>))),
        }
        if self.has_extra_fields && !event.is_partial {
            own.extend([entry("peer", "n1"), entry("status", "ok")]);
        }

        let mut span = Vec::new();
        self.push_action(event, &mut own, &mut span);
        if let Some(state) = &event.state {
            // A plain `state` next to `Set` would be that action's field.
            self.push_state(state, event.action.is_some_and(|action| action.parts().0 == "Set"), &mut own);
        }

        span.push(entry("name", "serve"));
        let own = own.join(", ");
        let span = span.join(", ");
        let spans = match self.fields {
            Fields::Span => format!(r#", "span": {{{span}}}"#),
            Fields::OuterSpan => {
                format!(r#", "span": {{"name": "inner"}}, "spans": [{{{span}}}, {{"name": "inner"}}]"#)
            }
            _ => String::new(),
        };

        let line = match self.layout {
            Layout::Plain => own,
            Layout::Nested => format!(r#""level": "INFO", "fields": {{{own}}}, "target": "app""#),
            Layout::Flattened => format!(r#""timestamp": "now", "level": "INFO", {own}, "target": "app""#),
        };
        format!("{}{{{line}{spans}}}\n", self.noise)
    }

    fn value(self, value: impl std::fmt::Debug + serde::Serialize) -> Value {
        if self.is_debug { json!(format!("{value:?}")) } else { json!(value) }
    }

    fn push_action(self, event: &Event, own: &mut Vec<String>, span: &mut Vec<String>) {
        let Some(action) = event.action else { return };
        let (kind, fields) = event.shown(action);
        match self.fields {
            Fields::DebugText if !event.is_partial => {
                return own.push(entry("action", format!("{action:?}")));
            }
            Fields::Serde if !event.is_partial => return own.push(entry("action", json!(action))),
            _ => own.push(entry("action", self.value(kind))),
        }

        for (name, value) in fields {
            let value = self.value(value);
            match self.fields {
                Fields::Span | Fields::OuterSpan if name != "state" => span.push(entry(name, value)),
                Fields::Prefixed => own.push(entry(&format!("action.{name}"), value)),
                _ => own.push(entry(name, value)),
            }
        }
    }

    fn push_state(self, state: &State, needs_parts: bool, own: &mut Vec<String>) {
        let mut waiting = self.value(&state.waiting);
        if waiting == json!([]) {
            waiting = self.empty_set.parse().unwrap();
        }

        if needs_parts || !self.is_state_whole {
            own.extend([entry("state.phase", self.value(state.phase)), entry("state.waiting", waiting)]);
        } else if self.is_debug {
            own.push(entry("state", format!("{state:?}")));
        } else {
            own.push(entry("state", json!({ "phase": state.phase, "waiting": waiting })));
        }
    }
}
