//! Formats the fields of an event or a span.

use std::fmt::Debug;
use tracing::field::{Field, Visit};

/// The fields, each as `name=value`, after the message. `tracing-log` passes the place of a `log` record among them.
#[derive(Default)]
pub(super) struct Fields {
    pub(super) words: Vec<String>,
    pub(super) file: Option<String>,
    pub(super) line: Option<u32>,
}

impl Visit for Fields {
    fn record_str(&mut self, field: &Field, value: &str) {
        match field.name() {
            "log.file" => self.file = Some(value.to_owned()),
            _ => self.record_debug(field, &value),
        }
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        match field.name() {
            "message" => self.words.insert(0, format!("{value:?}")),
            "log.line" => self.line = format!("{value:?}").parse().ok(),
            "log.target" | "log.module_path" => {}
            name => self.words.push(format!("{name}={value:?}")),
        }
    }
}
