//! `check`: runs the selected checks, and reports their results.

use super::args::{CheckArgs, Progress};
use super::brief::Brief;
use super::names::suggestions;
use super::out::Out;
use super::paint::Paint;
use super::property::nearest;
use super::stop::Stopper;
use super::text::{MANY, Totals, Widths, below, heading, line, name};
use super::{Failure, fail, schedule};
use crate::check::{Check, Context};
use crate::engine::Limits;
use crate::judge::{Conclusion, Glance, Identity, Outcome, labelled};
use crate::registry::Registry;
use crate::trace::Listing;
use crate::trace::sorting::{SharedSort, inserted};
use quorate_spec::Tier;
use quorate_spec::words::plural;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::time::Instant;

/// Runs the checks, and returns the exit code.
pub(super) fn check(
    registry: &Registry,
    args: &CheckArgs,
    out: &mut Out<'_>,
    paint: Paint,
) -> Result<u8, Failure> {
    crate::check::seed::from_environment().map_err(fail)?;
    let (selected, left_out) = select(registry, args)?;
    let bounded = args.deviations.map(|max| with_deviations(&selected, max)).transpose()?;
    let selected = bounded.as_ref().map_or(selected, |checks| checks.iter().collect());

    let _connected = super::distributed::connect(registry, &args.cluster)?;
    let to_stdout = args.json.as_deref() == Some(Path::new("-"));
    let json = json_sink(args)?;
    std::fs::create_dir_all(&args.traces).map_err(|error| {
        fail(format!("cannot create the traces folder {}: {error}", args.traces.display()))
    })?;
    let stopper = Stopper::new(args.time, super::distributed::cluster().is_some());
    let context = context(registry, args, &stopper);
    if to_stdout {
        // The JSON goes to standard output, so the text goes to standard error.
        let mut stderr = std::io::stderr();
        let totals = run_and_print(
            registry,
            &selected,
            &context,
            json,
            &mut Out::new(&mut stderr, Paint::off()),
            Paint::off(),
            args,
        )?;
        return Ok(totals.exit_code());
    }
    let mut totals = run_and_print(registry, &selected, &context, json, out, paint, args)?;
    let is_whole = args.protocols.is_empty() && args.property.is_none() && args.scope.is_none();
    let is_as_registered = args.seeds.is_none() && args.deviations.is_none();
    if is_whole && is_as_registered && !args.quick && !args.skip_quick && !totals.interrupted {
        super::defects::save(registry, &totals.results, &args.traces)?;
    }
    totals.left_out = left_out_lines(registry, &left_out);
    let traces = args.traces.display().to_string();
    totals.summary(registry.program(), &traces, paint).into_iter().for_each(|text| out.line(text));
    Ok(totals.exit_code())
}

/// The searches among `checks`, each with this bound on deviations.
fn with_deviations(checks: &[&Check], max: u8) -> Result<Vec<Check>, Failure> {
    let searches: Vec<Check> = checks.iter().filter_map(|check| check.with_deviations(max)).collect();
    if searches.is_empty() {
        return Err(fail("--deviations needs a search, and none is selected".to_owned()));
    }
    Ok(searches)
}

/// The lines printed under "Not run:". There is one line per skipped tier, followed by the lines added with
/// [`Registry::omits`]. Each line gives the command that runs the skipped checks.
fn left_out_lines(registry: &Registry, left_out: &[&Check]) -> Vec<String> {
    let of_tier = |(tier, flag): (Tier, &str)| {
        let count = left_out.iter().filter(|check| check.tier() == tier).count();
        let (checks, program) = (plural(count, "check"), registry.program());
        (count > 0).then(|| format!("{checks} of the {} tier: `{program} check{flag}`", tier.name()))
    };
    let tiers = [(Tier::Quick, " --quick"), (Tier::Full, ""), (Tier::Deep, " --deep")]
        .into_iter()
        .filter_map(of_tier);
    tiers.chain(registry.omitted().iter().cloned()).collect()
}

/// Runs the selected checks, and prints their results in order.
fn run_and_print(
    registry: &Registry,
    selected: &[&Check],
    context: &Context,
    mut json: Option<Box<dyn Write>>,
    out: &mut Out<'_>,
    paint: Paint,
    args: &CheckArgs,
) -> Result<Totals, Failure> {
    let mut brief = Brief::of(registry, selected, &args.protocols);
    let is_brief = selected.len() > MANY && !args.verbose;
    if is_brief {
        for text in brief.head(paint) {
            out.line(text);
        }
    }
    let widths = widths(selected, context);
    let begin = Instant::now();
    let mut totals = Totals { is_verbose: args.verbose, ..Totals::default() };
    let mut finished = Vec::new();
    let not_run = schedule::run(registry, selected, context, |check, outcome| {
        let protocol = brief.protocol(registry, check, paint).filter(|_| is_brief);
        protocol.into_iter().for_each(|text| out.line(text));
        totals.checks += 1;
        totals.collision_odds += outcome.collision_odds;

        // An expected result of many checks appears only in their table, unless a limit has cut its search short.
        let is_cut =
            outcome.results.iter().any(|result| matches!(result.conclusion, Conclusion::Bounded { .. }));
        if args.verbose {
            print_in_full(check, &outcome, &widths, out, paint);
        } else if !is_brief || is_cut || !outcome.is_pass() {
            print_at_a_glance(check, &outcome, registry.program(), out, paint);
        }

        if let Some(json) = &mut json {
            for result in &outcome.results {
                let written = writeln!(json, "{}", result.to_json()).and_then(|()| json.flush());
                written.map_err(|error| fail(format!("--json: {error}")))?;
            }
        }
        let sum = brief.take(registry, check, &outcome, paint).filter(|_| is_brief);
        sum.into_iter().for_each(|text| out.line(text));
        totals.results.extend(outcome.results.iter().cloned());
        finished.push((check.identity().clone(), outcome));
        Ok(())
    })?;
    if is_brief {
        out.line(brief.foot(paint));
    } else {
        totals.columns = Some(brief.totals());
    }
    totals.recommended = recommended_trace(registry, &finished);
    totals.not_run = not_run;
    totals.seconds = begin.elapsed().as_secs_f64();
    totals.interrupted = context.is_interrupted();
    Ok(totals)
}

/// Prints a line for each property, and all remarks.
fn print_in_full(check: &Check, outcome: &Outcome, widths: &Widths, out: &mut Out<'_>, paint: Paint) {
    let mut lines = vec![String::new()];
    lines.extend(heading(check, &outcome.results, paint));
    for result in outcome.violations_first() {
        lines.push(line(result, widths, paint));
        lines.extend(below(result, paint));
    }
    for remark in outcome.lines() {
        lines.extend(remark.lines().map(|text| paint.faint(&format!("      {text}"))));
    }

    for text in lines {
        out.line(text);
    }
}

fn print_at_a_glance(check: &Check, outcome: &Outcome, program: &str, out: &mut Out<'_>, paint: Paint) {
    let glance = Glance {
        outcome,
        name: &check.identity().title(),
        listing: Listing { detailed: 0, ..Listing::WHOLE },
        open: &|_, file| labelled("open", &format!("{program} explore {}", file.display())),
    };

    let text = glance.text();
    let mut lines = text.lines();
    let headline = lines.next().unwrap_or_default();
    out.line(match outcome.exit_code() {
        0 => paint.good(headline),
        1 => paint.bad(headline),
        _ => paint.warn(headline),
    });
    for text in lines {
        out.line(text);
    }
}

/// The first trace that a summary recommends, in the order of registration.
fn recommended_trace(registry: &Registry, finished: &[(Identity, Outcome)]) -> Option<PathBuf> {
    registry.checks().iter().find_map(|check| {
        let property = registry.recommended_property(check)?;
        let (_, outcome) = finished.iter().find(|(own, _)| own == check.identity())?;
        outcome.results.iter().find(|result| result.property == property)?.trace.clone()
    })
}

/// Returns the selected checks, grouped by protocol, and the checks that are skipped only because of their
/// tier. The error for an unknown name suggests known names.
fn select<'a>(registry: &'a Registry, args: &CheckArgs) -> Result<(Vec<&'a Check>, Vec<&'a Check>), Failure> {
    super::known_names(registry, &args.protocols)?;
    let named: Vec<&Check> =
        registry.checks().iter().filter(|check| super::is_named(registry, check, &args.protocols)).collect();
    let named = in_scope(registry, named, args)?;
    let has = |check: &&&Check| match &args.property {
        Some(property) => check.selectable().any(|p| p.id.eq_ignore_ascii_case(property)),
        None => true,
    };
    let with_property: Vec<&Check> = named.iter().filter(has).copied().collect();
    if with_property.is_empty() {
        let property = args.property.as_deref().unwrap_or_default();
        let elsewhere = unselected(registry, &format!("the property {property}"), |check| has(&&check));
        return Err(elsewhere.unwrap_or_else(|| nearest(registry.program(), &named, property)));
    }

    let (mut selected, left_out): (Vec<&Check>, _) =
        with_property.into_iter().partition(|check| args.includes(check.tier()));
    if selected.is_empty() {
        let problem = match left_out.iter().all(|check| check.tier() == Tier::Deep) {
            true => "all selected checks are in the deep tier; run them with --deep",
            false if args.skip_quick => {
                "none of the selected checks is in the full tier; run them without --skip-quick"
            }
            false => "none of the selected checks is in the quick tier; run them without --quick",
        };
        return Err(fail(problem.to_owned()));
    }
    let protocols = registry.protocols();
    selected.shared_sort_by_key(|check| {
        let heading = registry.heading(check, &args.protocols);
        let protocol = protocols.iter().position(|known| known.name == heading);
        (registry.shared_row(check).is_some(), protocol, registry.standing(check))
    });
    Ok((selected, left_out))
}

/// Keeps the checks of the selected scope. If `--seeds` is given, keeps only the randomized checks.
fn in_scope<'a>(
    registry: &Registry,
    named: Vec<&'a Check>,
    args: &CheckArgs,
) -> Result<Vec<&'a Check>, Failure> {
    let mut checks = named.clone();
    if let Some(wanted) = &args.scope {
        let has = |check: &Check| check.identity().scope.eq_ignore_ascii_case(wanted);
        checks.retain(|check| has(check));
        if checks.is_empty() {
            let known = suggestions(wanted, named.iter().map(|check| check.identity().scope.as_str()));
            let unknown = fail(format!("unknown scope {wanted}; {known}. `list` describes them"));
            return Err(unselected(registry, &format!("the scope {wanted}"), has).unwrap_or(unknown));
        }
    }
    if args.seeds.is_some() {
        checks.retain(|check| check.is_sampled());
        if checks.is_empty() {
            return Err(fail(
                "--seeds needs a randomized check, and none is selected; lockstep tests use fixed seeds, or QUORATE_SEED"
                    .to_owned(),
            ));
        }
    }
    Ok(checks)
}

/// The error for a scope or property that exists, but only in checks that the other arguments exclude.
fn unselected(registry: &Registry, what: &str, has: impl Fn(&Check) -> bool) -> Option<Failure> {
    let others = registry.checks().iter().filter(|check| has(check));
    let protocols: BTreeSet<&str> = inserted(others.map(|check| check.identity().protocol.as_str()));
    let protocols = Vec::from_iter(protocols).join(", ");
    (!protocols.is_empty())
        .then(|| fail(format!("no selected check has {what}; other checks of {protocols} have it")))
}

fn json_sink(args: &CheckArgs) -> Result<Option<Box<dyn Write>>, Failure> {
    let Some(path) = &args.json else { return Ok(None) };
    if path == Path::new("-") {
        return Ok(Some(Box::new(std::io::stdout())));
    }
    let file = File::create(path).map_err(|error| fail(format!("--json {}: {error}", path.display())))?;
    Ok(Some(Box::new(file)))
}

fn context(registry: &Registry, args: &CheckArgs, stopper: &Stopper) -> Context {
    let plain = Context::default();
    Context {
        threads: args.threads.map_or(plain.threads, usize::from),
        audit: args.audit,
        traces: Some(args.traces.clone()),
        progress: args.progress == Progress::Auto && std::io::stderr().is_terminal(),
        property: args.property.clone(),
        program: registry.program().to_owned(),
        seeds: args.seeds.clone(),
        interrupt: Some(stopper.flag.clone()),
        limits: Limits { process: Some(cut_at(args.memory)), ..plain.limits },
        crew: None,
        is_replay: false,
    }
}

/// The memory use, in bytes, at which checks are stopped. It leaves headroom below the limit `gigabytes`,
/// because a stopped search still finishes the states in progress and writes its traces.
fn cut_at(gigabytes: f64) -> u64 {
    (gigabytes * 1e9) as u64 / 8 * 7
}

fn widths(selected: &[&Check], context: &Context) -> Widths {
    let mut widths = Widths { name: 0, property: "coverage".len(), scope: 0 };
    for check in selected {
        let own = check.identity();
        widths.name = widths.name.max(name(&own.protocol, &own.model, &own.kind).chars().count());
        widths.scope = widths.scope.max(own.scope.chars().count());
        let selected = check.selectable().filter(|_| context.property.is_some());
        for property in check.properties().iter().chain(selected).filter(|own| context.wants(&own.id)) {
            widths.property = widths.property.max(property.id.chars().count());
        }
    }
    widths
}
