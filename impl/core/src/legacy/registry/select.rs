//! Evaluates a filter expression on a registered instance.

use super::{message::Instance, state::Record};
use crate::balance::{
    filter::{Comparison, Filter, Operator, Selector},
    health::Status,
};
use std::borrow::Cow;

impl Record {
    /// Whether this instance matches the filter.
    pub fn satisfies(&self, filter: &Filter) -> bool {
        filter.holds(|comparison| self.meets(comparison))
    }

    fn meets(&self, comparison: &Comparison) -> bool {
        let Comparison { selector, operator, is_negated } = comparison;
        let Instance { name, address, port, tags, meta, weight, .. } = &*self.instance;
        let is = |holds: bool| holds != *is_negated;
        let text = |text: &str| is(operator.holds(text));
        match selector {
            Selector::Service => text(&name.service),
            Selector::Id => text(&name.id),
            Selector::Address => text(address),
            Selector::Port => is(operator.holds_for_number((*port).into())),
            Selector::Weight => is(operator.holds_for_number(*weight)),
            Selector::Tags => is(match operator {
                Operator::Contains(tag) => tags.contains(tag.as_str()),
                _ => tags.is_empty(),
            }),
            Selector::Meta => is(match operator {
                Operator::Contains(key) => meta.contains_key(key.as_str()),
                _ => meta.is_empty(),
            }),
            Selector::Fact(key) => meta.get(key.as_str()).map_or(is(false), |value| text(value)),
            Selector::Checks => is(self.checked().next().is_none()),
            Selector::CheckId => self.checked().any(|(check, _)| text(&check)),
            Selector::CheckStatus => self.checked().any(|(_, status)| text(status_name(status))),
        }
    }

    /// The instance's checks as Consul lists them, with maintenance mode as an extra check.
    fn checked(&self) -> impl Iterator<Item = (Cow<'_, str>, Status)> {
        let names = self.instance.checks.iter().map(|check| Cow::from(check.as_str()));
        let maintenance = self.is_maintained.then(|| {
            let name = format!("_service_maintenance:{}", self.instance.name.id);
            (Cow::from(name), Status::Critical)
        });
        names.zip(self.checks.iter().map(|checked| checked.status)).chain(maintenance)
    }
}

fn status_name(status: Status) -> &'static str {
    match status {
        Status::Passing => "passing",
        Status::Warning => "warning",
        Status::Critical => "critical",
    }
}
