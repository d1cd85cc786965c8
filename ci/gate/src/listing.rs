//! Parses the output of `quorate list`.

use anyhow::{Context, Result};

pub(crate) struct Check<'a> {
    pub protocol: &'a str,
    pub scope: &'a str,
    pub tier: &'a str,
}

/// All listed checks. A line that cannot be parsed is an error, because its check would never run.
pub(crate) fn checks(list: &str) -> Result<Vec<Check<'_>>> {
    let mut checks = Vec::new();
    let mut protocol = "";
    for line in list.lines() {
        let indentation = line.len() - line.trim_start().len();
        match indentation {
            0 => protocol = line.split(' ').next().unwrap_or_default(),
            2 => {
                checks.push(check(protocol, line).with_context(|| format!("expected a check, got {line:?}"))?)
            }
            _ => {}
        }
    }
    Ok(checks)
}

/// Parses a line such as `  core · refinement · duel (quick): two leaders`.
fn check<'a>(protocol: &'a str, line: &'a str) -> Option<Check<'a>> {
    let (_model, rest) = line.split_once(" · ")?;
    let (_kind, rest) = rest.split_once(" · ")?;
    let (scope_and_tier, _description) = rest.split_once("):")?;
    let (scope, tier) = scope_and_tier.rsplit_once(" (")?;
    Some(Check { protocol, scope, tier })
}
