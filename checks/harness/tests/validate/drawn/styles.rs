//! Writes an event in each of the ways that the validator reads.

use super::model::{Event, State};
use proptest::prelude::{Strategy, any};
use proptest::sample::select;
use serde_json::{Value, json};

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
    empty_set: &'static str,
    noise: &'static str,
}

pub(super) fn style() -> impl Strategy<Value = Style> {
    let layout = select(&[Layout::Plain, Layout::Nested, Layout::Flattened][..]);
    let fields = select(
        &[Fields::Own, Fields::Prefixed, Fields::Span, Fields::OuterSpan, Fields::DebugText, Fields::Serde][..],
    );
    let noise = select(&["", "\n", "[INFO] ready\n", "{\"fields\": {\"message\": \"ready\"}}\r\n"][..]);

    (layout, fields, any::<[bool; 2]>(), select(&["[]", "{}"][..]), noise).prop_map(
        |(layout, fields, [is_debug, is_state_whole], empty_set, noise)| Style {
            layout,
            fields,
            is_debug,
            is_state_whole,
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
    pub(super) fn write(self, index: usize, event: &Event) -> String {
        let mut own = vec![entry("send", index), entry("receive", self.value(event.cause))];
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
