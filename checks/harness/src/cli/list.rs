//! `list`: prints the registered checks. `list --property` is in `property.rs`.

use super::Failure;
use super::out::Out;
use super::paint::Paint;
use crate::plural::plural;
use crate::registry::{Check, Expect, Property, Registry};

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
            check.identity().protocol == protocol.name && super::is_named(registry, check, protocols)
        });
        if checks.is_empty() && !protocols.is_empty() && !protocols.contains(&protocol.name) {
            continue;
        }
        out.line(format!("{}  {}", paint.strong(&protocol.name), protocol.says));
        for check in checks {
            describe(check, out, paint);
        }
    }
    out.line("");
    let program = registry.program();
    out.line(format!("Run checks:           {program} check [PROTOCOL…] [--property ID] [--quick | --deep]"));
    out.line(format!("Step through a model: {program} explore MODEL"));
    Ok(0)
}

fn describe(check: &Check, out: &mut Out<'_>, paint: Paint) {
    let own = check.identity();
    let tier = check.tier().name();
    out.line(format!("  {} · {} · {} ({tier}): {}", paint.strong(&own.model), own.kind, own.scope, own.says));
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
