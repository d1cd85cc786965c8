//! Tests of Consul's filter language.

mod consul;
mod language_properties;
mod limits;

use quorate_filter::Kind::{self, Bool, List, Number, Set, Text};
use quorate_filter::{Error, JsonFilter};
use serde_json::json;

/// Some selectors of Consul's `/health/service`, with at least one of each kind.
const SELECTORS: [(&str, Kind); 12] = [
    ("Service.Service", Text),
    ("Service.ID", Text),
    ("Service.Address", Text),
    ("Service.Port", Number),
    ("Service.Weights.Passing", Number),
    ("Service.EnableTagOverride", Bool),
    ("Service.Tags", Set),
    ("Service.Meta", Set),
    ("Service.Meta.*", Text),
    ("Checks", List),
    ("Checks.CheckID", Text),
    ("Checks.Status", Text),
];

fn parse(text: &str) -> Result<JsonFilter, Error> {
    JsonFilter::parse(text, &SELECTORS)
}

fn filter(text: &str) -> JsonFilter {
    parse(text).unwrap_or_else(|error| panic!("{text}: {error}"))
}

fn error(text: &str) -> Error {
    parse(text).expect_err("expected an invalid filter")
}

/// Whether the filter keeps an instance that has only this id.
fn keeps(filter: &JsonFilter, id: &str) -> bool {
    filter.matches(&json!({"Service": {"ID": id}}))
}
