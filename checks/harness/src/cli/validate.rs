//! `validate`: checks that a recorded run is a run of a registered model.

use super::names::suggestions;
use super::out::Out;
use super::paint::Paint;
use super::{Failure, fail};
use crate::check::TRACES;
use crate::escape::file_name;
use crate::registry::Registry;
use crate::validate::{LogVerdict, Validator};
use std::path::PathBuf;

const HELP: &str = r#"Each line of a file is one event. A missing field may have any value, and `send` and `receive` order the files:
  {"action": "Prepare", "ballot": 1, "send": "m1"}
  {"action": "Promise", "acceptor": 0, "receive": "m1"}

Exit codes:
  0  accepted
  1  rejected
  2  invalid usage, an invalid recording, or a file that cannot be read or written
  3  unknown: the budget ran out, the events have too many orders, a property was left out, a field may be misnamed,
     a line may be a damaged event, or a file has no event"#;

#[derive(clap::Args, Debug)]
#[command(after_help = HELP)]
pub(super) struct ValidateArgs {
    /// The recorded events in JSON Lines, one file for each process
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// The model: NAME, or PROTOCOL/NAME/SCOPE as `list` shows them
    #[arg(long, value_name = "NAME")]
    model: String,
    /// The kinds of action that may happen without an event
    #[arg(long, value_name = "KIND", value_delimiter = ',')]
    unlogged: Vec<String>,
    /// The fields of the log that mean nothing to the model
    #[arg(long, value_name = "FIELD", value_delimiter = ',')]
    extra_fields: Vec<String>,
    /// The most states to visit; then the result is "unknown" [default: 1000000, plus 100 for each event]
    #[arg(long, value_name = "STATES", value_parser = clap::value_parser!(u64).range(1..))]
    budget: Option<u64>,
    /// The folder for the trace of a run that is not accepted
    #[arg(long, value_name = "DIR", default_value = TRACES)]
    traces: PathBuf,
}

/// Prints the report, and writes the trace.
pub(super) fn validate(
    registry: &Registry,
    args: &ValidateArgs,
    out: &mut Out<'_>,
    paint: Paint,
) -> Result<u8, Failure> {
    let mut validator =
        validator(registry, &args.model)?.unlogged(&args.unlogged).extra_fields(&args.extra_fields);
    if let Some(states) = args.budget {
        validator = validator.budget(states);
    }
    let validation = validator.validate(&args.files).map_err(|error| fail(error.to_string()))?;

    let summary = &validation.lines[0];
    let (code, summary) = match validation.verdict {
        LogVerdict::Accepted => (0, paint.good(summary)),
        LogVerdict::Rejected(_) => (1, paint.bad(summary)),
        LogVerdict::Unknown => (3, paint.warn(summary)),
    };
    out.line(summary);
    for line in &validation.lines[1..] {
        out.line(line);
    }

    if let Some(trace) = validation.trace {
        let path = args.traces.join(file_name(&["validate", &args.model]) + ".itf.json");
        trace.save(&path).map_err(|error| fail(error.to_string()))?;
        out.line(format!("To see it in a browser: {} explore {}", registry.program(), path.display()));
    }
    Ok(code)
}

fn validator(registry: &Registry, name: &str) -> Result<Validator, Failure> {
    let added = registry.validators.iter().rfind(|validator| validator.name() == name).cloned();
    if let Some(validator) = added.or_else(|| registry.model_named(name)?.validator()) {
        return Ok(validator);
    }

    let models = registry.models().map(|model| model.identity().model.as_str());
    let known = registry.validators.iter().map(Validator::name).chain(models);
    Err(fail(format!("unknown model {name}; {}", suggestions(name, known))))
}
