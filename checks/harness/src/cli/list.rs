//! `list`: prints the registered checks. `list --property` is in `property.rs`.

use super::Failure;
use super::out::Out;
use super::paint::Paint;
use crate::check::{Check, Property};
use crate::judge::Expect;
use crate::registry::Registry;
use crate::trace::sorting::SharedSort;
use quorate_spec::words::plural;

/// Lists protocols, their checks, and the expected results.
pub(super) fn list(
    registry: &Registry,
    protocols: &[String],
    out: &mut Out<'_>,
    paint: Paint,
) -> Result<u8, Failure> {
    super::known_names(registry, protocols)?;
    for protocol in registry.protocols() {
        let mut checks: Vec<&Check> = registry.checks().iter().collect();
        checks.retain(|check| {
            // The whole list has each check under its own protocol.
            let own = check.identity().protocol.as_str();
            let heading = if protocols.is_empty() { own } else { registry.heading(check, protocols) };
            heading == protocol.name && super::is_named(registry, check, protocols)
        });
        checks.shared_sort_by_key(|check| registry.standing(check));
        if checks.is_empty() && !protocols.is_empty() && !protocols.contains(&protocol.name) {
            continue;
        }
        out.line(format!("{}  {}", paint.strong(&protocol.name), protocol.says));
        for check in checks {
            describe(registry, check, &protocol.name, out, paint);
        }
    }
    out.line("");
    let program = registry.program();
    out.line(format!("Run checks:           {program} check [PROTOCOL…] [--property ID] [--quick | --deep]"));
    out.line(format!("Step through a model: {program} explore MODEL"));
    Ok(0)
}

fn describe(registry: &Registry, check: &Check, heading: &str, out: &mut Out<'_>, paint: Paint) {
    let own = check.identity();
    let tier = check.tier().name();
    let name = paint.strong(&own.model_under(heading));
    let label =
        registry.standing(check).map_or_else(String::new, |_| format!("[{}] ", registry.subject(check)));
    out.line(format!("  {name} · {} · {} ({tier}): {label}{}", own.kind, own.scope, own.says));
    for property in check.properties() {
        out.line(format!("      {:<8} {}{}", property.id, property.text, expectation(property)));
    }
}

fn expectation(property: &Property) -> String {
    let in_steps =
        |steps: Option<u32>| steps.map_or(String::new(), |steps| format!(" in {}", plural(steps, "step")));
    match property.expect {
        Expect::Holds => String::new(),
        Expect::Violated { steps } => format!(" (expected to be refuted{})", in_steps(steps)),
        Expect::Reachable { steps } => format!(" (expected to be reached{})", in_steps(steps)),
    }
}
