//! Steps, and their selection by name.

use crate::job::Job;
use anyhow::Result;
use std::path::Path;

/// A schedule of steps. Its stages run one after another. Each stage has lanes that run concurrently, and
/// each lane is a sequence of steps.
pub(super) type Plan = &'static [&'static [&'static [Step]]];

pub(super) type ListParts = fn(&mut Job<'_>) -> Result<Vec<String>>;
pub(super) type RunPart = fn(&mut Job<'_>, &str) -> Result<()>;

pub(super) struct Step {
    pub name: &'static str,
    pub action: Action,
    /// The name of an earlier step that must not have failed. Selecting this step also selects that prerequisite.
    pub needs: Option<&'static str>,
    /// Whether the step runs at a low priority, and so takes mostly the time that the other lanes leave idle.
    pub is_background: bool,
    runs_by_default: bool,
}

pub(super) enum Action {
    Shell(&'static str),
    Function(fn(&mut Job<'_>) -> Result<()>),
    Parts(ListParts, RunPart),
}

impl Step {
    pub(super) const fn shell(name: &'static str, line: &'static str) -> Step {
        Step { name, action: Action::Shell(line), needs: None, is_background: false, runs_by_default: true }
    }

    pub(super) const fn new(name: &'static str, function: fn(&mut Job<'_>) -> Result<()>) -> Step {
        Step { action: Action::Function(function), ..Step::shell(name, "") }
    }

    /// A long step. Each part is named `STEP/PART`, and has its own time limit and record. `list` derives the parts from
    /// the work itself, so that a new protocol, package or page cannot be left out.
    pub(super) const fn in_parts(name: &'static str, list: ListParts, run: RunPart) -> Step {
        Step { action: Action::Parts(list, run), ..Step::shell(name, "") }
    }

    pub(super) const fn needs(self, step: &'static str) -> Step {
        Step { needs: Some(step), ..self }
    }

    pub(super) const fn in_background(self) -> Step {
        Step { is_background: true, ..self }
    }

    pub(super) const fn only_if_named(self) -> Step {
        Step { runs_by_default: false, ..self }
    }

    /// Whether `names` select this step, one of its parts, or a step of `plan` that needs it.
    pub(super) fn is_selected(&self, plan: Plan, names: &[String]) -> bool {
        let is_named = match names {
            [] => self.runs_by_default,
            names => names.iter().any(|name| is_below(name, self.name)),
        };
        is_named || steps(plan).any(|other| other.needs == Some(self.name) && other.is_selected(plan, names))
    }
}

/// Whether `name` is `prefix`, or continues it after a slash.
pub(super) fn is_below(name: &str, prefix: &str) -> bool {
    Path::new(name).starts_with(prefix)
}

pub(super) fn steps(plan: Plan) -> impl Iterator<Item = &'static Step> {
    plan.iter().copied().flatten().copied().flatten()
}

/// The names of the steps, as a list for the user.
pub(super) fn names(steps: impl IntoIterator<Item = &'static Step>) -> String {
    Vec::from_iter(steps.into_iter().map(|step| step.name)).join(", ")
}

/// Validates a name from the command line. The name of a part is validated when its step runs.
pub(super) fn resolve(plan: Plan, name: &str) -> Result<String, String> {
    let has_name = |step: &Step| match step.action {
        Action::Parts(..) => is_below(name, step.name),
        Action::Shell(_) | Action::Function(_) => name == step.name,
    };
    if steps(plan).any(has_name) {
        Ok(name.to_owned())
    } else {
        Err(format!("expected one of {}", names(steps(plan))))
    }
}
