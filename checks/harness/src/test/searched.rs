//! Searches the model of a test, and explains a failure. Only [`must_pass`] is compiled for each model.

use super::explore::Turn;
use super::{LIMITS, cores, folder, rerun, save, short_name, steps_of, test_name};
use crate::after_cut::search_after_cut;
use crate::caveats;
use crate::engine::{Deviations, Ended, Limits, Options, Recast, Report, Stop, search_as};
use crate::escape::{file_name, printable};
use crate::graph_limit::POSTPONED;
use crate::guard::hush;
use crate::registry::{Action, AfterCut, Beginning, Lent, State, Untyped};
use crate::stated;
use crate::trace::Form;
use crate::verdict::{Run, Verdict};
use quorate_spec::{Claim, Claims, Spec};
use std::fmt::{Debug, Write};
use std::hash::Hash;
use std::io::{IsTerminal, stderr};

/// A model with fewer states than this is searched to its end even after a violation.
const SMALL: u64 = 20_000;

/// Searches `model`, and panics unless every result is green. `source` is the model as the advice after a cut writes it.
#[track_caller]
pub(super) fn must_pass<M>(
    (model, source): (M, &'static str),
    form: Form<M>,
    limits: Limits,
    deviations: Option<u8>,
) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    let searched = Searched {
        name: short_name::<M>(),
        source,
        limits,
        deviations,
        lend: &|names, borrower| Lent::during((&model, form), names, borrower),
        search: &|options, deviations, claims| {
            search_as((&model, None), deviations, options, (State::of, Action::of), claims)
        },
        bounds: &|| model.bounds(),
        growth: &|| model.hooks().growth(),
        debug: |state| state.typed::<M::State>(),
    };
    let report = searched.must_pass();

    let recast: Recast<Untyped, M> = Recast {
        state: Box::new(|state| state.typed::<M::State>().clone()),
        action: Box::new(|action| action.typed::<M::Action>().clone()),
    };
    recast.report(report, stated::claims(&model).as_slice())
}

type Lend<'a> = &'a dyn Fn([&str; 2], &mut dyn FnMut(&Lent));
type Search<'a> = &'a dyn Fn(&Options, Option<Deviations>, &[Claim<Untyped>]) -> Report<Untyped>;

/// The search of a test, without the types of its model.
struct Searched<'a> {
    name: String,
    source: &'static str,
    limits: Limits,
    deviations: Option<u8>,
    lend: Lend<'a>,
    search: Search<'a>,
    bounds: &'a dyn Fn() -> String,
    growth: &'a dyn Fn() -> Option<String>,
    debug: fn(&State) -> &dyn Debug,
}

impl Searched<'_> {
    #[track_caller]
    fn must_pass(&self) -> Report<Untyped> {
        hush();
        let _silence = crate::logs::silence();
        let turn = Turn::next();

        let mut result = None;
        (self.lend)([&self.name, &test_name().unwrap_or_default()], &mut |lent| {
            result = Some(self.run(lent, &turn))
        });
        match result.expect("expected the model to be lent") {
            Ok(report) => report,
            Err(message) => panic!("{message}"),
        }
    }

    /// The error is the message with which the test fails.
    fn run(&self, lent: &Lent, turn: &Turn) -> Result<Report<Untyped>, String> {
        let rerun = rerun::wanted(turn);
        if let Some(rerun) = &rerun {
            rerun.replay(&lent.check());
        }

        let mut claims = Claims::default();
        lent.model().claims(&mut claims);
        let beginning = Beginning::now(&self.limits);
        let mut report = self.search_until_violated(claims.as_slice());
        if self.deviations.is_none() {
            let options = Options { limits: beginning.remaining(self.limits), ..self.options() };
            let search = |options: &Options| (self.search)(options, None, claims.as_slice());
            search_after_cut((lent.model(), lent.form()), &mut report, &options, &search);
        }

        if let Some(first) = failures(&report).into_iter().next() {
            let after = self.look_further(&report, claims.as_slice(), &beginning);
            let violations = report.violations().or_else(|| after.as_ref()?.last().violations());
            self.print(&report, Some(&violations.unwrap_or(first)));
            return Err(self.explain(lent, turn, report, after.as_ref()));
        }

        self.print(&report, None);
        caveats::show(&report.remarks.lines);
        if rerun.is_some() {
            rerun::end(None);
        }
        if turn.serves_pass() {
            turn.serve_pass(Some(lent.check()), None);
        }
        Ok(report)
    }

    fn options(&self) -> Options {
        let progress = stderr().is_terminal();
        Options { limits: self.limits, progress, stop: Stop::FirstViolation, ..Options::single() }
    }

    /// Stops at the first violation. If few states are left then, searches all of them, so that the report has a verdict for
    /// every claim.
    fn search_until_violated(&self, claims: &[Claim<Untyped>]) -> Report<Untyped> {
        let search = |options: Options| {
            let report = cores::with_threads(|threads, crew| {
                (self.search)(&Options { threads, crew, ..options }, self.deviations.map(Into::into), claims)
            });
            // More threads would only reach such a limit sooner.
            if !report.is_too_large() {
                cores::mention_if_long(report.wall_seconds);
            }
            report
        };
        let first = search(self.options());

        // A longer search would build the large local graph that this one has avoided.
        let has_large_graph = first.remarks.lines.iter().any(|line| line == POSTPONED);
        if !matches!(first.ended, Ended::Stopped) || first.unique_states >= SMALL || has_large_graph {
            return first;
        }

        let states = Some(self.limits.states.map_or(SMALL, |states| states.min(SMALL)));
        let limits = Limits { states, ..self.limits };
        let whole = search(Options { limits, stop: Stop::Exhausted, ..self.options() });
        let is_cut = matches!(whole.ended, Ended::Bounded { .. }) && whole.deviations().is_none();
        if is_cut || whole.failures_unless(true).is_empty() { first } else { whole }
    }

    fn print(&self, report: &Report<Untyped>, failure: Option<&str>) {
        let has_failed = failure.is_some();
        let verdict = failure.map_or_else(String::new, |failure| format!("FAILED: {failure}"));
        let parts = [verdict, self.name.clone(), (self.bounds)(), report.extent()];
        let parts = parts.iter().filter(|part| !part.is_empty()).map(|part| printable(part));
        eprintln!("quorate: {}", parts.collect::<Vec<_>>().join(": "));

        for line in report.remarks.lines.iter().filter(|line| has_failed || !caveats::is_caveat(line)) {
            eprintln!("  {}", printable(line));
        }
    }

    /// Searches on, if only the cut of `report` keeps it from a decision.
    fn look_further(
        &self,
        report: &Report<Untyped>,
        claims: &[Claim<Untyped>],
        beginning: &Beginning,
    ) -> Option<AfterCut> {
        if self.deviations.is_some() || !bad_runs(report).is_empty() || !report.remarks.failures.is_empty() {
            return None;
        }
        let search = |options: &Options, bound| (self.search)(options, Some(bound), claims);
        AfterCut::search(report, &self.options(), beginning, &search)
    }

    fn explain(
        &self,
        lent: &Lent,
        turn: &Turn,
        mut report: Report<Untyped>,
        after: Option<&AfterCut>,
    ) -> String {
        let found = after.filter(|after| !bad_runs(after.last()).is_empty());
        for (old, new) in
            report.findings.iter_mut().zip(found.iter().flat_map(|after| &after.last().findings))
        {
            if let Verdict::Violated(run) = &new.verdict {
                old.verdict = Verdict::Violated(run.clone());
            }
        }

        let mut lines = failures(&report);
        // The cut, or a claim that is merely open, must not stand before a broken one.
        lines.sort_by_key(|line| !line.contains(": violated ("));
        let growth = if report.is_too_large() { lent.growth(self.growth) } else { None };
        if let Some(after) = after.filter(|_| found.is_none()) {
            lines.extend(after.lines(&|max, passed| self.test_within(max, passed), &failures));
        }
        if found.is_none() && bad_runs(&report).is_empty() {
            lines.extend(self.advice(&report, growth.is_some()));
        }
        lines.extend(growth.iter().flat_map(|why| why.lines()).map(str::to_owned));
        lines.extend(found.map(|after| format!("a counterexample was {}:", after.found())));

        let mut message = format!("{}:", self.name);
        for line in &lines {
            let _ = write!(message, "\n  {}", printable(line));
        }
        message.push_str(&failed_assumptions(&report, self.debug));
        self.add_traces(&mut message, lent, turn, found.map_or(&report, AfterCut::last));
        message
    }

    /// The test that makes the search of `passed`.
    fn test_within(&self, max: u8, passed: &Report<Untyped>) -> String {
        if LIMITS.states.is_some_and(|states| passed.unique_states >= states) {
            return format!(
                "pass a `Search` with these limits and `.deviations({max})` to quorate::test::check"
            );
        }
        format!("quorate::test::within_deviations({}, {max})", self.source)
    }

    /// What can lift the limit that has cut `report`, if one has.
    fn advice(&self, report: &Report<Untyped>, may_be_infinite: bool) -> Option<String> {
        let Ended::Bounded { limit, .. } = &report.ended else { return None };
        let advice = if report.deviations().is_some() || may_be_infinite {
            None
        } else if cores::can_lift(limit) {
            cores::advice()
        } else if self.deviations.is_some() {
            Some("lower the bound on deviations, or a bound of the scope")
        } else if self.limits == LIMITS {
            Some("these are the default limits of quorate::test; use complete_within to change them")
        } else {
            None
        };
        advice.map(|advice| format!("({advice})"))
    }

    /// Saves the trace of each finding, adds its steps to `message`, and offers the explorer.
    fn add_traces(&self, message: &mut String, lent: &Lent, turn: &Turn, report: &Report<Untyped>) {
        let mut first = None;
        for ((property, panic), run) in bad_runs(report) {
            let (mut trace, problems) = lent.trace(run, property, panic);
            turn.origin().add_to(&mut trace);
            for problem in problems {
                let _ = write!(message, "\n  {}", printable(&problem));
            }

            let stem = file_name(&[test_name().as_deref().unwrap_or(&self.name), property]);
            let file = folder().join(format!("{stem}.itf.json"));
            let _ = write!(message, "\n  {}{}", printable(&trace.description), steps_of(&trace, usize::MAX));
            message.push_str(&save(&trace, &file));
            turn.written.add(&file);
            first.get_or_insert(file);
        }
        turn.offer(message, Some(lent.check()), first.as_deref());
    }
}

/// The failures of a report. If the search stopped at a violation, the claims that it left open share one line.
fn failures(report: &Report<Untyped>) -> Vec<String> {
    let mut failures = report.failures_unless(true);
    if matches!(report.ended, Ended::Stopped) {
        let open =
            report.findings.iter().filter(|finding| matches!(finding.verdict, Verdict::Bounded { .. }));
        let open: Vec<&str> = open.map(|finding| finding.claim.id()).collect();
        let is_open = |failure: &str| open.iter().any(|id| failure.starts_with(&format!("{id}: ")));
        // A longer search might still take the other kinds of action.
        failures.retain(|failure| !is_open(failure) && !failure.starts_with("no step of kind "));
        if !open.is_empty() {
            failures.push(format!("undecided, because the search stopped there: {}", open.join(", ")));
        }
    }
    failures
}

/// Formats the states that disprove an assumption of the search: determinism, a correct `Hash`, or symmetry.
fn failed_assumptions(report: &Report<Untyped>, debug: fn(&State) -> &dyn Debug) -> String {
    let mut text = String::new();
    for impurity in &report.impure {
        if let Some(state) = impurity.at.as_ref().map(debug) {
            let _ = write!(text, "\n  two identical calls disagree: {}\n    in {state:?}", impurity.says);
        }
        if let Some((one, other)) = &impurity.values {
            let _ = write!(text, "\n    first {:?}\n    then  {:?}", debug(one), debug(other));
        }
    }
    let hash = [
        ("differ and have the same hash", &report.sample.alike),
        ("are equal and hash differently", &report.sample.apart),
    ];
    for (what, pair) in hash.into_iter().chain([("are merged", &report.merged)]) {
        if let Some((one, other)) = pair {
            let _ = write!(text, "\n  two states {what}:\n    {:?}\n    {:?}", debug(one), debug(other));
        }
    }
    Vec::from_iter(text.split('\n').map(printable)).join("\n")
}

/// A property that fails, with the message if the failure is a panic.
type Finding = (&'static str, Option<String>);

/// The runs of a report that show a failure.
fn bad_runs(report: &Report<Untyped>) -> Vec<(Finding, &Run<Untyped>)> {
    let mut runs = Vec::new();
    for finding in report.findings.iter().filter(|finding| !finding.verdict.is_green()) {
        runs.extend(finding.verdict.run().map(|run| ((finding.claim.id(), None), run)));
    }
    if let Ended::Panicked { message, run, .. } = &report.ended {
        runs.push((("no-panic", Some(message.clone())), run));
    }
    runs
}
