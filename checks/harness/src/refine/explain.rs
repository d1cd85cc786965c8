//! Explains in words why a step of the code is not a step of its specification.

use super::Mismatch;
use crate::escape::shortened;
use crate::trace::sorting::SharedSort;
use crate::trace::{Change, changes, from_debug, show};
use quorate_spec::words::plural;
use serde_json::Value;
use std::fmt::{self, Debug};

/// The maximum number of differences reported.
const MAX_DIFFERENCES: usize = 2;

/// Longer values are truncated.
const WIDTH: usize = 60;

impl<A: Debug, S: Debug> fmt::Display for Mismatch<A, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Mismatch::Refused { action, why, allowed, .. } => {
                write!(f, "the specification does not allow {}: {why}", describe_action(action))?;
                if let Some(allowed) = allowed {
                    write!(f, "; {}", suggest(action, allowed))?;
                }
                Ok(())
            }
            Mismatch::Differs { taken, expected, found } => {
                let mut actions = Vec::new();
                for action in taken {
                    actions.push(describe_action(action));
                }
                f.write_str(&describe_difference(&actions, expected, found))
            }
        }
    }
}

/// Describes the mismatch between the state that the specification reaches by `actions` and the abstraction of
/// the code's state.
fn describe_difference(actions: &[String], expected: &dyn Debug, found: &dyn Debug) -> String {
    let differences = changes(&from_debug(&expected), &from_debug(&found));
    let described: Vec<String> = match actions {
        [] => differences.iter().take(MAX_DIFFERENCES).map(describe_change).collect(),
        _ => differences.iter().take(MAX_DIFFERENCES).map(describe_expected).collect(),
    };
    let more = match differences.len().saturating_sub(MAX_DIFFERENCES) {
        0 => String::new(),
        more => format!("; {}", plural(more, "more difference")),
    };

    let described = described.join("; ");
    match actions {
        [] => format!("the step performs no action of the specification, but {described}{more}"),
        _ => format!("after the specification's {}, {described}{more}", actions.join(" and ")),
    }
}

/// Formats an action without the type names of its fields. For example, `Accept { acceptor: Acceptor(0),
/// ballot: Ballot(1) }` becomes `Accept {acceptor: 0, ballot: 1}`.
fn describe_action(action: &dyn Debug) -> String {
    let text = show(&from_debug(&action));
    let Some((kind, fields)) = text.split_once(" {") else { return text };

    let fields: Vec<String> = fields.split(", ").map(without_type_name).collect();
    format!("{kind} {{{}", fields.join(", "))
}

/// Turns `ballot: Ballot(1)` into `ballot: 1`. A field that is not named after its type is left unchanged.
fn without_type_name(field: &str) -> String {
    if let Some((name, value)) = field.split_once(": ")
        && let Some((type_name, inner)) = value.split_once('(')
    {
        let bare_name = name.trim_start_matches(|c: char| !c.is_alphabetic());
        if type_name.eq_ignore_ascii_case(bare_name) {
            return format!("{name}: {}", inner.replacen(')', "", 1));
        }
    }
    field.to_owned()
}

/// Describes how the `allowed` action differs from the `refused` one, for example `it would allow value 2`.
fn suggest(refused: &dyn Debug, allowed: &dyn Debug) -> String {
    let differences = changes(&from_debug(&refused), &from_debug(&allowed));
    // The fields of a tuple have no names, so the whole action is shown.
    let part = |change: &Change| {
        let after = change.after.as_deref()?;
        let is_named = change.path.starts_with(char::is_alphabetic);
        is_named.then(|| format!("{} {}", change.path, truncated(after)))
    };

    match differences.iter().map(part).collect::<Option<Vec<_>>>() {
        Some(parts) if (1..=MAX_DIFFERENCES).contains(&parts.len()) => {
            format!("it would allow {}", parts.join(" and "))
        }
        _ => format!("it would allow {}", truncated(&describe_action(allowed))),
    }
}

/// Describes the state changes that disabled the refused action in the specification. Normally these are the
/// changes of `step`, from `before` to `after`. If a later step undid one of those changes, describes all
/// changes from `before` to `now` instead.
pub(super) fn disabling_changes(step: usize, [before, after, now]: [Value; 3]) -> String {
    let of_step = changes(&before, &after);
    let since = changes(&before, &now);
    let all_last = of_step.iter().all(|change| lasts(change, &since));
    let (mut differences, when) = if all_last { (of_step, "in which") } else { (since, "and since then") };

    // List replaced values first: they disable an action more often than an element added to a set.
    differences.shared_sort_by_key(|change| change.before.is_none() || change.after.is_none());
    let mut described: Vec<String> = differences.iter().take(MAX_DIFFERENCES).map(describe_change).collect();
    if differences.len() > MAX_DIFFERENCES {
        described.push(plural(differences.len() - MAX_DIFFERENCES, "more change"));
    }
    format!("this action was allowed until step {step}, {when} {}", described.join(" and "))
}

/// Whether `change` is among the `lasting` changes. A change that replaced a value also counts if the value was
/// later replaced again.
fn lasts(change: &Change, lasting: &[Change]) -> bool {
    let is_replaced = change.before.is_some() && change.after.is_some();
    lasting.iter().any(|other| other == change || (is_replaced && other.path == change.path))
}

/// Describes one difference between the state that the specification expects and the code's abstract state.
fn describe_expected(change: &Change) -> String {
    let path = subject(change);
    match (change.before.as_deref().map(truncated), change.after.as_deref().map(truncated)) {
        (Some(expected), Some(found)) => format!("{path} should be {expected}, but is {found}"),
        (Some(expected), None) => format!("{path} should contain {expected}, but does not"),
        (None, Some(found)) => format!("{path} should not contain {found}, but does"),
        (None, None) => path.to_owned(),
    }
}

/// Describes one change of a state: a value is replaced, or a collection loses or gains an element.
fn describe_change(change: &Change) -> String {
    let path = subject(change);
    match (change.before.as_deref().map(truncated), change.after.as_deref().map(truncated)) {
        (Some(before), Some(after)) => format!("{path} changes from {before} to {after}"),
        (Some(before), None) => format!("{path} loses {before}"),
        (None, Some(after)) => format!("{path} gets {after}"),
        (None, None) => path.to_owned(),
    }
}

/// The part of the state that changes. A state that is a single value has no path.
fn subject(change: &Change) -> &str {
    if change.path.is_empty() { "the state" } else { &change.path }
}

fn truncated(text: &str) -> String {
    shortened(text, WIDTH).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::{BTreeMap, BTreeSet};

    #[test]
    fn a_state_that_is_one_number_is_named() {
        let text = disabling_changes(2, [0, 1, 1].map(Value::from));
        assert_eq!(text, "this action was allowed until step 2, in which the state changes from 0 to 1");
    }

    #[derive(Debug)]
    struct Promise;

    fn promised(ballots: [u8; 2]) -> BTreeMap<&'static str, [u8; 2]> {
        BTreeMap::from([("promised", ballots)])
    }

    #[test]
    fn a_mismatch_reports_only_the_differences() {
        let (expected, found) = (promised([3, 1]), promised([2, 1]));
        let describe_difference = Mismatch::Differs { taken: vec![Promise], expected, found };
        assert_eq!(
            describe_difference.to_string(),
            "after the specification's Promise, promised.0 should be 3, but is 2"
        );
        let (expected, found) = (promised([3, 1]), promised([2, 1]));
        let silent: Mismatch<Promise, _> = Mismatch::Differs { taken: Vec::new(), expected, found };
        assert_eq!(
            silent.to_string(),
            "the step performs no action of the specification, but promised.0 changes from 3 to 2"
        );
    }

    #[test]
    fn a_change_that_was_undone_is_not_blamed() {
        let described =
            |states: [[u8; 2]; 3]| disabling_changes(9, states.map(|state| from_debug(&promised(state))));
        let until = "this action was allowed until step 9";
        assert_eq!(
            described([[0, 0], [1, 0], [1, 2]]),
            format!("{until}, in which promised.0 changes from 0 to 1")
        );
        assert_eq!(
            described([[0, 0], [1, 0], [0, 2]]),
            format!("{until}, and since then promised.1 changes from 0 to 2")
        );
        let holders =
            |holders: &[u8]| from_debug(&BTreeMap::from([("holders", BTreeSet::from_iter(holders))]));
        let described = disabling_changes(9, [holders(&[0]), holders(&[0, 1]), holders(&[0, 2])]);
        assert_eq!(described, format!("{until}, and since then holders gets 2"));
    }

    #[test]
    fn a_refused_action_is_reported_with_an_allowed_alternative() {
        #[derive(Debug)]
        #[expect(dead_code, reason = "read by Debug alone")]
        struct Propose {
            ballot: u8,
            value: Option<u8>,
        }
        let refused = |allowed| Mismatch::<Propose, u8>::Refused {
            taken: Vec::new(),
            action: Propose { ballot: 7, value: Some(1) },
            why: "its guard does not hold".into(),
            allowed,
        };
        let says = "the specification does not allow Propose {ballot: 7, value: 1}: its guard does not hold";
        assert_eq!(refused(None).to_string(), says);
        let other = refused(Some(Propose { ballot: 7, value: Some(2) }));
        assert_eq!(other.to_string(), format!("{says}; it would allow value 2"));
        assert_eq!(suggest(&(0, 1), &(0, 0)), "it would allow (0, 0)");
    }

    #[test]
    fn actions_are_named_without_the_types_of_their_fields() {
        #[derive(Debug)]
        #[expect(dead_code, reason = "read by Debug alone")]
        struct Ballot(u8);
        #[derive(Debug)]
        #[expect(dead_code, reason = "read by Debug alone")]
        struct Accept {
            ballot: Ballot,
            value: Option<u8>,
        }
        assert_eq!(
            describe_action(&Accept { ballot: Ballot(3), value: Some(1) }),
            "Accept {ballot: 3, value: 1}"
        );
    }
}
