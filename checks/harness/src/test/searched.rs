//! Searches the model of a test, and explains a failure. Only [`must_pass`] is compiled for each model.

use super::explore::Turn;
use super::{LIMITS, context, cores, rerun, short_name, show, test_name};
use crate::check::add_panics;
use crate::check::live::{Action, AnyLive, Lent, LiveModel, State, Untyped};
use crate::check::search::{Beginning, Running};
use crate::engine::{Deviations, Ended, Limits, Options, Recast, Report, Stop, search_as};
use crate::judge::{DEVIATIONS, Outcome, Terms};
use crate::trace::Form;
use crate::user_code::guard::hush;
use crate::user_code::stated;
use crate::verdict::Limit;
use quorate_spec::{Claim, Spec};
use std::fmt::Debug;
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

        growth: &|| model.hooks().growth(),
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

    growth: &'a dyn Fn() -> Option<String>,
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

        let (report, outcome) = turn.origin().during(|| self.outcome(lent.live()));
        let traces = || outcome.results.iter().filter_map(|result| result.trace.as_deref());
        for trace in traces() {
            turn.written.add(trace);
        }
        if let Some(mut message) = show(&outcome, "", usize::MAX) {
            turn.offer(&mut message, Some(lent.check()), traces().next());
            return Err(message);
        }

        if rerun.is_some() {
            rerun::end(None);
        }
        if turn.serves_pass() {
            turn.serve_pass(Some(lent.check()), None);
        }
        Ok(report)
    }

    fn outcome(&self, live: &AnyLive) -> (Report<Untyped>, Outcome) {
        let claims = stated::claims(&live.model);
        let search = |options: &Options, deviations| (self.search)(options, deviations, claims.as_slice());

        let mut terms = Terms::new(live.identity().clone());
        if let Some(max) = self.deviations {
            terms.identity.bounds.insert(DEVIATIONS.to_owned(), max.into());
        }
        let running = Running {
            terms: &terms,
            live,
            search: &search,
            growth: self.growth,
            test_within: &|max, passed| self.test_within(max, passed),
            saves_witnesses: false,
            context: &context(),
            stem: &test_name().unwrap_or_else(|| self.name.clone()),
        };

        let beginning = Beginning::now(&self.limits);
        let mut report = self.search_until_violated(&search);
        let mut outcome = running.conclude(&mut report, &self.options(), &beginning);
        add_panics(&terms.identity, &live.take_panics(), &mut outcome);

        if outcome.exit_code() == 3 {
            outcome.advice.extend(self.advice(&report).map(str::to_owned));
        }
        if outcome.gaps().next().is_some() {
            outcome
                .advice
                .push("`.waive` is a method of `Search`, which `quorate::test::check` runs".to_owned());
        }
        (report, outcome)
    }

    fn options(&self) -> Options {
        let progress = stderr().is_terminal();
        Options { limits: self.limits, progress, stop: Stop::FirstViolation, ..Options::single() }
    }

    /// Stops at the first violation. If few states are left then, searches all of them, so that the report has a verdict for
    /// every claim.
    fn search_until_violated(
        &self,
        search: &dyn Fn(&Options, Option<Deviations>) -> Report<Untyped>,
    ) -> Report<Untyped> {
        let search = |options: Options| {
            let report = cores::with_threads(|threads, crew| {
                search(&Options { threads, crew, ..options }, self.deviations.map(Into::into))
            });
            // More threads would only reach such a limit sooner.
            if !report.is_too_large() {
                cores::mention_if_long(report.wall_seconds);
            }
            report
        };

        // A longer search would build the large local graph that the first has avoided.
        let first = search(self.options());
        if !matches!(first.ended, Ended::Stopped) || first.unique_states >= SMALL || first.has_postponed_graph
        {
            return first;
        }

        let states = Some(self.limits.states.map_or(SMALL, |states| states.min(SMALL)));
        let limits = Limits { states, ..self.limits };
        let whole = search(Options { limits, stop: Stop::Exhausted, ..self.options() });
        let is_cut = matches!(whole.ended, Ended::Bounded { .. }) && whole.deviations().is_none();
        if is_cut || whole.violations().is_none() { first } else { whole }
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
    fn advice(&self, report: &Report<Untyped>) -> Option<&'static str> {
        match &report.ended {
            Ended::Bounded { limit: Limit::Deviations(_), .. } => None,
            Ended::Bounded { limit: Limit::Seconds(_), .. } => cores::advice(),
            Ended::Bounded { .. } if self.deviations.is_some() => {
                Some("lower the bound on deviations, or a bound of the scope")
            }
            Ended::Bounded { .. } if self.limits == LIMITS => {
                Some("these are the default limits of quorate::test; use complete_within to change them")
            }
            _ => None,
        }
    }
}
