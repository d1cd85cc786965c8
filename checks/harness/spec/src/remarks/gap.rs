//! What a check was given, and has not checked.

use crate::Kind;
use crate::words::{list, plural};
use std::fmt;
use std::mem::discriminant;

/// Something that was given to a check, and has had no effect or has escaped it. The check does not pass unless it
/// waives the gap by its [name](Gap::name).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Gap {
    /// Nothing has triggered the claim with this id.
    Untriggered(String),
    /// No run has reached the `sometimes` claim with this id.
    Unreached(String),
    /// No step of this kind was taken.
    Untaken(Kind),
    /// The code has performed no action of the model of this kind.
    Unperformed(Kind),
    /// No run has had this event, which a tally counts.
    Uncounted(&'static str),
    /// This timer has a budget, but has never fired.
    Unfired(String),
    /// This timer is set, but has no budget.
    Unbudgeted(String),
    /// No run has sent the whole script.
    Unsent {
        /// The index of the first request that is never sent.
        index: usize,
        /// That request.
        request: String,
        /// The number of requests after it.
        later: usize,
        /// The settings that may hold it back.
        obstacles: Vec<String>,
    },
    /// The scope has `clients` beside its script, but they never send a request.
    Unasked,
    /// The scope has requests, but no plan of a timed run does.
    Unrequested,
    /// The scope has a kind of fault that no plan of a timed run has.
    Unplanned {
        /// The name of the fault, such as `crashes`.
        fault: &'static str,
        /// The incident that a plan needs, if there is one.
        incident: Option<&'static str>,
    },
    /// Every wait of the deadline with this id has outlasted its run.
    Unexpired(&'static str),
    /// The step limit has cut runs before an end.
    Unfinished {
        /// The ids of the `at_end` claims.
        claims: Vec<String>,
        /// The number of those runs.
        runs: u64,
        /// The step limit.
        steps: usize,
    },
    /// A run of an oracle is finished where the model can go on, and does not yet satisfy the `at_end` claim with this id.
    Unsettled(&'static str),
    /// The runs of an oracle have reached none of the model's goals.
    Aimless {
        /// A goal that the model reaches without a fault.
        goal: &'static str,
        /// The steps that it takes, which some run has had.
        steps: u64,
    },
    /// The run that explains a log stops at an end of the model, while it waits for the liveness claim with this id.
    Starved(&'static str),
    /// An unknown field of a log or a history may stand for one that its line lacks.
    Misnamed {
        /// The unknown field.
        field: String,
        /// The first line that has it.
        location: String,
        /// The fields that it may stand for.
        lacking: Vec<String>,
    },
    /// This file of a log has no event.
    Eventless(String),
    /// The line at this location was skipped, but may be a damaged event.
    Garbled(String),
    /// The mapping of an oracle reads something that no run has reported.
    Unreported {
        /// `inputs` or `writes`.
        what: &'static str,
        /// The method that reports those.
        method: &'static str,
    },
    /// The model was given a property, or a part of one, that it cannot state as a claim.
    Unsupported {
        /// The property's id.
        property: String,
        /// The reason.
        why: String,
    },
    /// No run has taken a step.
    Idle,
    /// A defect is planted, but no violation is expected.
    Overlooked,
    /// A gap of a kind of check that another crate defines, such as a simulation.
    Other {
        /// The name that waives it.
        name: String,
        /// What has had no effect, or has escaped.
        what: String,
        /// What may close it.
        remedy: String,
    },
}

impl Gap {
    /// The name that waives a limit which cuts a check.
    pub const LIMIT: &str = "limit";
    /// The name of [`Gap::Unfinished`].
    pub const ENDS: &str = "ends";

    /// The names that belong to no claim, kind or timer of a model.
    pub const FIXED_NAMES: [&str; 11] = [
        Gap::LIMIT,
        Gap::ENDS,
        "requests",
        "clients",
        "steps",
        "planted",
        "inputs",
        "writes",
        "goals",
        "files",
        "lines",
    ];

    /// The name by which a check waives this gap.
    pub fn name(&self) -> &str {
        match self {
            Gap::Untriggered(name)
            | Gap::Unreached(name)
            | Gap::Unfired(name)
            | Gap::Unbudgeted(name)
            | Gap::Other { name, .. }
            | Gap::Misnamed { field: name, .. }
            | Gap::Unsupported { property: name, .. } => name,
            Gap::Untaken(Kind(name))
            | Gap::Unperformed(Kind(name))
            | Gap::Uncounted(name)
            | Gap::Unplanned { fault: name, .. }
            | Gap::Unexpired(name)
            | Gap::Unsettled(name)
            | Gap::Starved(name)
            | Gap::Unreported { what: name, .. } => name,
            Gap::Unsent { .. } | Gap::Unrequested => "requests",
            Gap::Unfinished { .. } => Gap::ENDS,
            Gap::Aimless { .. } => "goals",
            Gap::Eventless(_) => "files",
            Gap::Garbled(_) => "lines",
            Gap::Unasked => "clients",
            Gap::Idle => "steps",
            Gap::Overlooked => "planted",
        }
    }

    /// Whether both gaps are about the same thing, perhaps with other details.
    pub fn has_subject_of(&self, other: &Gap) -> bool {
        discriminant(self) == discriminant(other) && self.name() == other.name()
    }

    /// Whether further steps could close the gap, so that it means nothing in a check that has stopped early.
    pub fn may_close(&self) -> bool {
        !matches!(self, Gap::Unbudgeted(_) | Gap::Unsupported { .. } | Gap::Overlooked)
    }

    /// Whether the gap lies in a limit of the check, so that neither the code nor the scope need be wrong.
    pub fn is_limit(&self) -> bool {
        matches!(self, Gap::Unfinished { .. } | Gap::Unsupported { .. })
    }

    /// What may close the gap. Random runs may only have missed what a search would not.
    pub fn remedy(&self, is_sampled: bool) -> String {
        match self {
            Gap::Unbudgeted(_) => {
                "add `.timer(kind, times)`, with 0 times to exclude the timer on purpose, or `.retry_timer(kind)` \
                 for liveness"
            }
            Gap::Unrequested => "a timed run does not send the requests of the scope, so add `plan.request(…)`",
            Gap::Unplanned { incident: Some(incident), .. } => {
                return format!("add {incident} to a plan, or remove that fault from the scope");
            }
            Gap::Unplanned { incident: None, .. } => "remove that fault from the scope",
            Gap::Unexpired(_) => "lengthen the plans",
            Gap::Aimless { .. } => "check that the code can do more than refuse, or add the calls that lead to a goal",
Gap::Starved(_) => "log more fields if the program has taken another run",
Gap::Misnamed { field, .. } => return format!("rename the field, or declare it by `extra_fields` or `--extra-fields {field}`"),
Gap::Eventless(_) => "leave the file out if its process has taken no step",
Gap::Garbled(_) => "repair the line, or remove it",
Gap::Unsettled(_) => "let the code complete its work",
Gap::Unfinished { .. } => "raise `.steps(…)`",
            Gap::Unreported { method, .. } => return format!("report them with `{method}`"),
            Gap::Unsupported { .. } => "leave that property out",
 Gap::Other { remedy, .. } => remedy,
            Gap::Overlooked => "add `.violated(id, None)`",
            _ if is_sampled => "try more or longer runs, or add the request, timer or fault that leads there",
            Gap::Unfired(_) => "remove its budget, or add the request or fault that sets it",
            _ => "add the request, timer or fault that leads there",
        }
        .to_owned()
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Gap::Untriggered(claim) => write!(f, "{claim} is vacuous: it is never triggered"),
            Gap::Unreached(claim) => write!(f, "{claim} is never reached"),
            Gap::Untaken(kind) => write!(f, "no step of kind {kind} was ever taken"),
            Gap::Unperformed(kind) => write!(f, "the code never performs {kind}"),
            Gap::Uncounted(event) => write!(f, "no run counts {event}"),
            Gap::Unfired(timer) => write!(f, "the timer {timer} never fires"),
            Gap::Unbudgeted(timer) => write!(f, "the timer {timer} is set, but has no budget in this scope"),
            Gap::Unsent { index, request, later, obstacles } => {
                write!(f, "request {index} of the script, {request}, is never sent")?;
                for obstacle in obstacles {
                    write!(f, " {obstacle}")?;
                }
                match later {
                    0 => Ok(()),
                    later => write!(f, ", nor the {} after it", plural(later, "request")),
                }
            }
            Gap::Unrequested => f.write_str("no node got a request"),
            Gap::Unplanned { fault, incident: Some(_) } => {
                write!(f, "the scope has {fault}, but no plan does")
            }
            Gap::Unplanned { fault, incident: None } => {
                write!(f, "the scope has {fault}, which a timed run cannot have")
            }
            Gap::Unexpired(deadline) => {
                write!(f, "every wait of {deadline} was still open at the end of its run")
            }
            Gap::Unfinished { claims, runs, steps } => {
                let limit = plural(steps, "step");
                let runs = plural(runs, "run");
                write!(
                    f,
                    "the limit of {limit} cut {runs} before an end, where {} must hold",
                    claims.join(", ")
                )
            }
            Gap::Unreported { what, .. } => {
                write!(f, "the mapping reads {what}, but no run has reported any")
            }
            Gap::Unsupported { property, why } => write!(f, "{property} is not evaluated: {why}"),
            Gap::Unsettled(claim) => {
                write!(f, "a run is finished where the model can go on, and does not yet satisfy {claim}")
            }
            Gap::Aimless { goal, steps } => write!(
                f,
                "no run reaches a goal of the model, which reaches {goal} in {}",
                plural(steps, "step")
            ),
            Gap::Starved(claim) => {
                write!(f, "the run that explains the log ends, although {claim} still waits for its goal")
            }
            Gap::Misnamed { field, location, lacking } => {
                let lacking = list(lacking.iter().map(|name| format!("`{name}`")));
                write!(f, "{location} has the field `{field}`, which is not compared, and lacks {lacking}")
            }
            Gap::Eventless(file) => write!(f, "{file} has no event"),
            Gap::Garbled(location) => write!(f, "{location} was skipped, but may be a damaged event"),
            Gap::Unasked => f.write_str("the clients never send a request"),
            Gap::Other { what, .. } => f.write_str(what),
            Gap::Idle => f.write_str("no action was ever taken"),
            Gap::Overlooked => f.write_str("a defect is planted, but no violation is expected"),
        }
    }
}
