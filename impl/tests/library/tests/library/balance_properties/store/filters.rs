//! Generates filters, and evaluates them as the documentation says.

use super::registry::results;
use proptest::{collection::vec, prelude::*};
use quorate_core::balance::{
    filter::{Comparison, Filter, Operator, Part, Pattern, Selector},
    health::Status,
    registry::Record,
};
use quorate_core_tests::kinds;
use quorate_core_tests::strategies::{one_of, reach, reach_if};

pub(super) const SITUATIONS: &[&str] = &["a filter rejects an instance", "a filter accepts an instance"];

kinds!(Part: Part::Test(_), Part::Not, Part::And, Part::Or);
kinds!(Operator: Operator::Equals(_), Operator::Contains(_), Operator::Matches(_), Operator::IsEmpty);
kinds!(Selector:
    Selector::Service, Selector::Id, Selector::Address, Selector::Port, Selector::Weight, Selector::Tags,
    Selector::Meta, Selector::Fact(_), Selector::Checks, Selector::CheckId, Selector::CheckStatus,
);

/// The pattern that finds this letter.
fn pattern(letter: u8) -> Pattern {
    let columns = (0..=u8::MAX).map(|byte| u8::from(byte == letter)).collect();
    Pattern::new(char::from(letter).to_string(), columns, vec![vec![2, 1, 0]])
}

fn comparisons() -> Vec<Comparison> {
    let texts = [
        (Selector::Service, ["db", "payments-gateway", "-2"]),
        (Selector::Id, ["1", "0", "é"]),
        (Selector::Address, ["10.0.0.1", "0.10", ""]),
        (Selector::Fact("env".to_owned()), ["prod", "ro", ""]),
        (Selector::CheckId, ["http", "tt", "_service_maintenance:1"]),
        (Selector::CheckStatus, ["passing", "warning", "critical"]),
    ];
    let mut tests = Vec::new();
    for (selector, values) in texts {
        let operators =
            values.map(|value| [Operator::Equals(value.into()), Operator::Contains(value.into())]);
        let patterns = [b'0', b'r'].map(|letter| Operator::Matches(pattern(letter)));
        tests.extend(operators.into_iter().flatten().chain(patterns).map(|it| (selector.clone(), it)));
    }
    for number in ["0", "7", "80", "65535", "4294967295"] {
        tests.extend([Selector::Port, Selector::Weight].map(|it| (it, Operator::Equals(number.into()))));
    }
    for item in ["", "a", "b", "v2", "env"] {
        tests.extend([Selector::Tags, Selector::Meta].map(|it| (it, Operator::Contains(item.into()))));
    }
    tests.extend([Selector::Tags, Selector::Meta, Selector::Checks].map(|it| (it, Operator::IsEmpty)));
    let comparison = |(selector, operator), is_negated| Comparison { selector, operator, is_negated };
    tests.into_iter().flat_map(|test| [comparison(test.clone(), false), comparison(test, true)]).collect()
}

/// A filter with up to three comparisons, or with the maximum of 64.
pub(super) fn filter() -> BoxedStrategy<Filter> {
    let term = (one_of(&comparisons()), 0..3_usize, one_of(&[Part::And, Part::Or]), any::<bool>()).boxed();
    let build = |terms: Vec<(Comparison, usize, Part, bool)>| {
        let (mut parts, mut postponed) = (Vec::new(), Vec::new());
        for (at, (comparison, negations, operator, is_postponed)) in terms.into_iter().enumerate() {
            parts.push(Part::Test(comparison));
            let operators = if is_postponed { &mut postponed } else { &mut parts };
            operators.extend((at > 0).then_some(operator));
            operators.extend(vec![Part::Not; negations]);
        }
        parts.extend(postponed);
        Filter::new(parts).expect("a well-formed filter of at most 64 comparisons is accepted")
    };
    prop_oneof![30 => vec(term.clone(), 0..=3), 1 => vec(term, 64)].prop_map(build).boxed()
}

pub(super) fn holds(filter: &Filter, record: &Record) -> bool {
    let mut stack = Vec::new();
    for part in filter.parts() {
        reach(part);
        let mut pop = || -> bool { stack.pop().expect("a filter is well formed") };
        let value = match part {
            Part::Test(comparison) => meets(comparison, record),
            Part::Not => !pop(),
            Part::And => pop() & pop(),
            Part::Or => pop() | pop(),
        };
        stack.push(value);
    }
    let holds = stack.pop().unwrap_or(true);
    reach_if(holds, "a filter accepts an instance");
    reach_if(!holds, "a filter rejects an instance");
    holds
}

fn meets(Comparison { selector, operator, is_negated }: &Comparison, record: &Record) -> bool {
    reach(selector);
    reach(operator);
    let text = |text: &str| match operator {
        Operator::Equals(value) => text == value,
        Operator::Contains(value) => text.contains(value),
        Operator::Matches(pattern) => text.contains(pattern.text()),
        Operator::IsEmpty => text.is_empty(),
    };
    let items = |items: Vec<&str>| match operator {
        Operator::Contains(value) => items.contains(&value.as_str()),
        _ => items.is_empty(),
    };
    let instance = &record.instance;
    let maintenance = format!("_service_maintenance:{}", instance.name.id);
    let mut checks: Vec<_> = results(record).map(|(name, result)| (name, result.status)).collect();
    checks.extend(record.is_maintained.then_some((maintenance.as_str(), Status::Critical)));
    let results = match selector {
        Selector::Service => vec![text(&instance.name.service)],
        Selector::Id => vec![text(&instance.name.id)],
        Selector::Address => vec![text(&instance.address)],
        Selector::Port => vec![text(&instance.port.to_string())],
        Selector::Weight => vec![text(&instance.weight.to_string())],
        Selector::Tags => vec![items(instance.tags.iter().map(|tag| tag.as_str()).collect())],
        Selector::Meta => vec![items(instance.meta.keys().map(|key| key.as_str()).collect())],
        Selector::Fact(key) => vec![instance.meta.get(key.as_str()).is_some_and(|value| text(value))],
        Selector::Checks => vec![checks.is_empty()],
        Selector::CheckId => checks.iter().map(|(name, _)| text(name)).collect(),
        Selector::CheckStatus => {
            checks.iter().map(|(_, it)| text(&format!("{it:?}").to_lowercase())).collect()
        }
    };
    results.contains(&!is_negated)
}
