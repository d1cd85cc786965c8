//! `linearize`: checks a history file against a built-in specification.

use super::args::LinearizeArgs;
use super::out::Out;
use super::paint::Paint;
use super::{Failure, fail};
use crate::linear::recorded::{
    Budget, Conclusion, Contradiction, Input, Recording, Specification, TRACE_KIND, Value, Verdict, decide,
    parse_value, source_of, to_trace,
};
use crate::trace::{CheckInfo, Trace};
use indicatif::{DecimalBytes, HumanCount};
use quorate_spec::words::plural;
use std::path::{Path, PathBuf};

/// The memory budget on a system that does not tell its limit.
const FALLBACK_MEMORY_BYTES: u64 = 4_000_000_000;

/// Prints the verdict, and writes its trace.
pub(super) fn linearize(
    program: &str,
    args: &LinearizeArgs,
    out: &mut Out<'_>,
    paint: Paint,
) -> Result<u8, Failure> {
    let initial = initial(args)?;
    let budget = budget(args);
    let input = Input::read(&args.file, budget.bytes)
        .map_err(|error| fail(format!("{}: {error}", args.file.display())))?;
    let recording = Recording::parse(&input.text, input.is_lossy, args.spec, initial.clone())
        .map_err(|invalid| fail(format!("{}:{}: {}", input.path.display(), invalid.line, invalid.cause)))?;
    print_contents(&recording, &input.path, out);

    let mut conclusion = decide(&recording, budget);
    let code = conclusion.judge(&recording, &args.extra_fields);
    let summary = conclusion.verdict.summary(&recording);
    match &conclusion.verdict {
        Verdict::Linearizable => out.line(paint.good(&summary)),
        Verdict::NotLinearizable(contradiction) => {
            out.line(paint.bad(&summary));
            print_contradiction(&recording, contradiction, out);
            if args.spec.has_registers() && contradiction.core.len() == 1 {
                out.line(format!(
                    "The initial value is {}; `--initial VALUE` sets another.",
                    initial.brief()
                ));
            }
        }
        Verdict::Unknown { .. } | Verdict::Vacuous | Verdict::Doubtful(_) => out.line(paint.warn(&summary)),
    }
    print_keys(&recording, &conclusion, out);
    print_spent_budget(&conclusion, budget, out);
    out.line(paint.faint(&format!("The search took {}.", steps(conclusion.steps))));

    let path = trace_path(args, &input);
    let trace = to_trace(&recording, &conclusion, about(program, args, &input.path), &input.id);
    trace.save(&path).map_err(|error| fail(error.to_string()))?;
    let path = path.display().to_string();
    let is_plain = path.chars().all(|c| c.is_alphanumeric() || "/\\._-:".contains(c));
    let path = if is_plain { path } else { format!("'{}'", path.replace('\'', r"'\''")) };
    out.line(format!("To see it in a browser: {program} explore {path}"));
    Ok(code)
}

fn initial(args: &LinearizeArgs) -> Result<Value, Failure> {
    match &args.initial {
        None => Ok(Value::Nil),
        Some(text) if args.spec.has_registers() => {
            parse_value(text).map_err(|cause| fail(format!("--initial: {cause}")))
        }
        Some(_) => Err(fail(format!("--initial does not apply to the specification {}", args.spec.name()))),
    }
}

fn budget(args: &LinearizeArgs) -> Budget {
    let bytes = match args.memory {
        Some(gigabytes) => (gigabytes * 1e9) as u64,
        // The other half is for the program, the parsed history and the trace.
        None => quorate_memory::limit().map_or(FALLBACK_MEMORY_BYTES, |limit| limit / 2),
    };
    Budget { steps: args.budget, bytes }
}

fn steps(count: u64) -> String {
    plural(HumanCount(count), "step")
}

/// Says what was read and what was skipped, so that a file that was misunderstood is noticed.
fn print_contents(recording: &Recording, file: &Path, out: &mut Out<'_>) {
    let number = |count: usize| HumanCount(count as u64);
    let outcomes = recording.outcomes();
    let [ok, failed, unknown] = outcomes.map(number);
    let operations = plural(number(outcomes.iter().sum()), "operation");
    let processes = match recording.process_count() {
        1 => "1 process".to_owned(),
        count => format!("{} processes", number(count)),
    };
    let keys = match recording.key_count() {
        0 => String::new(),
        count => format!(" on {}", plural(number(count), "key")),
    };
    let file = file.display();
    out.line(format!(
        "{file}: {operations} by {processes}{keys}; {ok} ok, {failed} failed, {unknown} unknown"
    ));

    if recording.fault_count() > 0 {
        out.line(format!("The trace shows {}.", plural(number(recording.fault_count()), "nemesis event")));
    }
    if recording.other_lines > 0 {
        out.line(format!("Skipped {}.", plural(number(recording.other_lines), "other line")));
    }
    if recording.spec == Specification::OwnedMutex {
        out.line("There are no fencing tokens, so the lock is judged as a mutex.");
        out.line("Only its holder may release it; `--spec mutex` lets any process do so.");
    }
}

/// Lists the keys that are refuted or undecided, if there are several.
fn print_keys(recording: &Recording, conclusion: &Conclusion, out: &mut Out<'_>) {
    if conclusion.others.is_empty() {
        return;
    }

    let refuted = conclusion.findings().filter(|finding| finding.verdict.is_refutation()).count();
    let undecided = conclusion.findings().count() - refuted;
    out.line(format!("Of {} keys: {refuted} not linearizable, {undecided} unknown.", recording.key_count()));

    for Conclusion { verdict, .. } in conclusion.findings() {
        if let Some(key) = verdict.operation().and_then(|id| recording.key(id)) {
            out.line(format!("  key {}: {}", key.brief(), verdict.summary(recording)));
        }
    }
}

/// Names each limit that left a key undecided.
fn print_spent_budget(conclusion: &Conclusion, budget: Budget, out: &mut Out<'_>) {
    let verdicts = || conclusion.findings().map(|finding| &finding.verdict);

    if verdicts().any(|verdict| matches!(verdict, Verdict::Unknown { is_out_of_memory: false, .. })) {
        out.line(format!("The budget is {} for each key; `--budget` raises it.", steps(budget.steps)));
    }
    if verdicts().any(|verdict| matches!(verdict, Verdict::Unknown { is_out_of_memory: true, .. })) {
        out.line(format!("The memory budget is {}; `--memory` raises it.", DecimalBytes(budget.bytes)));
    }
}

fn print_contradiction(recording: &Recording, contradiction: &Contradiction, out: &mut Out<'_>) {
    if contradiction.is_earliest {
        out.line(format!("One order of the earlier responses ends in this state: {}", contradiction.state));
    } else {
        out.line(
            "The budget ran out before the earliest contradiction was found; see `--budget` and `--memory`.",
        );
    }
    match contradiction.core.as_slice() {
        [] => {}
        [only] if *only == contradiction.last => {
            out.line("This response is impossible, whatever the outcomes of the other operations.");
        }
        core => {
            out.line(
                "These responses are impossible together, whatever the outcomes of the other operations:",
            );
            core.iter().for_each(|id| out.line(format!("  {}", recording.describe(*id))));
        }
    }
}

/// The trace is named after the file. If the trace of another history has that name, the input's id is added.
fn trace_path(args: &LinearizeArgs, input: &Input) -> PathBuf {
    let name = match &*input.path.file_name().unwrap_or_default().to_string_lossy() {
        "-" => "stdin".to_owned(),
        name => name.replace(|c: char| !c.is_alphanumeric(), "-"),
    };
    let stem = format!("linearize-{}-{name}", args.spec.name());
    let plain = args.traces.join(format!("{stem}.itf.json"));

    let is_taken = Trace::load(&plain).is_ok_and(|earlier| source_of(&earlier) != Some(input.id.as_str()));
    if is_taken { args.traces.join(format!("{stem}-{}.itf.json", input.id)) } else { plain }
}

/// Describes the check, with the command that repeats it.
fn about(program: &str, args: &LinearizeArgs, file: &Path) -> CheckInfo {
    let file = file.display().to_string();
    let budget = args.budget.to_string();
    let memory = args.memory.map(|gigabytes| gigabytes.to_string());

    let mut command = vec![program, "linearize", &file, "--spec", args.spec.name(), "--budget", &budget];
    for (flag, value) in [("--initial", &args.initial), ("--memory", &memory)] {
        if let Some(value) = value {
            command.extend([flag, value.as_str()]);
        }
    }
    for field in &args.extra_fields {
        command.extend(["--extra-fields", field]);
    }

    CheckInfo {
        kind: TRACE_KIND.to_owned(),
        model: args.spec.name().to_owned(),
        engine: "quorate linearize".to_owned(),
        replay: command.into_iter().map(str::to_owned).collect(),
        scope: file,
        ..CheckInfo::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The error for a file with these contents, without the file's folder.
    fn error(contents: &[u8], spec: Specification, initial: Option<&str>) -> String {
        let folder = tempfile::tempdir().unwrap();
        let (file, traces) = (folder.path().join("history.txt"), folder.path().to_owned());
        std::fs::write(&file, contents).unwrap();
        let args = LinearizeArgs {
            file,
            spec,
            initial: initial.map(str::to_owned),
            extra_fields: Vec::new(),
            budget: 100,
            memory: None,
            traces,
        };
        let mut printed = Vec::new();
        let result = linearize("quorate", &args, &mut Out::new(&mut printed, Paint::off()), Paint::off());
        let Err(Failure(message)) = result else { panic!("expected an error") };
        message
            .trim_start_matches(&*folder.path().to_string_lossy())
            .trim_start_matches(['/', '\\'])
            .to_owned()
    }

    #[test]
    fn an_error_names_the_file_the_line_and_the_cause() {
        assert_eq!(
            error(b"0 :invoke :read nil\n1 :ok :read 3\n", Specification::Register, None),
            "history.txt:2: process 1 completes an operation that it has not invoked"
        );
        assert_eq!(
            error(b"0 :invoke :read nil\n0 :ok :read \"\xe9\"\n", Specification::Register, None),
            "history.txt:2: expected text in UTF-8 or UTF-16"
        );
    }

    #[test]
    fn an_initial_value_that_would_be_misread_or_ignored_is_rejected() {
        assert!(
            error(b"", Specification::Register, Some("word")).starts_with("--initial: expected one value")
        );
        assert!(error(b"", Specification::Register, Some("")).starts_with("--initial: expected one value"));
        assert_eq!(
            error(b"", Specification::Queue, Some("0")),
            "--initial does not apply to the specification queue"
        );
    }
}
